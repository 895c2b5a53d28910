import { History } from "#lib/history";
import type { Cluster, ScenarioContext } from "#lib/nemesis";
import { app, type NodeId } from "#lib/sim";
import type { Exercise, Message, ReplicaConfig } from "#protocol/04-quorum-store";
import { anomalies } from "../rules.ts";
import { Client, randomSteps, type Step } from "./clients.ts";
import { assumeBoundedDelay } from "./grace-period.ts";
import { InvariantMonitor } from "./invariant-monitor.ts";
import {
  type Action,
  type ClientResult,
  formatAction,
  formatOutcome,
  type KeyHistory,
  type KeyOperation,
} from "./key-history.ts";
import { Prober } from "./prober.ts";
import { formatRow, versionsEqual } from "./rows.ts";

export interface Workload {
  readonly config: ReplicaConfig;
  /** All the nodes, replicas or not. Any of them can coordinate. */
  readonly nodes: readonly NodeId[];
  /** The nodes that have a client. By default, all do. */
  readonly clientNodes?: readonly NodeId[];
  readonly keys: readonly string[];
  /** The number of operations that each client issues while faults are being injected. */
  readonly operations: number;
  readonly thinkMs: number;
  readonly weights: { readonly get: number; readonly delete: number };
  /** The time by which all faults have healed. */
  readonly healedMs: number;
  /**
   * When the final operations start; by default, `healedMs`. If it is set, they begin by reading every key.
   */
  readonly finalPhaseMs?: number;
}

type Eventually = NonNullable<Cluster<Exercise>["eventually"]>;

/** A cluster, together with the objects that a scenario needs in order to add checks. */
export interface ClusterParts {
  readonly cluster: Cluster<Exercise>;
  readonly history: KeyHistory;
  readonly clients: ReadonlyMap<NodeId, Client>;
  readonly monitor: InvariantMonitor;
}

/**
 * Builds a cluster whose clients run a random workload. After the faults heal, each issues one more put and
 * get, which must succeed, followed by its `extraSteps`.
 */
export function buildCluster(
  scenarioCtx: ScenarioContext,
  workload: Workload,
  extraSteps: ReadonlyMap<NodeId, readonly Step[]> = new Map(),
): ClusterParts {
  const { config, nodes, keys, operations, thinkMs, weights, healedMs } = workload;
  const history: KeyHistory = new History<Action, ClientResult>();
  const monitor = new InvariantMonitor(config, history);
  const clients = new Map<NodeId, Client>();
  for (const self of workload.clientNodes ?? nodes) {
    const random = scenarioCtx.random(self);
    const key = random.pick(keys);
    const atMs = workload.finalPhaseMs ?? healedMs;
    const before = workload.finalPhaseMs === undefined ? [] : keys;
    const last: Step[] = [
      ...before.map((key): Step => ({ action: { op: "get", key, value: null }, atMs })),
      { action: { op: "put", key, value: `${self}.last` }, atMs },
      { action: { op: "get", key, value: null } },
    ];
    const steps = [
      ...randomSteps(self, operations, keys, random, weights),
      ...last,
      ...(extraSteps.get(self) ?? []),
    ];
    clients.set(
      self,
      new Client(self, steps, history, {
        random,
        thinkMs,
        timeoutMs: 4 * config.timeoutMs,
        shouldIssue: scenarioCtx.shouldIssue,
      }),
    );
  }
  const cluster: Cluster<Exercise> = {
    nodes: Object.fromEntries(nodes.map((id) => [id, (work: Exercise) => new work.Replica(config)])),
    applications: Object.fromEntries(clients) as never,
    invariants: monitor.invariants(),
    timingAssumption: assumeBoundedDelay(config),
    eventually: livenessCheck(clients, history, healedMs),
    history: history as never,
    completed: () => history.count("ok"),
  };
  return { cluster, history, clients, monitor };
}

/** Checks that every operation completes, and that those started after healing succeed. */
function livenessCheck(
  clients: ReadonlyMap<NodeId, Client>,
  history: KeyHistory,
  healedMs: number,
): Eventually {
  return [
    {
      anomaly: anomalies.stalledOperation,
      check: () => {
        const open = history.operations.find(({ outcome }) => outcome === "open");
        if (open)
          return {
            text: `${open.process}'s ${formatAction(open.input)}, invoked at ${open.invokedMs} ms, never got a reply.`,
            operations: [open.id],
          };
        const failed = history.operations.find(
          (operation) => operation.invokedMs >= healedMs && operation.outcome !== "ok",
        );
        if (failed)
          return {
            text:
              `${failed.process}'s ${formatAction(failed.input)} began at ${failed.invokedMs} ms, ` +
              `with no faults active. Expected "ok", got ${formatOutcome(failed)}.`,
            operations: [failed.id],
          };
        return (
          [...clients.values()].every((client) => client.isDone) || "a client hasn't finished its workload."
        );
      },
    },
  ];
}

