import { existsSync, readFileSync } from "node:fs";
import { statePath } from "../course/paths.ts";
import { writeFileAtomic } from "./json.ts";

/** Tracks how many of each part's three hints the learner has seen, in `.workbook/hints.json`. */
export class HintStore {
  readonly #path: string;
  readonly #seen: { [part: string]: number };

  constructor(root: string) {
    this.#path = statePath(root, "hints.json");
    this.#seen = existsSync(this.#path) ? readSeen(this.#path) : {};
  }

  /** Returns the number of hints seen for a part, from 0 to 3. */
  seenCount(part: string): number {
    return Math.min(3, Math.max(0, this.#seen[part] ?? 0));
  }

  /** Returns the number of hints that the learner hasn't seen yet. */
  remaining(part: string): number {
    return 3 - this.seenCount(part);
  }

  /** Marks the next hint as seen, saves the file, and returns the new count. */
  advance(part: string): number {
    this.#seen[part] = Math.min(3, this.seenCount(part) + 1);
    writeFileAtomic(this.#path, `${JSON.stringify(this.#seen, null, 2)}\n`);
    return this.seenCount(part);
  }
}

/** Treats an unreadable file as empty. At worst, the learner sees a hint twice. */
function readSeen(path: string): { [part: string]: number } {
  try {
    const parsed: unknown = JSON.parse(readFileSync(path, "utf8"));
    return typeof parsed === "object" && parsed !== null ? (parsed as { [part: string]: number }) : {};
  } catch {
    return {};
  }
}
