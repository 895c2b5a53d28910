import { join } from "node:path";
import { expect, test } from "vitest";
import { createTestFolder, writeFiles } from "#support/test-folder.ts";
import { listSubmitters } from "../settings/roster.ts";
import { emptyTable } from "../store/download.ts";
import { identifyEntry } from "./identify.ts";
import { isPlausible } from "./reader.ts";
import type { ExportEntry, ReaderWork } from "./reader-protocol.ts";
import { readTimes } from "./times.ts";

const roster = {
  students: [
    { login: "ada", name: "Ada Lovelace", id: "11", github: "countess" },
    { login: "mallory", name: "Wei Li", id: "66", github: "ada" },
    { login: "wei", name: "Wei Li", id: "12", github: "x-countess" },
    { login: "bob", name: "Bob", id: "13", teams: [{ from: "00", team: "red" }] },
  ],
  dropped: [],
};
const submitters = listSubmitters(roster, "90");

test.each<[string, ExportEntry["kind"], string]>([
  ["ADA.tar.gz", "file", "ada"],
  ["bob", "folder", "red"],
  ["hw-countess", "checkout", "ada"],
  ["hw-x-countess", "checkout", "wei"],
  ["hw-ada", "checkout", "mallory"],
  ["hw-countess-1", "checkout", "Nobody in roster.csv has the GitHub user name"],
  ["hw-x_1_assignsubmission_file", "checkout", "Nobody in roster.csv has the GitHub user name"],
  ["other-countess", "checkout", "PREFIX-submissions"],
  ["liwei_66_7_hw_05_1_add.ts", "file", "mallory"],
  ["liwei_66_7_x_11_8_add.ts", "file", "It could belong to mallory or ada"],
  ["x_11_8_y_66_7_add.ts", "file", "It could belong to ada or mallory"],
  ["red_1_assignsubmission_file_66_7_add.ts", "file", "both Moodle and Canvas"],
  ["stranger_99_7_add.ts", "file", "Canvas user ID 99"],
  ["anon_a1B2c_7_x_11_8_add.ts", "file", "anonymous grading"],
  ["Wei Li_11_assignsubmission_file", "folder", "It could belong to mallory or wei"],
  ["Nobody_11_assignsubmission_file", "folder", "Nobody in roster.csv is called Nobody"],
])("identifies %s", (name, kind, expected) => {
  const identity = identifyEntry({ name, kind }, { prefix: "hw-", submitters, table: emptyTable });
  if (expected.includes(" ") || expected.includes("-")) expect(identity.problem).toContain(expected);
  else expect([identity.problem, ...identity.matches.map(({ name }) => name)]).toEqual([undefined, expected]);
});

const folder = createTestFolder();
const worksheet = (time: string) => `Identifier,Last modified (submission)\nParticipant 1,"${time}"`;

function read(text: string, timeZone?: string) {
  const timesFile = join(writeFiles(folder, { times: text }), "times");
  const root = join(import.meta.dirname, "../../engine/runner/fixture");
  return readTimes({ root, exports: [], roster, timesFile, timeZone }, "90");
}

test.each([
  ["login,time\nadda,2027-02-01T10:00Z", ':2 names "adda", who isn\'t on the roster'],
  ["login,time\nada,2027-13-01T10:00Z", "doesn't exist"],
  ["login,time\nada,2027-02-30T10:00Z", "doesn't exist"],
  ["login,time\nada,2027-02-01T10:00", "has no time zone"],
  ["login,time,time zone\nada,2027-02-01 10:00,Europe/Berlin", "which wouldn't be read"],
  ["login,time,chapter\nada,2027-02-01T10:00Z,12a", "its own file of times"],
  ["login,time,chapter\nada,2027-02-01T10:00Z,91", 'unknown chapter "91"'],
  ["login,time\nbob,2027-02-01T10:00Z\nred,2027-02-02T10:00Z", "a second time for red"],
  ["student,date\nada,2027-02-01T10:00Z", "must have the columns login and time"],
  ['[{"id":1}]', "each needs user_id and submitted_at"],
  [worksheet("-"), "--time-zone=Europe/Berlin"],
])("rejects the times file %j", (text, message) => {
  expect(() => read(text)).toThrow(message);
});

test("reads Moodle's local times, including on the day that the clocks change", () => {
  const parse = (time: string) =>
    new Date(read(worksheet(time), "America/New_York").moodle[0]?.timeMs ?? 0).toISOString();
  expect(parse("Sunday, 14 March 2027, 1:30 AM")).toBe("2027-03-14T06:30:00.000Z");
  expect(parse("Sunday, March 14, 2027, 3:30 AM")).toBe("2027-03-14T07:30:00.000Z");
  expect(parse("Sunday, 14 March 2027, 23:59")).toBe("2027-03-15T03:59:00.000Z");
  expect(() => parse("Sonntag, 14. März 2027, 23:59")).toThrow("download the worksheet again, in English");
});

test.each<[string, Partial<ReaderWork>]>([
  ["a path instead of a name", { files: { "../add.ts": 0 } }],
  ["its own protocol", { files: { "protocol.ts": 0 } }],
  ["too much source code", { files: { "add.ts": 1 } }],
  ["a file without contents", { files: { "add.ts": 2 } }],
  ["another chapter", { chapter: "91-other" }],
  ["another entry", { entries: [1] }],
  ["a time at which nothing was pushed", { timeMs: 4 }],
])("distrusts a reader that reports %s", (_, change) => {
  const catalog = { chapters: ["90-counter"], stubs: { "90-counter": {} } };
  const request = {
    type: "checkout",
    catalog,
    pushes: [{ commit: "a", timeMs: 5 }],
  } as const;
  const blobs = ["", Buffer.alloc(2_000_003).toString("base64")];
  const work = { chapter: "90-counter", files: { "add.ts": 0 }, entries: [0], timeMs: 5 };
  expect(
    [work, { ...work, ...change }].map((other) =>
      isPlausible(request, { works: [other], blobs, notes: [], hash: "" }),
    ),
  ).toEqual([true, false]);
});