/** Has n1 read every key after the workload, and checks that the replicas that responded converge. */
export function withFinalReads(scenarioCtx: ScenarioContext, workload: Workload): Cluster<Exercise> {
  const first = workload.nodes[0] as NodeId;
  let parts: ClusterParts;
  const othersDone = () =>
    workload.nodes.every((id) => id === first || parts.clients.get(id)?.isDone) &&
    parts.history.count("open") === 0;
  const reads: Step[] = workload.keys.map((key) => ({
    action: { op: "get", key, value: null },
    after: othersDone,
  }));
  parts = buildCluster(scenarioCtx, workload, new Map([[first, reads]]));
  const { cluster, history, clients } = parts;
  const isDone = () => clients.get(first)?.isDone === true;
  const prober = new Prober(workload.config.replicas, workload.keys, isDone);
  /** The replicas that responded to the latest get of each key. */
  const contacted = new Map<string, Set<NodeId>>();
  const ops = new Map<string, string>();
  return {
    ...cluster,
    applications: { ...cluster.applications, p: prober as never },
    script(_sim, event) {
      if (event.inApp || event.node !== first) return;
      const message = event.message as Message | undefined;
      if (message?.type === "Get") contacted.set(message.key, new Set());
      const open = history.operations.findLast(
        (operation) => operation.process === first && operation.input.op === "get",
      );
      for (const effect of event.effects) {
        if (effect.effect !== "send") continue;
        const sent = effect.message as Message;
        if (sent.type === "ReplicaRead" && sent.key === open?.input.key)
          ops.set(sent.opId, `${sent.key} ${open.id}`);
      }
      if (message?.type === "ReplicaReadReply" && event.from !== undefined) {
        const readId = findLastRead(history, first, message.key)?.id;
        if (ops.get(message.opId) === `${message.key} ${readId}`) contacted.get(message.key)?.add(event.from);
      }
      if (!open || !event.effects.some((effect) => effect.effect === "send" && effect.to === app)) return;
      // The coordinator needn't read its own row, but it must have if it replies with fewer than R responses.
      const responders = contacted.get(open.input.key);
      if (responders && responders.size < workload.config.r) responders.add(first);
    },
    eventually: [
      ...(cluster.eventually ?? []),
      {
        anomaly: anomalies.missingRepair,
        check: () => {
          for (const [key, nodes] of contacted) {
            // Shrinking may have removed the final read.
            if (!isFinalRead(history, findLastRead(history, first, key), workload.healedMs)) continue;
            const text = findDivergence(prober, key, [...nodes]);
            if (text) return { text: `${first} has read ${key}, but ${text}`, about: [key] };
          }
          return isDone() || `${first} hasn't finished reading every key.`;
        },
      },
    ],
  };
}

function findLastRead(history: KeyHistory, node: NodeId, key: string): KeyOperation | undefined {
  return history.operations.findLast(
    ({ process, input }) => process === node && input.op === "get" && input.key === key,
  );
}

/** Returns whether a get began after the faults had healed, and after every write of its key had ended. */
function isFinalRead(history: KeyHistory, read: KeyOperation | undefined, healedMs: number): boolean {
  if (!read || read.invokedMs < healedMs) return false;
  return history.operations.every(
    ({ input, returnedAt }) =>
      input.op === "get" || input.key !== read.input.key || (returnedAt ?? 0) < read.invokedAt,
  );
}

/** Has n1 put and delete an extra key after the workload, and checks that its tombstone is purged. */
export function withPurgeCheck(scenarioCtx: ScenarioContext, workload: Workload): Cluster<Exercise> {
  const first = workload.nodes[0] as NodeId;
  const steps: Step[] = [
    { action: { op: "put", key: "brief", value: "once" } },
    { action: { op: "delete", key: "brief", value: null } },
  ];
  const { cluster, clients, history } = buildCluster(scenarioCtx, workload, new Map([[first, steps]]));
  const isDeleted = () =>
    clients.get(first)?.isDone === true &&
    history.operations.some(({ input }) => input.key === "brief" && input.op === "delete");
  // Nothing changes during the grace period, so frequent probes would only slow the run down.
  const prober = new Prober(workload.config.replicas, ["brief"], isDeleted, 3_000);
  return {
    ...cluster,
    applications: { ...cluster.applications, p: prober as never },
    eventually: [
      ...(cluster.eventually ?? []),
      {
        anomaly: anomalies.missingPurge,
        check: () => {
          if (clients.get(first)?.isDone && !isDeleted()) return true; // Shrinking removed the delete.
          const node = workload.config.replicas.find((id) => prober.lastRowOf(id, "brief") !== null);
          if (node === undefined) return true;
          return {
            text:
              'n1 deleted the key "brief" with no faults active, and the grace period has passed. ' +
              `Expected ${node} to have no row, got ${formatRow(prober.lastRowOf(node, "brief"))}.`,
            about: ["brief", node],
          };
        },
      },
    ],
  };
}

/** Checks that all replicas eventually agree on every key. */
export function withConvergenceCheck(scenarioCtx: ScenarioContext, workload: Workload): Cluster<Exercise> {
  const { cluster, clients } = buildCluster(scenarioCtx, workload);
  const { keys } = workload;
  const isDone = () => [...clients.values()].every((client) => client.isDone);
  const prober = new Prober(workload.config.replicas, keys, isDone);
  return {
    ...cluster,
    applications: { ...cluster.applications, p: prober as never },
    eventually: [
      ...(cluster.eventually ?? []),
      {
        anomaly: anomalies.divergence,
        check: () => {
          for (const key of keys) {
            const text = findDivergence(prober, key, workload.config.replicas);
            if (text) return { text, about: [key] };
          }
          return true;
        },
      },
    ],
  };
}

/** Describes how the replicas differ on `key`, or returns undefined if they agree. */
function findDivergence(prober: Prober, key: string, nodes: readonly NodeId[]): string | undefined {
  const [first, ...rest] = nodes.filter((node) => prober.lastRowOf(node, key) !== undefined);
  if (first === undefined || rest.length + 1 < nodes.length)
    return `not every replica has responded to a ReplicaRead for ${key}.`;
  const mine = prober.lastRowOf(first, key) ?? null;
  for (const node of rest) {
    const theirs = prober.lastRowOf(node, key) ?? null;
    const isSameRow = versionsEqual(mine?.version, theirs?.version) && mine?.value === theirs?.value;
    if (!isSameRow)
      return `the replicas diverge on ${key}: ${first} has ${formatRow(mine)}, and ${node} has ${formatRow(theirs)}.`;
  }
  return undefined;
}
