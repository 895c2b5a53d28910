import { historyInvariant, type KvInput, kv, linearizable, registerTransactions } from "#lib/check";
import { History, SequentialClient, type SequentialClientOptions } from "#lib/history";
import { type Cluster, faultKinds, type Scenario, type ScenarioContext, scenario } from "#lib/nemesis";
import type { Random } from "#lib/random";
import type { AnyApplication, Application, Context, Invariant, Json, NodeId } from "#lib/sim";
import type { Row } from "#lib/sql";
import { type Confirmation, Operator, repeatMs, type Step } from "../operator.ts";
import {
  answeredSteps,
  missingMoney,
  nextTransaction,
  openBank,
  type Steps,
  toSql,
} from "../workload/bank.ts";
import { Shop } from "../workload/orders.ts";
import { homesOf, move } from "./migration-store.ts";
import type { Ask, Reply, Store, Works } from "./store.ts";

/*
 * The stores that processes run, in the simulator, with a client beside each node and all faults. A minute here has more crashes than a day
 * with real processes.
 */

/** A client that hears nothing for so long gives up. */
const patienceMs = { keys: 1_500, SQL: 4_000, nothing: 0 };
const times = { faults: faultKinds, faultsMs: 2_000, healMs: 20_000 };

const namesOf = (count: number) => Array.from({ length: count }, (_, i) => `n${i + 1}`);
const isRead = ({ type }: Steps[number]) => type === "read";

interface Client<Input, Output> {
  readonly next: SequentialClientOptions<Input, Output, Ask | Reply>["next"];
  wishOf(input: Input): Ask["input"];
  /** What the checker sees of an output. */
  outputOf(input: Input, output: Json): Output | undefined;
}

interface ClusterPlan<Input, Output> {
  readonly store: Store;
  readonly has: (part: string) => boolean;
  readonly setting: ScenarioContext;
  readonly count: number;
  readonly history: History<Input, Output>;
  readonly clientOf: (self: NodeId) => Client<Input, Output>;
  readonly invariants: readonly Invariant[];
  /** The application of a node, if it is more than the client. */
  readonly around?: (client: AnyApplication) => AnyApplication;
}

/** Values by keys on three nodes. `has` says which parts of the chapters are written. */
export function keysScenario(store: Store, has: (part: string) => boolean): Scenario<Works> {
  return scenario<Works>({
    name: `${store.slug.slice(0, 2)}/processes`,
    ...times,
    build(setting) {
      const history = new History<KvInput, Json>();
      const clientOf = (self: NodeId) =>
        keysClient((index, random) => (index < 12 ? busyKey(`${self}.${index}`, random) : undefined));
      return clusterOf({ store, has, setting, count: 3, history, clientOf, invariants: [oneStore(history)] });
    },
  });
}

/** An old store, and three gateways with the new store. The clients begin before the first step, and go on after the last one. */
export function moveScenario(steps: readonly Step[]): Scenario<Works> {
  return scenario<Works>({
    name: "18/processes",
    ...times,
    faultsMs: 4_000,
    build(setting) {
      const [count, history, shop] = [4, new History<KvInput, Json>(), new Shop()];
      const operator = new Operator(homesOf("new", namesOf(count)));
      for (const step of steps) operator.plan(step);
      const clientOf = (self: NodeId) => {
        let leftCount = 8;
        return keysClient((index, random) => {
          if (!operator.underWay && leftCount-- === 0) return undefined;
          return shop.next(`${self}.${index}`, random) ?? busyKey(`${self}.${index}`, random);
        });
      };
      const around = (client: AnyApplication) =>
        withOperator(client, operator, () => history.count("ok") >= 12);
      const invariants = [oneStore(history)];
      const cluster = clusterOf({
        store: move,
        has: () => true,
        setting,
        count,
        history,
        clientOf,
        invariants,
        around,
      });
      const isOver = () => !operator.underWay || operator.status;
      return {
        ...cluster,
        eventually: { "after the faults, every step is confirmed": isOver, ...cluster.eventually },
      };
    },
  });
}

function keysClient(next: Client<KvInput, Json>["next"]): Client<KvInput, Json> {
  return {
    next,
    wishOf: (input) => input,
    outputOf: (input, output) => (input.type === "get" ? output : undefined),
  };
}

function busyKey(value: string, random: Random): KvInput {
  const key = random.pick(["x", "y"]);
  if (random.chance(0.5)) return { type: "get", key };
  return random.chance(0.2) ? { type: "delete", key } : { type: "put", key, value };
}

function oneStore(history: History<KvInput, Json>): Invariant {
  return historyInvariant("the store is linearizable", () => linearizable(history.operations, kv));
}

