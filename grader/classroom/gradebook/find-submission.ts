/* Looks up a student's code for `npm run replay --class`. Handouts don't have this file, so the command loads it by path. */

import { UsageError } from "#support/usage-error.ts";
import { getChapterSlug } from "../settings/columns.ts";
import { isSameName, normalizeName } from "../settings/roster.ts";
import { isPracticeRun } from "../store/results.ts";
import { GradebookStore } from "../store/store.ts";
import { readClassFolder } from "../work/class-folder.ts";
import { collectClassWork } from "../work/class-work.ts";
import { readGradebook } from "./build-gradebook.ts";

/**
 * Returns the submission that counts for a student's mark or, if none could be graded, the one that arrived last.
 *
 * @param name What is to be replayed. If it starts with a part, that selects the installment. The default is the latest.
 * @throws UsageError if there is no such class, student or submission.
 */
export async function findSubmission(
  root: string,
  classFolder: string,
  login: string,
  chapter: string,
  name = "",
) {
  const folder = readClassFolder(classFolder, root);
  const row = (await readGradebook(folder)).rows.find(({ student }) => isSameName(student.login, login));
  if (!row) throw new UsageError(`--student=${login}: the roster has no enrolled student with this login.`);
  const marks = row.marks
    .filter((candidate) => getChapterSlug(candidate.column) === chapter)
    .map(({ column, submitter, heldSubmission, submission = heldSubmission }) => ({
      column,
      submitter,
      submission,
    }));
  const [wanted] = /^\d\d\.\d+/.exec(name) ?? [];
  const mark =
    marks.find(({ submission }) => submission?.report.parts.some(({ part }) => part === wanted)) ??
    marks.findLast(({ submission }) => submission) ??
    marks[0];
  const store = new GradebookStore(folder.path);
  const own = mark && collectClassWork(folder).get(mark.column)?.get(normalizeName(mark.submitter.name));
  const stored = own?.work.submissions.toSorted((a, b) => (a.receivedAt < b.receivedAt ? -1 : 1)) ?? [];
  const { version } = stored.find(({ id }) => id === mark?.submission?.id) ?? stored.at(-1) ?? {};
  const files = version && store.readFiles(version);
  if (!version || !files)
    throw new UsageError(`The gradebook has no submission of chapter ${chapter.slice(0, 2)} by ${login}.`);
  const failures = (mark?.submission?.readExplanations() ?? []).map((run) => ({
    id: run.id,
    replay: run.replay,
    isPractice: isPracticeRun(run),
  }));
  const parts = mark?.submission?.report.parts ?? [];
  return { path: store.getPath(version), files, failures, parts };
}
