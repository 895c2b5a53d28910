/*
 * Finds the handlers in which a cluster's bug probably did its damage. That is often a step that was left out, long before
 * the failure, so no message leads from one to the other. A few rules follow the failure back through the nodes' state, and
 * the other handlers are ranked by their clues.
 */
import type { EventLine } from "../lines.ts";
import { rankHandlers } from "./handler-clues.ts";
import {
  type CauseSearch,
  findEndedTimers,
  findLastOfEach,
  findUndoneChanges,
  HandlerIndex,
} from "./handler-index.ts";
import { areOverlapping, type HandlerFacts, type PlaceChange } from "./handlers.ts";

/** The most handlers of each kind. */
const limits = { senders: 2, removals: 2, revivals: 1, peerChanges: 2, timers: 2 };
/** A stalled run ends with a long wait. What still changes after this share of its events is routine. */
const routineShare = 0.75;

/** Returns the events that are likeliest to be the cause, best first: those that the rules find, and up to `rankedCount` others. */
export function findLikelyCauses(failure: CauseSearch, rankedCount: number): EventLine[] {
  const index = new HandlerIndex(failure);
  const followed = index.isStall
    ? [...findLastPeerChanges(index), ...findAbandonedTimers(index), ...findRemovals(index)]
    : [...findRemovals(index), ...findOutlivedValue(index), ...findSenders(index)];
  return [...new Set([...findRevivals(index), ...followed, ...rankHandlers(index, rankedCount)])].map(
    ({ line }) => line,
  );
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
  const latest = sortLatestFirst(findLastOfEach(removals, () => [""])).slice(0, limits.removals);
  // If a timer did it, the decision was made when the timer was set.
  return [...latest, ...latest.flatMap(({ line, parent }) => (line.row.kind === "timer" && parent) || [])];
}

/**
 * The last message often completes what others of its type began, as the last vote of an election does. If what one of those
 * recorded has outlived a change to the node's disk, such as a new term, this returns its handler and the one that kept it.
 */
function findOutlivedValue({ handlers, witnesses }: HandlerIndex): HandlerFacts[] {
  const end = witnesses.at(-1);
  const own = handlers.filter(({ node, line }) => node === end?.node && line.number <= end.line.number);
  const last = own.findLast(({ line, memory }) => line.row.kind === "message" && memory.length > 0);
  if (!last) return [];
  const earlier = own.slice(0, own.indexOf(last));
  const lastWrite = earlier.findLastIndex(({ disk }) => disk.length > 0);
  const position = earlier.findLastIndex(
    (handler, i) =>
      i < lastWrite &&
      handler.shape === last.shape &&
      handler.disk.length === 0 &&
      isStanding(handler, earlier.slice(i + 1)),
  );
  const keeper = earlier.slice(position + 1).find(({ disk }) => disk.length > 0);
  return position >= 0 && keeper ? [keeper, earlier[position] as HandlerFacts] : [];
}

/** Reports whether a value that a handler stored in memory is still there after the `later` ones. */
function isStanding({ memory }: HandlerFacts, later: readonly HandlerFacts[]): boolean {
  const isReplaced = (change: PlaceChange) =>
    later.some((handler) =>
      handler.memory.some((other) => !other.isAddition && areOverlapping(change, other)),
    );
  return memory.some((change) => change.after !== undefined && !isReplaced(change));
}

/** Finds the handler that had removed something, which a restart then brought back from the disk. */
function findRevivals({ handlers }: HandlerIndex): HandlerFacts[] {
  const revivals = findUndoneChanges(
    handlers,
    ({ before, after }) => before === undefined && after !== undefined,
  );
  return sortLatestFirst(revivals).slice(0, limits.revivals);
}

/** Finds the last messages from a stuck node that changed each value at their receivers, such as how much of the log it has. */
function findLastPeerChanges({ handlers, namedNodes, end }: HandlerIndex): HandlerFacts[] {
  const received = handlers.filter(
    ({ line: { row }, node }) => row.peer !== node && namedNodes.has(row.peer ?? ""),
  );
  const changes = sortLatestFirst(
    findLastOfEach(received, ({ memory }) => memory.map(({ family }) => family)),
  );
  return changes.filter(({ line }) => line.number < routineShare * end).slice(0, limits.peerChanges);
}

/** Finds where a stuck node gave up a timer for good. */
function findAbandonedTimers({ handlers, namedNodes, end }: HandlerIndex): HandlerFacts[] {
  const ended = findEndedTimers(handlers.filter(({ node }) => namedNodes.has(node)));
  return sortLatestFirst(ended)
    .filter(({ line }) => line.number < routineShare * end)
    .slice(0, limits.timers);
}
