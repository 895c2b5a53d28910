import { historyInvariant, registerTransactions } from "#lib/check";
import type { Cluster, ScenarioContext } from "#lib/nemesis";
import type { AnyNode, Invariant, NodeId } from "#lib/sim";
import type { SqlRow } from "#lib/sql";
import { formatValue } from "#lib/trace";
import type { Exercise, GatewayMessage } from "#protocol/14-distributed-sql";
import { type BankPlan, bank, listed } from "./bank.ts";
import type { BankHistory } from "./bank-clients.ts";
import { accounts, Group, groups, opening, shards, times } from "./reference-nodes.ts";

/** No clock is more wrong than this. */
export const uncertaintyMs = 40;

export interface ClockPlan extends BankPlan {
  /** How far ahead each gateway's clock oracle runs. By default, the seed decides. */
  readonly aheadMs?: { readonly [gateway: NodeId]: number };
}

/** The bank without a central oracle: g1 uses the clock oracle k1, g2 uses k2, and so on. */
export function bankOnClocks(setting: ScenarioContext, plan: ClockPlan): Cluster<Exercise> {
  const { invariants = [], ...cluster } = bank(setting, plan);
  const random = setting.random("clocks");
  const sides = Object.keys(plan.tellers).map((gateway, i) => {
    const aheadMs = plan.aheadMs?.[gateway] ?? random.between(-uncertaintyMs, uncertaintyMs);
    return { gateway, keeper: gateway.replace("g", "k"), fraction: (i + 1) / 10, aheadMs };
  });
  const nodes = sides.flatMap(({ gateway, keeper, fraction }) => [
    [keeper, ({ ClockOracle }: Exercise) => new ClockOracle({ fraction }) as AnyNode] as const,
    [
      gateway,
      ({ Gateway }: Exercise) => new Gateway({ shards, oracle: keeper, ...times }) as AnyNode,
    ] as const,
  ]);
  const replicas = groups(accounts(plan.ids), ({ newClockShard }, rows) => {
    return new Group({ newShard: () => newClockShard(uncertaintyMs) }, rows, true);
  });
  return {
    ...cluster,
    nodes: { ...replicas, ...Object.fromEntries(nodes) },
    script(sim, event) {
      cluster.script?.(sim, event);
      if (event.index !== 0) return;
      for (const { keeper, aheadMs } of sides) {
        if (aheadMs === 0) continue;
        sim.clock(keeper).jump(0, aheadMs);
        const error = `${Math.abs(aheadMs)} ms ${aheadMs > 0 ? "ahead" : "behind"}`;
        sim.note(keeper, `the clock of ${keeper} is ${error}`);
      }
    },
    invariants: [
      ...invariants.filter(({ name }) => !name.startsWith("transactions are strictly serializable")),
      ...inOrder(cluster.history as BankHistory, plan.ids),
    ],
  };
}

const inTime = "a transaction sees every commit acknowledged before it began (invariant 10)";

/** Ann moves money to Bob at g1, hears that it's done, and calls Bob. Bob looks at his account at g2. */
export function phoneCall(
  setting: ScenarioContext,
  aheadMs: ClockPlan["aheadMs"] = { g1: uncertaintyMs, g2: -uncertaintyMs },
): Cluster<Exercise> {
  const add = (id: string, sign: string) =>
    `UPDATE accounts SET balance = balance ${sign} 100, ref = 'rent' WHERE id = '${id}';`;
  const { invariants = [], ...cluster } = bankOnClocks(setting, {
    ids: ["A", "B"],
    aheadMs,
    tellers: {
      g1: [listed("ann", [`BEGIN; ${add("A", "-")} ${add("B", "+")} COMMIT;`])],
      g2: [{ ...listed("bob", ["SELECT * FROM accounts WHERE id = 'B';"]), after: "ann" }],
    },
  });
  const found: Invariant = {
    name: inTime,
    onEvent({ node, inApp, message }) {
      const it = message as GatewayMessage | undefined;
      if (node !== "g2" || !inApp || it?.type !== "Executed") return undefined;
      const balance = (it.results[0] as unknown as readonly SqlRow[] | undefined)?.[0]?.balance;
      if (balance === opening + 100) return undefined;
      return `Ann's transfer of 100 was acknowledged before she called Bob, so B should hold ${opening + 100}. Bob sees ${formatValue(balance ?? null)}.`;
    },
  };
  return { ...cluster, invariants: [found, ...invariants] };
}

/**
 * Without waiting, transactions on different rows can change places, as in CockroachDB. So there is some order of all transactions, and
 * for each row alone, it's the order in which clients saw them.
 */
function inOrder(history: BankHistory, ids: readonly string[]): Invariant[] {
  const about = (id: string) =>
    history.operations.map((it) => ({
      ...it,
      input: it.input.filter(({ key }) => key === id),
      ...(it.output && { output: it.output.filter(({ key }) => key === id) }),
    }));
  return [
    historyInvariant("transactions are serializable (invariant 2)", () =>
      registerTransactions(history.operations, "serializable"),
    ),
    ...ids.map((id) =>
      historyInvariant(inTime, () => registerTransactions(about(id), "strict-serializable")),
    ),
  ];
}
