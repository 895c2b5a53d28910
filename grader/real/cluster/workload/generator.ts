import { setTimeout as pause } from "node:timers/promises";

/** One operation of one client, as `npm run check:history` reads it from a line of a log. */
export interface OperationRecord {
  readonly client: string;
  readonly input: unknown;
  readonly from: number;
  readonly to?: number;
  readonly answer?: unknown;
  readonly failed?: true;
}

/** `refused`: nothing has happened. `unknown`: it may have happened, or may happen still. */
export type RequestOutcome = { readonly answer?: unknown } | "refused" | "unknown";

/** One client's way to a store. */
export interface StoreConnection {
  request(input: unknown): Promise<RequestOutcome>;
  close(): void;
}

/** What clients do. */
export interface ClientWorkload {
  connect(): StoreConnection;
  /** What a client asks next. `ref` is a value that no other operation writes. */
  next(ref: string): unknown;
  /** The keys that clients write again and again. */
  readonly keys: readonly string[];
  /** The keys that an operation changes. */
  getWrittenKeys(input: unknown): readonly string[];
}

const retryDelayMs = 20;

/** Clients that use a store, one operation at a time each, and write down what they saw. */
export class LoadGenerator {
  readonly operations: OperationRecord[] = [];
  completedCount = 0;
  readonly #workload: ClientWorkload;
  readonly #running = new Map<number, Promise<void>>();
  /** So many clients go on. */
  #targetCount = 0;
  #requestCount = 0;
  #watch: { readonly fromMs: number; readonly keys: Set<string>; readonly callback: () => void } | undefined;

  constructor(workload: ClientWorkload) {
    this.#workload = workload;
  }

  get clientCount(): number {
    return this.#running.size;
  }

  /** How many answers have come since a time. */
  countResponsesSince(ms: number): number {
    const first = this.operations.findLastIndex(({ to }) => to !== undefined && to < ms) + 1;
    return this.operations.slice(first).filter(({ to, failed }) => to !== undefined && !failed).length;
  }

  /** Tells when each key has had a write that began after now. A write of just any key would hide a shard that is still gone. */
  onceAllKeysWritten(callback: () => void): void {
    if (this.#targetCount > 0)
      this.#watch = { fromMs: performance.now(), keys: new Set(this.#workload.keys), callback };
  }

  /** From now on there are so many clients. */
  setClientCount(count: number): void {
    this.#targetCount = count;
    for (let i = 0; i < count; i++) if (!this.#running.has(i)) this.#running.set(i, this.#runClient(i));
  }

  /** When all clients have their last answer, or have given up. */
  async stop(): Promise<void> {
    this.#targetCount = 0;
    this.#watch = undefined;
    await Promise.all(this.#running.values());
  }

  async #runClient(index: number): Promise<void> {
    const { connect, next, getWrittenKeys } = this.#workload;
    const client = `c${index + 1}`;
    const connection = connect();
    while (index < this.#targetCount) {
      const input = next(`${client}.${++this.#requestCount}`);
      const from = performance.now();
      let outcome = await connection.request(input);
      // It can't have happened, so it's still the same operation.
      while (outcome === "refused" && index < this.#targetCount) {
        await pause(retryDelayMs);
        outcome = await connection.request(input);
      }
      const to = performance.now();
      if (outcome === "refused") this.operations.push({ client, input, from, to, failed: true });
      else if (outcome === "unknown") this.operations.push({ client, input, from });
      else {
        this.completedCount++;
        this.operations.push({ client, input, from, to, ...outcome });
        for (const key of getWrittenKeys(input)) this.#recordWrite(key, from);
      }
    }
    connection.close();
    this.#running.delete(index);
  }

  #recordWrite(key: string, fromMs: number): void {
    const watch = this.#watch;
    if (watch && fromMs >= watch.fromMs && watch.keys.delete(key) && watch.keys.size === 0) watch.callback();
  }
}

export function formatJsonLines(operations: readonly OperationRecord[]): string {
  return operations.map((operation) => `${JSON.stringify(operation)}\n`).join("");
}
