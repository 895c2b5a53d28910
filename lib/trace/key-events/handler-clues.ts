/* Ranks a run's handlers by how much they look like the one in which a bug did its damage. */
import { isContainer } from "../truncate.ts";
import { findEndedTimers, findLastOfEach, type HandlerIndex } from "./handler-index.ts";
import { groupBy, type HandlerFacts, nameType } from "./handlers.ts";

/** The strength of a clue at a handler. A condition that holds counts as 1. */
type Clue = (handler: HandlerFacts) => boolean | number;

/** The weight of each clue, for a failure of safety and for a stall. */
const weights = {
  mentionsSubject: [2, 2],
  changesSubject: [0.5, 0.5],
  isLastAboutSubject: [0.5, 0.5],
  isOnNamedNode: [1, 1],
  isOnWitnessNode: [0.5, 0.5],
  isOnRestartedNode: [1.25, 1.25],
  isRestart: [1.25, 1.25],
  writes: [1, 1],
  leavesUnsynced: [0.75, 0.75],
  isNovel: [1, 1],
  isNovelOnNode: [0, 1],
  endsTimer: [0.75, 1.5],
  isOvertaken: [0.75, 0.75],
  leadsToWitness: [0.5, 0],
  rarity: [0.5, 0.5],
  earliness: [0, 3],
  staysInCluster: [1.5, 1.5],
} as const;
/** Is subtracted for each handler of the same shape that ranks higher, since protocols repeat themselves. */
const repetitionPenalty = 0.5;

/** Returns up to `count` handlers, the most suspicious first. */
export function rankHandlers(index: HandlerIndex, count: number): HandlerFacts[] {
  const clues = Object.entries(createClues(index)) as [keyof typeof weights, Clue][];
  const measure = (handler: HandlerFacts) =>
    clues.reduce(
      (sum, [name, clue]) => sum + weights[name][index.isStall ? 1 : 0] * Number(clue(handler)),
      0,
    );
  const scored = index.handlers.map((handler) => ({ handler, score: measure(handler) }));
  const compare = (a: (typeof scored)[number], b: (typeof scored)[number]) =>
    b.score - a.score || b.handler.line.number - a.handler.line.number;
  return [...groupBy(scored.sort(compare), ({ handler }) => handler.shape).values()]
    .flatMap((alike) =>
      alike.map(({ handler, score }, i) => ({ handler, score: score - i * repetitionPenalty })),
    )
    .sort(compare)
    .slice(0, count)
    .map(({ handler }) => handler);
}

function createClues(index: HandlerIndex): { readonly [name in keyof typeof weights]: Clue } {
  const { handlers, witnesses, namedNodes, end } = index;
  const isIn = (some: Iterable<HandlerFacts | undefined>) => {
    const members = new Set(some);
    return (handler: HandlerFacts) => members.has(handler);
  };
  const isAbout = (data: unknown) => index.listMentioned(data).length > 0;
  const mentionsSubject = isIn(
    handlers.filter(({ line, sends }) => isAbout([line.row, ...sends].map(({ payload }) => payload))),
  );
  const changesSubject = isIn(
    handlers.filter(({ memory, disk }) =>
      isAbout([...memory, ...disk].map(({ place, before, after }) => [place, before, after])),
    ),
  );
  const related = handlers.filter((handler) => mentionsSubject(handler) || changesSubject(handler));
  const behaviors = [...groupBy(handlers, describeBehavior).values()];
  const counts = new Map(behaviors.flatMap((alike) => alike.map((handler) => [handler, alike.length])));
  const restarted = new Set(handlers.flatMap(({ line, node }) => (line.row.kind === "restart" ? node : [])));
  const servers = new Set(handlers.map(({ node }) => node));
  return {
    mentionsSubject,
    changesSubject,
    isLastAboutSubject: isIn(findLastOfEach(related, ({ shape }) => [shape])),
    isOnNamedNode: ({ node }) => namedNodes.has(node),
    isOnWitnessNode: ({ node }) => witnesses.some((witness) => witness.node === node),
    isOnRestartedNode: ({ node }) => restarted.has(node),
    isRestart: ({ line }) => line.row.kind === "restart",
    writes: ({ disk }) => disk.length > 0,
    leavesUnsynced: ({ line }) => line.effects.findLast(({ kind }) => kind !== "log")?.kind === "write",
    isNovel: isIn(behaviors.map(([first]) => first)),
    isNovelOnNode: isIn(behaviors.flatMap((alike) => [...findLastOfEach(alike.toReversed(), () => [""])])),
    endsTimer: isIn(findEndedTimers(handlers)),
    isOvertaken: isIn(findOvertaken(handlers)),
    leadsToWitness: isIn(witnesses.flatMap(({ parent }) => [parent, parent?.parent, parent?.parent?.parent])),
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
