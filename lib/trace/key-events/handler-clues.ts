/* Ranks a run's handlers by how much they look like the one in which a bug did its damage. */
import { isContainer } from "../truncate.ts";
import { findEndedTimers, findLastOfEach, findUndoneChanges, type HandlerIndex } from "./handler-index.ts";
import { type HandlerFacts, nameType } from "./handlers.ts";

/** The strength of a clue at a handler. A condition that holds counts as 1. */
type Clue = (handler: HandlerFacts) => boolean | number;

/**
 * The weight of each clue, for a failure of safety and for a stall. They are rough, and were checked against about 200 mutants
 * of our solutions and the alternatives. A stall begins early and is noticed late, whereas other failures follow their cause.
 */
const weights = {
  mentionsSubject: [1.75, 1.5],
  changesSubject: [1, 0.25],
  isLastAboutSubject: [0.25, 0.75],
  isOnNamedNode: [0.5, 1],
  isOnWitnessNode: [0.5, 0.25],
  isOnRestartedNode: [1.25, 1],
  isRestart: [2, 1],
  isUndoneByRestart: [0.5, 0.25],
  writes: [0.75, 0.75],
  isFirstOfKind: [0.5, 1],
  isFirstOfKindOnNode: [0.5, 1.5],
  isLastOfKindOnNode: [0.25, 0.5],
  endsTimer: [0.75, 1.25],
  isOvertaken: [0.5, 0.25],
  leadsToWitness: [0.5, 0],
  precedesWitness: [2, 0],
  staysInCluster: [0.75, 1],
  rarity: [1, 0.5],
  earliness: [-1, 3.5],
} as const;
/** Is subtracted for each handler of the same shape that ranks higher, since protocols repeat themselves. */
const repetitionPenalty = 0.5;
const maxOfOneShape = 4;

/** Returns up to `count` handlers, the most suspicious first. */
export function rankHandlers(index: HandlerIndex, count: number): HandlerFacts[] {
  const clues = Object.entries(createClues(index)) as [keyof typeof weights, Clue][];
  const measure = (handler: HandlerFacts) =>
    clues.reduce(
      (sum, [name, clue]) => sum + weights[name][index.isStall ? 1 : 0] * Number(clue(handler)),
      0,
    );
  const scored = dropHeartbeats(index).map((handler) => ({ handler, score: measure(handler) }));
  const compare = (a: (typeof scored)[number], b: (typeof scored)[number]) =>
    b.score - a.score || b.handler.line.number - a.handler.line.number;
  return [...Map.groupBy(scored.sort(compare), ({ handler }) => handler.shape).values()]
    .flatMap((alike) =>
      alike
        .slice(0, maxOfOneShape)
        .map(({ handler, score }, i) => ({ handler, score: score - i * repetitionPenalty })),
    )
    .sort(compare)
    .slice(0, count)
    .map(({ handler }) => handler);
}

/** Leaves out the handlers that keep doing nothing at all. In a stall, the first of them may be the one that should have acted. */
function dropHeartbeats({ handlers, isStall }: HandlerIndex): HandlerFacts[] {
  const idle = handlers.filter(({ memory, disk, timers, sends }) =>
    [memory, disk, timers, sends].every(({ length }) => length === 0),
  );
  const series = [...Map.groupBy(idle, ({ line }) => line.who + line.what).values()];
  const heartbeats = new Set(
    series.flatMap((alike) => (alike.length > 2 ? alike.slice(Number(isStall)) : [])),
  );
  return handlers.filter((handler) => !heartbeats.has(handler));
}

