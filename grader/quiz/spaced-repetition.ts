import type { ReviewState } from "#engine/progress/reviews.ts";
/** Formats a date in the local time zone, such as "2026-12-21". */
export function formatDay(date: Date): string {
  const [month, day] = [date.getMonth() + 1, date.getDate()].map((number) => String(number).padStart(2, "0"));
  return `${date.getFullYear()}-${month}-${day}`;
}

interface QuestionRef {
  readonly id: string;
  readonly missed: number;
}

/**
 * Leaves out the questions about parts that the learner hasn't been taught, apart from those that they have answered before.
 *
 * @param isTaught Tells whether a part, such as "08.4", is on their path or has been started.
 */
export function omitSkippedParts<Q extends QuestionRef>(
  questions: readonly Q[],
  reviews: { readonly [id: string]: ReviewState },
  isTaught: (part: string) => boolean,
): Q[] {
  return questions.filter(({ id }) => isTaught(id.split("/")[0] as string) || reviews[id]);
}

/** The relative difficulty of successive new questions from one template, where 0 is the easiest. */
const difficultyCycle = [0, 0.5, 0.25, 0.75];

/**
 * Chooses the questions for one session: those that are due, followed by new ones.
 *
 * New questions are spread across templates, favoring those with a recent wrong answer. Each template starts with its
 * easiest question and then varies the difficulty, because easy questions often differ only in their numbers.
 */
export function chooseQuestions<Q extends QuestionRef>(
  questions: readonly Q[],
  reviews: { readonly [id: string]: ReviewState },
  today: string,
  count: number,
): Q[] {
  const due = questions
    .filter(({ id }) => (reviews[id]?.due ?? "9") <= today)
    .sort((a, b) => ((reviews[a.id] as ReviewState).due < (reviews[b.id] as ReviewState).due ? -1 : 1));
  const getTemplate = (id: string) => id.split(":")[0] as string;
  const seenCounts = new Map<string, number>();
  const failedTemplates = new Set<string>();
  for (const [id, { right }] of Object.entries(reviews)) {
    seenCounts.set(getTemplate(id), (seenCounts.get(getTemplate(id)) ?? 0) + 1);
    if (right === 0) failedTemplates.add(getTemplate(id));
  }
  const fresh: Q[] = [];
  const unseen = questions.filter(({ id }) => !reviews[id]);
  while (due.length + fresh.length < count && unseen.length > 0) {
    const rank = ({ id }: Q) =>
      (seenCounts.get(getTemplate(id)) ?? 0) - (failedTemplates.has(getTemplate(id)) ? 1 : 0);
    const easiest = unseen.reduce((best, question) => (rank(question) < rank(best) ? question : best));
    const sameTemplate = unseen.filter(({ id }) => getTemplate(id) === getTemplate(easiest.id));
    const difficulty =
      difficultyCycle[(seenCounts.get(getTemplate(easiest.id)) ?? 0) % difficultyCycle.length] ?? 0;
    const next = sameTemplate[Math.floor(difficulty * sameTemplate.length)] ?? easiest;
    fresh.push(next);
    unseen.splice(unseen.indexOf(next), 1);
    seenCounts.set(getTemplate(next.id), (seenCounts.get(getTemplate(next.id)) ?? 0) + 1);
  }
  return [...due.slice(0, count), ...fresh];
}

/** Counts the answered questions of a chapter, and how many of them were answered correctly the last time. */
export function countAnswers(
  reviews: { readonly [id: string]: ReviewState },
  chapter: string,
): { answered: number; correct: number } {
  const all = Object.entries(reviews).filter(([id]) => id.startsWith(`${chapter}.`));
  return { answered: all.length, correct: all.filter(([, { right }]) => right > 0).length };
}
