/* Checks the submission times from each platform's export, in the form in which the platform produces it. */

import { join } from "node:path";
import { expect, test } from "vitest";
import { createTestFolder, type TestFiles, writeFiles } from "#support/test-folder.ts";
import { createZip } from "../write-archives.ts";
import type { TestIntake, TestIntakeOptions } from "./test-exports.ts";
import { describeConfined, describeRows, nest, readExports } from "./test-exports.ts";

const students = [
  { login: "ada", name: "Ada Lovelace", id: "11", email: "ada@example.org" },
  {
    login: "bob",
    name: "Bob Taylor",
    id: "12",
    email: "bob@example.org",
    teams: [{ from: "00", team: "red" }],
  },
  {
    login: "cyd",
    name: "Cyd Harrell",
    id: "13",
    email: "cyd@example.org",
    teams: [{ from: "00", team: "red" }],
  },
];
const listTimes = ({ submissions }: TestIntake) =>
  submissions.map(
    ({ submitter, chapter, submittedAt }) => `${submitter} ${chapter.slice(0, 2)} ${submittedAt}`,
  );

describeConfined("the export of a learning platform", () => {
  const folder = createTestFolder();
  const read = async (entries: TestFiles, times?: string, options: TestIntakeOptions = {}) => {
    writeFiles(folder, { "export.zip": createZip(entries), times: times ?? "" });
    return await readExports([join(folder, "export.zip")], students, {
      chapters: ["05-partitioning"],
      policy: {
        chapters: { "01": { due: "2027-02-01T23:59:00+01:00" }, "05": { due: "2027-02-05T23:59:00+01:00" } },
      },
      timesFile: times && join(folder, "times"),
      ...options,
    });
  };

  test("Canvas: late work needs a time, and only the API's entry for the same files supplies it", async () => {
    const entries = { "lovelaceada_11_70_hash.ts": "a", "red_LATE_13_71_hash-1.ts": "b" };
    const report = (file: number) =>
      `[{"user_id":12,"submitted_at":null}]\n[{"user_id":13,"submitted_at":"2027-02-07T08:00:00Z","attachments":[{"id":${file}}]}]`;
    const stale = await read(entries, report(99), { isOnTime: true });
    expect(listTimes(stale)).toEqual(["ada 05 undefined"]);
    expect(stale.describeDoubts("red")).toMatch(
      /The time of red_LATE.* is unknown, and Canvas marked it as late/,
    );
    expect(listTimes(await read(entries, report(71)))).toContain("red 05 2027-02-07T08:00:00Z");
  });

  test("Canvas: being on time for one chapter says nothing about a chapter that was due earlier", async () => {
    const entries = { "lovelaceada_11_70_hash.ts": "a", "lovelaceada_11_71_proxy.ts": "b" };
    const options = { chapters: ["01-first-node", "05-partitioning"] };
    expect(listTimes(await read(entries, undefined, options))).toEqual(["ada 05 undefined"]);
    const times = "login,chapter,time\nAda,01,2027-02-01T10:00:00+01:00\n";
    expect(listTimes(await read(entries, times, options))).toEqual([
      "ada 01 2027-02-01T09:00:00Z",
      "ada 05 undefined",
    ]);
  });

  test("Moodle: the worksheet identifies participants and groups, and dates their work", async () => {
    const entries = {
      "Ada King_5_assignsubmission_file/hash.ts": "a",
      "Group A_5_assignsubmission_file_/hash.ts": "b",
    };
    const worksheet = [
      '\ufeffIdentifier,"Full name","Email address",Status,Group,Grade,"Last modified (submission)"',
      '"Participant 5","Ada King",ada@example.org,Submitted,,,"Friday, 5 February 2027, 11:58 PM"',
      '"Participant 6","Bob Taylor",bob@example.org,Submitted,"Group A",,"Saturday, 6 February 2027, 12:30 AM"',
    ].join("\n");
    expect(listTimes(await read(entries, worksheet, { timeZone: "Europe/Berlin" }))).toEqual([
      "ada 05 2027-02-05T22:58:00Z",
      "red 05 2027-02-05T23:30:00Z",
    ]);
  });

  test("Moodle: without the worksheet, two participants with one name are both rejected", async () => {
    const entries = {
      "Ada Lovelace_5_assignsubmission_file/hash.ts": "a",
      "Ada Lovelace_6_assignsubmission_file/hash.ts": "b",
    };
    expect(describeRows(await read(entries, undefined, { isOnTime: true }), undefined)).toMatch(
      /^rejected .*Both .*\nrejected /,
    );
  });

  test("Gradescope: the metadata has the owners and the time, and a student's own copy of it is ignored", async () => {
    const describe = (id: number, time: string, ...logins: string[]) =>
      [
        `submission_${id}:`,
        "  :submitters:",
        ...logins.map((login) => `  - :name: Someone\n    :sid:\n    :email: ${login}@example.org`),
        `  :created_at: ${time}`,
        "  :results:",
        "    output: |-",
        "      :created_at: 2020-01-01 00:00:00 Z",
        "  :history:",
        "  - :created_at: 2020-01-01 00:00:00 Z",
        "",
      ].join("\n");
    const time = "2027-02-06 15:07:03.123456000 -08:00";
    const intake = await read(
      nest("assignment_77_export", {
        "submission_metadata.yml": `---\n${describe(1, time, "bob", "cyd")}${describe(2, time, "bob", "ada")}`,
        "submission_1/hash.ts": "a",
        "submission_1/submission_metadata.yml": describe(1, "2020-01-01 00:00:00 Z", "ada"),
        "submission_2/hash.ts": "b",
      }),
    );
    expect(listTimes(intake)).toEqual(["red 05 2027-02-06T23:07:03.123Z"]);
    expect(describeRows(intake, undefined)).toContain("rejected submission_2: It could belong to red or ada");
  });
});
