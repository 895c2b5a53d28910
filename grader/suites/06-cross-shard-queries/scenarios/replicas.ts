import { type Cluster, type Scenario, type ScenarioContext, scenario } from "#lib/nemesis";
import { type Query, type Row, select } from "#lib/query";
import type { Random } from "#lib/random";
import {
  type Application,
  type Context,
  canonical,
  type Invariant,
  type NodeId,
  type SimEvent,
  type Violation,
} from "#lib/sim";
import { pluralize } from "#lib/text";
import { formatComparison } from "#lib/trace";
import type { Exercise, Fetch, HedgerMessage } from "#protocol/06-cross-shard-queries";
import { anomalies } from "../rules.ts";
import { shards, splitIntoShards } from "./orders.ts";

/** Returns a shard's two replicas, such as s0a and s0b. */
export const listReplicas = (shard: NodeId): [NodeId, NodeId] => [`${shard}a`, `${shard}b`];

export interface ReplicatedPlan {
  readonly rows: readonly Row[];
  readonly hedgeDelayMs: number;
  readonly queryCount: number;
  /** The interval between queries. Each starts whether or not the previous one has finished. */
  readonly everyMs: number;
  /** Returns a replica's service time for the query with this index. */
  workMs(replica: NodeId, index: number, random: Random): number;
  /** Called with a query's latency once all shards have replied. */
  onEnd?(index: number, tookMs: number): void;
}

/**
 * Builds four shards with two replicas each, and a router that reaches them through the submission's hedger.
 */
export function replicatedCluster(setting: ScenarioContext, plan: ReplicatedPlan): Cluster<Exercise> {
  const router = new FetchingRouter(plan, setting);
  const parts = splitIntoShards(plan.rows);
  const replicas = shards.flatMap((shard, i) =>
    listReplicas(shard).map((id) => [id, createReplica(parts[i]!, id, plan, setting.random(id))]),
  );
  const limit = new HedgingBudget();
  return {
    nodes: {
      r1({ Hedger }: Exercise) {
        limit.begin();
        return new Hedger({ hedgeDelayMs: plan.hedgeDelayMs }) as never;
      },
    },
    applications: { ...Object.fromEntries(replicas), r1: router } as never,
    invariants: [
      {
        anomaly: anomalies.wrongResult,
        onEvent: () => router.violation,
      },
      limit,
    ],
    eventually: [{ anomaly: anomalies.unansweredFetch, check: () => router.missing() }],
    completed: () => router.endedCount,
  };
}

type Timer = { readonly query: number } | { readonly retry: number };
type RouterContext = Context<HedgerMessage, Timer>;

const retryMs = 400;

/** Fans each query out to all shards. For query q, the Fetch for shard i has the `seq` 4q + i. */
class FetchingRouter implements Application<HedgerMessage, Timer> {
  violation: Violation | undefined;
  endedCount = 0;
  readonly #plan: ReplicatedPlan;
  readonly #parts: Row[][];
  readonly #shouldIssue: (index: number) => boolean;
  readonly #waiting = new Map<number, Fetch>();
  /** The number of replies still allowed for each `seq`: one for each time it was sent. */
  readonly #owed = new Map<number, number>();
  #next = 0;

  constructor(plan: ReplicatedPlan, { shouldIssue }: ScenarioContext) {
    this.#plan = plan;
    this.#parts = splitIntoShards(plan.rows);
    this.#shouldIssue = (index) => shouldIssue("r1", index);
  }

  missing(): true | string {
    const [fetch] = this.#waiting.keys();
    if (fetch !== undefined) return `r1's router never got Rows for Fetch ${fetch}.`;
    return this.#next >= this.#plan.queryCount || "r1's router hasn't sent all its queries.";
  }

