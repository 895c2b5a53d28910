import type { DeclaredAnomaly } from "#engine/course/rules.ts";
import { fail, maxBatchMs } from "#engine/testkit/index.ts";
import type { Json } from "#lib/sim";
import { formatValue } from "#lib/trace";
import type { Command, NotLeader, Reply, Request, ServerConfig } from "#protocol/13-replicated-kv";
import { anomalies } from "../rules.ts";
import { describeCommand, isEqual } from "./kv-state.ts";
import type { ModelLog, ReadRequest } from "./log.ts";
import { type Leadership, type ServerView, self } from "./server-view.ts";

/** A client's request, and the server's responses since it last arrived. */
export interface Exchange {
  readonly command: Request | Command;
  responses: (Reply | NotLeader)[];
  /** Whether the server has proposed it. A get then waits for the log, and needs no ReadIndex. */
  isProposed?: true;
  /** Returns whether the client has its Reply, or has moved on. */
  isAnswered(): boolean;
}

/** A lease may end 20 ms early, and both the ReadIndex and the get may have been batched. */
export const leaseMarginMs = 20 + 2 * maxBatchMs;

/** The rules for one incarnation's gets, when they bypass the log. */
export class ReadContract {
  readonly #log: ModelLog;
  readonly #view: ServerView;
  readonly #config: ServerConfig;
  /** Each get's first arrival, since a confirmation that is good for a get is also good for its retries. */
  readonly #arrivals = new Map<Exchange, { readonly atMs: number; readonly readCount: number }>();
  #waiting: { readonly exchange: Exchange; readonly leadership: Leadership }[] = [];
  #isClockAccurate = true;
  #lastPause: { readonly pauseMs: number; readonly endMs: number } | undefined;

  constructor(log: ModelLog, config: ServerConfig) {
    this.#log = log;
    this.#view = log.view;
    this.#config = config;
  }

