import { History, SequentialClient } from "#lib/history";
import type { Cluster, ScenarioContext } from "#lib/nemesis";
import type { Application, Context, NodeId, Violation } from "#lib/sim";
import type { Exercise, GetReply, StoreMessage, Vector } from "#protocol/08-clocks";
import { anomalies } from "../rules.ts";
import { createStoreInvariants, WriteTracker } from "./store-invariants.ts";

export type StoreInput =
  | { readonly op: "get"; readonly key: string; readonly server: NodeId }
  | {
      readonly op: "put";
      readonly key: string;
      readonly server: NodeId;
      readonly value: string;
      readonly context: Vector;
      readonly read: readonly string[];
    };

type StoreHistory = History<StoreInput, readonly string[]>;

export interface StorePlan {
  readonly servers: readonly NodeId[];
  readonly keys: readonly string[];
  /** The number of operations that each of the three clients performs. */
  readonly operations: number;
  readonly thinkMs: number;
  readonly gossipMs: number;
  /** When the auditor starts comparing the replicas, which must be after the faults have stopped. */
  readonly auditAtMs: number;
}

/** Creates the submission's replicas, three clients that use them at random, and an auditor. */
export function createStoreCluster(setting: ScenarioContext, plan: StorePlan): Cluster<Exercise> {
  const history: StoreHistory = new History();
  const writes = new WriteTracker();
  const ids = ["c1", "c2", "c3"];
  const clients = ids.map((id) => client(id, plan, history, writes, setting));
  const auditor = new Auditor(plan);
  return {
    nodes: Object.fromEntries(
      plan.servers.map((id) => [
        id,
        (work: Exercise) =>
          new work.Store({
            peers: plan.servers.filter((peer) => peer !== id),
            gossipMs: plan.gossipMs,
          }) as never,
      ]),
    ),
    applications: { ...Object.fromEntries(ids.map((id, i) => [id, clients[i]])), a1: auditor } as never,
    invariants: createStoreInvariants(writes),
    eventually: [
      {
        anomaly: anomalies.noConvergence,
        check: () => {
          if (!clients.every(({ isDone }) => isDone)) return "a client didn't finish its operations.";
          return auditor.checkConvergence();
        },
      },
      {
        anomaly: anomalies.lostWrite,
        check: () => {
          for (const key of plan.keys) {
            const values = auditor.valuesOf(plan.servers[0] as NodeId, key) ?? [];
            const lost = writes.findLost(writes.listAcknowledged(key), values);
            if (lost)
              return {
                anomaly: anomalies.lostWrite
                  .citing({ type: "Put", value: lost }, { type: "PutReply", ...writes.get(lost)?.reply })
                  .of(key, lost),
                text:
                  `${key} = ${lost} was acknowledged and never superseded, ` +
                  `but the replicas converged on ${values.join(" and ") || "nothing"}.`,
              };
          }
          return true;
        },
      },
    ],
    completed: () => history.count("ok"),
  };
}

function client(
  id: NodeId,
  plan: StorePlan,
  history: StoreHistory,
  writes: WriteTracker,
  setting: ScenarioContext,
): SequentialClient<StoreInput, readonly string[], StoreMessage> {
  /** The client's latest read of each key. */
  const lastReads = new Map<string, GetReply>();
  return new SequentialClient<StoreInput, readonly string[], StoreMessage>({
    process: id,
    history,
    random: setting.random(id),
    thinkMs: plan.thinkMs,
    timeoutMs: 250,
    next(index, random) {
      if (index >= plan.operations) return undefined;
      const key = random.pick(plan.keys);
      const server = random.pick(plan.servers);
      if (random.chance(0.45)) return { op: "get", key, server };
      const lastRead = random.chance(0.75) ? lastReads.get(key) : undefined;
      const { values = [], context = {} } = lastRead ?? {};
      return { op: "put", key, server, value: `${id}.${index}`, context, read: values };
    },
    request({ input, id: requestId }) {
      const { key, server } = input;
      if (input.op === "get") return { to: server, message: { type: "Get", requestId, key } };
      writes.put(key, input.value, input.read);
      return {
        to: server,
        message: { type: "Put", requestId, key, value: input.value, context: input.context },
      };
    },
    response(message, operation) {
      if (message.type === "PutReply" && operation.input.op === "put" && message.requestId === operation.id) {
        return { outcome: "ok", output: [] };
      }
      if (message.type !== "GetReply" || message.requestId !== operation.id) return undefined;
      lastReads.set(operation.input.key, message);
      return { outcome: "ok", output: message.values };
    },
  });
}

