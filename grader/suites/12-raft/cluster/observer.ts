import {
  app,
  canonical,
  type DiskWrite,
  type Invariant,
  type NodeId,
  type SimEvent,
  type Simulation,
} from "#lib/sim";
import type { Entry, RaftMessage } from "#protocol/12-raft";
import { Committed } from "./committed.ts";
import { gatherMs } from "./config.ts";
import { Durability } from "./durability.ts";
import { claimNames, type Objection, storyOf, worded } from "./log-violation.ts";
import { ServerMirror } from "./server-mirror.ts";

export interface Watched {
  readonly servers: { readonly [id: NodeId]: readonly NodeId[] };
  /** Whether a server must have on its disk what it tells others. Until 12.3, servers save nothing, and their logs are enough. */
  readonly isDurable: boolean;
}

interface Known {
  readonly prevTerm: number | undefined;
  readonly entry: Entry;
  readonly by: NodeId;
}

/** Follows the logs of all servers by their effects, and holds every step against the claims about logs. */
export class ClusterWatch {
  readonly servers = new Map<NodeId, ServerMirror>();
  readonly #committed: Committed;
  readonly #durability: Durability;
  /** By index and term: the entry, and the term of the entry before it. */
  readonly #known = new Map<number, Known>();

  constructor({ servers, isDurable }: Watched) {
    for (const [id, members] of Object.entries(servers)) this.servers.set(id, new ServerMirror(id, members));
    this.#committed = new Committed(this.servers, isDurable);
    this.#durability = new Durability(this.servers, isDurable);
  }

  /** The last index that any server has applied. */
  get lastCommitted(): number {
    return this.#committed.last;
  }

  /** All these promises as one invariant, so that each step is followed only once. */
  invariant(): Invariant {
    return {
      name: "the promises about all logs together",
      onEvent: (event, sim) => {
        const found = event.inApp ? undefined : this.#follow(event, sim);
        if (!found) return undefined;
        const { claim, ...details } = found;
        return { ...details, invariant: claimNames[claim] };
      },
    };
  }

  #follow(event: SimEvent, sim: Simulation): Objection | undefined {
    const { node, kind, message, from, effects, ms } = event;
    const server = this.servers.get(node);
    if (!server) return undefined;
    if (kind === "crash") {
      server.crash(sim.disk(node));
      return undefined;
    }
    if (kind === "restart") server.gap = { sinceMs: ms, isFromRestart: true };
    else if (isStateOverdue(server, ms)) return forgotten(server);
    server.lastEventMs = ms;
    if (kind === "message") {
      server.hear(message as RaftMessage);
      this.#durability.hear(server, from as NodeId, message as RaftMessage);
    }
    const removed: { index: number; entries: Entry[] }[] = [];
    let objection: Objection | undefined;
    for (const effect of effects) {
      if (effect.effect === "write") {
        const { change } = effect;
        if (change.write === "truncate") {
          removed.push({ index: change.index, entries: server.entries.slice(change.index - server.first) });
        }
        objection ??= this.#write(server, change);
      } else if (effect.effect === "sync") {
        server.sync();
      } else if (effect.effect === "send") {
        const said = effect.message as RaftMessage;
        objection ??= this.#say(server, effect.to, said, event.index);
      }
    }
    if ((message as RaftMessage | undefined)?.type !== "AppendEntries") return objection;
    for (const { index, entries } of removed) objection ??= this.#committed.remove(server, index, entries);
    return objection;
  }

  #say(server: ServerMirror, to: NodeId, message: RaftMessage, event: number): Objection | undefined {
    const objection = this.#durability.say(server, to, message, event);
    if (to !== app) return objection;
    switch (message.type) {
      case "BecameLeader":
        return objection ?? this.#committed.lead(server, message.term);
      case "Apply":
        return this.#committed.apply(server, message.index, message.command);
      case "ApplyConfiguration":
        return this.#committed.commit(server, message.index);
      case "Restore":
        return this.#committed.restore(server, message.lastIncludedIndex);
      default:
        return objection;
    }
  }

  #write(server: ServerMirror, change: DiskWrite): Objection | undefined {
    const { end, leads, id } = server;
    server.write(change);
    if (change.write === "append") return this.#append(server, server.end - 1);
    if (change.write === "truncate" && leads !== undefined && change.index < end && end > server.first) {
      const text = `${id} leads term ${leads}, but it removed entries ${change.index} to ${end - 1} from its own log.`;
      return { claim: "appendOnly", text };
    }
    if (change.write === "dropHead" && change.index > 1 && change.index - 1 > this.lastCommitted) {
      const text = `${id} deleted its entries up to ${change.index - 1}. But no server has applied more than entry ${this.lastCommitted}, so the later ones may not be committed.`;
      return { claim: "completeness", text };
    }
    return undefined;
  }

  #append(server: ServerMirror, index: number): Objection | undefined {
    const entry = server.entryAt(index) as Entry;
    const prevTerm = server.termAt(index - 1);
    const key = index * 1_000_000 + entry.term;
    const known = this.#known.get(key);
    if (!known) {
      this.#known.set(key, { prevTerm, entry, by: server.id });
      return undefined;
    }
    if (!isEqual(known.entry, entry)) {
      const text = `Entry ${index} of term ${entry.term} is ${worded(known.entry)} in the log of ${known.by}, but ${worded(entry)} in the log of ${server.id}.`;
      return { claim: "matching", text, ...storyOf(known.entry, entry) };
    }
    if (prevTerm === known.prevTerm || prevTerm === undefined || known.prevTerm === undefined)
      return undefined;
    const before = (term: number) => (index === 1 ? "no entry" : `an entry of term ${term}`);
    const whose = known.by === server.id ? `earlier, ${known.by} itself` : known.by;
    const text = `${server.id} has entry ${index} of term ${entry.term}, ${worded(entry)}, after ${before(prevTerm)}, but ${whose} had it after ${before(known.prevTerm)}.`;
    return { claim: "matching", text, ...storyOf(known.entry, entry) };
  }
}

/**
 * Whether the application has waited too long for the entries that the log no longer has. A paused server can't help that, so it may
 * first handle all events that have waited for it.
 */
function isStateOverdue(server: ServerMirror, ms: number): boolean {
  const { first, applied, lastEventMs } = server;
  if (first - 1 <= applied) {
    server.gap = undefined;
    return false;
  }
  server.gap ??= { sinceMs: lastEventMs, isFromRestart: false };
  return lastEventMs > server.gap.sinceMs + gatherMs && ms > lastEventMs;
}

/** A server has deleted entries, and has given its application no snapshot in their place. */
function forgotten({ id, first, applied, gap }: ServerMirror): Objection {
  const text = `${gap?.isFromRestart ? "After its restart" : `Since ${gap?.sinceMs} ms`}, the log of ${id} begins with entry ${first}, but its application has ${applied === 0 ? "no state yet" : `only the state after entry ${applied}`}. ${first - applied === 2 ? `Entry ${applied + 1} is` : `Entries ${applied + 1} to ${first - 1} are`} lost.`;
  return { claim: "order", text };
}

function isEqual(a: Entry, b: Entry): boolean {
  if (a.type === "Command" && b.type === "Command" && a.command === b.command) return true;
  return canonical(a as never) === canonical(b as never);
}