  /** The length of a lease, after the allowance for drift. */
  get usableMs(): number {
    return Math.ceil((this.#config.leaseMs * (1000 - this.#config.driftPerMille)) / 1000);
  }

  onGet(exchange: Exchange, mustUseLease: boolean): void {
    const { node, current, isSettled } = this.#view;
    if (!this.#arrivals.has(exchange))
      this.#arrivals.set(exchange, { atMs: node.nowMs, readCount: this.#log.reads.length });
    if (!isSettled) return;
    this.#waiting.push({ exchange, leadership: current });
    this.expectProgress();
    const lease = mustUseLease && this.#findCertainLease();
    if (!lease) return;
    const ageMs = node.nowMs - lease.sentMs;
    node.expectWithin(
      0,
      () => !this.#view.isLeading(current) || exchange.isAnswered(),
      anomalies.unusedLease.of(exchange.command.client),
      () =>
        `n1 got ${describeCommand(exchange.command)} ${ageMs} ms into a lease ` +
        `that is good for ${this.usableMs} ms. Expected a Reply at once, got none`,
    );
  }

  /** Returns a lease that no correct server could have forgone, replaced or given up. */
  #findCertainLease(): ReadRequest | undefined {
    const { node, current } = this.#view;
    const { reads } = this.#log;
    const last = reads.at(-1);
    if (this.#config.reads !== "lease" || last?.confirmedMs === undefined) return undefined;
    const { sentMs, confirmedMs, index } = last;
    const isGranted =
      sentMs > current.sinceMs + maxBatchMs &&
      confirmedMs + maxBatchMs <= node.nowMs &&
      index <= this.#view.getMinIndexAt(confirmedMs) &&
      reads.every((other) => other === last || (other.confirmedMs ?? -1) < confirmedMs);
    const isValid = node.nowMs + leaseMarginMs <= sentMs + this.usableMs;
    return isGranted && isValid && this.#isClockAccurate ? last : undefined;
  }

  onResume(pauseMs: number): void {
    this.#lastPause = { pauseMs, endMs: this.#view.node.nowMs };
  }

  /** Notes a wrong clock, since a server that can tell may be more cautious afterward. */
  observeClock(): void {
    this.#isClockAccurate &&= this.#view.node.harness.clockErrorMs === 0;
  }

  /** Requires that no get waits, unless the log owes the server a confirmation or an entry. */
  expectProgress(): void {
    const view = this.#view;
    const isWaiting = ({ exchange, leadership }: { exchange: Exchange; leadership: Leadership }) =>
      view.isLeading(leadership) && !exchange.isAnswered() && !exchange.isProposed;
    const isPending = ({ leadership, confirmedMs, index }: ReadRequest) =>
      leadership === view.current && (confirmedMs === undefined || index > view.applied.index);
    const waiting = this.#waiting.filter(isWaiting);
    this.#waiting = [...waiting];
    if (waiting.length === 0) return;
    view.node.expectWithin(
      0,
      () => this.#log.reads.findLast(isPending) !== undefined || !waiting.some(isWaiting),
      () => {
        const { exchange } = waiting.find(isWaiting)!;
        const { client, seq } = exchange.command;
        const read = this.#log.reads[this.#arrivals.get(exchange)!.readCount];
        return anomalies.stuckRead
          .citing({ type: "Request", client, seq }, ...(read ? citeRead(read) : []))
          .of(self);
      },
      () =>
        `n1 leads term ${view.current.term}, has no unconfirmed ReadIndex, ` +
        `and has applied the log up to index ${view.applied.index}, which covers every read index. ` +
        `For ${describeCommand(waiting.find(isWaiting)!.exchange.command)}, ` +
        "expected a Reply or a ReadIndex, got neither",
    );
  }

  checkReply(exchange: Exchange, result: Json): void {
    const view = this.#view;
    const { reads, state } = this.#log;
    const { atMs, readCount } = this.#arrivals.get(exchange)!;
    const { client, operation } = exchange.command;
    const reject: (anomaly: DeclaredAnomaly, reason: string) => never = (anomaly, reason) =>
      fail(anomaly.of(client, operation.key), `n1 replied to ${describeCommand(exchange.command)}${reason}`);
    const hasLeases = this.#config.reads === "lease";
    const grounds = reads.filter(
      ({ confirmedMs, sentMs }, i) =>
        confirmedMs !== undefined && (i >= readCount || (hasLeases && atMs <= sentMs + this.usableMs)),
    );
    if (grounds.length === 0) {
      const lease = reads.findLast(({ confirmedMs }) => hasLeases && confirmedMs !== undefined);
      if (!lease)
        reject(
          anomalies.possibleStaleRead,
          ". Expected it to wait for the confirmation of a ReadIndex that was sent after the get arrived",
        );
      const { driftPerMille, leaseMs } = this.#config;
      const pause =
        this.#lastPause?.endMs === atMs
          ? `. n1 had just been paused for ${this.#lastPause.pauseMs} ms, and no timer fires during a pause`
          : "";
      reject(
        anomalies.expiredLease.citing(...citeRead(lease)),
        `, which arrived ${atMs - lease.sentMs} ms after the latest confirmed ReadIndex was sent. ` +
          `With leaseMs = ${leaseMs} and driftPerMille = ${driftPerMille}, ` +
          `expected the lease to end after ${this.usableMs} ms${pause}`,
      );
    }
    const readIndex = grounds[0]!.index;
    if (readIndex > view.applied.index)
      reject(
        anomalies.possibleStaleRead,
        ` with the log applied up to index ${view.applied.index}. Expected it to wait for the read index, ${readIndex}`,
      );
    const minIndex = Math.max(readIndex, view.getMinIndexAt(atMs));
    const { key } = operation;
    if (
      view.progress.some(
        ({ index, revision }) => index >= minIndex && isEqual(state.read(key, revision), result),
      )
    )
      return;
    const expected = formatValue(state.read(key, view.applied.revision));
    reject(
      anomalies.wrongResult,
      ` with the log applied up to index ${view.applied.index}. Expected ${expected}, got ${formatValue(result)}`,
    );
  }
}

/** Cites a ReadIndex and its confirmation. A server may reuse the ID after a restart. */
function citeRead({ read }: ReadRequest) {
  return ["ReadIndex", "ReadState"].map((type) => ({ type, read, isLast: true }) as const);
}
