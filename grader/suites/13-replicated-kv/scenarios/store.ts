import { historyInvariant, type KvInput, kv, linearizable } from "#lib/check";
import { History, type Operation as HistoryOperation } from "#lib/history";
import { ReplicatedLog } from "#lib/log";
import type { Cluster, ScenarioContext } from "#lib/nemesis";
import type { Random } from "#lib/random";
import type { Application, Context, Json, NodeId, Simulation, Violation } from "#lib/sim";
import type { Exercise, Operation, ServerConfig, ServerMessage } from "#protocol/13-replicated-kv";
import { anomalies } from "../rules.ts";

export const servers: readonly NodeId[] = ["n1", "n2", "n3"];

type StoreHistory = History<KvInput, Json>;
type ClientContext = Context<ServerMessage, "next" | "again">;

export interface ClientPlan {
  readonly self: NodeId;
  readonly history: StoreHistory;
  readonly random: Random;
  /** Returns operation number `index`, or undefined when there are no more. */
  readonly next: (index: number) => Operation | undefined;
  readonly shouldIssue: (index: number) => boolean;
  readonly thinkMs: number;
  /** Returns the three servers responsible for a key. The default is n1, n2 and n3. */
  readonly serversOf?: (key: string) => readonly NodeId[];
}

/**
 * A client that retries each request, with the same `seq`, at one server after another until it gets a reply.
 */
export class StoreClient implements Application<ServerMessage, "next" | "again"> {
  isDone = false;
  readonly #plan: ClientPlan;
  #index = 0;
  #seq = 0;
  #server: number;
  #open: { readonly recorded: HistoryOperation<KvInput, Json>; readonly operation: Operation } | undefined;

  constructor(plan: ClientPlan) {
    this.#plan = plan;
    this.#server = plan.random.int(servers.length);
  }

