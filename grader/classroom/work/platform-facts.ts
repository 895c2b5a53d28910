/* Applies what a learning platform states to the roster and the policy. compare-platform.ts reports where they disagree. */

import { getColumnKey } from "../settings/columns.ts";
import type { ExtensionRule } from "../settings/policy.ts";
import {
  findPlace,
  getTeam,
  isSameName,
  normalizeName,
  type Roster,
  type Student,
  validName,
} from "../settings/roster.ts";
import type { CanvasSubmission, MoodleParticipant } from "../store/download.ts";
import type { PersonRows, PlatformFacts } from "./platform-rows.ts";

/** Returns the student whom a row of Moodle's worksheet is about. A user name can be someone else's login, so it comes second. */
function findParticipant(students: readonly Student[], row: MoodleParticipant): Student | undefined {
  const byEmail = students.find(({ email }) => email && isSameName(email, row.email));
  return byEmail ?? students.find(({ login }) => isSameName(login, row.login));
}

/** Returns what Moodle's worksheets say about a student. */
export function findMoodleRows(
  facts: PlatformFacts | undefined,
  { email = "", login }: Student,
): PersonRows<MoodleParticipant> | undefined {
  const byEmail = facts?.moodleRows.get(normalizeName(email));
  const row = byEmail ? undefined : facts?.moodle.find((one) => isSameName(one.login, login));
  return byEmail ?? (row && facts?.moodleRows.get(normalizeName(row.email || row.login)));
}

/** Returns what Canvas's replies say about a student. */
export function findCanvasRows(
  facts: PlatformFacts | undefined,
  { id = "" }: Student,
): PersonRows<CanvasSubmission> | undefined {
  return facts?.canvasRows.get(id);
}

/** Lists the groups that the platform has put a student in, with the one that applies first. */
export function listGroups(
  facts: PlatformFacts | undefined,
  student: Student,
): readonly (string | undefined)[] {
  return (findMoodleRows(facts, student) ?? findCanvasRows(facts, student))?.groups ?? [];
}

/**
 * Returns what Moodle states about the assignment that a deadline's mark belongs in, and the column that it was stated for.
 * An assignment that collected more columns than the deadline has can't hold its mark.
 */
export function findMoodleAssignment(
  platformFacts: ReadonlyMap<string, PlatformFacts>,
  columns: readonly { readonly slug: string }[],
): { readonly slug: string; readonly maxGrade: number | undefined } | undefined {
  for (const { slug } of columns) {
    const facts = platformFacts.get(slug);
    if (facts?.moodle[0] && facts.chapterCount <= columns.length) return { slug, maxGrade: facts.maxGrade };
  }
  return undefined;
}

/**
 * Returns the extensions that the platforms show, including those of students who haven't submitted yet. Canvas's due
 * dates and the extensions of people who aren't on the roster apply to nobody. They still keep the column open, because
 * the instructor may yet adopt them, and a solution can't be taken back.
 */
export function listGrantedExtensions(
  { students, dropped }: Roster,
  platformFacts: ReadonlyMap<string, PlatformFacts>,
): ExtensionRule[] {
  return [...platformFacts].flatMap(([slug, { moodle, canvas }]) => {
    const key = getColumnKey(slug);
    const fromMoodle = moodle.flatMap((row) => {
      const student = row.extension ? findParticipant([...dropped, ...students], row) : undefined;
      if (!row.extension || (student && dropped.includes(student) && !findPlace(student, key))) return [];
      const rule = { chapter: key, due: row.extension, reason: "granted in Moodle", isFromPlatform: true };
      return [{ ...(student && { for: student.login }), ...rule }];
    });
    const fromCanvas = canvas.flatMap(({ userId, due }) =>
      due === undefined || dropped.some(({ id }) => id === userId) ? [] : [{ chapter: key, due }],
    );
    return [...fromMoodle, ...fromCanvas];
  });
}

/**
 * Makes each group of a group assignment a team for that chapter alone. The roster takes precedence: a group is
 * left out if a member has a team there, or if its name is taken or can't be a file name.
 */
export function addGroups(roster: Roster, platformFacts: ReadonlyMap<string, PlatformFacts>): Roster {
  let people = [...roster.students, ...roster.dropped];
  for (const [slug, facts] of platformFacts) {
    const groups = people.map((student) => listGroups(facts, student)[0]);
    const unusable = new Set(
      people.flatMap((student, index) => {
        const team = getTeam(student, slug);
        return [student.login, ...(team ? [team, groups[index] ?? ""] : [])].map(normalizeName);
      }),
    );
    people = people.map((student, index) => {
      const group = groups[index];
      const isUsable = group !== undefined && validName.test(group) && !unusable.has(normalizeName(group));
      return isUsable ? { ...student, groups: { ...student.groups, [slug.slice(0, 2)]: group } } : student;
    });
  }
  const { length } = roster.students;
  return { students: people.slice(0, length), dropped: people.slice(length) };
}
