import { History, SequentialClient } from "#lib/history";
import type { Cluster, ScenarioContext } from "#lib/nemesis";
import type { Invariant, NodeId, SimEvent, Simulation, Violation } from "#lib/sim";
import type { Entry, Exercise, Lsn, StreamMessage } from "#protocol/03-leader-follower";
import { anomalies } from "../rules.ts";
import { buildTable, ReferenceFollower, readFollowerLsn } from "./reference-nodes.ts";

const followers = ["n2", "n3"];
const writers = ["w1", "w11"];
const keys = ["a", "", "table", "k1", "k11"];

interface LeaderClusterOptions {
  readonly syncFollowers: number;
  /** The number of writes per client. */
  readonly writes: number;
  /** The time after which no more faults are injected. */
  readonly faultsEndMs: number;
  /** Whether followers send StartReplication only at startup, so that no entry needs to be shipped twice. */
  readonly neverRetransmits?: boolean;
}

type WriteHistory = History<Entry, Lsn>;

/** Builds the learner's leader, two reference followers, and two clients that write to the same keys. */
export function createLeaderCluster(setting: ScenarioContext, plan: LeaderClusterOptions): Cluster<Exercise> {
  const history: WriteHistory = new History();
  const clients = writers.map((id) => createWriter(id, plan, history, setting));
  const config = { syncFollowers: plan.syncFollowers, retainedEntries: 10, entriesPerMessage: 4 };
  const checker = new LeaderChecker(history, plan);
  return {
    nodes: {
      n1: (work) => new work.Leader(config) as never,
      ...Object.fromEntries(
        followers.map((id) => [
          id,
          () => new ReferenceFollower("n1", plan.neverRetransmits ? 60_000 : 80) as never,
        ]),
      ),
    },
    applications: Object.fromEntries(writers.map((id, i) => [id, clients[i]])) as never,
    invariants: [checker],
    eventually: [
      {
        anomaly: anomalies.missingAck,
        check: () => {
          const lost = history.operations.find(
            (operation) => operation.outcome === "info" && operation.invokedMs >= plan.faultsEndMs,
          );
          if (lost)
            return {
              text:
                `${lost.process} sent ${formatEntry(lost.input)} at ${lost.invokedMs} ms, ` +
                "after the faults had stopped, and got no WriteAck within 2 s.",
              operations: [lost.id],
            };
          return clients.every((client) => client.isDone) || "a client still has writes to send.";
        },
      },
      { anomaly: anomalies.stalledReplication, check: () => checker.checkCaughtUp() },
    ],
    history: history as never,
    completed: () => history.count("ok"),
  };
}

function createWriter(
  id: NodeId,
  { writes }: LeaderClusterOptions,
  history: WriteHistory,
  setting: ScenarioContext,
): SequentialClient<Entry, Lsn, StreamMessage> {
  return new SequentialClient<Entry, Lsn, StreamMessage>({
    process: id,
    history,
    random: setting.random(id),
    thinkMs: 60,
    timeoutMs: 2_000,
    shouldIssue: (index) => setting.shouldIssue(id, index),
    next(index, random) {
      if (index >= writes) return undefined;
      return { key: random.pick(keys), value: random.chance(0.2) ? null : `${id}.${index}` };
    },
    request: ({ id, input }) => ({ to: "n1", message: { type: "Write", id, ...input } }),
    response(message, operation) {
      if (message.type !== "WriteAck" || message.id !== operation.id) return undefined;
      return { outcome: "ok", output: message.lsn };
    },
  });
}

const formatEntry = ({ key, value }: Entry): string =>
  value === null ? `a delete of ${JSON.stringify(key)}` : `${JSON.stringify(key)} = ${value}`;

/** Checks the leader's messages against each other and against the followers' disks. */
class LeaderChecker implements Invariant {
  readonly anomaly = anomalies.unstableLog;
  readonly #history: WriteHistory;
  readonly #plan: LeaderClusterOptions;
  /** The first entry that the leader revealed at each LSN. */
  readonly #entries: (Entry | undefined)[] = [];
  #sim: Simulation | undefined;
  #sentCount = 0;

  constructor(history: WriteHistory, plan: LeaderClusterOptions) {
    this.#history = history;
    this.#plan = plan;
  }

