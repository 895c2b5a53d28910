import { joinWords } from "#lib/text";
import { findAssignment } from "./assignments.ts";
import { toLocalTime } from "./class-time.ts";
import { getColumnKey } from "./columns.ts";
import { listMismatches } from "./compare-platform.ts";
import type { ChapterMark, Gradebook, GradebookChapter } from "./gradebook.ts";
import { getClosingTimeMs } from "./policy.ts";
import { GradebookStore } from "./store.ts";

/** Lists each chapter's disagreements with the learning platform, and what its feedback withholds or has given away. */
export function listChapterWarnings(gradebook: Gradebook): string[] {
  return gradebook.chapters.flatMap((chapter, index) => {
    const marks = gradebook.rows.flatMap((row) => row.marks[index] ?? []);
    return [
      ...checkPlatform(gradebook, chapter, marks),
      ...checkUndatedWork(chapter, marks),
      ...new Set(checkRelease(gradebook, chapter, marks)),
    ];
  });
}

const describeSubject = (slug: string, submitter?: string) =>
  `${submitter === undefined ? "Chapter" : `${submitter}, chapter`} ${getColumnKey(slug)}`;

function checkPlatform(
  { folder, assignments }: Gradebook,
  chapter: GradebookChapter,
  marks: readonly ChapterMark[],
) {
  const store = new GradebookStore(folder.path);
  // An upload for several chapters may have nothing for this one.
  const hasWork = (name: string) =>
    chapter.intake.some(({ entry, submitter }) => entry !== "" && submitter === name) ||
    store.readReceipt(chapter.slug, name) !== undefined ||
    marks.some(({ submitter, override }) => submitter.name === name && override);
  const deadline = findAssignment(assignments, chapter.slug);
  return listMismatches(folder, { slug: chapter.slug, deadline, hasWork }).map(
    ({ submitter, text }) => `${describeSubject(chapter.slug, submitter)}: ${text}`,
  );
}

function checkUndatedWork({ slug }: GradebookChapter, marks: readonly ChapterMark[]): string[] {
  const names = marks
    .filter(
      ({ hasBetterUndatedWork, override, isExcused }) => hasBetterUndatedWork && !override && !isExcused,
    )
    .map(({ submitter }) => submitter.name);
  if (names.length === 0) return [];
  return [
    `${describeSubject(slug)}: the work of ${joinWords([...new Set(names)])} for a later deadline might earn more here, ` +
      "but has no time. To count it as late work, grade its export again with --times.",
  ];
}

/** Says why the solution is withheld, and what became possible if the chapter was reopened after its release. */
function* checkRelease(
  { folder: { path, policy }, time }: Gradebook,
  { slug, isClosed, timeZone, due }: GradebookChapter,
  marks: readonly ChapterMark[],
): Generator<string> {
  const releasedAt = new GradebookStore(path).readRelease(slug);
  const closingMs = getClosingTimeMs(policy, slug);
  const open = Number.isFinite(closingMs)
    ? `work can earn points until ${toLocalTime(closingMs, { timeZone, due })}`
    : 'work can earn points forever. Give the chapter a "due" time, and "late" a "maxDays"';
  const { solutions = "" } = policy.chapters[getColumnKey(slug)] ?? {};
  if (!isClosed && releasedAt)
    yield `${describeSubject(slug)}: feedback has included the reference solution since ${releasedAt}, but now ${open}.`;
  else if (!isClosed && Date.parse(solutions) <= Date.parse(time))
    yield `${describeSubject(slug)}: the reference solution is withheld, because ${open}.`;
  for (const { submitter, submission, override } of marks)
    if (releasedAt && !override && submission?.points && submission.receivedAt > releasedAt)
      yield `${describeSubject(slug, submitter.name)}: the work that counts was collected after the reference ` +
        "solution was released. Check it with `npm run class similarity`, and set the mark with an override.";
}
