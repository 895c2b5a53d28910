import type { Cluster, ScenarioContext } from "#lib/nemesis";
import type { AnyNode, Application, Invariant, NodeId } from "#lib/sim";
import type { Engine, Exercise, StoreMessage } from "#protocol/15-htap";
import { transfer } from "./accounts.ts";
import { Ledger } from "./answer-history.ts";
import { Caller, type CallerPlan } from "./client.ts";
import { type RowMessage, RowStore } from "./row-store.ts";

const columnStores: readonly NodeId[] = ["col", "col1"];

export interface BankPlan {
  /** How many transactions change the accounts. */
  readonly transfers: number;
  /** Who is asked: the column stores themselves, or two readers. */
  readonly asked: "column stores" | "readers";
  /** How many questions each of them gets. */
  readonly questions: number;
  /** Whether the column stores merge by column (15.6). */
  readonly byColumn?: boolean;
}

/** A bank with its accounts in a row store, and two column stores of the work under test. */
export function bankCluster(setting: ScenarioContext, plan: BankPlan): Cluster<Exercise> {
  const ledger = new Ledger();
  const writer = new Writer(ledger, plan.transfers, setting);
  const withReaders = plan.asked === "readers";
  const readers = withReaders ? ["r1", "r2"] : [];
  const ask: CallerPlan["ask"] = withReaders
    ? (seq, query, _after, random) => ({
        type: "Ask",
        seq,
        query,
        engine: random.pick<Engine>(["rows", "columns", "columns"]),
      })
    : (seq, query, after) => ({ type: "Select", seq, query, after });
  const callers = (withReaders ? readers : columnStores).map((self) => {
    const told = () => writer.told;
    return [self, new Caller({ self, count: plan.questions, ledger, told, ask }, setting)] as const;
  });
  const confirmed = new Confirmed();
  const storeConfig = {
    rowStore: "db",
    fetchMs: 60,
    mergeAt: 6,
    rowsPerChunk: 4,
    byColumn: plan.byColumn ?? false,
  };
  const readerConfig = { rowStore: "db", columnStores, retryMs: 80 };
  const first = (which: "wrong" | "stale" | "extra") => () =>
    callers.find(([, caller]) => caller[which] !== undefined)?.[1][which];
  return {
    nodes: {
      db: () => new RowStore(ledger, columnStores) as AnyNode,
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
    applications: { db: writer, ...Object.fromEntries(callers) } as never,
    invariants: [
      {
        name: "at the same position, both copies give the same answer (invariant 4)",
        onEvent: first("wrong"),
      },
      { name: "an answer isn't older than its question (invariant 6)", onEvent: first("stale") },
      { name: "each question is answered once (invariant 7)", onEvent: first("extra") },
      confirmed,
    ],
    eventually: {
      "each column store gets the whole log (invariant 5)": () =>
        writer.missing() ?? confirmed.missing(ledger.end) ?? true,
      "each question is answered (invariant 7)": () =>
        callers.map(([, caller]) => caller.missing()).find((it) => it !== true) ?? true,
    },
    script(_sim, event) {
      for (const [, caller] of callers) caller.see(event);
    },
    completed: () => callers.reduce((sum, [, { answeredCount }]) => sum + answeredCount, 0),
  };
}

/** The bank's clients: they move money, and are told the position of each transfer. */
class Writer implements Application<RowMessage, "next"> {
  told = 0;
  readonly #ledger: Ledger;
  readonly #count: number;
  readonly #setting: ScenarioContext;
  #index = 0;

  constructor(ledger: Ledger, count: number, setting: ScenarioContext) {
    this.#ledger = ledger;
    this.#count = count;
    this.#setting = setting;
  }

  missing(): string | undefined {
    return this.#index < this.#count ? `Only ${this.#index} transfers were made.` : undefined;
  }

  onStart: NonNullable<Application<RowMessage, "next">["onStart"]> = (ctx) => ctx.setTimer("next", 20);

  onTimer: NonNullable<Application<RowMessage, "next">["onTimer"]> = (ctx) => {
    const random = this.#setting.random(`transfer ${this.#index}`);
    const changes = transfer(this.#ledger.table(), random);
    if (this.#setting.shouldIssue("db", this.#index)) ctx.send("db", { type: "Write", changes });
    if (++this.#index < this.#count) ctx.setTimer("next", 1 + random.int(80));
  };

  onMessage: Application<RowMessage, "next">["onMessage"] = (_ctx, _from, message) => {
    if (message.type === "Written") this.told = message.position;
  };
}

/** What each column store has confirmed, in the order in which it did. */
class Confirmed implements Invariant {
  readonly name = "entries that a Fetch confirms survive every crash (invariant 5)";
  readonly #positions = new Map<NodeId, number>(columnStores.map((id) => [id, 0]));

  onEvent: NonNullable<Invariant["onEvent"]> = ({ node, inApp, effects }) => {
    const before = this.#positions.get(node);
    if (before === undefined || inApp) return undefined;
    let position = before;
    for (const it of effects) {
      if (it.effect !== "send") continue;
      const message = it.message as StoreMessage;
      if (message.type !== "Fetch") continue;
      if (message.after < position)
        return `${node} had confirmed the entries up to ${position}, so the row store has forgotten them. Now ${node} needs the entries after ${message.after}, and will never get them.`;
      position = message.after;
    }
    this.#positions.set(node, position);
    return undefined;
  };

  /** Which column store hasn't come to this position. */
  missing(end: number): string | undefined {
    const late = [...this.#positions].find(([, position]) => position !== end);
    return late && `${late[0]} has confirmed only the entries up to ${late[1]}, but the log has ${end}.`;
  }
}
