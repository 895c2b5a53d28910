import type { Operation } from "#lib/history";
import { app, type NodeId, type SimEvent } from "#lib/sim";
import { parseAnswer } from "./checks.ts";

/**
 * Counts the completed operations that reached their node while another that also completed was in progress. It watches the
 * nodes, because a history shows two requests of one instant as concurrent even if the node answered each at once.
 */
export class OverlapCounter {
  /** The number of operations that overlapped an earlier one anywhere. */
  count = 0;
  /** The number of operations that overlapped an earlier one on their own node. */
  sameNodeCount = 0;
  /** The indexes of the events in which each request of the current run arrived and was answered, in order of arrival. */
  readonly #spans = new Map<number, { start: number; end?: number }>();

  startRun(): void {
    this.#spans.clear();
  }

  /** Must be called for every event of a run. */
  observe({ index, inApp, from, message, effects }: SimEvent): void {
    if (inApp) return;
    if (from === app) this.#spans.set(Object(message).id, { start: index });
    for (const effect of effects) {
      const answer = effect.effect === "send" && effect.to === app ? parseAnswer(effect.message) : undefined;
      const span = answer && this.#spans.get(answer.id);
      if (span) span.end ??= index;
    }
  }

  /** Adds the current run to the counts, given its history. */
  addRun(operations: readonly Operation<unknown, unknown>[]): void {
    const lastEnds = new Map<NodeId, number>();
    let lastEnd = -1;
    for (const [id, { start, end = start }] of this.#spans) {
      const operation = operations[id];
      if (operation?.outcome !== "ok") continue;
      const lastOwnEnd = lastEnds.get(operation.process) ?? -1;
      if (start < lastEnd) this.count++;
      if (start < lastOwnEnd) this.sameNodeCount++;
      lastEnd = Math.max(lastEnd, end);
      lastEnds.set(operation.process, Math.max(lastOwnEnd, end));
    }
  }
}
