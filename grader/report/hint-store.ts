import { readFileSync } from "node:fs";
import { type HintedFailure, listHints, type OfferedHint } from "../course/hints.ts";
import { statePath } from "../course/paths.ts";
import type { PartRubric } from "../course/rubric.ts";
import { findBlockingPart } from "../runner/layer-findings.ts";
import { findLeadFailure, type PartVerdict } from "../runner/score.ts";
import { writeFileAtomic } from "./json.ts";

interface PartHintState {
  readonly status?: PartVerdict["status"];
  /** The failure that led the part's verdict when it was last graded. */
  readonly lead?: HintedFailure;
  readonly layers?: PartVerdict["layers"];
  /** The keys of the hints that the learner has seen. */
  readonly revealed?: readonly string[];
}

type HintedPart = Pick<PartRubric, "part" | "hints" | "failureHints">;

/** Tracks each part's latest failure and the hints that the learner has seen, in `.workbook/hints.json`. */
export class HintStore {
  readonly #path: string;
  readonly #parts: { [part: string]: PartHintState | undefined };

  constructor(root: string) {
    this.#path = statePath(root, "hints.json");
    this.#parts = readState(this.#path);
  }

  /** Returns the status that a part had when it was last graded. */
  getStatus(part: string): PartVerdict["status"] | undefined {
    return this.#parts[part]?.status;
  }

  /** Returns the part of an earlier chapter that was in the way when a part was last graded. */
  findBlockingPart(part: string): string | undefined {
    return this.getStatus(part) === "passed" ? undefined : findBlockingPart(this.#parts[part] ?? {});
  }

  /** Lists a part's hints, given its latest failure. */
  list(part: HintedPart): OfferedHint[] {
    return listHints(part, this.#parts[part.part]?.lead ?? {}, this.#getRevealed(part.part));
  }

  /** Returns the number of hints that the learner hasn't seen for a verdict, which need not have been recorded yet. */
  countUnseen(verdict: PartVerdict): number {
    const { rubric } = verdict;
    const hints = listHints(rubric, findLeadFailure(verdict)?.outcome ?? {}, this.#getRevealed(rubric.part));
    return hints.filter(({ isRevealed }) => !isRevealed).length;
  }

  /** Remembers how each of the parts failed, so that a later `npm run hint` can address that failure. */
  recordFailures(verdicts: readonly PartVerdict[]): void {
    for (const verdict of verdicts) {
      const { part } = verdict.rubric;
      const { anomaly, cause, suspects } = findLeadFailure(verdict)?.outcome ?? {};
      this.#parts[part] = {
        status: verdict.status,
        layers: verdict.layers,
        lead: { anomaly: anomaly && { name: anomaly.name }, cause, suspects },
        revealed: this.#getRevealed(part),
      };
    }
    this.#save();
  }

  /** Marks the next hint as seen and returns it, or returns undefined if none is left. */
  revealNext(part: HintedPart): OfferedHint | undefined {
    const next = this.list(part).find(({ isRevealed }) => !isRevealed);
    if (!next) return undefined;
    const revealed = [...this.#getRevealed(part.part), next.key];
    this.#parts[part.part] = { ...this.#parts[part.part], revealed };
    this.#save();
    return next;
  }

  #getRevealed(part: string): readonly string[] {
    const revealed = this.#parts[part]?.revealed;
    return Array.isArray(revealed) ? revealed : [];
  }

  #save(): void {
    writeFileAtomic(this.#path, `${JSON.stringify(this.#parts, null, 2)}\n`);
  }
}

/** Treats a missing or unreadable file as empty. At worst, the learner has to ask for a hint again. */
function readState(path: string): { [part: string]: PartHintState } {
  try {
    return { ...JSON.parse(readFileSync(path, "utf8")) };
  } catch {
    return {};
  }
}