/** The whole database on five nodes: three shards and an oracle, with three copies each, and a gateway on every node. */
export function bankScenario(store: Store): Scenario<Works> {
  return scenario<Works>({
    name: `${store.slug.slice(0, 2)}/processes`,
    ...times,
    build(setting) {
      const history = new History<Steps, Steps>();
      let missing: string | undefined;
      const clientOf = (self: NodeId): Client<Steps, Steps> => ({
        next: (index, random) => (index < 8 ? nextTransaction(`${self}.${index + 1}`, random) : undefined),
        // What only reads finds the same if nothing may change.
        wishOf: (steps) => (self === "n1" && steps.every(isRead) ? `${toSql(steps)};ROLLBACK` : toSql(steps)),
        outputOf(steps, output) {
          const rows = (output as readonly Json[]).flatMap((it) => (Array.isArray(it) ? (it as Row[]) : []));
          missing ??= missingMoney(steps, rows);
          return answeredSteps(steps, rows);
        },
      });
      const invariants = [
        { name: "every client that counts the money finds all of it", onEvent: () => missing },
        historyInvariant("transactions could have run one at a time", () =>
          registerTransactions(history.operations, "strict-serializable"),
        ),
      ];
      const around = (client: AnyApplication) => new After(openBank.join(";"), client);
      return clusterOf({ store, has: () => true, setting, count: 5, history, clientOf, invariants, around });
    },
  });
}

/** The nodes, and beside each of them a client. */
function clusterOf<Input, Output>(plan: ClusterPlan<Input, Output>): Cluster<Works> {
  const { store, has, setting, count, history, clientOf, invariants, around = (client) => client } = plan;
  const members = namesOf(count);
  const clients = members.map((self) => {
    const { next, wishOf, outputOf } = clientOf(self);
    const client = new SequentialClient<Input, Output, Ask | Reply>({
      process: self,
      history,
      random: setting.random(self),
      shouldIssue: (index) => setting.shouldIssue(self, index),
      next,
      request({ id, input }) {
        return { to: self, message: { type: "Ask", client: `${self}/${id}`, seq: 1, input: wishOf(input) } };
      },
      response(message, { id, input }) {
        if (message.type === "Ask" || message.client !== `${self}/${id}`) return undefined;
        if (message.type === "NotHere") return { outcome: "fail" };
        if (message.type === "Unknown") return { outcome: "info" };
        const output = outputOf(input, message.output);
        return { outcome: "ok", ...(output !== undefined && { output }) };
      },
      thinkMs: 200,
      timeoutMs: patienceMs[store.speaks],
    });
    return [self, client] as const;
  });
  // A database has four times as many heartbeats, so they may be rarer.
  const electionMs = store.speaks === "SQL" ? 300 : 150;
  const busy = () => clients.find(([, { isDone }]) => !isDone);
  return {
    nodes: Object.fromEntries(
      members.map((self) => [self, (works) => store.node({ works, self, members, electionMs, has })]),
    ),
    applications: Object.fromEntries(
      clients.map(([self, client]) => [self, around(client as AnyApplication)]),
    ),
    history: history as History<unknown, unknown>,
    invariants,
    eventually: {
      "after the faults, every client gets its answers": () =>
        busy() === undefined || `${busy()![0]} still waits.`,
    },
    completed: () => history.count("ok"),
  };
}

/** A client that also carries the messages between the operator and its node. */
function withOperator(client: AnyApplication, operator: Operator, hasBegun: () => boolean): AnyApplication {
  return {
    onStart(ctx) {
      client.onStart?.(ctx);
      ctx.setTimer("repeat", repeatMs);
    },
    onMessage(ctx, from, message) {
      if ("step" in (message as object)) operator.hear(ctx.self, message as Confirmation);
      else client.onMessage(ctx, from, message);
    },
    onTimer(ctx, timer) {
      if (timer !== "repeat") return client.onTimer?.(ctx, timer);
      const instruction = operator.instructionFor(ctx.self);
      if (instruction && hasBegun()) ctx.send(ctx.self, instruction);
      if (operator.underWay) ctx.setTimer("repeat", repeatMs);
    },
    onCrash: (ctx) => client.onCrash?.(ctx),
  };
}

/** A client that first asks something else, until that is done. It must make no difference when it comes again. */
class After implements Application<unknown, unknown> {
  readonly #first: string;
  readonly #client: AnyApplication;
  #tryCount = 0;
  #isDone = false;

  constructor(first: string, client: AnyApplication) {
    this.#first = first;
    this.#client = client;
  }

  onStart(ctx: Context<unknown, unknown>): void {
    const ask: Ask = { type: "Ask", client: `${ctx.self}/first`, seq: ++this.#tryCount, input: this.#first };
    ctx.send(ctx.self, ask);
    // The node may have been down.
    ctx.setTimer("again", patienceMs.SQL);
  }

  onMessage(ctx: Context<unknown, unknown>, from: NodeId, message: unknown): void {
    if ((message as Reply).client !== `${ctx.self}/first`) return this.#client.onMessage(ctx, from, message);
    if (this.#isDone) return;
    this.#isDone = true;
    this.#client.onStart?.(ctx);
  }

  onTimer(ctx: Context<unknown, unknown>, timer: unknown): void {
    if (timer !== "again") this.#client.onTimer?.(ctx, timer);
    else if (!this.#isDone) this.onStart(ctx);
  }

  onCrash(ctx: Context<unknown, unknown>): void {
    if (this.#isDone) this.#client.onCrash?.(ctx);
  }
}
