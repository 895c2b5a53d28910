import { historyInvariant, type KvInput, kv, linearizable } from "#lib/check";
import { History, type Operation } from "#lib/history";
import type { Cluster, ScenarioContext } from "#lib/nemesis";
import type { Stream } from "#lib/random";
import { canonical, type Json } from "#lib/sim";
import type { Exercise, Message } from "#protocol/04-quorum-store";
import { anomalies } from "../rules.ts";
import { always, Client, getScriptedKey } from "./clients.ts";
import { buildCluster, type Workload } from "./clusters.ts";
import { InvariantMonitor } from "./invariant-monitor.ts";
import {
  type Action,
  type ClientResult,
  formatAction,
  formatOutcome,
  type KeyHistory,
} from "./key-history.ts";
import { baseConfig } from "./rows.ts";

/** Converts the history to the format of the linearizability checker's key-value model. */
function toKvOperations(history: KeyHistory): Operation<KvInput, Json>[] {
  return history.operations.map(({ input: { op, key, value }, output, outcome, ...rest }) => ({
    ...rest,
    input: op === "put" ? { type: op, key, value } : { type: op, key },
    outcome: outcome === "open" ? "info" : outcome,
    ...(op === "get" && output ? { output: output.value } : {}),
  }));
}

/** Checks that the clients' history is linearizable. */
const linearizability = (history: KeyHistory) =>
  historyInvariant(anomalies.nonlinearizable, () => linearizable(toKvOperations(history), kv));

/** The fraction of ReplicaWrites dropped on top of other faults, to provoke partial writes. */
const writeLossRate = 0.6;

/** Runs a random workload with extra message loss, and checks its history for linearizability. */
export function linearizableCluster(scenarioCtx: ScenarioContext, workload: Workload): Cluster<Exercise> {
  const { cluster, history } = buildCluster(scenarioCtx, workload);
  const links = new Map<string, Stream>();
  let isHealed = false;
  return {
    ...cluster,
    invariants: [...(cluster.invariants ?? []), linearizability(history)],
    shouldDrop(from, to, message, n) {
      if (isHealed || (message as Message).type !== "ReplicaWrite") return false;
      const link = links.get(`${from}>${to}`) ?? scenarioCtx.random(`${from}>${to}`);
      links.set(`${from}>${to}`, link);
      return link.at(n) < writeLossRate;
    },
    script(sim) {
      isHealed = sim.now >= workload.healedMs - 1_000;
    },
  };
}

/**
 * Sets up a new/old inversion. x = old reaches every replica, but x = new reaches only n1. Then n2 reads from
 * n1 and itself, and afterward n3 reads from n2 and itself.
 */
export function newThenOld(scenarioCtx: ScenarioContext, writeBack: boolean): Cluster<Exercise> {
  const config = { ...baseConfig, writeBack };
  const key = getScriptedKey(scenarioCtx);
  const history: KeyHistory = new History<Action, ClientResult>();
  const gets = () =>
    history.operations.filter(({ input, outcome }) => input.op === "get" && outcome === "ok").length;
  let isHalfWritten = false;
  const client = (
    self: string,
    op: "put" | "get",
    values: readonly (string | null)[],
    after: () => boolean,
  ) =>
    new Client(
      self,
      values.map((value) => ({ action: { op, key, value }, after })),
      history,
      { random: scenarioCtx.random(self), thinkMs: 0, timeoutMs: 2_000, shouldIssue: always },
    );
  return {
    nodes: Object.fromEntries(
      baseConfig.replicas.map((id) => [id, (work: Exercise) => new work.Replica(config)]),
    ),
    applications: {
      n1: client("n1", "put", ["old", "new"], () => true),
      n2: client("n2", "get", [null], () => isHalfWritten),
      n3: client("n3", "get", [null], () => gets() === 1),
    } as never,
    invariants: [...new InvariantMonitor(config, history).invariants(), linearizability(history)],
    shouldDrop(from, to, message) {
      if (gets() === 2) return false;
      const sent = message as Message;
      if (from === "n1" && sent.type === "ReplicaWrite" && sent.value === "new") return true;
      const partitioned = gets() === 0 ? ["n2", "n3"] : ["n1", "n3"];
      return isHalfWritten && partitioned.includes(from) && partitioned.includes(to);
    },
    script(sim) {
      const { records: cells, entries } = sim.disk("n1");
      // The value may be part of a longer string, such as a serialized row.
      isHalfWritten ||= /\bnew\b/.test(canonical([[...cells], entries]));
    },
    eventually: [
      {
        anomaly: anomalies.stalledOperation,
        check: () => {
          const open = history.operations.find(({ outcome }) => outcome === "open");
          if (open)
            return {
              text: `${open.process}'s ${formatAction(open.input)} never got a reply.`,
              operations: [open.id],
            };
          const failed = history.operations.find(
            ({ input, outcome }) => input.op === "get" && outcome !== "ok",
          );
          if (failed)
            return {
              text: `expected ${failed.process}'s get ${key} to succeed, got ${formatOutcome(failed)}.`,
              operations: [failed.id],
            };
          return gets() === 2 || "the reads haven't started.";
        },
      },
    ],
    history: history as never,
    completed: () => history.count("ok"),
  };
}
