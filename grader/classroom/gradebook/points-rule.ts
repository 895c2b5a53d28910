/* There is one rule for turning test results into points. Release 2.0 had another, so its results have to be regraded. */

import { formatCommand } from "#engine/course/format-command.ts";
import { joinWords } from "#lib/text";
import { displayPath } from "#support/files.ts";
import { UsageError } from "#support/usage-error.ts";
import { getChapterSlug } from "../settings/columns.ts";
import { GradebookStore } from "../store/store.ts";
import type { ClassFolder } from "../work/class-folder.ts";
import { collectClassWork } from "../work/class-work.ts";

/**
 * Stops a command that would publish marks without the results from release 2.0, which the store treats as absent.
 *
 * @param regraded The slugs of the chapters that the command is about to regrade for the whole class.
 * @throws UsageError that gives the command for the regrade.
 */
export function assertCurrentPoints(folder: ClassFolder, regraded: readonly string[] = []): void {
  const { path, downloads } = folder;
  if (!downloads.some(({ isMigrated }) => isMigrated)) return;
  const store = new GradebookStore(path);
  const columns = [...collectClassWork(folder)].filter(([, all]) =>
    all
      .values()
      .some(({ work }) => work.submissions.some(({ version }) => version && store.hasOldResult(version))),
  );
  const old = [...new Set(columns.map(([column]) => getChapterSlug(column)))];
  if (old.every((chapter) => regraded.includes(chapter))) return;
  const numbers = joinWords(old.map((slug) => slug.slice(0, 2)));
  throw new UsageError(
    [
      `Some results of ${old.length === 1 ? "chapter" : "chapters"} ${numbers} come from release 2.0, which had another rule for points. ` +
        "No marks or reports are updated until you regrade them. Every submission, time, extension and override is kept.",
      "",
      "The regrade can raise or lower marks, so preview it by adding --dry-run:",
      `  ${formatCommand("class grade", [`--class=${displayPath(path) || "."}`, "--regrade"])}`,
      "",
      'To keep the old marks instead, follow "Finishing a term on an earlier release" in docs/upgrading.md.',
    ].join("\n"),
  );
}
