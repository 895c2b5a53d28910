/** The review schedule of an answered question of the quiz. */
export interface ReviewState {
  /** The number of consecutive correct answers. */
  readonly right: number;
  /** The day on which the question is due again, such as "2026-12-24". */
  readonly due: string;
}

/** The number of days until the next review, after one, two or more consecutive correct answers. */
const intervalDays = [1, 3, 7, 21, 60];

/** Returns the new schedule of a question that was answered today. A wrong answer brings it back tomorrow. */
export function nextReview(previous: ReviewState | undefined, isRight: boolean, today: string): ReviewState {
  // Answering correctly before the due date only shows short-term recall, so it doesn't lengthen the interval.
  if (isRight && previous && previous.due > today) return previous;
  const right = isRight ? (previous?.right ?? 0) + 1 : 0;
  return { right, due: addDays(today, intervalDays[Math.min(right, intervalDays.length) - 1] ?? 1) };
}

function addDays(day: string, count: number): string {
  const date = new Date(`${day}T00:00:00Z`);
  date.setUTCDate(date.getUTCDate() + count);
  return date.toISOString().slice(0, 10);
}
