import type { SimEvent } from "#lib/sim";

/** Twice the allowance for batching, since a slow clock stretches the timer of a batch. */
const batchDelayMs = 10;

/**
 * The positions that one column store has acknowledged.
 *
 * A message may wait in a batch while a later one leaves. So a number binds the node's other messages only once that batch
 * must have left, or a crash has destroyed it.
 */
export class AckedPositions {
  highest = 0;
  /** The lowest number that a message may still have. */
  binding = 0;
  #recent: { readonly value: number; readonly ms: number }[] = [];
  #lastEventMs = 0;

  /** Runs before the messages of each of the node's events. */
  onEvent({ kind, ms }: SimEvent): void {
    // A pause delays the batch, so time counts only up to an earlier moment at which the node was running.
    const hasLeft = (sentMs: number) => ms > this.#lastEventMs && this.#lastEventMs > sentMs + batchDelayMs;
    const settled = this.#recent.filter((sent) => kind === "crash" || hasLeft(sent.ms));
    this.binding = settled.at(-1)?.value ?? this.binding;
    this.#recent = this.#recent.slice(settled.length);
    if (kind === "message" || kind === "timer") this.#lastEventMs = ms;
  }

  onSend(value: number, ms: number): void {
    if (!(value > this.highest)) return;
    this.highest = value;
    this.#recent.push({ value, ms });
  }
}
