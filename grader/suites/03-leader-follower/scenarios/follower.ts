import { SentHighWaterMark } from "#lib/check";
import { History, SequentialClient } from "#lib/history";
import type { Cluster, ScenarioContext } from "#lib/nemesis";
import type { Invariant, NodeId, SimEvent, Simulation, Violation } from "#lib/sim";
import type { Entry, Exercise, Lsn, ReadReply, StreamMessage } from "#protocol/03-leader-follower";
import { anomalies } from "../rules.ts";
import { buildTable, type LoggedWrite, ReferenceLeader } from "./reference-nodes.ts";

const followers = ["n2", "n3"];
const keys = ["k2", "", "lsn", "k1", "k11"];

type ClientInput = Entry | { readonly key: string };
type StreamHistory = History<ClientInput, Lsn>;

/**
 * Builds a reference leader with a writing client, and two of the learner's followers with a reading client
 * each.
 */
export function createFollowerCluster(
  setting: ScenarioContext,
  writes: number,
  reads: number,
): Cluster<Exercise> {
  const history: StreamHistory = new History();
  const clients = ["n1", ...followers].map((id) =>
    createClient(id, id === "n1" ? writes : reads, history, setting),
  );
  const checker = new FollowerChecker(history);
  const canAcknowledge = () => true;
  return {
    nodes: {
      n1: () => new ReferenceLeader({ canAcknowledge, maxLag: 12 }) as never,
      ...Object.fromEntries(
        followers.map((id) => [
          id,
          (work: Exercise) => new work.Follower({ leader: "n1", retryMs: 80 }) as never,
        ]),
      ),
    },
    applications: Object.fromEntries(["n1", ...followers].map((id, i) => [id, clients[i]])) as never,
    invariants: [checker],
    eventually: [
      { anomaly: anomalies.stalledReplication, check: () => checker.checkCaughtUp() },
      {
        anomaly: anomalies.missingReply,
        check: () =>
          clients.every((client) => client.isDone) || {
            text: "a client still has requests to send.",
            operations: history.operations
              .filter(({ outcome }) => outcome !== "ok")
              .slice(-1)
              .map(({ id }) => id),
          },
      },
    ],
    history: history as never,
    completed: () => history.count("ok"),
  };
}

function createClient(
  id: NodeId,
  count: number,
  history: StreamHistory,
  setting: ScenarioContext,
): SequentialClient<ClientInput, Lsn, StreamMessage> {
  return new SequentialClient<ClientInput, Lsn, StreamMessage>({
    process: id,
    history,
    random: setting.random(id),
    thinkMs: id === "n1" ? 50 : 80,
    timeoutMs: 500,
    shouldIssue: (index) => setting.shouldIssue(id, index),
    next(index, random) {
      if (index >= count) return undefined;
      const key = random.pick(keys);
      if (id !== "n1") return { key };
      return { key, value: random.chance(0.25) ? null : `v${index}` };
    },
    request({ id: request, input }) {
      if ("value" in input) return { to: id, message: { type: "Write", id: request, ...input } };
      return { to: id, message: { type: "Read", id: request, key: input.key, minLsn: 0 } };
    },
    response(message, operation) {
      const isReply = message.type === "WriteAck" || message.type === "ReadReply";
      return isReply && message.id === operation.id ? { outcome: "ok", output: message.lsn } : undefined;
    },
  });
}

/** Checks the followers' reads and acknowledgments against the leader's log. */
class FollowerChecker implements Invariant {
  readonly anomaly = anomalies.divergedReplica;
  readonly #history: StreamHistory;
  readonly #acked = new Map(followers.map((id) => [id, new SentHighWaterMark()]));
  #end = 0;

  constructor(history: StreamHistory) {
    this.#history = history;
  }

  checkCaughtUp(): true | Violation {
    const lagging = [...this.#acked].find(([, { highest }]) => highest < this.#end);
    if (lagging === undefined) return true;
    return {
      text: `${lagging[0]} has acknowledged LSN ${lagging[1].highest}, but the leader is at LSN ${this.#end}.`,
      about: [lagging[0]],
    };
  }

  onEvent(event: SimEvent, sim: Simulation): Violation | undefined {
    const log = sim.disk("n1").entries as unknown as readonly LoggedWrite[];
    this.#end = log.length;
    const acked = this.#acked.get(event.node);
    if (event.inApp || !acked) return undefined;
    acked.onEvent(event);
    for (const effect of event.effects) {
      if (effect.effect !== "send") continue;
      const message = effect.message as StreamMessage;
      const violation =
        message.type === "ReadReply"
          ? this.#checkRead(event.node, message, log)
          : this.#checkAck(event, acked, message);
      if (violation) return violation;
    }
    return undefined;
  }

  #checkAck({ node, ms }: SimEvent, acked: SentHighWaterMark, message: StreamMessage): Violation | undefined {
    const before = acked.binding;
    if (message.type === "StartReplication" && message.after < before) {
      const text = `${node} acknowledged LSN ${before}, but now starts replication after LSN ${message.after}.`;
      return { text, anomaly: anomalies.lostEntries.citing({ sender: node, flushed: before }).of(node) };
    }
    const lsn =
      message.type === "Status" ? message.flushed : message.type === "StartReplication" ? message.after : 0;
    if (lsn > this.#end)
      return {
        anomaly: anomalies.skippedEntries.of(node),
        text: `${node} acknowledged LSN ${lsn}, but the leader is only at LSN ${this.#end}.`,
      };
    acked.onSend(lsn, ms);
    return undefined;
  }

  #checkRead(
    node: NodeId,
    { id, value, lsn }: ReadReply,
    log: readonly LoggedWrite[],
  ): Violation | undefined {
    const key = this.#history.operations.find((operation) => operation.id === id)?.input.key;
    if (key === undefined)
      return {
        anomaly: anomalies.unexpectedMessage.of(node, id),
        text: `${node} answered a read with ID ${id}, but no client sent one.`,
      };
    const expected = buildTable(log, lsn).get(key) ?? null;
    if (lsn <= log.length && value === expected) return undefined;
    const name = JSON.stringify(key);
    const text = `${node} served a read of ${name} at LSN ${lsn}. Expected ${JSON.stringify(expected)}, got ${JSON.stringify(value)}.`;
    return { text, anomaly: anomalies.divergedReplica.of(node, key), operations: [id] };
  }
}
