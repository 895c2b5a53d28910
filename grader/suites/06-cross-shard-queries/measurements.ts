import { type Cluster, run, type ScenarioContext, scenario } from "#lib/nemesis";
import { type Query, toSql } from "#lib/query";
import type { Exercise } from "#protocol/06-cross-shard-queries";
import { type CopiesPlan, copiesCluster } from "./cluster/copies.ts";
import { type JoinedTable, type JoinMessage, joinCluster } from "./cluster/join.ts";
import { orders, shards } from "./cluster/orders.ts";
import { scatterCluster } from "./cluster/scatter.ts";
import { shopJoins, shopOrders, shopQueries } from "./cluster/shop.ts";

/** The numbers of the chapter, from real runs of the work that is given. */
export function figures(work: Exercise): { readonly [name: string]: string } {
  const queries = shopQueries.map((query) => line(...sentFor(work, query), toSql(query)));
  const joins = shopJoins.map(([text, left, right]) => line(...movedFor(work, left, right), text));
  return {
    sent: ["shards   rows   query", ...queries, "", ...joins].join("\n"),
    tail: [
      "                               half of them   9 of 10   99 of 100   Selects",
      tailLine(work, "never ask a second copy", 1_000_000),
      tailLine(work, "after 40 ms", 40),
      tailLine(work, "after 20 ms", 20),
    ].join("\n"),
  };
}

function line(shardCount: number, rowCount: number, text: string): string {
  return `${String(shardCount).padStart(6)}  ${String(rowCount).padStart(5)}   ${text}`;
}

/** One query through a router: the shards that it asked, and the rows that they sent. */
function sentFor(work: Exercise, query: Query): [shards: number, rows: number] {
  const asked = work.shardsFor(query, orders, shards);
  const plan = { rows: shopOrders, routers: ["r1"], count: 1, deadlineMs: 200, asked, next: () => query };
  let rowCount = 0;
  counted(
    work,
    (setting) => scatterCluster(setting, plan),
    (message) => {
      if (message.type === "Rows") rowCount += (message.rows as unknown[]).length;
    },
  );
  return [asked.length, rowCount];
}

/** A join on four shards: all of them, and the rows that went from one to another. */
function movedFor(work: Exercise, left: JoinedTable, right: JoinedTable): [shards: number, rows: number] {
  let rowCount = 0;
  counted(
    work,
    () => joinCluster(left, right),
    (message) => {
      const it = message as unknown as JoinMessage;
      if (it.type === "Give") rowCount += it.left.length + it.right.length;
    },
  );
  return [shards.length, rowCount];
}

/** 1,000 queries to four shards, of which one Select in 50 takes 300 ms longer than usual. */
function tailLine(work: Exercise, name: string, lateMs: number): string {
  const tookMs: number[] = [];
  let selectCount = 0;
  const plan: CopiesPlan = {
    rows: [],
    lateMs,
    queryCount: 1_000,
    everyMs: 20,
    workMs(_copy, _index, random) {
      selectCount++;
      return 1 + random.int(10) + (random.int(50) === 0 ? 300 : 0);
    },
    ended: (_index, ms) => tookMs.push(ms),
  };
  counted(
    work,
    (setting) => copiesCluster(setting, plan),
    () => {},
    30_000,
  );
  tookMs.sort((a, b) => a - b);
  const within = (share: number) => `${tookMs[Math.ceil(share * tookMs.length) - 1]} ms`;
  return `${name.padEnd(31)}${within(0.5).padStart(12)}${within(0.9).padStart(10)}${within(0.99).padStart(12)}${String(selectCount).padStart(10)}`;
}

type Message = { readonly type: string; readonly [field: string]: unknown };

/** Runs a cluster without faults, and shows each message that arrives. */
function counted(
  work: Exercise,
  build: (setting: ScenarioContext) => Cluster<Exercise>,
  see: (message: Message) => void,
  healMs = 1_000,
): void {
  const it = scenario<Exercise>({
    name: "06/counted",
    faultsMs: 0,
    healMs,
    build(setting) {
      const cluster = build(setting);
      return {
        ...cluster,
        script(sim, event) {
          cluster.script?.(sim, event);
          if (event.kind === "message" && !event.inApp) see(event.message as Message);
        },
      };
    },
  });
  const { failure } = run(it, work, { seed: 1 });
  if (failure) throw new Error(failure.message);
}
