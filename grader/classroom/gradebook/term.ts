/*
 * Keeps a secret from serving two terms, in which one class could tell the next what it has learned about the graded
 * runs. The first use notes the term's first deadline in secret.txt, so the note travels with every copy of that file.
 */

import { appendFileSync } from "node:fs";
import { join } from "node:path";
import { attempt } from "#support/attempt.ts";
import { displayPath } from "#support/files.ts";
import { readTextFile } from "#support/text-file.ts";
import { UsageError } from "#support/usage-error.ts";
import { classFiles } from "../settings/class-files.ts";
import { listChapterColumns } from "../settings/columns.ts";
import { GradebookStore } from "../store/store.ts";
import type { ClassFolder } from "../work/class-folder.ts";
import type { HistoryEntry } from "./history.ts";

/** A first deadline may slip by this many days. Even consecutive summer sessions start further apart. */
const maxSlipDays = 35;
const dayMs = 86_400_000;

const formatNote = (date: string) => `# First deadline: ${date}`;
const readNote = (file: string) => /^# First deadline: *(\d{4}-\d\d-\d\d)/m.exec(readTextFile(file))?.[1];

/** Returns the date of the earliest time, as in "2027-01-17". */
function findFirstDate(times: readonly (string | undefined)[]): string | undefined {
  return times.flatMap((time) => time?.slice(0, 10) ?? []).sort()[0];
}

const findFirstDeadline = ({ policy }: ClassFolder) =>
  findFirstDate(Object.values(policy.chapters).map(({ due }) => due));

/** Returns the first deadline under which a mark was recorded, which dates a folder whose secret has no note. */
function findFirstCollection({ path, policy, chapters }: ClassFolder): string | undefined {
  const store = new GradebookStore(path);
  const entries = listChapterColumns(policy, chapters).flatMap((column) =>
    store.readHistory<HistoryEntry>(column),
  );
  return findFirstDate(entries.map(({ basis }) => basis.due));
}

/** @throws UsageError if the secret or the gradebook was used for deadlines that were much earlier. */
export function assertSameTerm(folder: ClassFolder): void {
  const file = join(folder.path, classFiles.secret);
  const noted = readNote(file);
  const earlier = noted ?? findFirstCollection(folder);
  const current = findFirstDeadline(folder);
  if (!earlier || !current || Date.parse(current) - Date.parse(earlier) <= maxSlipDays * dayMs) return;
  const subject = displayPath(noted ? file : join(folder.path, classFiles.store));
  throw new UsageError(
    [
      `${subject} seems to come from an earlier term: its first deadline was on ${earlier}, ` +
        `and that of ${classFiles.policy} is on ${current}.`,
      "Each term needs a new secret, or former students could pass on what they learned about the graded runs. " +
        "Run `npm run class init` on a new folder, " +
        `and copy only ${classFiles.policy} and ${classFiles.roster} into it.`,
      `If this is still the same term, ${noted ? "change the last line of" : "add a line to"} ` +
        `${classFiles.secret} to say "${formatNote(current)}".`,
    ].join("\n"),
  );
}

/** Notes the term in secret.txt, unless it has a note or the class has no deadline yet. */
export function recordTerm(folder: ClassFolder): void {
  const file = join(folder.path, classFiles.secret);
  const date = findFirstDeadline(folder);
  if (date === undefined || readNote(file) !== undefined) return;
  // A secret may well be read-only. The gradebook's own deadlines still date this folder.
  attempt(() =>
    appendFileSync(file, `${readTextFile(file).endsWith("\n") ? "" : "\n"}${formatNote(date)}\n`),
  );
}
