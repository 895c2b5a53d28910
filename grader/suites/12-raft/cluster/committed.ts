import { canonical, type Json, type NodeId } from "#lib/sim";
import type { Entry } from "#protocol/12-raft";
import { type Objection, storyOf, worded } from "./log-violation.ts";
import type { ServerMirror } from "./server-mirror.ts";

interface Commit {
  readonly term: number;
  readonly entry: Entry;
  /** The term in which a server first reported it as committed, and that server. */
  readonly inTerm: number;
  readonly by: NodeId;
}

/** An entry that any server has applied is committed. This class checks the promises about committed entries. */
export class Committed {
  /** The last index that any server has applied. */
  last = 0;
  readonly #servers: ReadonlyMap<NodeId, ServerMirror>;
  readonly #isDurable: boolean;
  readonly #commits: Commit[] = [];
  /** Up to this index, the copies were counted when a leader committed. */
  #counted = 0;
  readonly #leaders: ServerMirror[] = [];

  constructor(servers: ReadonlyMap<NodeId, ServerMirror>, isDurable: boolean) {
    this.#servers = servers;
    this.#isDurable = isDurable;
  }

  /** A server has told its application to apply a command. */
  apply(server: ServerMirror, index: number, command: Json): Objection | undefined {
    const { id, applied } = server;
    // An Apply may wait a little, and meanwhile a snapshot may replace the entry. The server that made the snapshot has applied it.
    const isReplaced = index < server.first;
    const entry = isReplaced ? this.#commits[index]?.entry : server.entryAt(index);
    const about = [String(command)];
    const isItsOwn =
      entry?.type === "Command" &&
      (entry.command === command || canonical(entry.command) === canonical(command));
    if (!isItsOwn) {
      const there = entry ? `${worded(entry)} there` : "no entry there";
      const text = `${id} applied ${JSON.stringify(command)} at index ${index}, but its log has ${there}.`;
      return { claim: "order", text, about };
    }
    if (index <= applied) {
      const text = `${id} applied ${JSON.stringify(command)} at index ${index}, although it had already applied everything up to index ${applied} since its last start.`;
      return { claim: "order", text, about };
    }
    for (let left = applied + 1; left < index; left++) {
      const between = server.entryAt(left);
      if (between && between.type !== "Command") continue;
      if (isReplaced && this.#commits[left]?.entry.type !== "Command") continue;
      const what = between ? worded(between) : "which its log no longer has";
      const text = `${id} applied ${JSON.stringify(command)} at index ${index}, right after index ${applied}. It left out entry ${left}, ${what}.`;
      return { claim: "order", text, about };
    }
    server.applied = index;
    return this.commit(server, index);
  }

  restore(server: ServerMirror, index: number): Objection | undefined {
    const { id, applied } = server;
    if (index <= applied) {
      const text = `${id} told its application to return to the state after entry ${index}, although the application had already applied everything up to entry ${applied}.`;
      return { claim: "order", text };
    }
    server.applied = index;
    return undefined;
  }

  /** A server has told its application that an entry is committed. */
  commit(server: ServerMirror, index: number): Objection | undefined {
    const entry = server.entryAt(index);
    if (!entry) return undefined;
    const inTerm = server.leads ?? server.term;
    if (!this.#commits[index]) {
      this.#commits[index] = { term: entry.term, entry, inTerm, by: server.id };
      this.last = Math.max(this.last, index);
    }
    if (server.leads !== undefined && index > this.#counted) {
      this.#counted = index;
      const objection = this.#majority(server, index, entry);
      if (objection) return objection;
    }
    for (const leader of this.#leaders) {
      if (leader.leads === undefined || leader.leads <= inTerm) continue;
      const objection = this.#lacks(leader, leader.leads, index);
      if (objection) return objection;
    }
    return undefined;
  }

  /** A server has become the leader. */
  lead(server: ServerMirror, term: number): Objection | undefined {
    server.say(term);
    server.leads = term;
    if (!this.#leaders.includes(server)) this.#leaders.push(server);
    // If the leader has the last committed entry, it has all before it, or invariant 3 is broken too.
    for (let index = this.last; index > 0; index--) {
      const commit = this.#commits[index];
      if (commit && commit.inTerm < term) return this.#lacks(server, term, index);
    }
    return undefined;
  }

  /** A server has handled an AppendEntries and removed these entries. It has already appended the new ones. */
  remove(server: ServerMirror, from: number, entries: readonly Entry[]): Objection | undefined {
    for (const [offset, entry] of entries.entries()) {
      const commit = this.#commits[from + offset];
      if (!commit || commit.term !== entry.term || server.has(from + offset, commit.term, false)) continue;
      const text = `${server.id} removed entry ${from + offset}, ${worded(entry)} of term ${entry.term}, from its log. But this entry is committed: ${commit.by} has already applied it.`;
      return { claim: "kept", text, ...storyOf(entry) };
    }
    return undefined;
  }

  #lacks(leader: ServerMirror, term: number, index: number): Objection | undefined {
    const commit = this.#commits[index] as Commit;
    if (leader.has(index, commit.term, false)) return undefined;
    const own = leader.entryAt(index);
    const instead = own
      ? `its entry ${index} is ${worded(own)} of term ${own.term}`
      : `its log ends with entry ${leader.end - 1}`;
    const text = `${leader.id} leads term ${term}, and ${instead}. But in term ${commit.inTerm}, ${commit.by} applied entry ${index}, ${worded(commit.entry)} of term ${commit.term}, so that one is committed.`;
    return { claim: "completeness", text, ...storyOf(commit.entry) };
  }

  /** Counts the members that have an entry, by the leader's configuration. */
  #majority(leader: ServerMirror, index: number, entry: Entry): Objection | undefined {
    const latest = leader.latestMembers();
    // The entry may have been committed just before the leader appended the next change.
    const older = latest.index > index ? [leader.latestMembers(latest.index)] : [];
    let text = "";
    for (const { members } of [latest, ...older]) {
      const having = members.filter((id) => this.#servers.get(id)?.has(index, entry.term, this.#isDurable));
      if (2 * having.length > members.length) return undefined;
      const where = this.#isDurable ? "safe on the disk" : "in the log";
      const who = having.length === 0 ? "no server" : having.join(", ");
      text ||= `${leader.id}, the leader of term ${leader.leads}, applied entry ${index}, ${worded(entry)} of term ${entry.term}. But this entry is ${where} of only ${who}, which is no majority of ${members.join(", ")}.`;
    }
    return { claim: "majority", text, ...storyOf(entry) };
  }
}
