import { NodeHarness, type NodeId } from "#lib/sim";
import type { Exercise, GatewayMessage, Reply, Shard, Timestamp } from "#protocol/14-distributed-sql";
import { assertThat } from "../../../testkit/index.ts";
import { uncertaintyMs } from "../cluster/clocks.ts";

export type OnClocks = Pick<Exercise, "ClockOracle" | "newClockShard">;

/** The longest wait for a timestamp. The stub names it. */
export const limitMs = 2 * uncertaintyMs + 20;
/** How long a message takes. */
const delayMs = 10;
/** How often a transaction may begin, with no other transaction in its way. */
const maxAttempts = 50;
const key = "accounts/A";

/** Clock oracles with skewed clocks, and a shard that stores row A. The test plays the gateways. */
export class ClockHarness {
  readonly #keepers: readonly NodeHarness<GatewayMessage, unknown>[];
  readonly #shard: Shard;
  readonly #ClockOracle: OnClocks["ClockOracle"];
  #questionCount = 0;

  constructor({ ClockOracle, newClockShard }: OnClocks, aheadMs: readonly number[]) {
    this.#ClockOracle = ClockOracle;
    this.#shard = newClockShard(uncertaintyMs);
    this.#keepers = aheadMs.map((clockErrorMs, i) => {
      const node = this.#newKeeper(i);
      const keeper = new NodeHarness(node, {
        self: `k${i + 1}`,
        peers: [gateway(i)],
        nowMs: 1_000,
        startsDown: true,
      });
      Object.assign(keeper, { clockErrorMs, uncertaintyMs });
      keeper.restart(node);
      return keeper;
    });
  }

  /** Crashes an oracle and restarts it immediately. */
  crashAndRestart(i: number): void {
    this.#keepers[i]!.crash();
    this.#keepers[i]!.restart(this.#newKeeper(i));
  }

  setClockBack(i: number, ms: number): void {
    this.#keepers[i]!.clockErrorMs -= ms;
  }

  ask(i: number, requestId = `t${++this.#questionCount}`): string {
    this.#keepers[i]!.receive(gateway(i), { type: "GetTimestamp", requestId });
    return requestId;
  }

  advance(ms: number): void {
    for (const keeper of this.#keepers) keeper.advance(ms);
  }

  /** The first reply to a request, if any. */
  reply(i: number, requestId: string): Timestamp | undefined {
    for (const { to, message } of this.#keepers[i]!.sent) {
      if (to !== gateway(i) || message.type !== "TimestampReply") continue;
      if (message.requestId === requestId) return message.ts;
    }
    return undefined;
  }

  /** Asks for a timestamp, and waits for it. */
  stamp(i: number): Timestamp {
    return this.waitFor(i, this.ask(i));
  }

  /** Asks for twelve timestamps in the same millisecond, and waits for all of them. */
  stampMany(i: number): Timestamp[] {
    const requests = Array.from({ length: 12 }, () => this.ask(i));
    return requests.map((requestId) => this.waitFor(i, requestId));
  }

  waitFor(i: number, requestId: string): Timestamp {
    for (let waitedMs = 0; waitedMs <= limitMs; waitedMs++) {
      const ts = this.reply(i, requestId);
      if (ts !== undefined) return ts;
      this.advance(1);
    }
    assertThat(false, `k${i + 1} didn't answer a timestamp request within ${limitMs} ms (invariant 7)`);
  }

  get(startTs: Timestamp): Reply {
    return this.#shard.apply({ type: "Get", startTs, key });
  }

  /** Reads A, restarting as often as the shard demands. */
  read(i: number): { readonly startTs: Timestamp; readonly balance: unknown } {
    for (let tries = 0; tries < maxAttempts; tries++) {
      const startTs = this.stamp(i);
      const reply = this.get(startTs);
      if (reply.type === "Value") return { startTs, balance: reply.row?.balance };
      this.advance(delayMs);
    }
    assertThat(
      false,
      `${gateway(i)} couldn't read A in ${maxAttempts} attempts, although A is unlocked (invariant 7)`,
    );
  }

  /** A transaction of a gateway reads and locks A, to set it to this balance. If that's null, it only reads A. */
  lock(i: number, balance: number | null): Timestamp {
    const row = balance === null ? null : { id: "A", balance };
    for (let tries = 0; tries < maxAttempts; tries++) {
      const { startTs } = this.read(i);
      const reply = this.#shard.apply({
        type: "Prewrite",
        startTs,
        priorityTs: startTs,
        primary: "accounts/B",
        key,
        row,
      });
      if (reply.type === "Prewritten") return startTs;
      this.advance(delayMs);
    }
    assertThat(
      false,
      `${gateway(i)} couldn't lock A in ${maxAttempts} attempts, although no other transaction is running (invariant 7)`,
    );
  }

  commit(startTs: Timestamp, commitTs: Timestamp): void {
    const { type } = this.#shard.apply({ type: "Commit", startTs, key, commitTs });
    assertThat(
      type === "Committed",
      `Transaction ${startTs} holds the lock on A and sent a Commit. Expected Committed, got ${type}`,
    );
  }

  /** Locks A, and commits. When this returns, a client knows of it. */
  write(i: number, balance: number): Timestamp {
    const startTs = this.lock(i, balance);
    const commitTs = this.stamp(i);
    this.commit(startTs, commitTs);
    return commitTs;
  }

  #newKeeper(i: number) {
    return new this.#ClockOracle({ fraction: (i + 1) / 10 });
  }
}

function gateway(i: number): NodeId {
  return `g${i + 1}`;
}
