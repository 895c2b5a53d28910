import { assertEqual, fail } from "#engine/testkit/index.ts";
import { type Anomaly, canonical } from "#lib/sim";
import { formatValue } from "#lib/trace";
import type {
  AddServer,
  Apply,
  ApplyConfiguration,
  Compact,
  Entry,
  Propose,
  Refused,
  RemoveServer,
  Restore,
} from "#protocol/12-raft";
import { anomalies } from "../rules.ts";
import { describeEntry } from "../scenarios/log-violation.ts";
import type { LeaderRules } from "./leader.ts";
import { findConfiguration, getTerm, listIds, sortMembers, type WholeLog } from "./logs.ts";
import { lagMs, self } from "./setup.ts";
import type { ServerInput, ServerState } from "./state.ts";

type LogRequest = ServerInput<Propose | AddServer | RemoveServer>;

/** The rules for the application's requests, and for what the server reports to it. */
export class ApplicationRules {
  readonly #state: ServerState;
  /** The requests that have been neither appended nor refused. */
  #pending: LogRequest[] = [];
  /** The requests that went unanswered for too long, which is allowed only if the leader was deposed. */
  #expired: LogRequest[] = [];
  /** The requests that have been appended, and not repeated since. */
  readonly #appended = new Set<string>();
  /** The highest index whose report already has a deadline. */
  #awaitedIndex = 0;

  constructor(state: ServerState) {
    this.#state = state;
  }

  onStart(): void {
    const state = this.#state;
    const { base } = state.log;
    this.#pending = [];
    this.#expired = [];
    this.#awaitedIndex = 0;
    state.expectSoon(
      () => state.applied >= base,
      anomalies.missingRestore.of(self),
      () =>
        `${self} restarted with its log compacted through entry ${base}. Expected it to send its application Restore, but it didn't`,
    );
  }

  onRequest(request: LogRequest): void {
    const state = this.#state;
    const mayHaveBeenLeading = state.mayBeLeading;
    this.#pending.push(request);
    this.#appended.delete(canonical(request.message));
    // A leader that batches its proposals may lose them when it is deposed.
    state.expectSoon(
      () => request.isAnswered || (mayHaveBeenLeading && !state.isLeading),
      anomalies.ignoredRequest.of(self),
      () =>
        `${self} got ${formatValue(request.message)}. ` +
        `Expected ${request.wasLeading ? "a new log entry or Refused" : "Refused"}, got nothing`,
    );
  }

  onCompact({ lastIncludedIndex }: Compact): void {
    if (lastIncludedIndex <= this.#state.applied) this.#expectCompaction(lastIncludedIndex, "got Compact");
  }

  #expectCompaction(index: number, cause: string): void {
    const state = this.#state;
    state.expectSoon(
      () => state.log.base >= index,
      anomalies.uncompactedLog.of(self),
      () =>
        `${self} ${cause} through entry ${index}. Expected its log to start at index ${index + 1}, but it starts at ${state.log.base + 1}`,
    );
  }