/** Polls every replica for every key once the faults have stopped. */
class Auditor implements Application<StoreMessage, "audit"> {
  readonly #plan: StorePlan;
  readonly #values = new Map<string, string[]>();

  constructor(plan: StorePlan) {
    this.#plan = plan;
  }

  valuesOf(server: NodeId, key: string): string[] | undefined {
    return this.#values.get(`${server} ${key}`);
  }

  checkConvergence(): true | Violation {
    const { servers, keys } = this.#plan;
    for (const key of keys) {
      const results = servers.map((server) => this.valuesOf(server, key));
      for (const [i, result] of results.entries()) {
        if (!result)
          return {
            text: `${servers[i]} didn't reply to a Get of ${key}.`,
            about: [key, ...servers.slice(i, i + 1)],
          };
        if (result.join() === results[0]?.join()) continue;
        const states = servers.map((server, n) => `${server} has ${results[n]?.join(" and ") || "nothing"}`);
        return {
          text: `replicas diverged on ${key} after the writes stopped: ${states.join(", ")}.`,
          about: [key],
        };
      }
    }
    return true;
  }

  onStart(ctx: Context<StoreMessage, "audit">): void {
    ctx.setTimer("audit", this.#plan.auditAtMs);
  }

  onTimer(ctx: Context<StoreMessage, "audit">): void {
    const { servers, keys } = this.#plan;
    for (const server of servers) {
      for (const [i, key] of keys.entries()) ctx.send(server, { type: "Get", requestId: i, key });
    }
    ctx.setTimer("audit", 250);
  }

  onMessage(_ctx: Context<StoreMessage, "audit">, from: NodeId, message: StoreMessage): void {
    if (message.type !== "GetReply") return;
    const key = this.#plan.keys[message.requestId] as string;
    this.#values.set(`${from} ${key}`, [...new Set(message.values)].sort());
  }
}

/** One operation of a script. A Put uses the context of its client's latest read. */
export interface StoreStep {
  readonly client: NodeId;
  readonly server: NodeId;
  /** The value to put. If omitted, the step is a Get. */
  readonly value?: string;
}

type ScriptMessage = StoreMessage | { readonly type: "Call" };

/** Runs a script of operations on one key. Clients take turns, handing over with a Call. */
export function createStoreScript(
  steps: readonly StoreStep[],
  servers: readonly NodeId[],
): Cluster<Exercise> {
  const writes = new WriteTracker();
  const done: StoreStep[] = [];
  const createScriptedClient = (id: NodeId): Application<ScriptMessage> => {
    let lastRead: GetReply | undefined;
    const next = (ctx: Context<ScriptMessage>): void => {
      const step = steps[done.length];
      if (!step) return;
      const requestId = done.length;
      if (step.client !== id) ctx.send(step.client, { type: "Call" });
      else if (step.value === undefined) ctx.send(step.server, { type: "Get", requestId, key: "cart" });
      else {
        const { values = [], context = {} } = lastRead ?? {};
        writes.put("cart", step.value, values);
        ctx.send(step.server, { type: "Put", requestId, key: "cart", value: step.value, context });
      }
    };
    return {
      onStart: (ctx) => steps[0]?.client === id && next(ctx),
      onMessage(ctx, _from, message) {
        lastRead = message.type === "GetReply" ? message : lastRead;
        if (message.type === "GetReply" || message.type === "PutReply")
          done.push(steps[done.length] as StoreStep);
        next(ctx);
      },
    } as Application<ScriptMessage>;
  };
  const ids = [...new Set(steps.map(({ client }) => client))];
  return {
    nodes: Object.fromEntries(
      servers.map((id) => [
        id,
        (work: Exercise) =>
          new work.Store({ peers: servers.filter((peer) => peer !== id), gossipMs: 10_000 }) as never,
      ]),
    ),
    applications: Object.fromEntries(ids.map((id) => [id, createScriptedClient(id)])) as never,
    invariants: createStoreInvariants(writes),
    eventually: [
      {
        anomaly: anomalies.noReply,
        check: () => done.length === steps.length || "an operation got no reply.",
      },
    ],
    completed: () => done.length,
  };
}
