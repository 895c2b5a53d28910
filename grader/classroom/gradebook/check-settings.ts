/* The checks of class.json that depend on the rubrics, or on what was exported before. */

import { join } from "node:path";
import { loadRubric } from "#engine/course/chapters.ts";
import { listLayers } from "#engine/course/layers.ts";
import { displayPath } from "#support/files.ts";
import { UsageError } from "#support/usage-error.ts";
import { describeAssignments, findOverridden, scaleOverrides } from "../marking/mark-class.ts";
import type { GradebookAssignment } from "../marking/mark-types.ts";
import { roundPoints } from "../marking/points.ts";
import { classFiles } from "../settings/class-files.ts";
import { getChapterSlug, getColumnKey, listChapterColumns } from "../settings/columns.ts";
import { formatAdjustment, isAssignedInClass } from "../settings/policy.ts";
import { GradebookStore } from "../store/store.ts";
import type { ClassFolder } from "../work/class-folder.ts";
import type { ExportHistory } from "./export-history.ts";
import type { HistoryEntry } from "./history.ts";

/**
 * Checks the parts of class.json that depend on the rubrics.
 *
 * @throws UsageError if it assigns a part that doesn't exist, omits one that another chapter runs on, or has an
 * unconfirmed override above the maximum.
 */
export async function assertPointsPossible(folder: ClassFolder): Promise<void> {
  const { path, root, policy } = folder;
  const invalid = (problem: string) =>
    new UsageError(`${displayPath(join(path, classFiles.policy))}: ${problem}.`);
  for (const column of listChapterColumns(policy, folder.chapters)) {
    const slug = getChapterSlug(column);
    const number = getColumnKey(column);
    const entry = policy.chapters[number] ?? {};
    const { extraCredit = 0, requiredStretch } = entry;
    const { parts } = await loadRubric(root, slug);
    const ids = parts.map(({ part }) => part);
    const unknown = entry.parts?.find((part) => !ids.includes(part));
    if (unknown !== undefined)
      throw invalid(`chapters.${number}.parts: expected some of ${ids.join(", ")}, got "${unknown}"`);
    const needed = listLayers(slug)
      .flatMap((layer) => (layer.substituteExports ? [] : layer.parts))
      .filter((part) => !isAssignedInClass(policy, { part }));
    if (needed.length > 0)
      throw invalid(
        `chapter ${number} runs on the student's own ${needed.join(", ")}, so "parts" can't leave that out`,
      );
    const stretchParts = parts.filter(({ stretch }) => stretch).map(({ part }) => part);
    if (requiredStretch !== undefined && !stretchParts.includes(requiredStretch))
      throw invalid(
        `chapters.${number}.requiredStretch: expected one of the chapter's stretch ` +
          `parts (${stretchParts.join(", ") || "it has none"}), got "${requiredStretch}"`,
      );
    if (extraCredit > 0 && parts.every((part) => isAssignedInClass(policy, part)))
      throw invalid(
        `chapters.${number}.extraCredit is set, but the chapter has no stretch parts that are optional. Remove it`,
      );
  }
  const assignments = await describeAssignments(folder, new Date());
  const rescaled = listRescaledOverrides(folder, assignments);
  if (rescaled.length > 0)
    throw new UsageError(rescaled.map((problem) => invalid(problem).message).join("\n"));
  for (const [index, override] of (scaleOverrides(policy, assignments).overrides ?? []).entries()) {
    const target = findOverridden(assignments, override);
    if (!target || override.aboveMaximum) continue;
    const max = roundPoints(target.maxPoints + (target.extraCredit ?? 0));
    const [field, points] = "points" in override ? ["points", override.points] : ["adjust", override.adjust];
    const subject = override.assignment ? `assignment ${override.assignment}` : `chapter ${override.chapter}`;
    if (points > max)
      throw invalid(
        `overrides[${index}].${field} is ${points}, but ${subject} is worth at most ${max}. ` +
          'Correct it, or add "aboveMaximum": true',
      );
  }
}

/** Finds the overrides that were exported under another maximum, and don't say which of the two they are out of. */
function listRescaledOverrides(
  { path, policy }: ClassFolder,
  assignments: readonly GradebookAssignment[],
): string[] {
  const store = new GradebookStore(path);
  const { cells = [] } = (policy.overrides?.[0] && store.readExportHistory<ExportHistory>()) ?? {};
  const histories = new Map<string, HistoryEntry[]>();
  return (policy.overrides ?? []).flatMap((override, index) => {
    const target = findOverridden(assignments, override);
    if (!target || override.outOf) return [];
    const isInCell = ({ file, mark, settings = {} }: ExportHistory["cells"][number]) =>
      file === target.slug &&
      ("adjust" in override
        ? settings.adjustment?.includes(formatAdjustment(override))
        : settings.override === `override: ${override.reason}` &&
          (settings.adjustment || mark?.points === override.points));
    const isInBasis = ({ basis }: HistoryEntry) =>
      "adjust" in override
        ? basis.adjustments?.includes(formatAdjustment(override))
        : basis.override?.reason === override.reason && basis.override.points === override.points;
    const earlier = override.assignment
      ? cells.find((cell) => cell.mark && isInCell(cell))?.mark?.maxPoints
      : histories.getOrInsertComputed(target.slug, (slug) => store.readHistory(slug)).find(isInBasis)?.basis
          .maxPoints;
    if (earlier === undefined || earlier === target.maxPoints) return [];
    return (
      `overrides[${index}] was exported out of ${earlier}, but its mark is now out of ${target.maxPoints}. ` +
      `To keep its share, add "outOf": ${earlier} to it, or to keep its points, "outOf": ${target.maxPoints}`
    );
  });
}
