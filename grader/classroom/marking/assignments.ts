/*
 * An assignment is all that is due at one deadline. It arrives in one upload, and gets one mark and one page of feedback.
 * class.json doesn't list assignments: they follow from its columns' `due` times.
 */

import { sum } from "#engine/runner/score.ts";
import { joinWords } from "#lib/text";
import { type AssignmentSource, getColumnKey, listAssignmentKeys } from "../settings/columns.ts";
import type { GradebookAssignment, GradebookColumn } from "./mark-types.ts";
import { roundPoints, weighPoints } from "./points.ts";

/** Groups all of a class's columns into assignments, in the order of their first columns. */
export function groupIntoAssignments(
  source: AssignmentSource,
  all: readonly GradebookColumn[],
): GradebookAssignment[] {
  return listAssignmentKeys(source).flatMap((keys) => {
    const columns = all.filter(({ slug }) => keys.includes(getColumnKey(slug)));
    const [first] = columns;
    if (!first) return [];
    const name = keys.join("+");
    const only = columns.length === 1 ? first : undefined;
    const title = only ? `${name} ${only.title}` : `Chapters ${joinWords(keys)}`;
    return {
      name,
      slug: only?.slug ?? name,
      // Canvas finds a column by its title, and one from release 2.0 would be out of the chapter's points.
      title: only?.weight === undefined ? title : `${title} (weighted)`,
      due: first.due,
      maxPoints: roundPoints(sum(columns.map(({ weight, maxPoints }) => weight ?? maxPoints))),
      extraCredit: roundPoints(
        sum(columns.map((column) => weighPoints({ ...column, points: column.extraCredit }))),
      ),
      columns,
    };
  });
}

/** Returns whether work has been collected for any of an assignment's columns. */
export const isStarted = ({ columns }: GradebookAssignment) => columns.some(({ isCollected }) => isCollected);

/** Returns the assignment that one of the class's columns belongs to. */
export function findAssignment(
  assignments: readonly GradebookAssignment[],
  column: string,
): GradebookAssignment {
  const found = assignments.find(({ columns }) => columns.some(({ slug }) => slug === column));
  if (!found) throw new Error(`${column} belongs to no assignment.`);
  return found;
}

/** Returns those of a student's marks that belong to an assignment. */
export function selectMarks<Mark extends { readonly column: string }>(
  { columns }: GradebookAssignment,
  marks: readonly Mark[],
): Mark[] {
  return marks.filter(({ column }) => columns.some(({ slug }) => slug === column));
}
