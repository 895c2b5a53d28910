import { causal, historyInvariant, type SessionInput } from "#lib/check";
import { History, SequentialClient } from "#lib/history";
import type { Cluster, ScenarioContext } from "#lib/nemesis";
import type { Random } from "#lib/random";
import type { Invariant, Json, NodeId, Simulation, Violation } from "#lib/sim";
import { formatValue } from "#lib/trace";
import type { Exercise, LocalReply } from "#protocol/09-consistency-models";
import { anomalies } from "../rules.ts";
import { ConvergenceProbe } from "./convergence-probe.ts";

const replicas = ["n1", "n2", "n3"];
const config = { replicas, gossipMs: 60 };

type PostHistory = History<SessionInput, Json>;
type Workload = (index: number, random: Random) => SessionInput | undefined;

/** Creates a workload of random reads and writes on two keys, which produces many conflicts. */
export function createTwoKeyWorkload(self: NodeId, count: number): Workload {
  return (index, random) => {
    const key = random.next() < 0.5 ? "x" : "y";
    const isRead = random.next() < 0.55;
    if (index >= count) return undefined;
    return isRead ? { type: "get", key } : { type: "put", key, value: `${self}.${index}` };
  };
}

/**
 * Creates a workload in which each post m(i + 1) replies to m(i). A user who finds a new post reads back through
 * its predecessors, which exposes any missing dependency.
 */
export function createConversationWorkload(self: NodeId, count: number, history: PostHistory): Workload {
  let latest = 0;
  const unread: number[] = [];
  return (index, random) => {
    const isPost = random.next() < 0.3;
    const ahead = random.int(3);
    if (index >= count) return undefined;
    const last = history.operations.findLast(({ process }) => process === self);
    if (last?.input.type === "get" && last.outcome === "ok" && last.output !== null) {
      const seen = Number(last.input.key.slice(1));
      for (let i = Math.max(1, latest); i < seen; i++) unread.push(i);
      latest = Math.max(latest, seen);
    }
    const before = unread.pop();
    if (before !== undefined) return { type: "get", key: `m${before}` };
    if (isPost) return { type: "put", key: `m${++latest}`, value: `${self}.${index}` };
    return { type: "get", key: `m${latest + 1 + ahead}` };
  };
}

/** Creates three replicas with one user each, and checks causal consistency and convergence. */
export function createDiscussionCluster(
  setting: ScenarioContext,
  createWorkload: (self: NodeId, history: PostHistory) => Workload,
): Cluster<Exercise> {
  const history: PostHistory = new History();
  const clients = replicas.map(
    (self) =>
      new SequentialClient<SessionInput, Json, unknown>({
        process: self,
        history,
        random: setting.random(self),
        thinkMs: 40,
        timeoutMs: 500,
        shouldIssue: (index) => setting.shouldIssue(self, index),
        next: createWorkload(self, history),
        request: ({ id, input }) => ({
          to: self,
          message:
            input.type === "get"
              ? { type: "LocalRead", id, key: input.key }
              : { type: "LocalWrite", id, key: input.key, value: input.value },
        }),
        response(message, { id, input }) {
          const reply = message as LocalReply;
          if (reply.type !== "LocalReply" || reply.id !== id) return undefined;
          return input.type === "get" ? { outcome: "ok", output: reply.value } : { outcome: "ok" };
        },
      }),
  );
  const keys = () => [...new Set(history.operations.map(({ input }) => input.key))].sort();
  const probes = clients.map((client, i) => new ConvergenceProbe(replicas[i] as NodeId, client, keys));
  return {
    nodes: Object.fromEntries(replicas.map((id) => [id, (work) => new work.Replica(config)])),
    applications: Object.fromEntries(probes.map((probe) => [probe.self, probe])) as never,
    history: history as never,
    invariants: [
      checkWhenDone(
        () => clients.every((client) => client.isDone),
        history,
        historyInvariant(anomalies.causalityViolation, () => causal(history.operations)),
      ),
    ],
    eventually: [
      {
        anomaly: anomalies.noConvergence,
        check: () =>
          clients.every((client) => client.isDone)
            ? (findDivergence(probes, keys()) ?? true)
            : "a user's requests are still unfinished.",
      },
    ],
    completed: () => history.count("ok"),
  };
}

/**
 * Runs the check as soon as the users finish, so that a failing run ends early. The reported trace is narrowed to
 * the keys involved in the violation.
 */
function checkWhenDone(
  isDone: () => boolean,
  history: PostHistory,
  { anomaly, onEnd }: Invariant,
): Invariant {
  let isChecked = false;
  const check = (sim: Simulation): Violation | undefined => {
    if (isChecked) return undefined;
    isChecked = true;
    const violation = onEnd?.(sim);
    if (typeof violation !== "object" || !violation.operations) return violation;
    const witnessIds = new Set(violation.operations);
    return {
      ...violation,
      about: history.operations.filter(({ id }) => witnessIds.has(id)).map(({ input }) => input.key),
    };
  };
  return { anomaly, onEvent: (_event, sim) => (isDone() ? check(sim) : undefined), onEnd: check };
}

function findDivergence(probes: readonly ConvergenceProbe[], keys: readonly string[]): Violation | undefined {
  for (const key of keys) {
    const values = probes.map(({ seen }) => (seen.has(key) ? formatValue(seen.get(key)) : "no reply yet"));
    if (new Set(values).size > 1 || !probes[0]?.seen.has(key)) {
      return {
        text: `the replicas disagree on ${key}: ${probes.map(({ self }, i) => `${self} returns ${values[i]}`).join(", ")}.`,
        about: [key],
      };
    }
  }
  return undefined;
}
