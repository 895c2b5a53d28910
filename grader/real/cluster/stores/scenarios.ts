import { historyInvariant, type KvInput, kv, linearizable, registerTransactions } from "#lib/check";
import { History, SequentialClient, type SequentialClientOptions } from "#lib/history";
import { type Cluster, faultKinds, type Scenario, type ScenarioContext, scenario } from "#lib/nemesis";
import type { Random } from "#lib/random";
import type { AnyApplication, Application, Context, Invariant, Json, NodeId } from "#lib/sim";
import type { Row } from "#lib/sql";
import {
  type GatewayConfirmation,
  MigrationOperator,
  type MigrationStep,
  resendIntervalMs,
} from "../operator.ts";
import {
  type BankTransaction,
  bankSetupSql,
  checkTotalBalance,
  nextTransaction,
  toSql,
  withReadValues,
} from "../workload/bank.ts";
import { OrderGenerator } from "../workload/orders.ts";
import { migrationStore, placeStore } from "./migration-store.ts";
import type { ChapterModules, StoreDefinition, StoreReply, StoreRequest } from "./store.ts";

/*
 * The stores that processes run, in the simulator, with a client beside each node and all faults. A minute here has more crashes than a day
 * with real processes.
 */

/** A client that hears nothing for so long gives up. */
const timeoutMs = { keys: 1_500, SQL: 4_000, none: 0 };
const times = { faults: faultKinds, faultsMs: 2_000, healMs: 20_000 };

const createNodeIds = (count: number) => Array.from({ length: count }, (_, i) => `n${i + 1}`);
const isRead = ({ type }: BankTransaction[number]) => type === "read";

interface ClientBehavior<Input, Output> {
  readonly next: SequentialClientOptions<Input, Output, StoreRequest | StoreReply>["next"];
  toRequest(input: Input): StoreRequest["input"];
  /** What the checker sees of an output. */
  toOutput(input: Input, output: Json): Output | undefined;
}

interface ClusterOptions<Input, Output> {
  readonly store: StoreDefinition;
  readonly isImplemented: (part: string) => boolean;
  readonly setting: ScenarioContext;
  readonly count: number;
  readonly history: History<Input, Output>;
  readonly createWorkload: (self: NodeId) => ClientBehavior<Input, Output>;
  readonly invariants: readonly Invariant[];
  /** The application of a node, if it is more than the client. */
  readonly wrapClient?: (client: AnyApplication) => AnyApplication;
}

/** Values by keys on three nodes. `has` says which parts of the chapters are written. */
export function createKvScenario(
  store: StoreDefinition,
  isImplemented: (part: string) => boolean,
): Scenario<ChapterModules> {
  return scenario<ChapterModules>({
    name: `${store.slug.slice(0, 2)}/processes`,
    ...times,
    build(setting) {
      const history = new History<KvInput, Json>();
      const createWorkload = (self: NodeId) =>
        createKvClient((index, random) =>
          index < 12 ? pickHotKeyOperation(`${self}.${index}`, random) : undefined,
        );
      return buildCluster({
        store,
        isImplemented,
        setting,
        count: 3,
        history,
        createWorkload,
        invariants: [linearizabilityInvariant(history)],
      });
    },
  });
}

/** An old store, and three gateways with the new store. The clients begin before the first step, and go on after the last one. */
export function createMigrationScenario(steps: readonly MigrationStep[]): Scenario<ChapterModules> {
  return scenario<ChapterModules>({
    name: "18/processes",
    ...times,
    faultsMs: 4_000,
    build(setting) {
      const [count, history, orders] = [4, new History<KvInput, Json>(), new OrderGenerator()];
      const operator = new MigrationOperator(placeStore("new", createNodeIds(count)));
      for (const step of steps) operator.schedule(step);
      const createWorkload = (self: NodeId) => {
        let remaining = 8;
        return createKvClient((index, random) => {
          if (!operator.currentStep && remaining-- === 0) return undefined;
          return orders.next(`${self}.${index}`, random) ?? pickHotKeyOperation(`${self}.${index}`, random);
        });
      };
      const wrapClient = (client: AnyApplication) =>
        withOperator(client, operator, () => history.count("ok") >= 12);
      const invariants = [linearizabilityInvariant(history)];
      const cluster = buildCluster({
        store: migrationStore,
        isImplemented: () => true,
        setting,
        count,
        history,
        createWorkload,
        invariants,
        wrapClient,
      });
      const isOver = () => !operator.currentStep || operator.status;
      return {
        ...cluster,
        eventually: { "after the faults, every step is confirmed": isOver, ...cluster.eventually },
      };
    },
  });
}

function createKvClient(next: ClientBehavior<KvInput, Json>["next"]): ClientBehavior<KvInput, Json> {
  return {
    next,
    toRequest: (input) => input,
    toOutput: (input, output) => (input.type === "get" ? output : undefined),
  };
}

function pickHotKeyOperation(value: string, random: Random): KvInput {
  const key = random.pick(["x", "y"]);
  if (random.chance(0.5)) return { type: "get", key };
  return random.chance(0.2) ? { type: "delete", key } : { type: "put", key, value };
}

function linearizabilityInvariant(history: History<KvInput, Json>): Invariant {
  return historyInvariant("the store is linearizable", () => linearizable(history.operations, kv));
}

