/* The facts under which each assignment's marks were exported, and those marks. Later rosters, time zones and rubrics don't change them. */

import type { PartRubric } from "#engine/course/rubric.ts";
import type { Student } from "../settings/roster.ts";

/** The record of all exports so far. */
export interface ExportRecord {
  /** The columns of the exported assignments, by a key such as "12a". */
  readonly columns: { readonly [key: string]: ColumnFacts | undefined };
  /** Everyone whom the roster has had, as it last had them. */
  readonly students: readonly RecordedStudent[];
}

/** The record of a class that has exported nothing. */
export const noExports: ExportRecord = { columns: {}, students: [] };

/** What a part is out of, and whether it is optional by default. */
export type PartWorth = Pick<PartRubric, "part" | "points"> & { readonly stretch: boolean };

/** The facts about a column. One that is missing is taken from the present settings. */
export interface ColumnFacts {
  readonly timeZone?: string | undefined;
  readonly rubric?: readonly PartWorth[] | undefined;
  /** The title of its assignment on the platform. */
  readonly title?: string;
}

/** A student, with the last number that was exported for each assignment, by its slug. */
export interface RecordedStudent {
  readonly student: Student;
  readonly marks: { readonly [assignment: string]: StandingMark | undefined };
}

/** An exported number, which stands until the instructor asks for a lower one (see ../marking/falls.ts). */
export interface StandingMark {
  readonly points: number;
  /** The time at which it was first exported, in ISO 8601. */
  readonly since: string;
  /** A hash of the entries of class.json that named the student or the assignment. */
  readonly settings?: string;
  /** A phrase for each column that says how its points came about. */
  readonly grounds?: readonly string[];
  /** The free late days that it used, and those that the class had. */
  readonly freeDays?: { readonly used: number; readonly budget: number };
  /** This is set while a lower number is held. */
  readonly isHeld?: boolean;
}
