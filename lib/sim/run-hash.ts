import type { Actor } from "./actor.ts";
import type { Recorder, RowDetail, RowKind } from "./events.ts";
import { handlerObserver } from "./handler-observer.ts";

/** Maintains a rolling 64-bit hash of a run, and forwards trace rows to the recorder if there is one. */
export class RunHash {
  /** The trace row of the event being handled, or -1. */
  currentRow = -1;
  /** The destination for the trace. Callers use `recorder?.annotate?.(…)`, which builds nothing while grading. */
  readonly recorder: Recorder | undefined;
  #low = 0;
  #high = 0;

  constructor(recorder: Recorder | undefined) {
    this.recorder = recorder ?? handlerObserver?.onSimulation?.();
  }

  /** The hash so far, as 16 hexadecimal digits. */
  get hash(): string {
    return toHex(this.#high) + toHex(this.#low);
  }

  /** Mixes two 32-bit words into the hash. */
  mix(a: number, b: number): void {
    this.#low = Math.imul(this.#low ^ a, 0x9e3779b1) ^ (this.#high >>> 15);
    this.#high = Math.imul(this.#high ^ b ^ (this.#low >>> 13), 0x85ebca6b);
  }

  /** Appends a trace row and returns its number, or returns -1 if there is no recorder. */
  addRow(
    kind: RowKind,
    ms: number,
    actor: string,
    cause: number,
    peer?: string,
    payload?: unknown,
    note?: string,
    detail?: RowDetail,
  ): number {
    return this.recorder?.add(kind, ms, actor, cause, peer, payload, note, detail) ?? -1;
  }

  /** Appends a trace row that has only a note, and was caused by the current event. Returns its number, or -1. */
  addNote(kind: RowKind, ms: number, actor: string, note: string): number {
    return this.addRow(kind, ms, actor, this.currentRow, undefined, undefined, note);
  }

  /** Passes a node's state after the current event to the recorder. Applications are skipped. */
  addState({ name, createNode, node, disk }: Actor): void {
    if (createNode) this.recorder?.state?.(this.currentRow, name, node, disk.durable);
  }
}

function toHex(word: number): string {
  return (word >>> 0).toString(16).padStart(8, "0");
}
