/* What becomes of an entry without an owner, as the roster changes and other downloads are graded. */

import { rmSync } from "node:fs";
import { beforeEach, expect, test } from "vitest";
import { createTestFolder } from "#support/test-folder.ts";
import type { IntakeRow, MoodleParticipant, OwnerClues } from "../intake/types.ts";
import { listProblems } from "./format-marks.ts";
import { addTestIntake, first, openTestClass } from "./test-class.ts";
import { listWarnings } from "./warnings.ts";

const path = createTestFolder();
const { submit, update } = openTestClass(path);
const withoutBob = "login,name\nada,Ada";
const withBob = "login,name,id,email\nada,Ada,1,\nbob,Bob,2,bob@example.edu";

beforeEach(() => rmSync(path, { recursive: true, force: true }));

const taken = (name: string): IntakeRow => ({ outcome: "taken", entry: name, submitter: name, details: [] });

function unowned(entry: string, clues: Partial<OwnerClues> = {}): IntakeRow {
  const allClues = { kind: "folder", exportName: "week1", gradescope: [], moodle: [], ...clues } as const;
  return { outcome: "rejected", entry, submitter: undefined, details: ["Add them."], clues: allClues };
}

const collect = (source: string, ...rows: IntakeRow[]) => addTestIntake(path, [first], { source, rows });

/** Returns Bob's mark, if he is on the roster, and the messages that are about entries. */
async function review(roster: string) {
  const { gradebook } = await update({}, "login", roster);
  const [mark] = gradebook.rows.find(({ student }) => student.login === "bob")?.marks ?? [];
  const warnings = listWarnings(gradebook).filter((warning) => warning.startsWith("The entry"));
  return { status: mark?.status, points: mark?.points, warnings, problems: listProblems(gradebook) };
}

const participant = { id: "7", name: "Robert", email: "bob@example.edu", login: "", group: "" };
const moodle = [{ ...participant, timeMs: 0, status: "submitted" } as MoodleParticipant];
const users = [{ name: "Robert", email: "bob@example.edu", sid: "" }];
const { clues: _, ...withoutClues } = unowned("robert_2_31_submission.zip");

test.each([
  ["a folder", unowned("bob")],
  ["a file from Canvas", unowned("robert_2_31_submission.zip", { kind: "file" })],
  ["a file from Canvas that release 2.2.0 recorded", withoutClues],
  ["a folder from Moodle", unowned("Robert_7_assignsubmission_file", { moodle })],
  [
    "a folder from Gradescope",
    unowned("submission_5", { gradescope: [{ entry: "submission_5", time: "", users }] }),
  ],
  [
    "work from when he had dropped the class",
    { ...unowned("bob"), outcome: "ignored", submitter: "bob" } as const,
  ],
])("a student who joins later has no mark until %s is graded again", async (_kind, row) => {
  collect("week1", taken("ada"), row);
  collect("emailed", taken("ada"));
  expect(await review(withBob)).toMatchObject({
    points: undefined,
    problems: [expect.stringContaining("Grade week1 (intake 1) again")],
  });

  collect("week1", taken("ada"), { ...taken("bob"), entry: row.entry });
  submit("bob", first, 10, 0);
  expect(await review(withBob)).toEqual({ status: "graded", points: 20, warnings: [], problems: [] });
});

test("other work under the same name doesn't stand in for an entry that was never read", async () => {
  collect("week1", taken("ada"), unowned("bob"));
  collect("emailed", taken("bob"));
  submit("bob", first, 1, 0);
  expect(await review(withBob)).toMatchObject({ status: "ungraded", points: undefined });
});

test("an entry stays listed until its own download is graded without it, or its owner is known to have left", async () => {
  collect("week1", taken("ada"), unowned("bob"));
  collect("emailed", taken("ada"));
  expect((await review(withoutBob)).warnings).toEqual([
    "The entry bob counts for nobody. Add them. It is in week1 (intake 1).",
  ]);
  expect((await review("login,name,status\nada,Ada,\nbob,Bob,dropped")).warnings).toEqual([]);

  collect("week1", taken("ada"), taken("cy"));
  expect((await review(withoutBob)).warnings).toEqual([]);
});

test("an entry that could belong to two students gives neither a 0", async () => {
  collect("week1", unowned("Bob_7_assignsubmission_file"));
  const namesakes = "login,name\nada,Bob\nbob,Bob";
  expect(await review(namesakes)).toMatchObject({ status: "ungraded", points: undefined });
  submit("bob", first, 10, 0);
  expect(await review(namesakes)).toMatchObject({ status: "graded", points: 20 });
});

test("an entry that was renamed and graded stays settled if its old name matches later", async () => {
  collect("week1", taken("ada"), unowned("bob@example.edu"));
  collect("week1", taken("ada"), taken("bob"));
  submit("bob", first, 10, 0);
  expect(await review(withBob)).toEqual({ status: "graded", points: 20, warnings: [], problems: [] });
});
