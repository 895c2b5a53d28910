/* The disagreements between a learning platform and class.json or the roster that can't change a mark. The others are doubts. */

import { getColumnKey } from "../settings/columns.ts";
import { listSubmitters, type Student, type Submitter } from "../settings/roster.ts";
import type { ClassFolder } from "./class-folder.ts";
import { findMoodleAssignment, findMoodleRows, listGroups } from "./platform-facts.ts";
import type { PlatformFacts } from "./platform-rows.ts";

/** A disagreement. `submitter` is undefined if it concerns the whole assignment, or someone who isn't on the roster. */
export interface PlatformMismatch {
  readonly submitter: string | undefined;
  readonly text: string;
}

/** The column to compare. */
export interface ComparedColumn {
  readonly slug: string;
  readonly deadline: { readonly maxPoints: number; readonly columns: readonly { readonly slug: string }[] };
}

/** Lists the disagreements about a column. Their text includes names from the platform, which are untrusted. */
export function listMismatches(folder: ClassFolder, column: ComparedColumn): PlatformMismatch[] {
  const facts = folder.platformFacts.get(column.slug);
  if (!facts) return [];
  const general = [...compareMaximum(folder, column), ...listStrangers(facts, folder)];
  return [
    ...general.map((text) => ({ submitter: undefined, text })),
    ...listSubmitters(folder.roster, column.slug).flatMap((submitter) =>
      [...new Set(compareWorksheet(facts, folder, submitter))].map((text) => ({
        submitter: submitter.name,
        text,
      })),
    ),
  ];
}

function* compareMaximum({ platformFacts }: ClassFolder, { slug, deadline }: ComparedColumn) {
  const assignment = findMoodleAssignment(platformFacts, deadline.columns);
  const { maxPoints, columns } = deadline;
  const firstOnMoodle = columns.find((column) => platformFacts.get(column.slug)?.moodle[0]);
  const keys = columns.map((column) => getColumnKey(column.slug));
  if (!assignment && firstOnMoodle?.slug === slug)
    yield "The worksheet was for more chapters than this mark covers, so its file for Moodle isn't scaled. " +
      `Import it into a column whose maximum is ${maxPoints}, or pass a new worksheet with --chapters="${keys.join(",")}".`;
  if (assignment?.slug !== slug) return;
  const { maxGrade } = assignment;
  if (maxGrade === undefined)
    yield `The worksheet has no maximum grade. Check that the assignment is graded in points, out of ${maxPoints}.`;
  else if (maxGrade !== maxPoints)
    yield `Moodle's maximum grade is ${maxGrade}, but this deadline's mark is out of ${maxPoints}, so its file for Moodle ` +
      `is scaled to ${maxGrade}. If you change the maximum in Moodle, pass a new worksheet before you import.`;
}

function* listStrangers(facts: PlatformFacts, { roster }: ClassFolder) {
  const known = new Set(
    [...roster.students, ...roster.dropped].map((one) => findMoodleRows(facts, one)?.rows[0]),
  );
  const advice = 'Add them, with the status "dropped" if they need no mark.';
  for (const row of facts.moodle.filter((one) => !known.has(one)))
    yield `Moodle lists ${row.name} (${row.email || "no email address"}) as a student, but roster.csv doesn't. ${advice}`;
}

function* compareWorksheet(facts: PlatformFacts, { roster, policy }: ClassFolder, submitter: Submitter) {
  if (facts.moodle.length === 0) return;
  const members = submitter.members.filter((student) => !roster.dropped.includes(student));
  for (const student of members) {
    const [row] = findMoodleRows(facts, student)?.rows ?? [];
    if (!row) {
      yield `The worksheet lists only students, and ${student.login} isn't in it. Unless another one has them, the files ` +
        'for Moodle leave them out. Correct their email address in roster.csv, or set their status to "dropped".';
      continue;
    }
    yield* compareGroup(facts, roster.students, { ...submitter, members }, student);
    if (row.status === undefined)
      yield "The worksheet has a status that we don't know, so this may be a draft. Check it in Moodle.";
    else if (row.status === "draft" && policy.drafts === undefined)
      yield "Moodle says that this is a draft, which was never submitted. Its files are graded. " +
        'To confirm that, set "drafts": "grade" in class.json, or else "ignore".';
  }
}

function* compareGroup(
  facts: PlatformFacts,
  students: readonly Student[],
  { isTeam, members }: Submitter,
  student: Student,
) {
  const [group] = listGroups(facts, student);
  const expected =
    group === undefined ? [student] : students.filter((other) => listGroups(facts, other)[0] === group);
  if (expected.length === members.length && expected.every((other) => members.includes(other))) return;
  const describe = (list: readonly Student[]) => list.map(({ login }) => login).join(", ");
  const theirs =
    group === undefined ? "no group submits for them" : `${group} consists of ${describe(expected)}`;
  const ours = isTeam ? `the team consists of ${describe(members)}` : "they work alone";
  yield `In Moodle, ${theirs}, but in roster.csv, ${ours}. The roster applies, so correct its team column if Moodle is right.`;
}
