import { app, type Effect } from "#lib/sim";
import type { Exercise, StoreConfig, StoreMessage } from "#protocol/16-nosql-models";
import { RestartableHarness } from "../../../testkit/restartable-harness.ts";
import { Metered } from "../cluster/metered.ts";

export type StoreClass = Exercise["Store"];

/** One store of the work. The test plays its application, and counts what it writes and reads. */
export class StoreHarness extends RestartableHarness<StoreMessage> {
  /** Everything that was written to the disk, as text. Each write is one of them. */
  readonly written: string[] = [];
  readonly #current: { metered?: Metered<StoreMessage, unknown> };
  #seq = 0;

  constructor(Store: StoreClass, config: StoreConfig) {
    const current: { metered?: Metered<StoreMessage, unknown> } = {};
    const createNode = () => {
      current.metered = new Metered(new Store(config));
      return current.metered;
    };
    super(createNode, { self: "n1", peers: [] });
    this.#current = current;
    this.#note(this.node.effects);
  }

  protected override onRestart(): void {
    this.#note(this.node.effects);
  }

  /** The values that the current incarnation has read from its disk since it started or since the last `get` began. */
  get reads() {
    return this.#current.metered!.read;
  }

  /** Gives whether the store has answered Stored. */
  put(key: string, value: string | null): boolean {
    const answer = this.#ask({ type: "Put", seq: ++this.#seq, key, value });
    return answer?.type === "Stored";
  }

  /** Gives the value, or undefined if there is no answer, and how many cells of the disk were read for it. */
  get(key: string): { readonly value: string | null | undefined; readonly readCount: number } {
    this.reads.length = 0;
    const answer = this.#ask({ type: "Get", seq: ++this.#seq, key });
    return {
      value: answer?.type === "Value" ? answer.value : undefined,
      readCount: this.reads.length,
    };
  }

  /** All that is on the disk, as text. */
  get disk(): string {
    const { records: cells, entries } = this.node.bufferedDisk;
    return JSON.stringify([[...cells], entries]);
  }

  #ask(message: StoreMessage & { readonly seq: number }): StoreMessage | undefined {
    const sent = this.node.receive(app, message);
    this.#note(this.node.effects);
    return sent.find((it) => it.to === app && it.message.seq === message.seq)?.message;
  }

  #note(effects: readonly Effect[]): void {
    for (const it of effects) if (it.effect === "write") this.written.push(JSON.stringify(it.change));
  }
}

/** Values that stand nowhere else, so that they can be counted. */
export const valuePattern = /«\d+»/g;
export const mark = (number: number) => `«${number}»`;

/** How often each of these texts stands in others. */
export function timesIn(texts: readonly string[], pattern: RegExp): ReadonlyMap<string, number> {
  const times = new Map<string, number>();
  for (const text of texts)
    for (const [found] of text.matchAll(pattern)) times.set(found, (times.get(found) ?? 0) + 1);
  return times;
}
