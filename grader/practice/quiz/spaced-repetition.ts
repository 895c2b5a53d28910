/** What is known of a question that was answered. The page of the book uses the same rules, so nothing here needs Node. */
export interface ReviewState {
  /** How often the answer was right since it was last wrong. */
  readonly right: number;
  /** The day on which the question comes back: "2026-12-24". */
  readonly due: string;
}

/** After so many days a question comes back when it was right once, twice, … */
const intervalDays = [1, 3, 7, 21, 60];

export function nextReview(reviews: ReviewState | undefined, isRight: boolean, today: string): ReviewState {
  // A second answer on the same day shows that the first one is remembered, and no more.
  if (isRight && reviews && reviews.due > today) return reviews;
  const right = isRight ? (reviews?.right ?? 0) + 1 : 0;
  return { right, due: addDays(today, intervalDays[Math.min(right, intervalDays.length) - 1] ?? 1) };
}

/** The day of a moment where the reader is: "2026-12-21". */
export function formatDay(date: Date): string {
  const [month, day] = [date.getMonth() + 1, date.getDate()].map((it) => String(it).padStart(2, "0"));
  return `${date.getFullYear()}-${month}-${day}`;
}

function addDays(day: string, count: number): string {
  const date = new Date(`${day}T00:00:00Z`);
  date.setUTCDate(date.getUTCDate() + count);
  return date.toISOString().slice(0, 10);
}

/** Whether something that was read has the form of `Known`. */
export function isReviewState(found: unknown): found is ReviewState {
  const { right, due } = (found ?? {}) as Partial<ReviewState>;
  return Number.isInteger(right) && /^\d{4}-\d\d-\d\d$/.test(due ?? "");
}

interface Choosable {
  readonly id: string;
  readonly missed: number;
}

/** Where the next questions of a kind lie between its easiest and its hardest one. */
const difficultyCycle = [0, 0.5, 0.25, 0.75];

/**
 * The questions of one sitting: first those that come back today, then new ones. New ones are of different kinds, and begin where most
 * programs are right. Kinds in which the reader was wrong come first. Later questions of a kind are easy and hard in turn, because the
 * easiest are often one question with other numbers.
 */
export function chooseQuestions<Q extends Choosable>(
  questions: readonly Q[],
  reviews: { readonly [id: string]: ReviewState },
  today: string,
  count: number,
): Q[] {
  const due = questions
    .filter(({ id }) => (reviews[id]?.due ?? "9") <= today)
    .sort((a, b) => ((reviews[a.id] as ReviewState).due < (reviews[b.id] as ReviewState).due ? -1 : 1));
  const kindOf = (id: string) => id.split(":")[0] as string;
  const [met, lost] = [new Map<string, number>(), new Set<string>()];
  for (const [id, { right }] of Object.entries(reviews)) {
    met.set(kindOf(id), (met.get(kindOf(id)) ?? 0) + 1);
    if (right === 0) lost.add(kindOf(id));
  }
  const fresh: Q[] = [];
  const left = questions.filter(({ id }) => !reviews[id]);
  while (due.length + fresh.length < count && left.length > 0) {
    const worth = ({ id }: Q) => (met.get(kindOf(id)) ?? 0) - (lost.has(kindOf(id)) ? 1 : 0);
    const easiest = left.reduce((best, it) => (worth(it) < worth(best) ? it : best));
    const alike = left.filter(({ id }) => kindOf(id) === kindOf(easiest.id));
    const place = difficultyCycle[(met.get(kindOf(easiest.id)) ?? 0) % difficultyCycle.length] ?? 0;
    const next = alike[Math.floor(place * alike.length)] ?? easiest;
    fresh.push(next);
    left.splice(left.indexOf(next), 1);
    met.set(kindOf(next.id), (met.get(kindOf(next.id)) ?? 0) + 1);
  }
  return [...due.slice(0, count), ...fresh];
}

/** How far a reader has come with some questions: how many were answered, and of how many the last answer was right. */
export function countAnswers(
  reviews: { readonly [id: string]: ReviewState },
  chapter: string,
): { asked: number; foreseen: number } {
  const all = Object.entries(reviews).filter(([id]) => id.startsWith(`${chapter}.`));
  return { asked: all.length, foreseen: all.filter(([, { right }]) => right > 0).length };
}
