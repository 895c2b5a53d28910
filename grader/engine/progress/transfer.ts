/* The progress in an archive of work (course/work-archive.ts). */
import type { LearnerEvent } from "./events.ts";
import { convertOldProgress } from "./old-formats.ts";
import type { CheckedScore } from "./part-state.ts";
import { type ProgressRecord, parseProgress } from "./record.ts";

/** Every page and every grading reads the whole record, so an archive must not be able to inflate it. */
const maxImportLength = 2_000_000;

/** What an import says if it has brought only files. */
export const noProgressNote =
  "No progress came with it, so grade its parts again to get their ticks. An archive keeps progress in its hidden folder .workbook.";

/** Returns the scores in some chapters. The rest of the record is no business of whoever collects a submission. */
export function selectScores(
  scores: readonly CheckedScore[],
  slugs: readonly string[],
): Pick<ProgressRecord, "results"> {
  const entries = scores
    .filter(
      ({ part, status }) =>
        status !== "not-started" && slugs.some((slug) => slug.startsWith(part.slice(0, 2))),
    )
    .map(({ part, status, points, passedSteps, code, needsRegrade }) => [
      part,
      { status, points, passedSteps, code, needsRegrade },
    ]);
  return { results: Object.fromEntries(entries) };
}

/** Returns the valid entries of the progress in an archive from any release, and whether any others were left out. */
function parseArchivedProgress(archived: unknown): { progress: ProgressRecord; isDamaged: boolean } {
  return "scores" in Object(archived) ? convertOldProgress(archived) : parseProgress(archived);
}

/**
 * Validates the progress in an archive that anyone may have made. Returns the event that merges it, and a sentence for
 * whatever is left out.
 *
 * @param keptParts The parts whose code the learner has kept. The archive's lesson and skips don't apply to them.
 */
export function planProgressImport(
  archived: unknown,
  own: ProgressRecord,
  keptParts: readonly string[] = [],
): { event: LearnerEvent; notes: string[] } {
  const { progress, isDamaged } = parseArchivedProgress(archived);
  if (JSON.stringify(progress).length > maxImportLength)
    return {
      ...planProgressImport({}, own),
      notes: [`Left out the progress, because it takes over ${maxImportLength / 1e6} MB.`],
    };
  const notes = isDamaged ? ["Left out the parts of the progress that are damaged."] : [];
  // A hint would print the suspects' text, and an offer that counts as seen would let a skip go ahead unconfirmed.
  for (const [part, result] of Object.entries(progress.results))
    progress.results[part] = {
      ...result,
      lead: {
        anomaly: result.lead?.anomaly,
        hasNodes: result.lead?.hasNodes,
        occurrences: result.lead?.occurrences,
      },
    };
  for (const [part, { offer: _, ...place }] of Object.entries(progress.places)) progress.places[part] = place;
  for (const [id, { text }] of Object.entries(progress.repairs))
    if (text !== undefined && text !== (own.repairs[id]?.text ?? text))
      notes.push(
        `Kept your repair of the puzzle ${id}. To take the archive's, press “Reset the code” there, and repeat this.`,
      );
  for (const part of keptParts) delete progress.places[part];
  progress.general.skips = progress.general.skips?.filter(({ part }) => !keptParts.includes(part));
  return { event: { type: "imported", progress }, notes };
}
