import { formatValue } from "#lib/trace";
import type { Get, Put, Row } from "#protocol/18-from-one-node-to-many";
import { describeCall, fail, type StoreCall } from "./store-calls.ts";

/** The rules for the rows that a gateway may forward, and for the number of calls that it may make. */
export class CallBudget {
  /** A gateway that resumes its work after a crash may repeat calls, so they are counted only until the first. */
  hasCrashed = false;
  /** The number of further calls that are allowed, by type and key. */
  readonly #credits = new Map<string, number>();
  readonly #scanCounts = new Map<string | null, number>();
  readonly #oldRows = new Set<string>();

  onRequest({ type, key }: Get | Put): void {
    if (type === "Get") this.#addCredit(`Read ${key}`, 1);
    this.#addCredit(`PutIfNewer ${key}`, 1);
  }

  onReply({ store, request }: StoreCall, rows: readonly Row[], isFirst: boolean): void {
    for (const row of store === "old" ? rows : []) {
      this.#oldRows.add(identifyRow(row));
      if (request.type === "Scan" && isFirst) this.#addCredit(`PutIfNewer ${row.key}`, 1);
    }
  }

  /** Checks the first transmission of a call. */
  check(call: StoreCall, backfillCount: number): void {
    const { request, store } = call;
    if (request.type === "Write") return;
    if (request.type !== "Read" && store !== (request.type === "Scan" ? "old" : "new"))
      fail(`Wrong store: g1 sent ${describeCall(call)}. Expected it to go to the other one`);
    if (request.type === "PutIfNewer" && !this.#oldRows.has(identifyRow(request.row)))
      fail(
        `Altered row: g1 sent the new store ${formatValue(request.row)}. Expected a row exactly as the old store returned it (invariant 5)`,
      );
    if (this.hasCrashed) return;
    if (request.type === "Scan") {
      const count = (this.#scanCounts.get(request.after) ?? 0) + 1;
      this.#scanCounts.set(request.after, count);
      if (count > backfillCount)
        fail(
          `Needless Scan: g1 asked for the page after ${JSON.stringify(request.after)} with ${count} different IDs. Expected at most ${backfillCount}, one for each backfill, however often a Backfill is duplicated (invariant 10)`,
        );
    } else if (this.#addCredit(`${request.type} ${call.key}`, -1) < 0) {
      fail(
        `Too many requests: g1 sent ${describeCall(call)} with a new ID. Expected at most one ${request.type} for each operation on that key (invariant 10)`,
      );
    }
  }

  #addCredit(name: string, amount: number): number {
    const balance = (this.#credits.get(name) ?? 0) + amount;
    this.#credits.set(name, balance);
    return balance;
  }
}

function identifyRow({ key, version, value }: Row): string {
  return JSON.stringify([key, version, value]);
}
