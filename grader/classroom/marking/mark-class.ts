/* Gathers what marks.ts needs from a class's folder and the course. */

import { loadRubric } from "#engine/course/chapters.ts";
import { sum } from "#engine/runner/score.ts";
import { getChapterSlug, getColumnKey, listChapterColumns, listColumnKeys } from "../settings/columns.ts";
import {
  type GradingPolicy,
  getTimeZone,
  isAssigned,
  isAssignedInClass,
  isSolutionReleased,
  type MarkOverride,
} from "../settings/policy.ts";
import type { StoredResult } from "../store/results.ts";
import { GradebookStore, getVersionKey } from "../store/store.ts";
import type { ClassFolder } from "../work/class-folder.ts";
import { collectClassWork } from "../work/class-work.ts";
import { listCollectedColumns } from "../work/filed-downloads.ts";
import { groupIntoAssignments } from "./assignments.ts";
import type { MarkSource } from "./eligible-work.ts";
import type { GradebookAssignment, GradebookColumn } from "./mark-types.ts";
import { computeMarks, type StudentMarks } from "./marks.ts";
import { roundPoints } from "./points.ts";

/** Returns a class's assignments and marks, and its folder with each override on the scale of its mark. */
export async function markClass(
  stored: ClassFolder,
  now: Date,
): Promise<{ folder: ClassFolder; assignments: GradebookAssignment[]; marks: StudentMarks[] }> {
  const assignments = await describeAssignments(stored, now);
  const policy = scaleOverrides(stored.policy, assignments);
  const folder = policy === stored.policy ? stored : { ...stored, policy };
  const store = new GradebookStore(folder.path);
  // Each doubt reads the same results again.
  const results = new Map<string, StoredResult | undefined>();
  const source: MarkSource = {
    getPath: (version) => store.getPath(version),
    readFiles: (version) => store.readFiles(version),
    readExplanations: (version) => store.readExplanations(version),
    readResult: (version) =>
      results.getOrInsertComputed(getVersionKey(version), () => store.readResult(version)),
  };
  return {
    folder,
    assignments,
    marks: computeMarks(source, folder, collectClassWork(stored), assignments, now),
  };
}

/** Returns the assignment or the column whose mark an override changes. */
export function findOverridden(
  assignments: readonly GradebookAssignment[],
  { assignment, chapter }: Pick<MarkOverride, "assignment" | "chapter">,
): GradebookAssignment | GradebookColumn | undefined {
  return (
    assignments.find(({ name }) => name === assignment) ??
    assignments.flatMap(({ columns }) => columns).find(({ slug }) => getColumnKey(slug) === chapter)
  );
}

/** Returns the policy in which each override with `outOf` has the same share of its mark's present maximum. */
export function scaleOverrides(
  policy: GradingPolicy,
  assignments: readonly GradebookAssignment[],
): GradingPolicy {
  if (!policy.overrides?.some(({ outOf }) => outOf)) return policy;
  const overrides = policy.overrides.map((override) => {
    const { maxPoints = 0 } = findOverridden(assignments, override) ?? {};
    if (!override.outOf) return override;
    const scale = (points: number) => roundPoints((points * maxPoints) / (override.outOf ?? 1));
    const scaled =
      "points" in override ? { points: scale(override.points) } : { adjust: scale(override.adjust) };
    return { ...override, ...scaled, outOf: maxPoints };
  });
  return { ...policy, overrides };
}

/** Returns all of the class's assignments, including those that haven't been collected. */
export async function describeAssignments(folder: ClassFolder, now: Date): Promise<GradebookAssignment[]> {
  const columns = listChapterColumns(folder.policy, folder.chapters);
  return groupIntoAssignments(
    folder,
    await Promise.all(columns.map((slug) => describeColumn(folder, slug, now))),
  );
}

/** Returns a column of the gradebook, without its marks. */
async function describeColumn(
  { root, policy, downloads, log }: ClassFolder,
  slug: string,
  now: Date,
): Promise<GradebookColumn> {
  const { title, parts } = await loadRubric(root, getChapterSlug(slug));
  const installed = parts.map(({ part, points, stretch = false }) => ({ part, points, stretch }));
  const rubric = log.exported?.columns[getColumnKey(slug)]?.rubric ?? installed;
  const entry = policy.chapters[getColumnKey(slug)] ?? {};
  const keys = listColumnKeys(policy, slug);
  const isLast = keys.at(-1) === getColumnKey(slug);
  const earlierParts = keys
    .filter((key) => key < getColumnKey(slug))
    .flatMap((key) => policy.chapters[key]?.parts ?? []);
  const otherParts = rubric
    .filter((part) => !isAssigned(entry, part) && (!isLast || isAssignedInClass(policy, part)))
    .map(({ part }) => part);
  const { due, points, solutions: _, ...settings } = entry;
  const maxPoints = points ?? sum(rubric.map((part) => (isAssigned(entry, part) ? part.points : 0)));
  return {
    ...settings,
    slug,
    title,
    due,
    timeZone: getTimeZone(policy, slug),
    maxPoints,
    rubric,
    isRubricKept: JSON.stringify(rubric) !== JSON.stringify(installed),
    otherParts,
    earlierParts,
    isCollected: listCollectedColumns(downloads).has(slug),
    isSolutionReleased: isSolutionReleased(policy, slug, now),
  };
}
