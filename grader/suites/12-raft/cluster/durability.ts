import type { NodeId } from "#lib/sim";
import { app } from "#lib/sim";
import type { AppendEntriesReply, RaftMessage } from "#protocol/12-raft";
import { termSaid } from "./invariants.ts";
import type { Objection } from "./log-violation.ts";
import type { ServerMirror } from "./server-mirror.ts";

/** The last term that a server has named, the type of that message, and how often the server had saved something by then. */
interface Said {
  term: number;
  type: string;
  saves: number;
  /** The number of the event in which it did so. */
  event: number;
}

/** Checks that a server's messages are true even after a crash. Which cells of the disk the server uses is up to its design. */
export class Durability {
  readonly #servers: ReadonlyMap<NodeId, ServerMirror>;
  readonly #isDurable: boolean;
  readonly #said = new Map<NodeId, Said>();
  /** By voter, candidate and term: how often the voter had saved something when the first request arrived. −1 after its vote. */
  readonly #asked = new Map<string, number>();

  constructor(servers: ReadonlyMap<NodeId, ServerMirror>, isDurable: boolean) {
    this.#servers = servers;
    this.#isDurable = isDurable;
  }

  hear(server: ServerMirror, from: NodeId, message: RaftMessage): void {
    if (!this.#isDurable || message.type !== "RequestVote") return;
    const key = `${server.id} ${from} ${message.term}`;
    if (!this.#asked.has(key)) this.#asked.set(key, server.saves);
  }

  say(server: ServerMirror, to: NodeId, message: RaftMessage, event: number): Objection | undefined {
    const term = termSaid(message);
    if (term === undefined) return undefined;
    server.say(term);
    const objection = this.#isDurable ? this.#sayTerm(server, to, message, term, event) : undefined;
    if (objection) return objection;
    if (message.type === "AppendEntriesReply" && message.success) return this.#sayMatch(server, to, message);
    if (!this.#isDurable) return undefined;
    if (message.type === "RequestVoteReply" && message.voteGranted) return this.#sayVote(server, to, term);
    if (message.type === "InstallSnapshotReply" && message.matchIndex > 0 && server.unsafeCells > 0) {
      const text = `${server.id} told ${to} that it has everything up to entry ${message.matchIndex}, but some cells on its disk aren't safe yet.`;
      return { claim: "durable", text };
    }
    return undefined;
  }

  /** A server must save a later term before it names the term for the first time. */
  #sayTerm(
    server: ServerMirror,
    to: NodeId,
    { type }: RaftMessage,
    term: number,
    event: number,
  ): Objection | undefined {
    const said = this.#said.get(server.id) ?? { term: 0, type: "", saves: 0, event: -1 };
    if (term <= said.term) return undefined;
    // A server that gathers its messages may save two terms first, and then name both at once.
    if (said.saves === server.saves && said.event !== event) {
      const whom = to === app ? "its application" : to;
      const before =
        said.term === 0 ? "since its first start" : `since it sent ${said.type} of term ${said.term}`;
      const text = `${server.id} sent ${whom} ${type} of term ${term}, but it has written and synced nothing ${before}. After a crash, it would not remember term ${term}.`;
      return { claim: "durable", text };
    }
    this.#said.set(server.id, { term, type, saves: server.saves, event });
    return undefined;
  }

  #sayVote(server: ServerMirror, to: NodeId, term: number): Objection | undefined {
    const key = `${server.id} ${to} ${term}`;
    const saves = this.#asked.get(key);
    this.#asked.set(key, -1);
    if (saves !== server.saves) return undefined;
    const text = `${server.id} voted for ${to} in term ${term}, but it has written and synced nothing since ${to} asked. After a crash, it would not remember this vote.`;
    return { claim: "durable", text };
  }

  #sayMatch(server: ServerMirror, to: NodeId, message: AppendEntriesReply): Objection | undefined {
    const { term, matchIndex } = message;
    const { id } = server;
    const said = `${id} told ${to} that it has the entries up to ${matchIndex}`;
    const isThere = matchIndex < server.end || matchIndex < server.first;
    if (!isThere) {
      return { claim: "durable", text: `${said}, but its log ends with entry ${server.end - 1}.` };
    }
    if (this.#isDurable && matchIndex >= server.first && matchIndex >= server.safeEnd) {
      const text = `${said}, but only those up to ${server.safeEnd - 1} are safe on its disk. A crash would lose the others.`;
      return { claim: "durable", text };
    }
    const leader = this.#servers.get(to);
    const own = server.termAt(matchIndex);
    const leaders = leader?.leads === term ? leader.termAt(matchIndex) : undefined;
    if (own === undefined || leaders === undefined || own === leaders) return undefined;
    const text = `${said}, as the leader ${to} has them. But entry ${matchIndex} of ${id} is of term ${own}, and that of ${to} is of term ${leaders}.`;
    return { claim: "matching", text };
  }
}
