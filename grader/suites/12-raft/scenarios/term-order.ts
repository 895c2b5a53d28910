import type { NodeId, SimEvent } from "#lib/sim";
import { anomalies } from "../rules.ts";
import { batchDelayMs } from "./config.ts";
import type { LogViolation } from "./log-violation.ts";

/** The first message in which a server sent a term that was higher than any before. */
interface FirstUse {
  readonly term: number;
  readonly type: string;
  readonly ms: number;
}

/**
 * Checks that one server's term never decreases, as far as its messages show.
 *
 * A server that batches may still be holding a message from one term when it sends one from the next. So a term binds
 * its later messages only once that batch must have left, or a crash has destroyed it.
 */
export class TermOrder {
  readonly #id: NodeId;
  #binding: FirstUse | undefined;
  /** The higher terms that aren't binding yet, in ascending order. */
  readonly #recent: FirstUse[] = [];
  #lastEventMs = 0;

  constructor(id: NodeId) {
    this.#id = id;
  }

  /** Runs before the messages of each of the server's events. */
  onEvent({ kind, ms }: SimEvent): void {
    // A pause delays the batch, so time counts only up to an earlier moment at which the server was running.
    const hasLeft = (use: FirstUse) => ms > this.#lastEventMs && this.#lastEventMs > use.ms + batchDelayMs;
    while (this.#recent[0] && (kind === "crash" || hasLeft(this.#recent[0])))
      this.#binding = this.#recent.shift();
    if (kind === "message" || kind === "timer") this.#lastEventMs = ms;
  }

  onSend(type: string, term: number, ms: number): LogViolation | undefined {
    const binding = this.#binding;
    if (binding && term < binding.term)
      return {
        anomaly: anomalies.termRegression.citing({ sender: this.#id, term: binding.term }).of(this.#id),
        text: `${this.#id} sent ${binding.type} for term ${binding.term}, and later sent ${type} for term ${term}.`,
      };
    if (term > ((this.#recent.at(-1) ?? binding)?.term ?? 0)) this.#recent.push({ term, type, ms });
    return undefined;
  }
}
