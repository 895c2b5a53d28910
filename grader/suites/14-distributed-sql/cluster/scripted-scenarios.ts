import { type Scenario, scenario } from "#lib/nemesis";
import { canonical, type Json, type SimEvent } from "#lib/sim";
import { formatValue } from "#lib/trace";
import type { Exercise, GatewayMessage } from "#protocol/14-distributed-sql";
import { audit, bank, listed } from "./bank.ts";
import type { TellerPlan } from "./bank-clients.ts";

/** Whether a node has sent a message of this type in this event. */
function hasSent(event: SimEvent, node: string, type: GatewayMessage["type"]): boolean {
  if (event.inApp || event.node !== node) return false;
  return event.effects.some((it) => it.effect === "send" && (it.message as GatewayMessage).type === type);
}

/** What a textbook prints, and what each transaction of it gives. */
const textbook: readonly (readonly [sql: string, results: Json])[] = [
  ["CREATE TABLE accounts (id TEXT PRIMARY KEY, balance DECIMAL);", [1]],
  ["INSERT INTO accounts (id, balance) VALUES ('A', 500), ('B', 500);", [1, 1]],
  [
    `BEGIN;
     UPDATE accounts SET balance = balance - 100 WHERE id = 'A';
     UPDATE accounts SET balance = balance + 100 WHERE id = 'B';
     COMMIT;`,
    [1, 1],
  ],
  [
    "SELECT * FROM accounts;",
    [
      [
        { id: "A", balance: 400 },
        { id: "B", balance: 600 },
      ],
    ],
  ],
];

export const asPrinted: Scenario<Exercise> = scenario<Exercise>({
  name: "14/textbook",
  faultsMs: 0,
  healMs: 5_000,
  build(setting) {
    const lines = textbook.map(([sql]) => sql.replace(/\s+/g, " "));
    const cluster = bank(setting, {
      ids: ["A", "B"],
      begins: { rows: {}, total: 1_000 },
      tellers: { g1: [{ ...listed("t1", lines), pauseMs: 60 }] },
    });
    return {
      ...cluster,
      invariants: [
        ...(cluster.invariants ?? []),
        {
          name: "a transaction's results are those of its statements (invariant 2)",
          onEvent(event) {
            const message = event.message as GatewayMessage | undefined;
            if (!event.inApp || message?.type !== "Executed") return undefined;
            const [sql, right] = textbook[Number(message.requestId.split(".")[1]) - 1]!;
            if (canonical(message.results) === canonical(right)) return undefined;
            return `The results of ${sql.replace(/\s+/g, " ")} should be ${formatValue(right)}, and they are ${formatValue(message.results)}.`;
          },
        },
      ],
    };
  },
});

const moves = `BEGIN; UPDATE accounts SET balance = balance - 100 WHERE id = 'A'; UPDATE accounts SET balance = balance + 100 WHERE id = 'B'; COMMIT;`;

/** g1 moves all of A's money to B, and is gone for good when it has sent this. Then g2 counts the money. */
export function dead(name: string, type: "Prewrite" | "Commit"): Scenario<Exercise> {
  return scenario<Exercise>({
    name,
    faultsMs: 0,
    healMs: 3_000,
    build(setting) {
      let isGone = false;
      const cluster = bank(setting, {
        ids: ["A", "B"],
        tellers: {
          g1: [listed("t1", [moves])],
          g2: [listed("t2", ["SELECT SUM(balance) FROM accounts;"], 150)],
        },
      });
      return {
        ...cluster,
        // A text shows this run: it goes on until the audit has counted the money.
        invariants: (cluster.invariants ?? []).filter(({ name }) => name.startsWith("every audit")),
        script(sim, event) {
          cluster.script?.(sim, event);
          if (isGone || !hasSent(event, "g1", type)) return;
          isGone = true;
          sim.crash("g1");
        },
        eventually: {
          "a dead gateway's locks don't block other transactions for long (invariant 7)": () => {
            if (!isGone) return `g1 should have transferred 100 from A to B, but never sent a ${type}.`;
            return (
              cluster.completed() > 0 || "g1 is dead, and g2 has been blocked on its locks since 150 ms."
            );
          },
        },
      };
    },
  });
}

const six = ["A", "B", "C", "D", "E", "F"];
/** How often the large transaction may begin. Ours needs five tries at most. */
const maxAttempts = 8;

/** g1 wants to change all accounts at once, while g2 and g3 make one small transfer after another. */
export const starved: Scenario<Exercise> = scenario<Exercise>({
  name: "14/starved",
  faultsMs: 0,
  healMs: 10_000,
  build(setting) {
    const tries = new Set<number>();
    const large = six.map(
      (id, i) => `UPDATE accounts SET balance = balance ${i === 0 ? "- 5" : "+ 1"} WHERE id = '${id}'`,
    );
    let isDone = false;
    const small = (name: string): TellerPlan => ({
      name,
      thinkMs: 10,
      next(_index, ref, random) {
        const [from, to] = random.shuffle(six) as [string, string];
        const set = (sign: string, id: string) =>
          `UPDATE accounts SET balance = balance ${sign} 1, ref = '${ref}' WHERE id = '${id}'`;
        return isDone ? undefined : `BEGIN; ${set("-", from)}; ${set("+", to)}; COMMIT;`;
      },
    });
    const cluster = bank(setting, {
      ids: six,
      tellers: {
        g1: [listed("large", [`BEGIN; ${large.join("; ")}; COMMIT;`, audit], 300)],
        g2: [small("t2")],
        g3: [small("t3")],
      },
    });
    return {
      ...cluster,
      invariants: [
        ...(cluster.invariants ?? []),
        {
          name: "the oldest transaction isn't starved (invariant 8)",
          onEvent(event) {
            if (event.node !== "g1") return undefined;
            isDone ||= event.inApp && (event.message as GatewayMessage | undefined)?.type === "Executed";
            for (const effect of event.inApp || isDone ? [] : event.effects) {
              if (effect.effect !== "send") continue;
              const message = effect.message as GatewayMessage;
              if (message.type === "Prewrite" || message.type === "Get") tries.add(message.startTs);
            }
            if (tries.size <= maxAttempts) return undefined;
            return `A transaction that updates all six accounts is being starved by small transfers, and is now on attempt ${tries.size}. If it kept its priority across retries, ${maxAttempts} attempts would be enough.`;
          },
        },
      ],
    };
  },
});
