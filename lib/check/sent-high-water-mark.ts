import type { SimEvent } from "#lib/sim";

/** Twice the 5 ms that a node may hold a message, since a slow clock stretches the timer of a batch. */
const batchDelayMs = 10;

/**
 * Follows a number that one node sends and that must never decrease, such as a term or an acknowledged position.
 *
 * A message may wait in a batch while a later one leaves. So a number binds the node's other messages only once that batch
 * must have left, or a crash has destroyed it.
 *
 * @example
 * ```ts
 * const terms = new SentHighWaterMark();
 * terms.onEvent(event);
 * if (message.term < terms.binding) return `n1 has gone back from term ${terms.binding}.`;
 * terms.onSend(message.term, event.ms);
 * ```
 */
export class SentHighWaterMark {
  /** The highest number that the node has sent, or 0. */
  highest = 0;
  /** The lowest number that a message may still have. */
  binding = 0;
  readonly #recent: { readonly value: number; readonly ms: number }[] = [];
  #lastEventMs = 0;

  /** Records one of the node's events. Call it before judging that event's messages. */
  onEvent({ kind, ms }: SimEvent): void {
    // A pause delays the batch, so time counts only up to an earlier moment at which the node was running.
    const leftBeforeMs = ms > this.#lastEventMs ? this.#lastEventMs - batchDelayMs : 0;
    for (
      let sent = this.#recent[0];
      sent && (kind === "crash" || sent.ms < leftBeforeMs);
      sent = this.#recent[0]
    ) {
      this.binding = sent.value;
      this.#recent.shift();
    }
    if (kind === "message" || kind === "timer") this.#lastEventMs = ms;
  }

  /** Records a number that the node has sent, at a virtual time in ms. */
  onSend(value: number, ms: number): void {
    if (!(value > this.highest)) return;
    this.highest = value;
    this.#recent.push({ value, ms });
  }
}
