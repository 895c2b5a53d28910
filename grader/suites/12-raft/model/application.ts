import { canonical } from "#lib/sim";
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
import { assertEqual } from "../../../testkit/index.ts";
import { describeEntry } from "../cluster/log-violation.ts";
import type { LeaderRules } from "./leader.ts";
import { findConfiguration, getTerm, listIds, type WholeLog } from "./logs.ts";
import { fail, lagMs, self } from "./setup.ts";
import type { ServerInput, ServerState } from "./state.ts";

type LogRequest = ServerInput<Propose | AddServer | RemoveServer>;

/** The rules for the application's requests, and for what the server reports to it. */
export class ApplicationRules {
  readonly #state: ServerState;
  /** The requests that have been neither appended nor refused. */
  #pending: LogRequest[] = [];
  /** The highest index whose report already has a deadline. */
  #awaitedIndex = 0;

  constructor(state: ServerState) {
    this.#state = state;
  }

  onStart(): void {
    const state = this.#state;
    const { base } = state.log;
    this.#pending = [];
    this.#awaitedIndex = 0;
    state.expectSoon(
      () => state.applied >= base,
      () =>
        `Lost state: ${self} restarted with its log compacted through entry ${base}. Expected it to send its application Restore, but it didn't (invariant 5)`,
    );
  }

  onRequest(request: LogRequest): void {
    const state = this.#state;
    const mayHaveBeenLeading = state.mayBeLeading;
    this.#pending.push(request);
    // A leader that batches its proposals may lose them when it is deposed.
    state.expectSoon(
      () => request.isAnswered || (mayHaveBeenLeading && !state.isLeading),
      () =>
        `${self} got ${formatValue(request.message)}. Expected ${request.wasLeading ? "a new log entry or Refused" : "Refused"}, got nothing`,
    );
  }

  onCompact({ lastIncludedIndex }: Compact): void {
    if (lastIncludedIndex <= this.#state.applied) this.#expectCompaction(lastIncludedIndex, "got Compact");
  }

  #expectCompaction(index: number, cause: string): void {
    const state = this.#state;
    state.expectSoon(
      () => state.log.base >= index,
      () =>
        `${self} ${cause} through entry ${index}. Expected its log to start at index ${index + 1}, but it starts at ${state.log.base + 1}`,
    );
  }

  #takeRequest(matches: (request: LogRequest["message"]) => boolean): LogRequest | undefined {
    const { nowMs } = this.#state.node;
    while ((this.#pending[0]?.atMs ?? nowMs) < nowMs - lagMs) this.#pending.shift();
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
    if (leader.isOver)
      fail(
        `${summarize()}. Expected it to have stepped down${leader.endReason && `, because ${leader.endReason}`}`,
      );
    if (entry.type === "NoOp") return;
    const request = this.#takeRequest((message) =>
      message.type === "Propose"
        ? entry.type === "Command" && canonical(entry.command) === canonical(message.command)
        : entry.type === "Configuration" &&
          canonical(entry.members) === canonical(applyChange(members, message)),
    );
    if (!request) {
      const requests = formatValue(this.#pending.map(({ message }) => message));
      const context = entry.type === "Configuration" ? ` Its configuration was ${listIds(members)}.` : "";
      fail(
        `${summarize()}.${context} Expected the entry to follow from one of its pending requests, ${requests}`,
      );
    }
    if (request.message.type === "Propose") return;
    // A request from the next leader may already have raised the bound beyond this log.
    const commitIndex = Math.min(this.#state.maxCommit, log.length);
    const obstacle = this.#findObstacle(request.message, log, term, commitIndex);
    if (obstacle) fail(`${summarize()}. Expected it to refuse with "not now", because ${obstacle}`);
  }

  /** Returns the reason why a leader with this log and commit index must refuse a change, if there is one. */
  #findObstacle(
    change: AddServer | RemoveServer,
    log: WholeLog,
    term: number,
    commitIndex: number,
  ): string | undefined {
    const { members, index } = findConfiguration(log, this.#state.config.members);
    const { length } = applyChange(members, change);
    if (length === members.length) return "the change has no effect";
    if (length === 0) return "the change removes the only member";
    if (index > commitIndex) return `the configuration in entry ${index} isn't committed yet (invariant 4)`;
    return getTerm(log, commitIndex) === term
      ? undefined
      : "it hasn't committed an entry from its own term yet (invariant 4)";
  }

  onRefused({ request: refused, why }: Refused, leader: LeaderRules | undefined): void {
    const state = this.#state;
    const summary = `${self} refused ${formatValue(refused)} with ${formatValue(why)}`;
    const request = this.#takeRequest((message) => canonical(message) === canonical(refused));
    if (!request) fail(`${summary}, but it has no such request pending`);
    const { message, minCommit, wasLeading } = request;
    const isLeader = wasLeading && state.isLeading;
    if (why === "not leader") {
      if (isLeader)
        fail(`${summary}, but it is the leader of term ${leader?.term}, and has had no reason to step down`);
      return;
    }
    if (
      why !== "not now" ||
      message.type === "Propose" ||
      !leader ||
      state.maybeContactMs < request.atMs - lagMs
    )
      fail(`${summary}. Expected "not now" only from a leader, and only for a membership change`);
    const isContended = state.recent.some((other) => other !== request && "server" in other.message);
    if (isLeader && !isContended && !this.#findObstacle(message, leader.log, leader.term, minCommit)) {
      fail(
        `${summary}. It leads term ${leader.term} with the committed configuration ${listIds(leader.members)}, and has committed entry ${minCommit} from that term. Expected it to make the change`,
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
      fail(`Premature commit: ${summarize()}, but ${reason}. Expected it to wait (invariant 5)`);
    }
    const entry = state.cluster.committed[index - 1];
    const isRight =
      report.type === "Apply"
        ? entry?.type === "Command" && canonical(entry.command) === canonical(value)
        : entry?.type === "Configuration" && canonical(entry.members) === canonical(value);
    if (!isRight)
      fail(
        `Diverged state machine: ${summarize()}, but the committed entry there is ${describeEntry(entry)} (invariant 5)`,
      );
    const next = this.#findNextIndex();
    if (index !== next) {
      fail(
        `${index < next ? "Repeated" : "Skipped"} entry: ${summarize()}, when its application had the log through index ${state.applied}. Expected index ${next} next (invariant 5)`,
      );
    }
    state.applied = index;
  }

  onRestore({ lastIncludedIndex: index, data }: Restore, isKnown: boolean): void {
    const state = this.#state;
    const summary = `${self} restored a snapshot through entry ${index}`;
    if (index <= state.applied)
      fail(
        `Rollback: ${summary}, when its application already had the log through index ${state.applied}. Expected it to keep its state (invariant 5)`,
      );
    if (!isKnown)
      fail(
        `${summary}. Expected only a snapshot from its application, or one from a current leader that ends beyond its commit index (invariant 5)`,
      );
    assertEqual(
      data,
      state.setup.getState(index),
      `Diverged state machine (invariant 5): ${summary}. Its data`,
    );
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
      () =>
        `${self} has learned that its log is committed through index ${index}. Expected it to report that much to its application within 10 ms, but it got only as far as index ${state.applied} (invariant 10)`,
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
