import { canonical, type Json, type NodeId } from "#lib/sim";
import type { Entry } from "#protocol/12-raft";
import { anomalies } from "../rules.ts";
import { describeEntry, type LogViolation, traceFilter } from "./log-violation.ts";
import type { ServerMirror } from "./server-mirror.ts";

interface Commit {
  readonly term: number;
  readonly entry: Entry;
  /** The term in which the entry was first reported as committed. `by` is the server that reported it. */
  readonly inTerm: number;
  readonly by: NodeId;
}

/** Checks the invariants on committed entries. An entry counts as committed once any server has applied it. */
export class CommitTracker {
  /** The highest index that any server has applied. */
  lastIndex = 0;
  readonly #servers: ReadonlyMap<NodeId, ServerMirror>;
  readonly #isDurable: boolean;
  readonly #commits: Commit[] = [];
  /** The highest index whose replicas were counted when a leader committed it. */
  #quorumCheckedIndex = 0;
  readonly #leaders: ServerMirror[] = [];

  constructor(servers: ReadonlyMap<NodeId, ServerMirror>, isDurable: boolean) {
    this.#servers = servers;
    this.#isDurable = isDurable;
  }

  /** Checks an Apply report against the server's log and its earlier reports. */
  onApply(server: ServerMirror, index: number, command: Json): LogViolation | undefined {
    const { id, applied } = server;
    // A snapshot may replace the entry while its Apply is deferred. In that case, the snapshot's creator has applied
    // it.
    const isReplaced = index < server.first;
    const entry = isReplaced ? this.#commits[index]?.entry : server.entryAt(index);
    const about = [String(command)];
    const matchesLog =
      entry?.type === "Command" &&
      (entry.command === command || canonical(entry.command) === canonical(command));
    if (!matchesLog) {
      const there = entry ? `${describeEntry(entry)} there` : "no entry there";
      const text = `${id} applied ${JSON.stringify(command)} at index ${index}, but its log has ${there}.`;
      return { anomaly: anomalies.divergedState.of(id, String(command)), text, about };
    }
    if (index <= applied) {
      const text =
        `${id} applied ${JSON.stringify(command)} at index ${index}, ` +
        `although it had already applied its log through index ${applied} since it last started.`;
      return {
        anomaly: anomalies.repeatedEntry.citing({ sender: id, index: applied }).of(id, String(command)),
        text,
        about,
      };
    }
    for (let skipped = applied + 1; skipped < index; skipped++) {
      const between = server.entryAt(skipped);
      if (between && between.type !== "Command") continue;
      if (isReplaced && this.#commits[skipped]?.entry.type !== "Command") continue;
      const what = between ? describeEntry(between) : "which its log no longer has";
      const text =
        `${id} applied ${JSON.stringify(command)} at index ${index} right after index ${applied}, ` +
        `skipping entry ${skipped}, ${what}.`;
      return { anomaly: anomalies.skippedEntry.of(id, String(command)), text, about };
    }
    server.applied = index;
    return this.onCommit(server, index);
  }

  /** Checks that a Restore report doesn't roll the application back. */
  onRestore(server: ServerMirror, index: number): LogViolation | undefined {
    const { id, applied } = server;
    if (index < applied) {
      const text = `${id} rolled its application back to the state after entry ${index}, although it had already applied entry ${applied}.`;
      return { anomaly: anomalies.rollback.citing({ sender: id, index: applied }).of(id), text };
    }
    server.applied = index;
    return undefined;
  }

  /** Records that a server reported an entry as committed, and checks the quorum and all later leaders. */
  onCommit(server: ServerMirror, index: number, verb = "applied"): LogViolation | undefined {
    const entry = server.entryAt(index);
    if (!entry) return undefined;
    const inTerm = server.leaderTerm ?? server.term;
    if (!this.#commits[index]) {
      this.#commits[index] = { term: entry.term, entry, inTerm, by: server.id };
      this.lastIndex = Math.max(this.lastIndex, index);
    }
    if (server.leaderTerm !== undefined && index > this.#quorumCheckedIndex) {
      this.#quorumCheckedIndex = index;
      const violation = this.#checkQuorum(server, index, entry, verb);
      if (violation) return violation;
    }
    for (const leader of this.#leaders) {
      if (leader.leaderTerm === undefined || leader.leaderTerm <= inTerm) continue;
      const violation = this.#checkLeaderHas(leader, leader.leaderTerm, index);
      if (violation) return violation;
    }
    return undefined;
  }

  /** Records a new leader, and checks Leader Completeness. */
  onBecameLeader(server: ServerMirror, term: number): LogViolation | undefined {
    server.onSend(term);
    // The server may have been deposed while this report waited in a batch.
    if (term === server.term) server.leaderTerm = term;
    if (!this.#leaders.includes(server)) this.#leaders.push(server);
    // By Log Matching (invariant 3), a leader that has the last committed entry has all earlier ones too.
    for (let index = this.lastIndex; index > 0; index--) {
      const commit = this.#commits[index];
      if (commit && commit.inTerm < term) return this.#checkLeaderHas(server, term, index);
    }
    return undefined;
  }

  /** Checks that an AppendEntries from `term` truncated no committed entry. Its own entries have already been appended. */
  onTruncate(
    server: ServerMirror,
    term: number,
    from: number,
    entries: readonly Entry[],
  ): LogViolation | undefined {
    for (const [offset, entry] of entries.entries()) {
      const commit = this.#commits[from + offset];
      if (!commit || commit.term !== entry.term || server.has(from + offset, commit.term, false)) continue;
      // A leader from before the commit may lack the entry, and can still reach a server outside the majority.
      if (term < commit.inTerm) continue;
      const text =
        `${server.id} truncated entry ${from + offset}, ${describeEntry(entry)} from term ${entry.term}, ` +
        `but that entry is committed: ${commit.by} has already applied it.`;
      return {
        anomaly: anomalies.lostEntries
          .citing({ sender: commit.by, index: from + offset })
          .of(server.id, commit.by),
        text,
        ...traceFilter(entry),
      };
    }
    return undefined;
  }

  #checkLeaderHas(leader: ServerMirror, term: number, index: number): LogViolation | undefined {
    const commit = this.#commits[index] as Commit;
    if (leader.has(index, commit.term, false)) return undefined;
    const own = leader.entryAt(index);
    const instead = own
      ? `its entry ${index} is ${describeEntry(own)} from term ${own.term}`
      : `its log ends at index ${leader.end - 1}`;
    const text =
      `${leader.id} leads term ${term}, and ${instead}. But entry ${index}, ${describeEntry(commit.entry)} ` +
      `from term ${commit.term}, is committed: ${commit.by} applied it in term ${commit.inTerm}.`;
    return {
      anomaly: anomalies.incompleteLeader
        .citing({ sender: commit.by, index }, { type: "BecameLeader", term })
        .of(leader.id, commit.by),
      text,
      ...traceFilter(commit.entry),
    };
  }

  /** Checks that a majority of the leader's configuration has the entry. */
  #checkQuorum(leader: ServerMirror, index: number, entry: Entry, verb: string): LogViolation | undefined {
    const latest = leader.latestMembers();
    // The entry may have been committed under the previous configuration, just before the leader appended a change.
    const older = latest.index > index ? [leader.latestMembers(latest.index)] : [];
    let text = "";
    for (const { members } of [latest, ...older]) {
      const holders = members.filter((id) => this.#servers.get(id)?.has(index, entry.term, this.#isDurable));
      if (2 * holders.length > members.length) return undefined;
      const where = this.#isDurable ? "durable" : "stored";
      const who = holders.length === 0 ? "no server" : `only ${holders.join(", ")}`;
      text ||=
        `${leader.id}, the leader of term ${leader.leaderTerm}, ${verb} entry ${index}, ` +
        `${describeEntry(entry)} from term ${entry.term}. But that entry is ${where} on ${who}, ` +
        `which isn't a majority of the members [${members.join(", ")}].`;
    }
    return { anomaly: anomalies.prematureCommit.of(leader.id), text, ...traceFilter(entry) };
  }
}