/** The whole database on five nodes: three shards and an oracle, with three copies each, and a gateway on every node. */
export function createBankScenario(store: StoreDefinition): Scenario<ChapterModules> {
  return scenario<ChapterModules>({
    name: `${store.slug.slice(0, 2)}/processes`,
    ...times,
    build(setting) {
      const history = new History<BankTransaction, BankTransaction>();
      let missing: string | undefined;
      const createWorkload = (self: NodeId): ClientBehavior<BankTransaction, BankTransaction> => ({
        next: (index, random) => (index < 8 ? nextTransaction(`${self}.${index + 1}`, random) : undefined),
        // What only reads finds the same if nothing may change.
        toRequest: (steps) =>
          self === "n1" && steps.every(isRead) ? `${toSql(steps)};ROLLBACK` : toSql(steps),
        toOutput(steps, output) {
          const rows = (output as readonly Json[]).flatMap((result) =>
            Array.isArray(result) ? (result as Row[]) : [],
          );
          missing ??= checkTotalBalance(steps, rows);
          return withReadValues(steps, rows);
        },
      });
      const invariants = [
        { name: "every client that counts the money finds all of it", onEvent: () => missing },
        historyInvariant("transactions could have run one at a time", () =>
          registerTransactions(history.operations, "strict-serializable"),
        ),
      ];
      const wrapClient = (client: AnyApplication) => new SetupThenRun(bankSetupSql.join(";"), client);
      return buildCluster({
        store,
        isImplemented: () => true,
        setting,
        count: 5,
        history,
        createWorkload,
        invariants,
        wrapClient,
      });
    },
  });
}

/** The nodes, and beside each of them a client. */
function buildCluster<Input, Output>(options: ClusterOptions<Input, Output>): Cluster<ChapterModules> {
  const {
    store,
    isImplemented,
    setting,
    count,
    history,
    createWorkload,
    invariants,
    wrapClient = (client) => client,
  } = options;
  const members = createNodeIds(count);
  const clients = members.map((self) => {
    const { next, toRequest, toOutput } = createWorkload(self);
    const client = new SequentialClient<Input, Output, StoreRequest | StoreReply>({
      process: self,
      history,
      random: setting.random(self),
      shouldIssue: (index) => setting.shouldIssue(self, index),
      next,
      request({ id, input }) {
        return {
          to: self,
          message: { type: "StoreRequest", client: `${self}/${id}`, seq: 1, input: toRequest(input) },
        };
      },
      response(message, { id, input }) {
        if (message.type === "StoreRequest" || message.client !== `${self}/${id}`) return undefined;
        if (message.type === "Redirect") return { outcome: "fail" };
        if (message.type === "Unknown") return { outcome: "info" };
        const output = toOutput(input, message.output);
        return { outcome: "ok", ...(output !== undefined && { output }) };
      },
      thinkMs: 200,
      timeoutMs: timeoutMs[store.language],
    });
    return [self, client] as const;
  });
  // A database has four times as many heartbeats, so they may be rarer.
  const electionMs = store.language === "SQL" ? 300 : 150;
  const busy = () => clients.find(([, { isDone }]) => !isDone);
  return {
    nodes: Object.fromEntries(
      members.map((self) => [
        self,
        (modules) => store.createNode({ modules, self, members, electionMs, isImplemented }),
      ]),
    ),
    applications: Object.fromEntries(
      clients.map(([self, client]) => [self, wrapClient(client as AnyApplication)]),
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
function withOperator(
  client: AnyApplication,
  operator: MigrationOperator,
  hasStarted: () => boolean,
): AnyApplication {
  return {
    onStart(ctx) {
      client.onStart?.(ctx);
      ctx.setTimer("repeat", resendIntervalMs);
    },
    onMessage(ctx, from, message) {
      if ("step" in (message as object)) operator.confirm(ctx.self, message as GatewayConfirmation);
      else client.onMessage(ctx, from, message);
    },
    onTimer(ctx, timer) {
      if (timer !== "repeat") return client.onTimer?.(ctx, timer);
      const instruction = operator.pendingInstruction(ctx.self);
      if (instruction && hasStarted()) ctx.send(ctx.self, instruction);
      if (operator.currentStep) ctx.setTimer("repeat", resendIntervalMs);
    },
    onCrash: (ctx) => client.onCrash?.(ctx),
  };
}

/** A client that first asks something else, until that is done. It must make no difference when it comes again. */
class SetupThenRun implements Application<unknown, unknown> {
  readonly #setupSql: string;
  readonly #client: AnyApplication;
  #attempts = 0;
  #isDone = false;

  constructor(setupSql: string, client: AnyApplication) {
    this.#setupSql = setupSql;
    this.#client = client;
  }

  onStart(ctx: Context<unknown, unknown>): void {
    const request: StoreRequest = {
      type: "StoreRequest",
      client: `${ctx.self}/first`,
      seq: ++this.#attempts,
      input: this.#setupSql,
    };
    ctx.send(ctx.self, request);
    // The node may have been down.
    ctx.setTimer("again", timeoutMs.SQL);
  }

  onMessage(ctx: Context<unknown, unknown>, from: NodeId, message: unknown): void {
    if ((message as StoreReply).client !== `${ctx.self}/first`)
      return this.#client.onMessage(ctx, from, message);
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
