/* The list of held marks, for the terminal and the class page. */

import { joinWords } from "#lib/text";
import { findAssignment } from "../marking/assignments.ts";
import type { MarkHold } from "../marking/mark-types.ts";
import type { Gradebook } from "./gradebook.ts";

/** One doubt, with the marks that it holds. */
export interface HoldDescription {
  /** The marks, as in "Assignment 08: ada and bob". */
  readonly marks: readonly string[];
  readonly cause: string;
  /** What to do if its reading is right, and what if it is wrong. */
  readonly steps: readonly string[];
}

/** Counts the assignments' marks that are held. */
export function countHeldMarks({ rows }: Gradebook): number {
  return rows.flatMap(({ assignmentMarks }) => assignmentMarks).filter(({ isHeld }) => isHeld).length;
}

/** Describes each doubt that holds any mark. The text may quote a submission. */
export function describeHolds({ rows, assignments }: Gradebook): HoldDescription[] {
  const groups = new Map<string, { hold: MarkHold; names: Set<string>; logins: Map<string, Set<string>> }>();
  const firstByName = new Map<string, MarkHold>();
  for (const { student, marks } of rows)
    for (const { column, holds = [] } of marks)
      for (const own of holds) {
        // Each name is explained once, and doubts with the same explanation are listed together.
        const hold = own.name ? firstByName.getOrInsert(own.name, own) : own;
        const key = [hold.cause, hold.step, hold.otherwise].join();
        const { names, logins } = groups.getOrInsert(key, { hold, names: new Set(), logins: new Map() });
        if (hold.name) names.add(hold.name);
        logins.getOrInsert(findAssignment(assignments, column).name, new Set()).add(student.login);
      }
  return [...groups.values()].map(({ hold, names, logins }) => ({
    marks: [...logins].map(([name, own]) => `Assignment ${name}: ${joinWords([...own])}`),
    cause: hold.cause,
    steps: listSteps(hold, [...names]),
  }));
}

/** Returns the step for each answer to some doubts that have the same explanation. */
export function listSteps({ acceptIf, step, otherwise }: MarkHold, names: readonly string[]): string[] {
  const addTo = (field: string) =>
    `add ${names.map((name) => `"${name}"`).join(", ")} to "${field}" in class.json.`;
  return [
    acceptIf && `If ${acceptIf}, ${addTo("accept")}`,
    step,
    otherwise ?? (names[0] && `Otherwise, ${addTo("setAside")}`),
  ].flatMap((sentence) => sentence || []);
}
