import { type Invariant, type SimEvent, simulatorAnomalies } from "#lib/sim";
import { formatNumber } from "#lib/text";
import { formatMessage } from "#lib/trace";

const maxChainLength = 1000;
/** A run waits for a chain of this length to end. Shorter ones, such as heartbeats, may be in flight at any time. */
const longChainLength = 10;
/** A chain that hasn't grown for this long has ended, given that a message takes 10 ms once the faults have. */
const silenceMs = 20;

/**
 * Detects an endless chain of messages, each sent in response to the one before. The simulator's limits on floods miss a chain
 * that doesn't multiply, such as two nodes that acknowledge each other's acknowledgments.
 */
export class ChainMonitor implements Invariant {
  readonly anomaly = simulatorAnomalies.flood;
  /** The length of the chain that ends in each message. The simulator delivers the very object that an effect holds. */
  readonly #lengths = new Map<unknown, number>();
  #lastLongChainMs = Number.NEGATIVE_INFINITY;

  readonly #maxLength: number;

  /** @param timeScale Stretches the limit, because a node may rightly keep asking for as long as a stretched fault lasts. */
  constructor(timeScale = 1) {
    this.#maxLength = maxChainLength * timeScale;
  }

  /** Returns whether a long chain is still growing at the virtual time `ms`. */
  isBusy(ms: number): boolean {
    return ms - this.#lastLongChainMs <= silenceMs;
  }

  onEvent({ kind, node, from, inApp, message, effects, ms }: SimEvent): string | undefined {
    if (inApp) return undefined;
    const length = kind === "message" ? (this.#lengths.get(message) ?? 0) : 0;
    for (const effect of effects) if (effect.effect === "send") this.#lengths.set(effect.message, length + 1);
    if (length >= longChainLength) this.#lastLongChainMs = ms;
    if (length < this.#maxLength) return undefined;
    return (
      `a chain of ${formatNumber(length)} messages, each sent in response to the one before, hasn't ended. ` +
      `The latest is ${formatMessage(message)}, from ${from} to ${node}. ` +
      "Don't answer or forward a message that brings nothing new. If it is meant to circulate, pass it on from a timer."
    );
  }
}
