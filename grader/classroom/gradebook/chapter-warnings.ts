import { toLocalTime } from "./class-time.ts";
import { listMismatches } from "./compare-platform.ts";
import type { ChapterMark, Gradebook, GradebookChapter, MarkedSubmission } from "./gradebook.ts";
import { getClosingTimeMs, getSubmitterClosingTimeMs } from "./policy.ts";
import { GradebookStore } from "./store.ts";

/** Lists each chapter's disagreements with the learning platform, and what its feedback withholds or has given away. */
export function listChapterWarnings(gradebook: Gradebook): string[] {
  return gradebook.chapters.flatMap((chapter, index) => {
    const marks = gradebook.rows.flatMap((row) => row.marks[index] ?? []);
    return [
      ...checkPlatform(gradebook, chapter, marks),
      ...new Set([...checkRelease(gradebook, chapter, marks), ...checkShownRuns(gradebook, chapter, marks)]),
    ];
  });
}

const describeSubject = (slug: string, submitter?: string) =>
  `${submitter === undefined ? "Chapter" : `${submitter}, chapter`} ${slug.slice(0, 2)}`;

function checkPlatform({ folder }: Gradebook, chapter: GradebookChapter, marks: readonly ChapterMark[]) {
  const store = new GradebookStore(folder.path);
  const hasWork = (name: string) =>
    store.readReceipt(chapter.slug, name) !== undefined ||
    marks.some(({ submitter, override }) => submitter.name === name && override);
  return listMismatches(folder, { ...chapter, hasWork }).map(
    ({ submitter, text }) => `${describeSubject(chapter.slug, submitter)}: ${text}`,
  );
}

/** Says why the solution is withheld, and what became possible if the chapter was reopened after its release. */
function* checkRelease(
  { folder: { path, policy }, time }: Gradebook,
  { slug, isClosed, timeZone, due }: GradebookChapter,
  marks: readonly ChapterMark[],
): Generator<string> {
  const releasedAt = new GradebookStore(path).readMilestone(slug, "released");
  const closingMs = getClosingTimeMs(policy, slug);
  const open = Number.isFinite(closingMs)
    ? `work can earn points until ${toLocalTime(closingMs, { timeZone, due })}`
    : 'work can earn points forever. Give the chapter a "due" time, and "late" a "maxDays"';
  const { solutions = "" } = policy.chapters[slug.slice(0, 2)] ?? {};
  if (!isClosed && releasedAt)
    yield `${describeSubject(slug)}: feedback has included the reference solution since ${releasedAt}, but now ${open}.`;
  else if (!isClosed && Date.parse(solutions) <= Date.parse(time))
    yield `${describeSubject(slug)}: the reference solution is withheld, because ${open}.`;
  for (const { submitter, submission, override } of marks)
    if (releasedAt && !override && submission?.points && submission.receivedAt > releasedAt)
      yield `${describeSubject(slug, submitter.name)}: the work that counts was collected after the reference solution was released. Check it with class:similarity, and settle the mark with an override.`;
}

/** Names the submitters who could fit their code to graded runs, because the chapter was reopened after it showed them. */
function* checkShownRuns(
  { folder: { path, policy }, time }: Gradebook,
  { slug }: GradebookChapter,
  marks: readonly ChapterMark[],
): Generator<string> {
  const closedAt = new GradebookStore(path).readMilestone(slug, "closed");
  if (!closedAt) return;
  for (const { submitter, submission, otherSubmissions, override } of marks) {
    if (!submission || override) continue;
    const earlier = [submission, ...otherSubmissions].filter(({ receivedAt }) => receivedAt <= closedAt);
    if (!earlier.some(hasSecretFailure)) continue;
    const shown = `${describeSubject(slug, submitter.name)}: since ${closedAt}, their feedback has shown runs that decide the mark`;
    if (!earlier.includes(submission) && submission.points > 0)
      yield `${shown}, and the work that counts was collected later. Check that it doesn't special-case them, and settle the mark with an override.`;
    else if (Date.parse(time) <= getSubmitterClosingTimeMs(policy, submitter, slug))
      yield `${shown}, but now they can earn points again. If you have returned that feedback, read what they resubmit.`;
  }
}

/** Returns whether a test failed in the graded runs but not in practice, so that only a graded run can explain it. */
function hasSecretFailure({ report, practiceReports }: MarkedSubmission): boolean {
  return report.parts.some(({ part, tests }) => {
    const repeated = practiceReports.find((other) => other.part === part)?.tests ?? [];
    return tests.some(
      ({ name, status }) => status === "failed" && !repeated.some((test) => test.name === name),
    );
  });
}