  onStart(ctx: ClientContext): void {
    ctx.setTimer("next", 50 + this.#plan.random.int(50));
  }

  onTimer(ctx: ClientContext, timer: "next" | "again"): void {
    if (timer === "again") {
      this.#server = (this.#server + 1) % servers.length;
      return this.#send(ctx);
    }
    const { self, next, shouldIssue, history } = this.#plan;
    const index = this.#index++;
    const operation = next(index);
    if (!operation) {
      this.isDone = true;
      return;
    }
    if (!shouldIssue(index)) return ctx.setTimer("next", 20);
    this.#seq++;
    this.#open = { recorded: history.invoke(self, toKvInput(operation), ctx.now), operation };
    this.#send(ctx);
  }

  onMessage(ctx: ClientContext, _from: NodeId, message: ServerMessage): void {
    if (!this.#open || !("seq" in message) || message.seq !== this.#seq) return;
    if (message.type === "NotLeader") {
      // Back off briefly, so that a redirect loop doesn't flood the servers.
      if (message.leader) this.#server = this.#servers().indexOf(message.leader) - 1;
      return ctx.setTimer("again", 15);
    }
    if (message.type !== "Reply") return;
    const { recorded, operation } = this.#open;
    const hasResult = operation.op === "get" || operation.op === "cas";
    this.#plan.history.complete(recorded, "ok", ctx.now, hasResult ? message.result : undefined);
    this.#open = undefined;
    ctx.cancelTimer("again");
    ctx.setTimer("next", 5 + this.#plan.random.int(this.#plan.thinkMs));
  }

  #servers(): readonly NodeId[] {
    return this.#plan.serversOf?.(this.#open!.operation.key) ?? servers;
  }

  #send(ctx: ClientContext): void {
    const { self, random } = this.#plan;
    const to = this.#servers()[(this.#server + servers.length) % servers.length]!;
    ctx.send(to, { type: "Request", client: self, seq: this.#seq, operation: this.#open!.operation });
    ctx.setTimer("again", 90 + random.int(60));
  }
}

/** Returns true if every client has finished, or else a message naming one that hasn't. */
export function checkAllDone(clients: readonly (readonly [NodeId, StoreClient])[]): true | Violation {
  const waiting = clients.find(([, client]) => !client.isDone);
  return waiting ? { text: `${waiting[0]} is still waiting for a reply.`, about: [waiting[0]] } : true;
}

/** Converts an operation to the form that the linearizability checker expects. */
export function toKvInput(operation: Operation): KvInput {
  if (operation.op === "cas")
    return { type: "cas", key: operation.key, from: operation.expected, to: operation.value };
  const { op, ...rest } = operation;
  return { type: op, ...rest } as KvInput;
}

/** Generates gets, puts, deletes and compare-and-swaps on two keys. Every written value is unique. */
export function mixedWorkload(self: NodeId, count: number, random: Random): ClientPlan["next"] {
  return (index) => {
    const key = random.pick(["x", "y"]);
    const roll = random.next();
    const value = `${self}.${index}`;
    if (index >= count) return undefined;
    if (roll < 0.5) return { op: "get", key };
    if (roll < 0.8) return { op: "put", key, value };
    return roll < 0.9 ? { op: "delete", key } : { op: "cas", key, expected: null, value };
  };
}

export interface StorePlan {
  readonly config: ServerConfig;
  readonly operations: number;
  /** The time at which random leader changes stop. */
  readonly untilMs: number;
}

/** Builds three servers on a replicated log, with three clients. */
export function storeCluster(setting: ScenarioContext, plan: StorePlan): Cluster<Exercise> {
  const { config, operations, untilMs } = plan;
  const history: StoreHistory = new History();
  const log = new ReplicatedLog({
    servers,
    random: setting.random("log"),
    untilMs,
    leaseMs: config.leaseMs,
    shouldChangeLeader: (index) => setting.shouldIssue("log", index),
  });
  const clients = new Map(
    ["c1", "c2", "c3"].map((self) => {
      const random = setting.random(self);
      const next = mixedWorkload(self, operations, setting.random(`${self}'s plan`));
      const shouldIssue = (index: number) => setting.shouldIssue(self, index);
      return [self, new StoreClient({ self, history, random, next, shouldIssue, thinkMs: 60 })];
    }),
  );
  return {
    nodes: Object.fromEntries(
      servers.map((id) => [id, ({ Server }: Exercise) => new Server(config) as never]),
    ),
    applications: { ...log.applications, ...Object.fromEntries(clients) } as never,
    history: history as never,
    invariants: [historyInvariant(anomalies.notLinearizable, () => linearizable(history.operations, kv))],
    script: (sim: Simulation, event) => log.onEvent(event, sim.now),
    eventually: [
      {
        anomaly: anomalies.stuckClient,
        check: () => {
          const open = history.operations.find(({ outcome }) => outcome === "open");
          if (open)
            return {
              text: `${open.process}'s ${open.input.type} of ${open.input.key}, sent at ${open.invokedMs} ms, still has no reply.`,
              operations: [open.id],
            };
          return checkAllDone([...clients]);
        },
      },
    ],
    completed: () => history.count("ok"),
  };
}

/** c1 puts x = 1, and the reply is lost. Meanwhile, c2 puts x = 2 and reads it back. */
export function lostReply(setting: ScenarioContext, config: ServerConfig): Cluster<Exercise> {
  const history: StoreHistory = new History();
  const log = new ReplicatedLog({ servers, random: setting.random("log"), untilMs: 0 });
  const put = (value: number): Operation => ({ op: "put", key: "x", value });
  const get: Operation = { op: "get", key: "x" };
  const plans: readonly (readonly [NodeId, readonly Operation[]])[] = [
    ["c1", [put(1)]],
    ["c2", [get, put(2), get, get, get, get]],
  ];
  const clients = plans.map(([self, operations]) => {
    const random = setting.random(self);
    const next = (index: number) => operations[index];
    return [
      self,
      new StoreClient({ self, history, random, next, shouldIssue: () => true, thinkMs: 60 }),
    ] as const;
  });
  return {
    nodes: Object.fromEntries(
      servers.map((id) => [id, ({ Server }: Exercise) => new Server(config) as never]),
    ),
    applications: { ...log.applications, ...Object.fromEntries(clients) } as never,
    history: history as never,
    shouldDrop: (_from, to, message, n) =>
      to === "c1" && (message as ServerMessage).type === "Reply" && n < 2,
    invariants: [historyInvariant(anomalies.notLinearizable, () => linearizable(history.operations, kv))],
    script: (sim: Simulation, event) => log.onEvent(event, sim.now),
    eventually: [{ anomaly: anomalies.stuckClient, check: () => checkAllDone(clients) }],
    completed: () => history.count("ok"),
  };
}
