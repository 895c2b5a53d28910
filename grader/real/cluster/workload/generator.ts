import { setTimeout as pause } from "node:timers/promises";

/** One operation of one client, as `npm run check:history` reads it from a line of a log. */
export interface Row {
  readonly client: string;
  readonly input: unknown;
  readonly from: number;
  readonly to?: number;
  readonly answer?: unknown;
  readonly failed?: true;
}

/** `refused`: nothing has happened. `unknown`: it may have happened, or may happen still. */
export type Outcome = { readonly answer?: unknown } | "refused" | "unknown";

/** One client's way to a store. */
export interface Connection {
  ask(input: unknown): Promise<Outcome>;
  close(): void;
}

/** What clients do. */
export interface Workload {
  newLine(): Connection;
  /** What a client asks next. `ref` is a value that no other operation writes. */
  next(ref: string): unknown;
  /** The keys that clients write again and again. */
  readonly keys: readonly string[];
  /** The keys that an operation changes. */
  writtenBy(input: unknown): readonly string[];
}

const refusedMs = 20;

/** Clients that use a store, one operation at a time each, and write down what they saw. */
export class Load {
  readonly rows: Row[] = [];
  answeredCount = 0;
  readonly #workload: Workload;
  readonly #running = new Map<number, Promise<void>>();
  /** So many clients go on. */
  #wanted = 0;
  #askedCount = 0;
  #watch: { readonly fromMs: number; readonly keys: Set<string>; readonly tell: () => void } | undefined;

  constructor(workload: Workload) {
    this.#workload = workload;
  }

  get clientCount(): number {
    return this.#running.size;
  }

  /** How many answers have come since a time. */
  answersSince(ms: number): number {
    const first = this.rows.findLastIndex(({ to }) => to !== undefined && to < ms) + 1;
    return this.rows.slice(first).filter(({ to, failed }) => to !== undefined && !failed).length;
  }

  /** Tells when each key has had a write that began after now. A write of just any key would hide a shard that is still gone. */
  whenAllAreWritten(tell: () => void): void {
    if (this.#wanted > 0)
      this.#watch = { fromMs: performance.now(), keys: new Set(this.#workload.keys), tell };
  }

  /** From now on there are so many clients. */
  grow(count: number): void {
    this.#wanted = count;
    for (let i = 0; i < count; i++) if (!this.#running.has(i)) this.#running.set(i, this.#use(i));
  }

  /** When all clients have their last answer, or have given up. */
  async end(): Promise<void> {
    this.#wanted = 0;
    this.#watch = undefined;
    await Promise.all(this.#running.values());
  }

  async #use(number: number): Promise<void> {
    const { newLine, next, writtenBy } = this.#workload;
    const client = `c${number + 1}`;
    const line = newLine();
    while (number < this.#wanted) {
      const input = next(`${client}.${++this.#askedCount}`);
      const from = performance.now();
      let outcome = await line.ask(input);
      // It can't have happened, so it's still the same operation.
      while (outcome === "refused" && number < this.#wanted) {
        await pause(refusedMs);
        outcome = await line.ask(input);
      }
      const to = performance.now();
      if (outcome === "refused") this.rows.push({ client, input, from, to, failed: true });
      else if (outcome === "unknown") this.rows.push({ client, input, from });
      else {
        this.answeredCount++;
        this.rows.push({ client, input, from, to, ...outcome });
        for (const key of writtenBy(input)) this.#written(key, from);
      }
    }
    line.close();
    this.#running.delete(number);
  }

  #written(key: string, fromMs: number): void {
    const watch = this.#watch;
    if (watch && fromMs >= watch.fromMs && watch.keys.delete(key) && watch.keys.size === 0) watch.tell();
  }
}

export function logOf(rows: readonly Row[]): string {
  return rows.map((row) => `${JSON.stringify(row)}\n`).join("");
}
