import { historyInvariant, type KvInput, kv, linearizable, registerTransactions } from "#lib/check";
import { History, SequentialClient, type SequentialClientOptions } from "#lib/history";
import { type Cluster, faultKinds, type Scenario, type ScenarioContext, scenario } from "#lib/nemesis";
import type { Random } from "#lib/random";
import { type AnyApplication, type Invariant, type Json, type NodeId, violationOf } from "#lib/sim";
import type { SqlRow } from "#lib/sql";
import type { Executed } from "#protocol/14-distributed-sql";
import {
  type BankTransaction,
  checkTotalBalance,
  nextTransaction,
  withReadValues,
} from "../workload/bank.ts";
import { bankSetupInput, toBankInput } from "./bank-statements.ts";
import { SetupThenRun } from "./setup-then-run.ts";
import type { ChapterModules, StoreDefinition, StoreRequest, StoreResponse } from "./store.ts";

/*
 * Simulator scenarios for the stores that `npm run cluster` runs, with one client per node and every kind of fault.
 * They cover far more crashes and interleavings than tests with real processes could.
 */

/** The time after which a client gives up on a request, by query language. */
const timeoutMs = { keys: 1_500, SQL: 4_000, custom: 0, none: 0 };

/** The faults of every scenario, and how long they and the recovery last. */
export const times = { faults: faultKinds, faultsMs: 2_000, healMs: 20_000 };

/** Returns "n1", "n2" and so on. */
export const createNodeIds = (count: number) => Array.from({ length: count }, (_, i) => `n${i + 1}`);

interface ClientBehavior<Input, Output> {
  readonly next: SequentialClientOptions<Input, Output, StoreRequest | StoreResponse>["next"];
  toRequest(input: Input): StoreRequest["input"];
  /** Converts the store's output to the value that the history records. */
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
  /** Wraps each node's client in an application that does more, such as setup. */
  readonly wrapClient?: (client: AnyApplication) => AnyApplication;
}

/** Creates a three-node scenario that checks a key-value store for linearizability. */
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

/** Creates the behavior of a client that issues the key-value operations that `next` returns. */
export function createKvClient(next: ClientBehavior<KvInput, Json>["next"]): ClientBehavior<KvInput, Json> {
  return {
    next,
    toRequest: (input) => input,
    toOutput: (input, output) => (input.type === "get" ? output : undefined),
  };
}

/** Picks a get, put or delete of one of two keys, so that clients often conflict. */
export function pickHotKeyOperation(value: string, random: Random): KvInput {
  const key = random.pick(["x", "y"]);
  if (random.chance(0.5)) return { type: "get", key };
  return random.chance(0.2) ? { type: "delete", key } : { type: "put", key, value };
}

/** Creates the invariant that a key-value history is linearizable. */
export function linearizabilityInvariant(history: History<KvInput, Json>): Invariant {
  return historyInvariant(violationOf("the store must be linearizable"), () =>
    linearizable(history.operations, kv),
  );
}

/**
 * Creates a five-node bank scenario for the SQL store: three shards and a timestamp oracle with three replicas each,
 * and a gateway on every node.
 */
export function createBankScenario(store: StoreDefinition): Scenario<ChapterModules> {
  return scenario<ChapterModules>({
    name: `${store.slug.slice(0, 2)}/processes`,
    ...times,
    build(setting) {
      const history = new History<BankTransaction, BankTransaction>();
      let missing: string | undefined;
      const createWorkload = (self: NodeId): ClientBehavior<BankTransaction, BankTransaction> => ({
        next: (index, random) => (index < 8 ? nextTransaction(`${self}.${index + 1}`, random) : undefined),
        toRequest: toBankInput,
        toOutput(steps, output) {
          const rows = (output as unknown as Executed).results.flatMap((result) =>
            Array.isArray(result) ? (result as SqlRow[]) : [],
          );
          missing ??= checkTotalBalance(steps, rows);
          return withReadValues(steps, rows);
        },
      });
      const invariants = [
        { anomaly: violationOf("every audit must find the correct total"), onEvent: () => missing },
        historyInvariant(violationOf("transactions must be strictly serializable"), () =>
          registerTransactions(history.operations, "strict-serializable"),
        ),
      ];
      const wrapClient = (client: AnyApplication) => new SetupThenRun(bankSetupInput, timeoutMs.SQL, client);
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

/** Builds a simulated cluster with one sequential client per node. */
export function buildCluster<Input, Output>(options: ClusterOptions<Input, Output>): Cluster<ChapterModules> {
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
    const client = new SequentialClient<Input, Output, StoreRequest | StoreResponse>({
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
  // The SQL store runs four consensus groups, so slow its heartbeats to keep the number of events down.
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
    eventually: [
      {
        anomaly: violationOf("after the faults, every client must complete its requests"),
        check: () => busy() === undefined || `${busy()![0]} is still waiting.`,
      },
    ],
    completed: () => history.count("ok"),
  };
}
