/*
 * Finds the handlers in which a cluster's bug probably did its damage. That is often a step that was left out, long before
 * the failure, so no message leads from one to the other. A few rules follow the failure back through the nodes' state, and
 * the other handlers are ranked by their clues.
 */
import type { EventLine } from "../lines.ts";
import { containsWord } from "../truncate.ts";
import { rankHandlers } from "./handler-clues.ts";
import { type ClusterFailure, findEndedTimers, findLastOfEach, HandlerIndex } from "./handler-index.ts";
import type { HandlerFacts, PlaceChange } from "./handlers.ts";

/** The most handlers of each kind. */
const limits = { senders: 2, removals: 2, peerChanges: 2, timers: 2, ranked: 20 };
/** A stalled run ends with a long wait. What still changes after this share of its events is routine. */
const routineShare = 0.75;

/** Returns the events that are likeliest to be the cause, best first. */
export function findLikelyCauses(failure: ClusterFailure): EventLine[] {
  const index = new HandlerIndex(failure);
  const followed = index.isStall
    ? [...findLastPeerChanges(index), ...findAbandonedTimers(index), ...findRemovals(index)]
    : [...findRemovals(index), ...findOutlivedValue(index), ...findSenders(index)];
  return [...new Set([...followed, ...rankHandlers(index, limits.ranked)])].map(({ line }) => line);
}

const sortLatestFirst = (handlers: Iterable<HandlerFacts>) =>
  [...handlers].sort((a, b) => b.line.number - a.line.number);

/** Follows the last message back. A reply may be wrong only because the request was. */
function findSenders({ witnesses }: HandlerIndex): HandlerFacts[] {
  const senders: HandlerFacts[] = [];
  let handler = witnesses.at(-1);
  while (handler?.parent && handler.line.row.kind === "message" && senders.length < limits.senders) {
    handler = handler.parent;
    senders.push(handler);
  }
  return senders;
}

/** Finds where a node that is involved last dropped a subject from its disk, as the compaction of a log does in passing. */
function findRemovals(index: HandlerIndex): HandlerFacts[] {
  const { handlers, witnesses, namedNodes } = index;
  const nodes = new Set([...namedNodes, ...witnesses.flatMap(({ node, parent }) => [node, parent?.node])]);
  const listHeld = (changes: readonly PlaceChange[], when: "before" | "after") =>
    index.listMentioned(
      changes.flatMap((change) => (change[when] === undefined ? [] : [change.place, change[when]])),
    );
  const removals = handlers.filter(
    ({ node, disk }) =>
      nodes.has(node) && listHeld(disk, "before").some((value) => !listHeld(disk, "after").includes(value)),
  );
  return sortLatestFirst(findLastOfEach(removals, () => [""])).slice(0, limits.removals);
}

/**
 * The last handler may have added to a collection, such as the votes of an election. If an earlier entry has outlived a
 * change to the node's disk, such as a new term, this returns the handler that made the entry and the one that kept it.
 */
function findOutlivedValue({ handlers, witnesses }: HandlerIndex): HandlerFacts[] {
  const last = witnesses.at(-1);
  if (!last) return [];
  const own = handlers.filter(({ node, line }) => node === last.node && line.number < last.line.number);
  const entries = new Map<string, HandlerFacts | undefined>();
  for (const handler of own)
    for (const change of handler.memory) {
      for (const id of entries.keys())
        if (id.startsWith(change.place) && !change.isAddition) entries.delete(id);
      if (last.memory.some((other) => isSibling(change, other)))
        entries.set(change.isAddition ? change.place + JSON.stringify(change.after) : change.place, handler);
    }
  const oldest = own.find((handler) => [...entries.values()].includes(handler));
  const keeper = oldest && own.find(({ line, disk }) => line.number > oldest.line.number && disk.length > 0);
  return keeper ? [keeper, oldest] : [];
}

/** Reports whether two changes added to the same collection, or gave the same value to two of its entries. */
function isSibling(a: PlaceChange, b: PlaceChange): boolean {
  if (a.isAddition && b.isAddition) return a.place === b.place;
  return a.family === b.family && a.place !== b.place && a.after !== undefined && a.after === b.after;
}

/** Finds where other nodes last changed what they know about a stuck node, such as how much of the log it has. */
function findLastPeerChanges({ handlers, namedNodes, end }: HandlerIndex): HandlerFacts[] {
  const listPlaces = ({ node, memory }: HandlerFacts) =>
    memory
      .map(({ place }) => place)
      .filter((place) => [...namedNodes].some((named) => named !== node && containsWord(place, named)));
  const changes = sortLatestFirst(findLastOfEach(handlers, listPlaces));
  return changes.filter(({ line }) => line.number < routineShare * end).slice(0, limits.peerChanges);
}

/** Finds where a stuck node gave up a timer for good. */
function findAbandonedTimers({ handlers, namedNodes, end }: HandlerIndex): HandlerFacts[] {
  const ended = findEndedTimers(handlers.filter(({ node }) => namedNodes.has(node)));
  return sortLatestFirst(ended)
    .filter(({ line }) => line.number < routineShare * end)
    .slice(0, limits.timers);
}
