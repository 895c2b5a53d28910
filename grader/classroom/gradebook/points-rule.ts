/*
 * Release 2.0 turned test results into points by another rule, and the marks of one chapter never come from both.
 *
 * A chapter stays on the old rule, and gets no new results, until all of it is regraded. From its first new result on, the
 * old ones don't count, and there is no gradebook until the regrade has at least tried each of them.
 */

import { formatCommand } from "#engine/course/format-command.ts";
import type { PartReport } from "#engine/report/json.ts";
import { joinWords } from "#lib/text";
import { displayPath } from "#support/files.ts";
import { UsageError } from "#support/usage-error.ts";
import type { ClassFolder } from "./class-folder.ts";
import { listSubmitters, type Submitter } from "./roster.ts";
import { GradebookStore, type StoredResult } from "./store.ts";

/** The version of the rule for points, which is stored with each part's report. Release 2.0 stored none. */
export const pointsRule = 2;

/** A report as release 2.0 stored it. It has `lastCountedStep` if the lesson's later tests didn't count. */
export type OldPartReport = PartReport & { readonly lastCountedStep?: number };

/** Returns whether a result has points from the rule of release 2.0. */
export function hasOldPoints(result: StoredResult | undefined): boolean {
  return result?.parts.some(({ inputs }) => inputs.pointsRule !== pointsRule) ?? false;
}

/** Returns whether a result has points from the current rule. */
export function hasNewPoints(result: StoredResult | undefined): boolean {
  return Boolean(result?.parts.length) && !hasOldPoints(result);
}

/** Returns the submitters who have old points in a chapter, and the rule that it is on. */
export function readRuleState(
  { path, roster }: ClassFolder,
  chapter: string,
): { readonly rule: "old" | "changing" | "new"; readonly oldSubmitters: readonly Submitter[] } {
  const store = new GradebookStore(path);
  const all = listSubmitters(roster, chapter).flatMap((submitter) =>
    store
      .listSubmissions(chapter, submitter.name)
      .map((entry) => ({ submitter, result: store.readResult(entry) })),
  );
  const old = all.filter(({ result }) => hasOldPoints(result));
  const oldSubmitters = old.map(({ submitter }) => submitter);
  if (old.length > 0 && !all.some(({ result }) => hasNewPoints(result)))
    return { rule: "old", oldSubmitters };
  return {
    rule: old.some(({ result }) => result?.problem === undefined) ? "changing" : "new",
    oldSubmitters,
  };
}

/** Prepares a chapter for leaving the old rule. The failures of earlier attempts would look as if this regrade had tried that work. */
export function forgetFailedRegrades(folder: ClassFolder, chapter: string): void {
  const { rule, oldSubmitters } = readRuleState(folder, chapter);
  if (rule !== "old") return;
  const store = new GradebookStore(folder.path);
  for (const { name } of new Set(oldSubmitters))
    for (const submission of store.listSubmissions(chapter, name)) {
      const result = store.readResult(submission);
      if (result?.problem === undefined || !hasOldPoints(result)) continue;
      const { problem: _, problemInputs: __, ...kept } = result;
      store.writeResult(submission, kept);
    }
}

/** Returns the command that regrades some chapters. */
function formatRegrade({ path }: ClassFolder, chapters: readonly string[]): string {
  const numbers = chapters.map((slug) => slug.slice(0, 2));
  return formatCommand("class grade", [
    `--class=${displayPath(path) || "."}`,
    `--chapters=${numbers}`,
    "--regrade",
  ]);
}

const nameChapters = (slugs: readonly string[]) =>
  `${slugs.length === 1 ? "chapter" : "chapters"} ${joinWords(slugs.map((slug) => slug.slice(0, 2)))}`;

/** Stops a command that is about to add work or results to these chapters, if any of them is still on the old rule. */
export function assertNoOldMarks(folder: ClassFolder, chapters: readonly string[]): void {
  const old = chapters.filter((chapter) => readRuleState(folder, chapter).rule === "old");
  if (old.length === 0) return;
  throw new UsageError(
    [
      `The marks of ${nameChapters(old)} come from release 2.0, which had another rule for points. ` +
        "Everyone's work on a chapter must be marked by the same rule, so nothing was graded. You have two choices.",
      "",
      "To switch to the new rule, regrade the whole class first. That can raise or lower marks, so preview it by adding --dry-run:",
      `  ${formatRegrade(folder, old)}`,
      "",
      'To keep the marks, follow "Finishing a term on 2.0" in docs/class-reference.md.',
    ].join("\n"),
  );
}

/** Stops a command if a regrade has replaced only some of the old results of one of these chapters. */
export function assertRegradeFinished(folder: ClassFolder, chapters = folder.chapters): void {
  const isChanging = (chapter: string) => readRuleState(folder, chapter).rule === "changing";
  if (!chapters.some(isChanging)) return;
  const changing = folder.chapters.filter(isChanging);
  throw new UsageError(
    `Some results of ${nameChapters(changing)} come from release 2.0's rule for points, and some from the new rule. ` +
      `No marks or reports are updated until you regrade the rest:\n  ${formatRegrade(folder, changing)}`,
  );
}
