import type { Effect, EffectSource, RowKind } from "#lib/sim";

/** The effects of a handler that a crash interrupted. */
export interface InterruptedHandler {
  /** The effects that were applied before the crash, in order. */
  readonly applied: readonly Effect[];
  /** The effects that the handler had requested, but that never happened. */
  readonly skipped: readonly Effect[];
}

/** Matches the rows of a trace with the effects that they record, to find each row's line in the submission. */
export class EffectSources {
  readonly sources = new Map<number, EffectSource>();
  /** The handler that each crash interrupted, by the row of the crash. */
  readonly interruptions = new Map<number, InterruptedHandler>();
  #handler: (InterruptedHandler & { readonly row: number }) | undefined;
  #nextEffect = 0;

  /** Announces the effects of the event in `row`, before any of them is recorded. */
  beginHandler(row: number, effects: readonly Effect[], appliedCount: number): void {
    this.#handler = { row, applied: effects.slice(0, appliedCount), skipped: effects.slice(appliedCount) };
    this.#nextEffect = 0;
  }

  addRow(row: number, kind: RowKind, cause: number): void {
    if (!this.#handler) return;
    const { applied, skipped } = this.#handler;
    if (kind === "crash") {
      if (skipped.length > 0) this.interruptions.set(row, { applied, skipped });
      this.#handler = undefined;
    } else if (cause === this.#handler.row) {
      let index = this.#nextEffect;
      while (index < applied.length && applied[index]?.effect !== kind) index++;
      if (index === applied.length) return;
      this.#nextEffect = index + 1;
      const source = applied[index]?.source;
      if (source) this.sources.set(row, source);
    }
  }
}