  #takeRequest(matches: (request: LogRequest["message"]) => boolean): LogRequest | undefined {
    const { nowMs } = this.#state.node;
    while ((this.#pending[0]?.atMs ?? nowMs) < nowMs - lagMs)
      this.#expired.push(...this.#pending.splice(0, 1));
    const position = this.#pending.findIndex(({ message }) => matches(message));
    const [request] = position < 0 ? [] : this.#pending.splice(position, 1);
    if (request) request.isAnswered = true;
    return request;
  }

  /** Checks an entry that the leader is adding to its log. */
  onNewEntry(leader: LeaderRules, entry: Entry): void {
    const { log, members, term } = leader;
    const summarize = () =>
      `${self} appended ${describeEntry(entry)} at index ${log.length + 1} in term ${term}`;
    if (leader.hasEnded)
      fail(
        anomalies.missedStepDown.of(self),
        `${summarize()}. Expected it to have stepped down${leader.endReason && `, because ${leader.endReason}`}`,
      );
    if (entry.type === "NoOp") return;
    const isCause = (message: LogRequest["message"]) =>
      message.type === "Propose"
        ? entry.type === "Command" && canonical(entry.command) === canonical(message.command)
        : entry.type === "Configuration" && isSameSet(entry.members, applyChange(members, message));
    const request = this.#takeRequest(isCause);
    if (!request) {
      const harm = entry.type === "Command" ? anomalies.phantomCommand : anomalies.wrongConfiguration;
      const anomaly = this.#expired.some(({ message }) => isCause(message)) ? anomalies.ignoredRequest : harm;
      const requests = formatValue(this.#pending.map(({ message }) => message));
      const context = entry.type === "Configuration" ? ` Its configuration was ${listIds(members)}.` : "";
      fail(
        anomaly.of(self),
        `${summarize()}.${context} Expected the entry to follow from one of its pending requests, ${requests}`,
      );
    }
    this.#appended.add(canonical(request.message));
    if (request.message.type === "Propose") return;
    // A request from the next leader may already have raised the bound beyond this log.
    const commitIndex = Math.min(this.#state.maxCommit, log.length);
    const obstacle = this.#findObstacle(request.message, log, term, commitIndex);
    if (!obstacle) return;
    const [anomaly, reason] = obstacle;
    if (anomaly !== anomalies.needlessChange || this.#state.setup.gradesMinorRules)
      fail(anomaly, `${summarize()}. Expected it to refuse with "not now", because ${reason}`);
  }

  /** Returns the reason why a leader with this log and commit index must refuse a change, if there is one. */
  #findObstacle(
    change: AddServer | RemoveServer,
    log: WholeLog,
    term: number,
    commitIndex: number,
  ): readonly [anomaly: Anomaly, reason: string] | undefined {
    const { members, index } = findConfiguration(log, this.#state.config.members);
    const { length } = applyChange(members, change);
    if (length === members.length) return [anomalies.needlessChange, "the change has no effect"];
    if (length === 0) return [anomalies.emptyConfiguration.of(self), "the change removes the only member"];
    if (index > commitIndex)
      return [
        anomalies.overlappingChanges.of(self, change.server),
        `the configuration in entry ${index} isn't committed yet`,
      ];
    return getTerm(log, commitIndex) === term
      ? undefined
      : [
          anomalies.overlappingChanges.of(self, change.server),
          "it hasn't committed an entry from its own term yet",
        ];
  }

  onRefused({ request: refused, why }: Refused, leader: LeaderRules | undefined): void {
    const state = this.#state;
    const summary = `${self} refused ${formatValue(refused)} with ${formatValue(why)}`;
    const request = this.#takeRequest((message) => canonical(message) === canonical(refused));
    if (!request && this.#appended.has(canonical(refused)))
      fail(
        anomalies.falseRefusal.of(self),
        `${summary}, but it has appended that request, which may still be committed`,
      );
    if (!request) fail(anomalies.strayReply.of(self), `${summary}, but it has no such request pending`);
    const { message, minCommit, wasLeading } = request;
    const isLeader = wasLeading && state.isLeading;
    if (why === "not leader") {
      if (isLeader)
        fail(
          anomalies.needlessRefusal.of(self),
          `${summary}, but it is the leader of term ${leader?.term}, and has had no reason to step down`,
        );
      return;
    }
    if (
      why !== "not now" ||
      message.type === "Propose" ||
      !leader ||
      state.maybeContactMs < request.atMs - lagMs
    )
      fail(
        anomalies.malformedMessage.of(self),
        `${summary}. Expected "not now" only from a leader, and only for a membership change`,
      );
    const isContended = state.recent.some((other) => other !== request && "server" in other.message);
    if (isLeader && !isContended && !this.#findObstacle(message, leader.log, leader.term, minCommit)) {
      fail(
        anomalies.needlessRefusal.of(self),
        `${summary}. It leads term ${leader.term} with the committed configuration ${listIds(leader.members)}, ` +
          `and has committed entry ${minCommit} from that term. Expected it to make the change`,
      );
    }
  }

  /** Returns the next committed entry to report, which is the first that isn't a NoOp. */
  #findNextIndex(): number {
    const { applied, cluster } = this.#state;
    let index = applied + 1;
    while (cluster.committed[index - 1]?.type === "NoOp") index++;
    return index;
  }

  onApply(report: Apply | ApplyConfiguration, leader: LeaderRules | undefined): void {
    const state = this.#state;
    const { index } = report;
    const value = report.type === "Apply" ? report.command : report.members;
    const summarize = () => `${self} applied ${formatValue(value)} at index ${index}`;
    if (index > state.maxCommit) {
      const reason =
        leader && !leader.isOver
          ? leader.describeReplicas(index)
          : `since it started, leaders have shown it only that its log is committed through index ${state.maxCommit}`;
      fail(anomalies.prematureCommit.of(self), `${summarize()}, but ${reason}. Expected it to wait`);
    }
    const entry = state.cluster.committed[index - 1];
    const isRight =
      report.type === "Apply"
        ? entry?.type === "Command" && canonical(entry.command) === canonical(value)
        : entry?.type === "Configuration" && isSameSet(entry.members, report.members);
    if (!isRight)
      fail(
        anomalies.divergedState.of(self),
        `${summarize()}, but the committed entry there is ${describeEntry(entry)}`,
      );
    const next = this.#findNextIndex();
    if (index !== next) {
      const skipsCommand = state.cluster.committed
        .slice(next - 1, index - 1)
        .some(({ type }) => type === "Command");
      const omission = skipsCommand ? anomalies.skippedEntry : anomalies.unreportedCommit;
      fail(
        (index < next ? anomalies.repeatedEntry : omission).of(self),
        `${summarize()}, when its application had the log through index ${state.applied}. Expected index ${next} next`,
      );
    }
    state.applied = index;
  }

  onRestore({ lastIncludedIndex: index, data }: Restore, isKnown: boolean): void {
    const state = this.#state;
    const summary = `${self} restored a snapshot through entry ${index}`;
    const comparison = `${summary}, when its application already had the log through index ${state.applied}. Expected it to keep its state`;
    if (index < state.applied) fail(anomalies.rollback.of(self), comparison);
    if (index === state.applied && state.setup.gradesMinorRules)
      fail(anomalies.needlessRestore.of(self), comparison);
    if (state.logs.every(({ base }) => base > index))
      fail(
        anomalies.lostState.of(self),
        `${summary}, but its log starts at index ${state.log.base + 1}. Expected a snapshot of everything that it has discarded`,
      );
    if (index === 0) return;
    if (!isKnown)
      fail(
        anomalies.wrongSnapshot.of(self),
        `${summary}. Expected only a snapshot from its application or from a leader`,
      );
    assertEqual(data, state.setup.getState(index), anomalies.divergedState.of(self), `${summary}. Its data`);
    state.applied = index;
    state.maxCommit = Math.max(state.maxCommit, index);
    state.minCommit = Math.max(state.minCommit, index);
    this.#expectCompaction(index, "restored a snapshot");
  }

  /** Sets a deadline for reporting whatever the server has just learned is committed. */
  update(): void {
    const state = this.#state;
    const index = state.minCommit;
    if (index <= this.#awaitedIndex) return;
    this.#awaitedIndex = index;
    state.node.expectWithin(
      lagMs,
      () => this.#findNextIndex() > index || state.applied >= index,
      anomalies.unreportedCommit.of(self),
      () =>
        `${self} has received enough to know that its log is committed through index ${index}. Expected it to report ` +
        `that much to its application within 10 ms, but it has applied only through index ${state.applied}`,
    );
  }
}

function applyChange(
  members: readonly string[],
  { type, server }: AddServer | RemoveServer,
): readonly string[] {
  if (type === "RemoveServer") return members.filter((member) => member !== server);
  return members.includes(server) ? members : [...members, server];
}

function isSameSet(a: readonly string[], b: readonly string[]): boolean {
  return canonical(sortMembers(a)) === canonical(sortMembers(b));
}