function createClues(index: HandlerIndex): { readonly [name in keyof typeof weights]: Clue } {
  const { handlers, witnesses, namedNodes, end } = index;
  const isIn = (some: Iterable<HandlerFacts | undefined>) => {
    const members = new Set(some);
    return (handler: HandlerFacts) => members.has(handler);
  };
  const isAbout = (data: unknown) => index.listMentioned(data).length > 0;
  const listPayloads = ({ line, sends }: HandlerFacts) => [line.row, ...sends].map(({ payload }) => payload);
  const mentionCounts = new Map(
    handlers.map((handler) => [handler, index.listMentioned(listPayloads(handler)).length]),
  );
  const changesSubject = isIn(
    handlers.filter(({ memory, disk }) =>
      isAbout([...memory, ...disk].map(({ place, before, after }) => [place, before, after])),
    ),
  );
  const related = handlers.filter((handler) => mentionCounts.get(handler) || changesSubject(handler));
  const behaviors = [...Map.groupBy(handlers, describeBehavior).values()];
  const counts = new Map(behaviors.flatMap((alike) => alike.map((handler) => [handler, alike.length])));
  const restarted = new Set(handlers.flatMap(({ line, node }) => (line.row.kind === "restart" ? node : [])));
  const servers = new Set(handlers.map(({ node }) => node));
  return {
    mentionsSubject: (handler) => Math.sqrt(Math.min(2, mentionCounts.get(handler) ?? 0)),
    changesSubject,
    isLastAboutSubject: isIn(findLastOfEach(related, ({ shape }) => [shape])),
    isOnNamedNode: ({ node }) => namedNodes.has(node),
    isOnWitnessNode: ({ node }) => witnesses.some((witness) => witness.node === node),
    isOnRestartedNode: ({ node }) => restarted.has(node),
    isRestart: ({ line }) => line.row.kind === "restart",
    writes: ({ disk }) => disk.length > 0,
    isFirstOfKind: isIn(behaviors.map(([first]) => first)),
    isFirstOfKindOnNode: isIn(
      behaviors.flatMap((alike) => [...findLastOfEach(alike.toReversed(), () => [""])]),
    ),
    isUndoneByRestart: isIn(findUndoneChanges(handlers, () => true)),
    isLastOfKindOnNode: isIn(behaviors.flatMap((alike) => [...findLastOfEach(alike, () => [""])])),
    endsTimer: isIn(findEndedTimers(handlers)),
    isOvertaken: isIn(findOvertaken(handlers)),
    leadsToWitness: isIn(witnesses.flatMap(({ parent }) => [parent, parent?.parent, parent?.parent?.parent])),
    precedesWitness: isIn(witnesses.map((witness) => findPreviousAlike(handlers, witness))),
    // The square root is exact in every engine, unlike a logarithm.
    rarity: (handler) => 1 / Math.sqrt(counts.get(handler) ?? 1),
    earliness: ({ line }) => 1 - line.number / end,
    staysInCluster: ({ sends }) => sends.every(({ peer = "" }) => servers.has(peer)),
  };
}

/** Returns the same text for handlers that did the same kinds of things, and so probably ran the same code. */
function describeBehavior({ shape, memory, disk, timers, sends }: HandlerFacts): string {
  const actions = [
    ...[...memory, ...disk].map(({ family }) => family),
    ...timers.map(({ family, after }) => `${family} ${after}`),
    ...sends.map(({ payload }) => nameType(payload)),
  ];
  return [shape, ...new Set(actions.sort())].join();
}

/** Finds the last handler before another that took the same type of message into the same node's memory, as for a quorum. */
function findPreviousAlike(handlers: readonly HandlerFacts[], later: HandlerFacts): HandlerFacts | undefined {
  return handlers.findLast(
    ({ node, shape, memory, line }) =>
      line.number < later.line.number && node === later.node && shape === later.shape && memory.length > 0,
  );
}

/** Finds the messages between servers with a lower number, such as a term, than an earlier one of their type had. */
function findOvertaken(handlers: readonly HandlerFacts[]): HandlerFacts[] {
  const highest = new Map<string, number>();
  const overtaken: HandlerFacts[] = [];
  for (const handler of handlers) {
    const { kind, payload } = handler.line.row;
    if (kind !== "message" || !handler.parent || !isContainer(payload)) continue;
    for (const [field, value] of Object.entries(payload)) {
      if (typeof value !== "number") continue;
      const key = `${handler.node} ${handler.shape} ${field}`;
      if (value < (highest.get(key) ?? value)) overtaken.push(handler);
      else highest.set(key, value);
    }
  }
  return overtaken;
}
