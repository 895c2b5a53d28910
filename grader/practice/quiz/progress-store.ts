import { existsSync, readFileSync, renameSync } from "node:fs";
import { displayPath } from "../../compiler/overlay.ts";
import { statePath } from "../../course/paths.ts";
import { writeFileAtomic } from "../../report/json.ts";
import { isReviewState, nextReview, type ReviewState } from "./spaced-repetition.ts";

/** Which questions a reader has answered, and when each comes back. It stays on this machine. */
export class QuizProgress {
  readonly #path: string;
  readonly #reviews: { [id: string]: ReviewState };
  /** A sentence, if there was a memory that can't be read. */
  readonly warning: string | undefined;

  constructor(root: string) {
    this.#path = statePath(root, "quiz-progress.json");
    const found = existsSync(this.#path) ? readReviews(this.#path) : {};
    this.#reviews = found ?? {};
    if (found) return;
    const aside = this.#path.replace(".json", `-${Date.now()}.json`);
    renameSync(this.#path, aside);
    this.warning = `${displayPath(this.#path)} can't be read, so all questions are new again. The file is now ${displayPath(aside)}.`;
  }

  /** By their ids: "12.3/survives:7". */
  get reviews(): { readonly [id: string]: ReviewState } {
    return this.#reviews;
  }

  /** Keeps an answer. */
  recordAnswer(id: string, isRight: boolean, today: string): void {
    this.#reviews[id] = nextReview(this.#reviews[id], isRight, today);
    writeFileAtomic(this.#path, `${JSON.stringify(this.#reviews, null, 1)}\n`);
  }
}

function readReviews(path: string): { [id: string]: ReviewState } | undefined {
  try {
    const found: unknown = JSON.parse(readFileSync(path, "utf8"));
    const isTable = typeof found === "object" && found !== null && Object.values(found).every(isReviewState);
    return isTable ? (found as { [id: string]: ReviewState }) : undefined;
  } catch {
    return undefined;
  }
}
