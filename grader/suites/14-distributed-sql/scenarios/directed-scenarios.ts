import { type Scenario, type ScenarioContext, scenario } from "#lib/nemesis";
import { canonical, type Json, type SimEvent } from "#lib/sim";
import { formatComparison } from "#lib/trace";
import type { Exercise, GatewayMessage } from "#protocol/14-distributed-sql";
import { anomalies } from "../rules.ts";
import { audit, buildBank, scriptedClient } from "./bank.ts";
import type { ClientPlan } from "./bank-clients.ts";

/** Returns whether `node` sent a message of the given type during `event`. */
function hasSent(event: SimEvent, node: string, type: GatewayMessage["type"]): boolean {
  if (event.inApp || event.node !== node) return false;
  return event.effects.some(
    (effect) => effect.effect === "send" && (effect.message as GatewayMessage).type === type,
  );
}

/** Draws a client's name, so that its request IDs depend on the seed. */
function drawName({ random }: ScenarioContext): string {
  return `t${random("name").between(3, 999)}`;
}

/** The chapter's example transactions, each with its expected results. */
const chapterSql: readonly (readonly [sql: string, results: Json])[] = [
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
  build(context) {
    const lines = chapterSql.map(([sql]) => sql.replace(/\s+/g, " "));
    const cluster = buildBank(context, {
      ids: ["A", "B"],
      initial: { rows: {}, total: 1_000 },
      clients: { g1: [{ ...scriptedClient(drawName(context), lines), pauseMs: 60 }] },
    });
    return {
      ...cluster,
      invariants: [
        ...(cluster.invariants ?? []),
        {
          anomaly: anomalies.wrongResults,
          onEvent(event) {
            const message = event.message as GatewayMessage | undefined;
            if (!event.inApp || message?.type !== "Executed") return undefined;
            const [sql, expected] = chapterSql[Number(message.requestId.split(".")[1]) - 1]!;
            if (canonical(message.results) === canonical(expected)) return undefined;
            return `the gateway ran ${sql.replace(/\s+/g, " ")} Expected ${formatComparison(message.results, expected)}.`;
          },
        },
      ],
    };
  },
});

const transferAll =
  "BEGIN; UPDATE accounts SET balance = balance - 100 WHERE id = 'A'; " +
  "UPDATE accounts SET balance = balance + 100 WHERE id = 'B'; COMMIT;";

/**
 * g1 transfers all of A's money to B, and crashes for good right after sending its first message of the given
 * type. g2 then runs an audit.
 */
export function gatewayCrash(name: string, type: "Prewrite" | "Commit"): Scenario<Exercise> {
  return scenario<Exercise>({
    name,
    faultsMs: 0,
    healMs: 3_000,
    build(context) {
      let hasCrashed = false;
      const cluster = buildBank(context, {
        ids: ["A", "B"],
        clients: {
          g1: [scriptedClient(drawName(context), [transferAll])],
          g2: [scriptedClient("t2", ["SELECT SUM(balance) FROM accounts;"], 150)],
        },
      });
      return {
        ...cluster,
        // The chapter prints this trace, so let it run to the audit instead of stopping at an earlier
        // violation.
        invariants: (cluster.invariants ?? []).filter(({ anomaly }) => anomaly === anomalies.wrongTotal),
        script(sim, event) {
          cluster.script?.(sim, event);
          if (hasCrashed || !hasSent(event, "g1", type)) return;
          hasCrashed = true;
          sim.crash("g1");
        },
        eventually: [
          {
            anomaly: anomalies.unfinishedTransaction,
            check() {
              if (!hasCrashed) return `g1 should have transferred 100 from A to B, but never sent a ${type}.`;
              return (
                cluster.completed() > 0 || "g1 is dead, and g2 has been blocked on its locks since 150 ms."
              );
            },
          },
        ],
      };
    },
  });
}

const sixAccounts = ["A", "B", "C", "D", "E", "F"];
/**
 * The maximum number of attempts allowed for the large transaction. Correct code can lose any attempt by bad luck, so this
 * leaves a wide margin. The solution needed nine or ten attempts in 27 of 100,000 runs, and fewer in the rest.
 */
const maxAttempts = 16;

/** g1 updates all six accounts in one transaction, while g2 and g3 run a stream of small transfers. */
export const starved: Scenario<Exercise> = scenario<Exercise>({
  name: "14/starved",
  faultsMs: 0,
  healMs: 10_000,
  build(context) {
    const attempts = new Set<number>();
    const large = sixAccounts.map(
      (id, i) => `UPDATE accounts SET balance = balance ${i === 0 ? "- 5" : "+ 1"} WHERE id = '${id}'`,
    );
    let isDone = false;
    const small = (name: string): ClientPlan => ({
      name,
      thinkMs: 10,
      next(_index, ref, random) {
        const [from, to] = random.shuffle(sixAccounts) as [string, string];
        const set = (sign: string, id: string) =>
          `UPDATE accounts SET balance = balance ${sign} 1, ref = '${ref}' WHERE id = '${id}'`;
        return isDone ? undefined : `BEGIN; ${set("-", from)}; ${set("+", to)}; COMMIT;`;
      },
    });
    const cluster = buildBank(context, {
      ids: sixAccounts,
      clients: {
        g1: [scriptedClient("large", [`BEGIN; ${large.join("; ")}; COMMIT;`, audit], 300)],
        g2: [small("t2")],
        g3: [small("t3")],
      },
    });
    return {
      ...cluster,
      invariants: [
        ...(cluster.invariants ?? []),
        {
          anomaly: anomalies.starvation,
          onEvent(event) {
            if (event.node !== "g1") return undefined;
            isDone ||= event.inApp && (event.message as GatewayMessage | undefined)?.type === "Executed";
            for (const effect of event.inApp || isDone ? [] : event.effects) {
              if (effect.effect !== "send") continue;
              const message = effect.message as GatewayMessage;
              if (message.type === "Prewrite" || message.type === "Get") attempts.add(message.startTs);
            }
            if (attempts.size <= maxAttempts) return undefined;
            return (
              "a transaction that updates all six accounts is being starved by small transfers, " +
              `and is now on attempt ${attempts.size}. Under wound-wait, ` +
              `with its priority kept across retries, it should need at most ${maxAttempts}.`
            );
          },
        },
      ],
    };
  },
});
