import { existsSync, readFileSync } from "node:fs";
import { statePath } from "#engine/course/paths.ts";
import { displayPath, writeFileAtomic } from "#support/files.ts";
import { moveFile } from "#support/move-file.mjs";
import { isReviewState, nextReview, type ReviewState } from "./spaced-repetition.ts";

/** Stores which questions the learner has answered and when each is due again, in a local file. */
export class QuizProgress {
  readonly #path: string;
  readonly #reviews: { [id: string]: ReviewState };
  /** A message for the learner if the file was unreadable and had to be moved aside. */
  readonly warning: string | undefined;

  constructor(root: string) {
    this.#path = statePath(root, "quiz-progress.json");
    const stored = existsSync(this.#path) ? readReviews(this.#path) : {};
    this.#reviews = stored ?? {};
    if (stored) return;
    const backup = this.#path.replace(".json", `-${Date.now()}.json`);
    moveFile(this.#path, backup);
    this.warning =
      `${displayPath(this.#path)} is unreadable, so your quiz progress was reset. ` +
      `The old file was moved to ${displayPath(backup)}.`;
  }

  /** The review state of each answered question, keyed by an ID such as "12.3/survives:7". */
  get reviews(): { readonly [id: string]: ReviewState } {
    return this.#reviews;
  }

  /** Records an answer, schedules the next review and saves the file. */
  recordAnswer(id: string, isRight: boolean, today: string): void {
    this.saveReviews({ [id]: nextReview(this.#reviews[id], isRight, today) });
  }

  /** Replaces the state of some questions, and saves the file. */
  saveReviews(reviews: { readonly [id: string]: ReviewState }): void {
    Object.assign(this.#reviews, reviews);
    writeFileAtomic(this.#path, `${JSON.stringify(this.#reviews, null, 1)}\n`);
  }
}

function readReviews(path: string): { [id: string]: ReviewState } | undefined {
  try {
    const stored: unknown = JSON.parse(readFileSync(path, "utf8"));
    const isValid =
      typeof stored === "object" && stored !== null && Object.values(stored).every(isReviewState);
    return isValid ? (stored as { [id: string]: ReviewState }) : undefined;
  } catch {
    return undefined;
  }
}
