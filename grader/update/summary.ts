import { join } from "node:path";
import { formatStubChange } from "#engine/compiler/merge-stub.ts";
import { pluralize } from "#lib/text";
import { displayPath } from "#support/files.ts";
import type { UpdatePlan } from "./plan.ts";

/** The file in an update's backup that lists the changes to stubs that weren't applied. */
export const skippedChangesFile = "not-applied.diff";

/** Returns the text of `skippedChangesFile`. */
export function formatSkippedChanges({ skipped }: UpdatePlan): string {
  const sections = [...skipped].flatMap(([path, changes]) => [
    "",
    `--- ${path} (old stub)`,
    `+++ ${path} (new stub)`,
    ...changes.flatMap((change) => ["@@", ...formatStubChange(change)]),
  ]);
  return [
    "The release made these changes to stubs, but your files don't have them, because you had edited the same lines or",
    "because they could have broken your code. Copy whatever you want. To start a file again: npm run reset FILE",
    ...sections,
    "",
  ].join("\n");
}

/**
 * Describes an update as lines for the terminal.
 *
 * @param backupFolder Relative to `root`, or undefined for a dry run.
 */
export function formatSummary(
  root: string,
  origin: string,
  plan: UpdatePlan,
  backupFolder: string | undefined,
): string[] {
  const { changes, merged, skipped, renamed, orphaned, edited, unknown } = plan;
  const show = (...segments: string[]) => displayPath(join(root, ...segments));
  const list = (heading: string, items: readonly string[]) =>
    items.length === 0 ? [] : ["", heading, ...items.map((item) => `  ${item}`)];
  const count = pluralize(changes.size, "file");
  const lines = [
    backupFolder
      ? `Updated ${count} from ${origin}.`
      : `This is a dry run. Updating ${count} from ${origin} would report:`,
  ];
  if (merged.length > 0)
    lines.push(`Merged the new stubs into ${pluralize(merged.length, "file")} that you had edited.`);
  if (backupFolder) lines.push(`Your files as they were are in ${show(backupFolder)}.`);
  if (changes.has("package-lock.json"))
    lines.push("The packages have changed, so your next command will install them.");
  lines.push(
    ...list(
      "These stubs were renamed, and your code moved with them:",
      [...renamed].map(([from, to]) => `${show(from)} → ${show(to)}`),
    ),
    ...list(
      "The course no longer has these files, but yours were kept:",
      orphaned.map((path) => show(path)),
    ),
    ...list(
      "You had edited these files of the course. Your versions are now only in the backup:",
      edited.map((path) => show(path)),
    ),
    ...list(
      "Some changes to these stubs clash with your work, so your version was kept:",
      [...skipped.keys()].map((path) => show(path)),
    ),
  );
  if (skipped.size > 0 && backupFolder)
    lines.push(`Read what changed in ${show(backupFolder, skippedChangesFile)}.`);
  if (unknown.length > 0)
    lines.push(
      "",
      "This folder had no record of its release, so your edits outside exercises/, and any files that you added to grader/, " +
        `lib/ or solutions/, can't be told from ours. ` +
        `The backup has all ${pluralize(unknown.length, "file")} that were replaced or removed.`,
    );
  return lines;
}
