import { type AnyNode, type Application, type Context, type SimEvent, Simulation } from "#lib/sim";
import type { Cost, Exercise, GatewayMessage } from "#protocol/14-distributed-sql";
import { accounts, shards, store, times } from "../cluster/reference-nodes.ts";

const delayMs = 10;
/** Before that, another transaction runs: what is paid once for many doesn't count. */
const startMs = 2_000;
const ids = ["A", "B", "C", "D", "E", "F"];

/** What a transaction costs that updates so many rows, on a network where nothing goes wrong. */
export function countedCost(work: Exercise, rowCount: number): Cost {
  const updates = ids
    .slice(0, rowCount)
    .map((id) => `UPDATE accounts SET balance = balance + 1 WHERE id = '${id}';`);
  const client = new Client(`BEGIN; ${updates.join(" ")} COMMIT;`);
  let messages = 0;
  let entries = 0;
  const count = (event: SimEvent) => {
    if (event.inApp || event.ms < startMs) return;
    for (const effect of event.effects) {
      if (effect.effect === "send" && effect.to !== "app") messages++;
      if (effect.effect === "write" && event.node !== "oracle") entries++;
    }
  };
  const nodes = Object.entries(store(accounts(ids))).map(([id, make]) => [id, () => make(work)]);
  const gateway = () => new work.Gateway({ shards, oracle: "oracle", ...times }) as AnyNode;
  const sim = new Simulation({
    seed: 1,
    delayMs,
    nodes: { ...Object.fromEntries(nodes), g1: gateway },
    applications: { g1: client as never },
    script: (_, event) => count(event),
  });
  sim.runUntil(startMs + 2_000);
  return { messages, entries, delaysToCommit: (client.toldMs - startMs) / delayMs };
}

class Client implements Application<GatewayMessage, "go"> {
  toldMs = Number.POSITIVE_INFINITY;
  readonly #sql: string;

  constructor(sql: string) {
    this.#sql = sql;
  }

  onStart(ctx: Context<GatewayMessage, "go">): void {
    ctx.send(ctx.self, { type: "Execute", requestId: "first", sql: this.#sql });
    ctx.setTimer("go", startMs);
  }

  onTimer(ctx: Context<GatewayMessage, "go">): void {
    ctx.send(ctx.self, { type: "Execute", requestId: "second", sql: this.#sql });
  }

  onMessage(ctx: Context<GatewayMessage, "go">, _from: unknown, message: GatewayMessage): void {
    if (message.type === "Executed" && message.requestId === "second") this.toldMs = ctx.now;
  }
}