  onStart(ctx: RouterContext): void {
    ctx.setTimer({ query: 0 }, this.#plan.everyMs);
  }

  onTimer(ctx: RouterContext, timer: Timer): void {
    if ("query" in timer) return this.#begin(ctx, timer.query);
    const fetch = this.#waiting.get(timer.retry);
    if (fetch) this.#send(ctx, { ...fetch, replicas: [fetch.replicas[1], fetch.replicas[0]] });
  }

  onMessage(ctx: RouterContext, _from: NodeId, { type, seq, ...message }: HedgerMessage): void {
    if (type !== "Rows" || !("rows" in message)) return;
    const owed = this.#owed.get(seq) ?? 0;
    if (owed === 0)
      this.violation ??= {
        anomaly: anomalies.repeatedReply.of(seq),
        text: `r1 forwarded Rows for Fetch ${seq}, which was not pending.`,
      };
    this.#owed.set(seq, owed - 1);
    const fetch = this.#waiting.get(seq);
    if (!fetch) return;
    const expected = select(this.#parts[seq % shards.length]!, fetch.query);
    if (canonical(message.rows) !== canonical(expected)) {
      this.violation ??=
        `the rows from ${shards[seq % shards.length]} for Fetch ${seq}: ` +
        `expected ${formatComparison(message.rows, expected)}.`;
    }
    this.#waiting.delete(seq);
    this.#endIfComplete(ctx, Math.floor(seq / shards.length));
  }

  #begin(ctx: RouterContext, index: number): void {
    this.#next = index + 1;
    if (this.#next < this.#plan.queryCount) ctx.setTimer({ query: this.#next }, this.#plan.everyMs);
    if (!this.#shouldIssue(index)) return;
    for (const [i, shard] of shards.entries()) {
      const seq = index * shards.length + i;
      this.#send(ctx, { type: "Fetch", seq, query: createQuery(index), replicas: listReplicas(shard) });
    }
  }

  #send(ctx: RouterContext, fetch: Fetch): void {
    this.#waiting.set(fetch.seq, fetch);
    this.#owed.set(fetch.seq, (this.#owed.get(fetch.seq) ?? 0) + 1);
    ctx.send(ctx.self, fetch);
    ctx.setTimer({ retry: fetch.seq }, retryMs);
  }

  #endIfComplete(ctx: RouterContext, index: number): void {
    if (shards.some((_, i) => this.#waiting.has(index * shards.length + i))) return;
    this.endedCount++;
    this.#plan.onEnd?.(index, ctx.now - (index + 1) * this.#plan.everyMs);
  }
}

const createQuery = (index: number): Query => ({
  from: "orders",
  columns: ["id"],
  orderBy: [{ column: "id" }],
  limit: 1 + (index % 3),
});

/** Creates a replica that replies after its service time. Requests run concurrently and never queue. */
function createReplica(
  rows: readonly Row[],
  self: NodeId,
  { workMs }: ReplicatedPlan,
  random: Random,
): Application<HedgerMessage, { readonly to: NodeId; readonly seq: number; readonly query: Query }> {
  return {
    onMessage(ctx, from, message) {
      if (message.type !== "Select") return;
      const { seq, query } = message;
      ctx.setTimer({ to: from, seq, query }, workMs(self, Math.floor(seq / shards.length), random));
    },
    onTimer: (ctx, { to, seq, query }) => ctx.send(to, { type: "Rows", seq, rows: select(rows, query) }),
  };
}

/** Compares the Fetches received with the Selects sent since the hedger last started. */
class HedgingBudget implements Invariant {
  readonly anomaly = anomalies.budgetExceeded;
  #fetchCount = 0;
  #selectCount = 0;

  begin(): void {
    this.#fetchCount = 0;
    this.#selectCount = 0;
  }

  onEvent({ node, inApp, message, effects }: SimEvent): string | undefined {
    if (node !== "r1" || inApp) return undefined;
    if ((message as HedgerMessage | undefined)?.type === "Fetch") this.#fetchCount++;
    this.#selectCount += effects.filter(
      (sent) => sent.effect === "send" && (sent.message as HedgerMessage).type === "Select",
    ).length;
    if (this.#selectCount <= this.#fetchCount + Math.floor(this.#fetchCount / 10)) return undefined;
    return (
      `r1 has received ${pluralize(this.#fetchCount, "Fetch", "Fetches")}, ` +
      `which allows ${pluralize(Math.floor(this.#fetchCount / 10), "hedge")}, ` +
      `but has sent ${pluralize(this.#selectCount - this.#fetchCount, "extra Select")}.`
    );
  }
}

/** One replica of s2 stalls just as the third query arrives. */
export const slowReplica: Scenario<Exercise> = scenario<Exercise>({
  name: "06/slow-replica",
  faultsMs: 0,
  healMs: 1_000,
  build(setting) {
    let tookMs = 0;
    const rows = shards.map((_, id) => ({ id, customer: ["leo", "ann", "bob", "kim"][id]! }));
    const cluster = replicatedCluster(setting, {
      rows,
      hedgeDelayMs: 40,
      queryCount: 3,
      everyMs: 50,
      workMs: (replica, index) => (replica === "s2a" && index === 2 ? 300 : 5),
      onEnd: (_index, ms) => {
        tookMs = ms;
      },
    });
    return {
      ...cluster,
      invariants: [
        ...cluster.invariants!,
        {
          anomaly: anomalies.missingHedge.of("s2a", "s2b"),
          onEvent: () =>
            tookMs < 300
              ? undefined
              : `a query to four shards took ${tookMs} ms because s2a was slow, although s2b has the same rows.`,
        },
      ],
    };
  },
});
