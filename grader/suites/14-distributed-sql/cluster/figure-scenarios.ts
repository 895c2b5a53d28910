import { type Scenario, scenario } from "#lib/nemesis";
import type { Invariant } from "#lib/sim";
import type { SqlRow } from "#lib/sql";
import type { Exercise, GatewayMessage } from "#protocol/14-distributed-sql";
import { audit, type BankPlan, bank, listed } from "./bank.ts";
import { phoneCall, uncertaintyMs } from "./clocks.ts";
import { accounts, opening } from "./reference-nodes.ts";

/* Calm runs for the chapter's figures: a reader adds the faults. */

const times = { retryMs: 60, lockTtlMs: 150 };

function play(
  name: string,
  plan: BankPlan,
  claims: () => readonly Invariant[] = () => [],
): Scenario<Exercise> {
  return scenario<Exercise>({
    name,
    faultsMs: 2_000,
    healMs: 0,
    build(setting) {
      const { eventually: _, ...cluster } = bank(setting, { ...plan, times });
      // What a reader sees is money that is missing, and not what led to it.
      const audits = (cluster.invariants ?? []).filter(({ name: claim }) => claim.startsWith("every audit"));
      return { ...cluster, invariants: [...audits, ...claims()] };
    },
  });
}

const add = (id: string, amount: number) =>
  `UPDATE accounts SET balance = balance ${amount < 0 ? "-" : "+"} ${Math.abs(amount)} WHERE id = '${id}';`;
const move = (from: string, to: string, amount: number) =>
  `BEGIN; ${add(from, -amount)} ${add(to, amount)} COMMIT;`;

/** Judged when the second deposit is committed, so that a reader sees where the first one went. */
function bothDeposits(): readonly Invariant[] {
  const rows = new Map<number, SqlRow | null>();
  const committed = new Set<number>();
  return [
    {
      name: "transactions are serializable (invariant 2)",
      onEvent({ node, message: it, effects }) {
        const message = it as GatewayMessage | undefined;
        if (node !== "s1" || !message) return undefined;
        if (message.type === "Prewrite") rows.set(message.startTs, message.row);
        const isDone = effects.some((effect) => {
          return effect.effect === "send" && (effect.message as GatewayMessage).type === "Committed";
        });
        if (message.type !== "Commit" || !isDone) return undefined;
        committed.add(message.startTs);
        const balance = rows.get(message.startTs)?.balance;
        if (balance === opening + 10 * committed.size) return undefined;
        return `Lost update: A held ${opening}, and two deposits of 10 have committed, but it now holds ${balance}.`;
      },
    },
  ];
}

/** g1 and g2 have locked one row each, because a message of each was lost. Now each needs the other's row. */
function circle(): Scenario<Exercise> {
  const tellers = { g1: [listed("t1", [move("A", "B", 10)])], g2: [listed("t2", [move("B", "A", 10)])] };
  const { build, ...calm } = play("14/circle", { ids: ["A", "B"], tellers });
  return {
    ...calm,
    build(setting) {
      const lost = new Set(["g1 s2", "g2 s1"]);
      return {
        ...build(setting),
        shouldDrop: (from, to, message) =>
          (message as GatewayMessage).type === "Prewrite" && lost.delete(`${from} ${to}`),
      };
    },
  };
}

export const playgrounds = {
  /** Both add 10 to A. */
  deposits: play(
    "14/deposits",
    {
      ids: ["A"],
      begins: { rows: accounts(["A"]), total: opening },
      tellers: { g1: [listed("t1", [add("A", 10)])], g2: [listed("t2", [add("A", 10)])] },
    },
    bothDeposits,
  ),
  /** g1 moves all of A's money to B, and g2 counts the money. */
  transfer: play("14/transfer", {
    ids: ["A", "B"],
    tellers: { g1: [listed("t1", [move("A", "B", opening)])], g2: [listed("t2", [audit], 120)] },
  }),
  circle: circle(),
  /** Ann moves money to Bob, and calls him. The reader sets k1's clock. */
  call: scenario<Exercise>({
    name: "14/call",
    faultsMs: 2_000,
    healMs: 0,
    uncertaintyMs,
    build: (setting) => phoneCall(setting, { g1: 0, g2: -uncertaintyMs }),
  }),
};
