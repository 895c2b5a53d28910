import { SentHighWaterMark } from "#lib/check";
import type { Cluster, ScenarioContext } from "#lib/nemesis";
import type { AnyNode, Application, Invariant, NodeId } from "#lib/sim";
import type { Engine, Exercise, StoreMessage } from "#protocol/15-htap";
import { anomalies } from "../rules.ts";
import { transfer } from "./accounts.ts";
import { type ClientPlan, createQueryClient, type QueryViolations } from "./client.ts";
import { type RowMessage, RowStore } from "./row-store.ts";
import { RowStoreLog } from "./row-store-log.ts";

const columnStores: readonly NodeId[] = ["col", "col1"];

export interface BankPlan {
  /** The number of transactions to commit. */
  readonly transfers: number;
  /** Where the queries go: straight to the column stores, or to two readers. */
  readonly target: "column stores" | "readers";
  /** The number of queries for each of those nodes. */
  readonly queries: number;
  /** Whether the column stores use column-wise merges (15.6). */
  readonly byColumn?: boolean;
}

/** Builds a cluster in which two of the learner's column stores replicate a bank's row store. */
export function bankCluster(setting: ScenarioContext, plan: BankPlan): Cluster<Exercise> {
  const log = new RowStoreLog();
  const writer = new Writer(log, plan.transfers, setting);
  const withReaders = plan.target === "readers";
  const readers = withReaders ? ["r1", "r2"] : [];
  const buildRequest: ClientPlan["buildRequest"] = withReaders
    ? (seq, query, _minPosition, random) => ({
        type: "QueryRequest",
        seq,
        query,
        engine: random.pick<Engine>(["rows", "columns", "columns"]),
      })
    : (seq, query, minPosition) => ({ type: "Select", seq, query, minPosition });
  const violations: QueryViolations = {};
  const clients = (withReaders ? readers : columnStores).map((self) => {
    const getAckedPosition = () => writer.ackedPosition;
    const clientPlan = { self, count: plan.queries, log, getAckedPosition, buildRequest };
    return [self, createQueryClient(clientPlan, setting, violations)] as const;
  });
  const durability = new AckDurability();
  const storeConfig = {
    rowStore: "db",
    fetchMs: 60,
    mergeThreshold: 6,
    rowGroupSize: 4,
    byColumn: plan.byColumn ?? false,
  };
  const readerConfig = { rowStore: "db", columnStores, retryMs: 80 };
  const findStrayResult = () => clients.find(([, client]) => client.spuriousReply)?.[1].spuriousReply;
  return {
    nodes: {
      db: () => new RowStore(log, columnStores) as AnyNode,
      ...Object.fromEntries(
        columnStores.map((id) => [
          id,
          ({ ColumnStore }: Exercise) => new ColumnStore(storeConfig) as AnyNode,
        ]),
      ),
      ...Object.fromEntries(
        readers.map((id) => [id, ({ Reader }: Exercise) => new Reader(readerConfig) as AnyNode]),
      ),
    },
    immuneNodes: ["db"],
    applications: { db: writer, ...Object.fromEntries(clients) } as never,
    invariants: [
      { anomaly: anomalies.wrongRows, onEvent: () => violations.wrong },
      { anomaly: anomalies.staleRead, onEvent: () => violations.stale },
      { anomaly: anomalies.strayResult, onEvent: findStrayResult },
      durability,
    ],
    eventually: [
      {
        anomaly: anomalies.laggingStore,
        check: () => writer.findUnfinished() ?? durability.findUnfinished(log.end) ?? true,
      },
      {
        anomaly: anomalies.stalledQuery,
        check: () => clients.map(([, client]) => client.missing()).find((status) => status !== true) ?? true,
      },
    ],
    script(_sim, event) {
      for (const [, client] of clients) client.observe(event);
    },
    completed: () => clients.reduce((sum, [, { answeredCount }]) => sum + answeredCount, 0),
  };
}

/** The OLTP workload. It commits transfers and tracks the highest position acknowledged to it. */
class Writer implements Application<RowMessage, "next"> {
  ackedPosition = 0;
  readonly #log: RowStoreLog;
  readonly #count: number;
  readonly #setting: ScenarioContext;
  #index = 0;

  constructor(log: RowStoreLog, count: number, setting: ScenarioContext) {
    this.#log = log;
    this.#count = count;
    this.#setting = setting;
  }

  findUnfinished(): string | undefined {
    return this.#index < this.#count
      ? `only ${this.#index} of ${this.#count} transfers were issued.`
      : undefined;
  }

  onStart: NonNullable<Application<RowMessage, "next">["onStart"]> = (ctx) => ctx.setTimer("next", 20);

  onTimer: NonNullable<Application<RowMessage, "next">["onTimer"]> = (ctx) => {
    const random = this.#setting.random(`transfer ${this.#index}`);
    const changes = transfer(this.#log.table(), random);
    if (this.#setting.shouldIssue("db", this.#index)) ctx.send("db", { type: "Write", changes });
    if (++this.#index < this.#count) ctx.setTimer("next", 1 + random.int(80));
  };

  onMessage: Application<RowMessage, "next">["onMessage"] = (_ctx, _from, message) => {
    if (message.type === "Written") this.ackedPosition = message.position;
  };
}

/** Checks that the position acknowledged by a column store never decreases. */
class AckDurability implements Invariant {
  readonly anomaly = anomalies.lostEntries;
  readonly #positions = new Map(columnStores.map((id) => [id, new SentHighWaterMark()]));

  onEvent: NonNullable<Invariant["onEvent"]> = (event) => {
    const { node, inApp, effects, ms } = event;
    const acked = this.#positions.get(node);
    if (!acked || inApp) return undefined;
    acked.onEvent(event);
    const position = acked.binding;
    for (const effect of effects) {
      if (effect.effect !== "send") continue;
      const message = effect.message as StoreMessage;
      if (message.type !== "Fetch") continue;
      if (message.after < position)
        return {
          text:
            `${node} acknowledged position ${position}, ` +
            `but is now fetching the entries after ${message.after}, which the row store has discarded.`,
          anomaly: this.anomaly.citing({ sender: node, after: position }),
        };
      acked.onSend(message.after, ms);
    }
    return undefined;
  };

  /** Describes a column store that hasn't reached `end`, if there is one. */
  findUnfinished(end: number): string | undefined {
    const lagging = [...this.#positions].find(([, { highest }]) => highest !== end);
    return (
      lagging &&
      `${lagging[0]} has only acknowledged position ${lagging[1].highest}, but the log ends at ${end}.`
    );
  }
}
