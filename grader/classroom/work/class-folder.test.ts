import { mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { projectRoot } from "#engine/course/paths.ts";
import { createTestFolder } from "#support/test-folder.ts";
import { initClassFolder } from "../settings/class-files.ts";
import { parsePolicy } from "../settings/read-policy.ts";
import { parseRoster } from "../settings/read-roster.ts";
import { isInSection, listSubmitters } from "../settings/roster.ts";
import { readClassFolder } from "./class-folder.ts";

const readRoster = (text: string) => parseRoster(text, "roster.csv");

describe("the roster", () => {
  test.each([
    ["commas", 'login,name\nada,"Lovelace, Ada"\n'],
    ["a byte order mark, CRLF and semicolons", "\ufeffLogin;Name;\r\nada; Lovelace, Ada ;\r\n;;\r\n"],
    ["tabs", "name\tlogin\nLovelace, Ada\tada"],
  ])("may have %s", (_, text) => {
    expect(readRoster(text).students).toEqual([{ login: "ada", name: "Lovelace, Ada" }]);
  });

  test.each([
    "Databases, spring\n\nLOGIN,Full name,Remarks,,\nada,José Muñoz,audits,,\n,,,,\n",
    "sep=;\nUsername;First name;Surname;Term\nada;Jose\u0301;Muñoz;Spring",
    'Exported by "the registrar\'s" office\rlogin,name\rada,José\u00a0Muñoz\rlogin,name\r',
    "Login,First Name,Middle Name,Last Name,Status\nada,José,M.,Muñoz,Registered",
    ",login,name\n0,ada,José Muñoz",
  ])("may be saved as %j", (text) => {
    expect(readRoster(text).students).toMatchObject([{ login: "ada", name: "José Muñoz" }]);
  });

  test.each([
    ["Student", '"Lovelace, Ada"', '"Student, Test"'],
    ["LastName,FirstName", "Lovelace,Ada", "Student,Test"],
  ])("may be Canvas's gradebook export, with the names under %s", (heading, ada, testStudent) => {
    const text = [
      `${heading},ID,SIS User ID,SIS Login ID,Section,Team project (17)`,
      "    Points Possible",
      `${ada},1201.0,S1,ada,"Data and Logic, Lab 2, and Tue, 9:00",9`,
      `${testStudent},1299,,5f0c81d2,A,`,
    ];
    const { students } = readRoster(text.join("\n"));
    expect(students).toMatchObject([
      { login: "ada", name: "Ada Lovelace", id: "1201" },
      { isTestStudent: true },
    ]);
    const sections = ["Data and Logic", "lab 2", "Tue, 9:00", "Lab", "A"];
    expect(sections.map((name) => isInSection(students[0]!, name))).toEqual([true, true, true, false, false]);
  });

  test("may be Moodle's list of participants", () => {
    const text = '"First name","Last name","Email address",Groups\nAda,Lovelace,ada@example.org,Monday';
    expect(readRoster(text).students).toEqual([
      { login: "ada@example.org", name: "Ada Lovelace", email: "ada@example.org", sections: ["Monday"] },
    ]);
  });

  test("may be GitHub Classroom's", () => {
    const text = 'identifier,github_username,github_id,name\nada,countess,7,Ada\n"Kahn, Bob",tcp,8,\ncy,,,';
    expect(readRoster(text).students).toEqual([
      { login: "ada", name: "Ada", github: "countess" },
      { login: "tcp", name: "Kahn, Bob", github: "tcp" },
      { login: "cy", name: "cy" },
    ]);
  });

  test("may be Classroom 50's, which also lists the staff and pending invitations", () => {
    const text = [
      "username,first_name,last_name,email,section,github_id,role",
      "countess,Ada,Lovelace,ada@example.org,Lab 1,7,student",
      "tcp,,,,,8,",
      ",,,cy@example.org,,,",
      ...["teacher", "hta", "ta"].map((role) => `${role}1,Grace,Hopper,,,9,${role}`),
    ];
    expect(readRoster(text.join("\n")).students).toEqual([
      {
        login: "countess",
        name: "Ada Lovelace",
        email: "ada@example.org",
        github: "countess",
        sections: ["Lab 1"],
      },
      { login: "tcp", name: "tcp", github: "tcp" },
      { login: "cy@example.org", name: "cy@example.org", email: "cy@example.org" },
    ]);
  });

  test("has teams that can change from a chapter on, and students who drop", () => {
    const roster = readRoster(
      "login,name,team 05,team,status\nada,A,blue,red,\nbob,B,,Red,\ncy,C,-,red,\ndee,D,,red,Dropped",
    );
    const list = (chapter: string) =>
      listSubmitters(roster, chapter).map(
        ({ name, members }) => `${name}: ${members.map(({ login }) => login)}`,
      );
    expect(list("04-quorums")).toEqual(["red: ada,bob,cy"]);
    expect(list("05-partitioning")).toEqual(["blue: ada", "Red: bob", "cy: cy"]);
    expect(roster.dropped).toMatchObject([{ login: "dee" }]);
  });

  test.each([
    ["login\nada", 'roster.csv:1 has no column "name"'],
    ["login,name,taem\nada,A,red", 'roster.csv:1 has a column "taem", which may mean "team"'],
    ["login,name,Project team\nada,A,red", 'which may mean "team"'],
    ["Username,First name,Last name,Project team\nada,A,L,red", 'which may mean "team"'],
    ["login,name,team,team from 05\nada,A,red,blue", 'which may mean "team"'],
    ["login,name,Group\nada,A,red", 'which may mean "team"'],
    ["login,name,id\nada,A,1.23457E+11", "which a spreadsheet has rounded"],
    ["ada,Ada", "has no row with the names of its columns"],
    ["login,name,team,team\nada,A,a,b", 'roster.csv:1 has two columns named "team"'],
    ["login,name\nada,A\n\nAda,B", 'roster.csv:4 repeats the login "Ada" of line 2'],
    ["login,name,team\nada,A,red\nbob,B,Ｒｅｄ", 'roster.csv:3 has the team "Ｒｅｄ", and line 2 has "red"'],
    ["login,name,id\nada,A,7\nbob,B,7", 'roster.csv:3 repeats the id "7" of line 2'],
    ["login,name\nada,Lovelace, Ada", "roster.csv:2 has more cells than the header"],
    ["login,name\n,Ada", "roster.csv:2 has no login"],
    ["login,name\n../ada,Ada", "can't be a file name"],
    ["login,name,team\nada,A,bob\nbob,B,", 'roster.csv:2 has a team "bob", which is also a student\'s login'],
    ["login,name,status\nada,A,droped", 'roster.csv:2 has the status "droped"'],
    ['login,name\nada,"Ada', "roster.csv isn't valid CSV"],
    ["PK\u0003\u0004\0", 'save it as "CSV UTF-8"'],
  ])("%j is rejected", (text, message) => {
    expect(() => readRoster(text)).toThrow(message);
  });
});

describe("class.json", () => {
  const roster = readRoster("login,name,team,section,status\nada,Ada Lovelace,red,Lab 1,\ndee,Dee,,,dropped");
  const read = (text: string) =>
    parsePolicy(text, "class.json", roster, ["01-first-node", "05-partitioning"]);
  const due = "2027-02-01T23:59:00+01:00";
  const chapters = { "01": { due }, "05": {} };
  const extension = { for: "ada", chapter: "01", due };
  const early = { due, parts: ["05.1"] };
  const later = { due: "2027-02-08T23:59:00+01:00", parts: ["05.2"] };

  test("accepts teams, students who dropped, and logins in any case", () => {
    const extensions = ["Ada", "red", "dee"].map((name) => ({ ...extension, for: name }));
    expect(read(JSON.stringify({ chapters, extensions }))).toEqual({ chapters, extensions });
  });

  test("accepts late days, and extensions for several students, a section or every chapter", () => {
    const extensions = [
      { for: "ada", due },
      { ...extension, for: ["ada", "dee"] },
      { section: "lab 1", chapter: ["01"], days: 2 },
    ];
    const policy = { chapters, late: { percentPerDay: 10, maxDays: 5, graceDays: 4 }, extensions };
    expect(read(JSON.stringify(policy))).toEqual(policy);
  });

  test.each([
    [{ chapters, timeZone: "New York" }, 'timeZone is "New York"'],
    [{ chapters: { "01": { due: "2027-03-28T02:30" } }, timeZone: "Europe/Berlin" }, "which the clocks skip"],
    [{ chapters: { "05.1": {} } }, 'Write "05": { "parts": ["05.1"] }'],
    [
      { chapters: { "05a": { due } } },
      'chapters.05a is an installment of a chapter, so it needs a field "parts"',
    ],
    [{ chapters: { "05": early, "05b": later } }, "Give each entry a letter"],
    [
      { chapters: { "05a": early, "05b": { ...later, parts: ["05.1"] } } },
      "repeats 05.1, which is due in 05a",
    ],
    [{ chapters: { "05a": later, "05b": early } }, "05b.due must be later than that of 05a"],
    [
      { chapters: { "05a": { ...early, solutions: due }, "05b": later } },
      "Move it to the last installment, 05b",
    ],
    [
      { chapters: { "05a": early, "05b": later }, extensions: [{ ...extension, chapter: "05" }] },
      "class's chapters: 05a, 05b",
    ],
    [{ chapters, drafts: "skip" }, 'drafts must be "grade" or "ignore"'],
    [{ chapters, extensions: [{ days: 1 }] }, 'extensions[0] needs a field "for" or "section"'],
    [{ chapters, extensions: [{ for: "ada" }] }, 'extensions[0] needs either "due"'],
    [{ chapters, extensions: [{ ...extension, days: 1 }] }, "but not both"],
    [{ chapters, extensions: [{ for: ["ada", "bbo"], days: 1 }] }, 'for is "bbo", which is neither'],
    [{ chapters, extensions: [{ for: "Lab 1", days: 1 }] }, 'write "section": "Lab 1"'],
    [{ chapters, extensions: [{ section: "Lab 2", days: 1 }] }, "nobody is in that section"],
    [{ chapters: { "01": { due: "2027-13-01T12:00:00Z" } } }, /chapters.01.due is .*, which doesn't exist/],
    [{ chapters: { "01": { due: "2027-02-30T12:00:00Z" } } }, /chapters.01.due is .*, which doesn't exist/],
    [{ chapters: { "01": { solutions: "2027-02-01T12:00" } } }, /solutions is .*, which has no time zone/],
    [{ chapters: { "01": { due: "February" } } }, "Write a time like 2027-02-01 23:59"],
    [{ chapters: { "01": { duw: due } } }, 'chapters.01 has an unknown field "duw". The fields are due,'],
    [{ chapters: { 1: {} } }, 'unknown chapter "1". The chapters are 01, 05'],
    [{ chapters, extentions: [] }, 'the top level has an unknown field "extentions"'],
    [
      { chapters, extensions: [{ ...extension, for: "adda" }] },
      'extensions[0].for is "adda", which is neither',
    ],
    [{ chapters, extensions: [{ ...extension, for: "Ada Lovelace" }] }, 'Use the login "ada"'],
    [
      { chapters, extensions: [{ ...extension, chapter: "02" }] },
      "isn't one of the class's chapters: 01, 05",
    ],
    [{ chapters, extensions: [{ ...extension, chapter: "05" }] }, "has no deadline to extend"],
    [{ chapters, extensions: [extension, extension] }, "extensions[1] is the second one for ada"],
    [
      { chapters, overrides: [{ for: "ada", chapter: "01", points: 1 }] },
      'overrides[0] needs a field "reason"',
    ],
    [{ chapters, overrides: [{ for: "ada", chapter: "01", points: 1, reason: " " }] }, "reason is empty"],
    ['{\n"chapters": { "01": {} },\n}', "class.json:3 isn't valid JSON"],
    [
      '{ "extensions": [], "chapters": { "01": {} },\n"extensions": [] }',
      'class.json:2 repeats "extensions"',
    ],
  ])("%j is rejected", (policy, message) => {
    expect(() => read(typeof policy === "string" ? policy : JSON.stringify(policy))).toThrow(message);
  });
});

test("a new class folder needs only its roster filled in, and its secret must stay strong and in place", () => {
  const path = createTestFolder();
  const read = () => readClassFolder(path, projectRoot);
  expect(read).toThrow(/class.json is missing. To create it, run: npm run class init/);
  expect(initClassFolder(path, projectRoot)).toEqual(["class.json", "roster.csv", "secret.txt"]);
  expect(readFileSync(join(path, "class.json"), "utf8")).toMatch(/"01"[^1]*"02"/);
  expect(read).toThrow("roster.csv lists no students");
  expect(readClassFolder(path, projectRoot, { allowsEmptyRoster: true }).roster.students).toEqual([]);
  writeFileSync(join(path, "roster.csv"), "login,name\nada,Ada");
  expect(initClassFolder(path, projectRoot)).toEqual([]);
  expect(read().secret).toHaveLength(64);
  for (const weak of [
    "",
    "734100528",
    "0".repeat(64),
    "0123456789abcdef".repeat(2),
    "my very long and secret class password",
  ]) {
    writeFileSync(join(path, "secret.txt"), weak);
    expect(read).toThrow("secret.txt is too easy to guess");
  }
  rmSync(join(path, "secret.txt"));
  mkdirSync(join(path, "gradebook"));
  expect(read).toThrow("secret.txt is missing. Restore it from your backup.");
  expect(() => initClassFolder(path, projectRoot)).toThrow("A new secret would change every test input");
});
