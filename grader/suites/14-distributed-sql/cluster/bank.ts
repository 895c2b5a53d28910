import { historyInvariant, registerTransactions, toInvariants } from "#lib/check";
import { History } from "#lib/history";
import type { Cluster, ScenarioContext } from "#lib/nemesis";
import type { Random } from "#lib/random";
import type { NodeId } from "#lib/sim";
import type { Exercise, GatewayConfig, Rows } from "#protocol/14-distributed-sql";
import { type BankHistory, type TellerPlan, Tellers } from "./bank-clients.ts";
import { oneOutcome } from "./invariants.ts";
import { accounts, opening, shards, store, times } from "./reference-nodes.ts";

export interface BankPlan {
  /** The accounts. At first, there are 100 in each of them. */
  readonly ids: readonly string[];
  /** What the shards have at first instead, and how much money is in the bank then. */
  readonly begins?: { readonly rows: Rows; readonly total: number };
  /** What gateways wait for, if it isn't what they always do. */
  readonly times?: Pick<GatewayConfig, "retryMs" | "lockTtlMs">;
  /** The tellers beside each gateway. */
  readonly tellers: { readonly [gateway: NodeId]: readonly TellerPlan[] };
}

/** Three shards, the timestamp oracle, and gateways with tellers. */
export function bank(setting: ScenarioContext, plan: BankPlan): Cluster<Exercise> {
  const { ids, tellers, begins = { rows: accounts(ids), total: opening * ids.length } } = plan;
  const { rows, total } = begins;
  const history: BankHistory = new History();
  const sides = Object.entries(tellers).map(([gateway, plans]) => {
    const { random, shouldIssue: asks } = setting;
    return [gateway, new Tellers({ plans, history, ids, total, random, asks })] as const;
  });
  const config = { shards, oracle: "oracle", ...(plan.times ?? times) };
  const gateways = sides.map(([id]) => [id, ({ Gateway }: Exercise) => new Gateway(config)] as const);
  return {
    nodes: { ...store(rows), ...Object.fromEntries(gateways) } as Cluster<Exercise>["nodes"],
    applications: Object.fromEntries(sides) as never,
    history: history as History<unknown, unknown>,
    script: (_, event) => {
      for (const [id, side] of sides) if (event.node === id && !event.inApp) side.onEvent(event);
    },
    invariants: [
      {
        name: "every audit finds all the money (invariant 1)",
        onEvent: () => sides.find(([, { wrongTotal }]) => wrongTotal !== undefined)?.[1].wrongTotal,
      },
      ...toInvariants([oneOutcome()], "messages"),
      historyInvariant("transactions are strictly serializable (invariant 2)", () =>
        registerTransactions(history.operations, "strict-serializable"),
      ),
    ],
    eventually: {
      "once the faults stop, every transaction commits (invariant 7)": () =>
        sides.map(([, { missing }]) => missing).find((it) => it !== undefined) ?? true,
    },
    completed: () => sides.reduce((sum, [, { committedCount }]) => sum + committedCount, 0),
  };
}

export const audit = "BEGIN; SELECT SUM(balance) FROM accounts; SELECT * FROM accounts; COMMIT;";

/** Moves money, after a look at both accounts. */
export function transfer(from: string, to: string, amount: number, ref: string): string {
  const look = (id: string) => `SELECT * FROM accounts WHERE id = '${id}'`;
  const add = (id: string, sign: string) =>
    `UPDATE accounts SET balance = balance ${sign} ${amount}, ref = '${ref}' WHERE id = '${id}'`;
  return `BEGIN; ${look(from)}; ${look(to)}; ${add(from, "-")}; ${add(to, "+")}; COMMIT;`;
}

/** Looks at two accounts, and writes into one of them. */
function note(read: string, written: string, ref: string): string {
  const look = (id: string) => `SELECT * FROM accounts WHERE id = '${id}'`;
  return `BEGIN; ${look(read)}; ${look(written)}; UPDATE accounts SET ref = '${ref}' WHERE id = '${written}'; COMMIT;`;
}

/** Some transactions: transfers, audits, and looks at two accounts that change one. */
export function some(name: string, count: number, ids: readonly string[], thinkMs = 60): TellerPlan {
  const next = (index: number, ref: string, random: Random): string | undefined => {
    if (index >= count) return undefined;
    const [one, other] = random.shuffle(ids) as [string, string];
    const [drawn, amount] = [random.next(), 1 + random.int(30)];
    if (drawn < 0.25) return audit;
    return drawn < 0.5 ? note(one, other, ref) : transfer(one, other, amount, ref);
  };
  return { name, next, thinkMs };
}

/** These transactions, one after another. */
export function listed(name: string, wishes: readonly string[], fromMs = 0): TellerPlan {
  return { name, next: (index) => wishes[index], thinkMs: 0, fromMs };
}
