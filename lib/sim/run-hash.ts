import type { Actor } from "./actor.ts";
import type { Recorder, RowKind } from "./events.ts";

/** Records a run: always as a rolling hash, and also as rows if there is a recorder. */
export class RunHash {
  /** The row of the event that is being handled, or −1. */
  row = -1;
  readonly #recorder: Recorder | undefined;
  #low = 0;
  #high = 0;

  constructor(recorder: Recorder | undefined) {
    this.#recorder = recorder;
  }

  get hash(): string {
    return hex(this.#high) + hex(this.#low);
  }

  mix(a: number, b: number): void {
    this.#low = Math.imul(this.#low ^ a, 0x9e3779b1) ^ (this.#high >>> 15);
    this.#high = Math.imul(this.#high ^ b ^ (this.#low >>> 13), 0x85ebca6b);
  }

  /** Adds a row; −1 without a recorder. */
  add(
    kind: RowKind,
    ms: number,
    actor: string,
    cause: number,
    peer?: string,
    payload?: unknown,
    note?: string,
  ): number {
    return this.#recorder === undefined
      ? -1
      : this.#recorder.add(kind, ms, actor, cause, peer, payload, note);
  }

  /** Records a node's memory after the event of the current row. */
  state({ name, createNode: make, node, disk }: Actor): void {
    if (make) this.#recorder?.state?.(this.row, name, node, disk.durable);
  }
}

function hex(word: number): string {
  return (word >>> 0).toString(16).padStart(8, "0");
}