  checkCaughtUp(): true | Violation {
    const end = Math.max(0, ...this.#history.operations.map((operation) => operation.output ?? 0));
    for (const id of followers) {
      const lsn = this.#sim ? readFollowerLsn(this.#sim.disk(id)) : 0;
      if (lsn < end)
        return {
          text: `${id} is at LSN ${lsn}, but the leader has acknowledged a write at LSN ${end}.`,
          about: [id],
        };
    }
    return true;
  }

  onEvent(event: SimEvent, sim: Simulation): Violation | undefined {
    this.#sim = sim;
    if (event.node !== "n1") return undefined;
    for (const effect of event.effects) {
      const violation =
        effect.effect === "send" ? this.#checkMessage(effect.message as StreamMessage, sim) : undefined;
      if (violation) return violation;
    }
    return undefined;
  }

  onEnd(): Violation | undefined {
    const maxCount = followers.length * (this.#entries.length - 1);
    if (!this.#plan.neverRetransmits || this.#sentCount <= maxCount) return undefined;
    const text =
      `n1 replicated ${this.#entries.length - 1} entries to 2 followers without faults. ` +
      `Expected at most ${maxCount} entries in its messages, got ${this.#sentCount}.`;
    return { text, anomaly: anomalies.needlessShipping };
  }

  #checkMessage(message: StreamMessage, sim: Simulation): Violation | undefined {
    if (message.type === "WriteAck") return this.#checkWriteAck(message, sim);
    if (message.type === "Snapshot") return this.#checkSnapshot(message.lsn, message.rows);
    if (message.type !== "Entries") return undefined;
    this.#sentCount += message.entries.length;
    for (const [i, entry] of message.entries.entries()) {
      const violation = this.#recordEntry(message.after + i + 1, entry);
      if (violation) return violation;
    }
    return undefined;
  }

  #checkWriteAck({ id, lsn }: { id: number; lsn: Lsn }, sim: Simulation): Violation | undefined {
    const operation = this.#history.operations.find((candidate) => candidate.id === id);
    if (!operation)
      return {
        anomaly: anomalies.unexpectedMessage.of(id),
        text: `n1 acknowledged a write with ID ${id} at LSN ${lsn}, but no client sent one.`,
      };
    const holders = followers.filter((follower) => readFollowerLsn(sim.disk(follower)) >= lsn);
    if (holders.length < this.#plan.syncFollowers) {
      const text =
        `n1 acknowledged ${formatEntry(operation.input)} at LSN ${lsn}. The followers that had flushed it: ` +
        `expected at least ${this.#plan.syncFollowers}, got ${holders.join(", ") || "none"}.`;
      return { text, anomaly: anomalies.earlyAck.of(operation.input.key), operations: [id] };
    }
    return this.#recordEntry(lsn, operation.input);
  }

  #recordEntry(lsn: Lsn, { key, value }: Entry): Violation | undefined {
    const before = this.#entries[lsn];
    this.#entries[lsn] ??= { key, value };
    if (!before || (before.key === key && before.value === value)) return undefined;
    const text = `n1 first used LSN ${lsn} for ${formatEntry(before)}, and then for ${formatEntry({ key, value })}.`;
    return { text, anomaly: anomalies.unstableLog.of(before.key, key, before.value ?? undefined) };
  }

  /** Checks a snapshot, provided that the leader has revealed every entry that it covers. */
  #checkSnapshot(lsn: Lsn, rows: readonly Entry[]): Violation | undefined {
    const before = Array.from({ length: lsn }, (_, i) => this.#entries[i + 1]);
    if (before.includes(undefined)) return undefined;
    const expected = buildTable(before as Entry[], lsn);
    const sent = new Map(rows.map(({ key, value }) => [key, value]));
    for (const key of new Set([...expected.keys(), ...sent.keys()])) {
      const actualValue = sent.get(key) ?? null;
      const expectedValue = expected.get(key) ?? null;
      if (actualValue === expectedValue) continue;
      const text =
        `n1 sent a snapshot at LSN ${lsn} that doesn't match its log. Expected ` +
        `${formatEntry({ key, value: expectedValue })}, got ${formatEntry({ key, value: actualValue })}.`;
      return { text, anomaly: anomalies.wrongSnapshot.of(key), about: [key] };
    }
    return undefined;
  }
}
