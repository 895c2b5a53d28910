/* Decides which events a diagram shows and how much room each gets, and moves the selection among them. */

import { useMemo, useState } from "preact/hooks";
import { clamp } from "../geometry.ts";
import type { DiagramEvent } from "./diagram-events.ts";
import { type DiagramRow, getBottom, stackRows } from "./rows.ts";

/** A run of up to this many events is shown whole. */
const maxWholeEvents = 30;
/** If a long run has fewer key events than this, it also opens on the handlers that sent them, and then on the latest others. */
const minOpeningEvents = 8;

/** The heights of rows, in pixels. */
export const oneLineHeight = 21;
const maxOneLineHeight = 26;
const twoLineHeight = 35;
const maxTwoLineHeight = 48;

interface RowOptions {
  readonly keyEvents: ReadonlySet<number>;
  /** The number of the selected event, which is always shown. */
  readonly current: number;
  /** The height that the rows can take without scrolling, in pixels. */
  readonly maxHeight: number;
  /** Whether one line would be too short for any row. */
  readonly isNarrow: boolean;
  /** The events that get two lines even if the others get one. */
  readonly longEvents: ReadonlySet<DiagramEvent>;
}

/** What the reader has chosen to see of a run. */
interface RowChoice {
  readonly query: string;
  readonly showsAll: boolean;
  readonly revealed: Set<number>;
}

/** The latest choice for each run, which outlives the diagram while the reader looks at something else. */
const choices = new WeakMap<readonly DiagramEvent[], RowChoice>();

/** Provides the rows: the key events at first, and then whatever the reader expands, visits or searches for. */
export function useRows(events: readonly DiagramEvent[], options: RowOptions) {
  const { keyEvents, current, maxHeight, isNarrow, longEvents } = options;
  const opening = useMemo(() => chooseOpeningEvents(events, keyEvents, current), [events, keyEvents]);
  const [query, setQuery] = useState(choices.get(events)?.query ?? "");
  const [showsAll, setShowsAll] = useState(choices.get(events)?.showsAll ?? false);
  const [expandCount, setExpandCount] = useState(0);
  // An event stays once it has been visited, so that the rows don't move back and forth under the reader.
  const last = choices.get(events);
  const revealed = last?.query === query && last.showsAll === showsAll ? last.revealed : new Set<number>();
  choices.set(events, { query, showsAll, revealed });
  const matches = useMemo(() => searchEvents(events, query), [events, query]);
  const isShown = ({ number }: Pick<DiagramEvent, "number">) =>
    revealed.has(number) || (matches ? matches.has(number) : showsAll || opening.has(number));
  if (!isShown({ number: current })) revealed.add(current);
  const gap = isNarrow ? 24 : 10;
  // The rows keep the height that suits those that the run opens with.
  const gapsHeight = useMemo(
    () =>
      getBottom(
        stackRows(events, ({ number }) => opening.has(number), { gap, measureEvent: () => 0 }).at(-1),
      ),
    [opening, gap],
  );
  const share = Math.floor((maxHeight - gapsHeight) / opening.size);
  const lineCount = isNarrow || share >= twoLineHeight ? (2 as const) : (1 as const);
  const height =
    lineCount === 2
      ? clamp(share, twoLineHeight, maxTwoLineHeight)
      : clamp(share - 1, oneLineHeight, maxOneLineHeight);
  const measureEvent = (event: DiagramEvent) =>
    longEvents.has(event) ? Math.max(height, twoLineHeight) : height;
  const rows = useMemo(
    () => stackRows(events, isShown, { gap, measureEvent }),
    [opening, matches, revealed, revealed.size, expandCount, height, gap, longEvents],
  );
  const expand = (row: DiagramRow) => {
    for (const { number } of row.events) revealed.add(number);
    setExpandCount(expandCount + 1);
  };
  const hasGaps = opening.size < events.length;
  return { rows, hasGaps, matches, query, setQuery, showsAll, setShowsAll, expand };
}

function chooseOpeningEvents(
  events: readonly DiagramEvent[],
  keyEvents: ReadonlySet<number>,
  selected: number,
): Set<number> {
  const isWhole = keyEvents.size === 0 || events.length <= maxWholeEvents;
  const shown = events.filter(
    ({ number, mark }) => isWhole || keyEvents.has(number) || number === selected || mark === "violation",
  );
  const numbers = new Set(shown.map(({ number }) => number));
  const origins = new Set(shown.map(({ arrow }) => arrow?.originIndex));
  const handlers = events
    .filter(({ number, source }) => number < selected && source.effectCount !== undefined)
    .reverse();
  // The violation has a row, but isn't an event.
  for (const { number } of [...handlers.filter(({ index }) => origins.has(index)), ...handlers])
    if (numbers.size <= minOpeningEvents) numbers.add(number);
  return numbers;
}

/** Returns whether a row has room for two lines. */
export function hasTwoLines({ height }: DiagramRow): boolean {
  return height >= twoLineHeight;
}

/** Returns the numbers of the events that have every word of a query, unless it is empty. "#12" finds an event by its number. */
function searchEvents(events: readonly DiagramEvent[], query: string): ReadonlySet<number> | undefined {
  const words = query.toLowerCase().split(/\s+/).filter(Boolean);
  if (words.length === 0) return undefined;
  const found = events.filter(({ number, text }) =>
    words.every((word) => word === `#${number}` || text.toLowerCase().includes(word)),
  );
  return new Set(found.map(({ number }) => number));
}

const strides: { readonly [key: string]: number } = {
  ArrowDown: 1,
  ArrowRight: 1,
  j: 1,
  n: 1,
  ArrowUp: -1,
  ArrowLeft: -1,
  k: -1,
  p: -1,
  PageDown: 10,
  PageUp: -10,
};

/**
 * Returns the event that a key moves to. Up and Down go through the `shown` events, Left and Right through all of them, and
 * P and N through those at the same actor.
 */
export function findKeyTarget(
  events: readonly DiagramEvent[],
  shown: readonly DiagramEvent[],
  current: number,
  key: string,
): DiagramEvent | undefined {
  if (key === "Home" || key === "End") return shown.at(key === "Home" ? 0 : -1);
  const stride = Object.hasOwn(strides, key) ? (strides[key] as number) : 0;
  if (stride === 0) return undefined;
  const actor = events.find(({ number }) => number === current)?.source.actor;
  const candidates = /^[pn]$/.test(key)
    ? events.filter(({ source }) => source.actor === actor)
    : /^Arrow(Left|Right)$/.test(key)
      ? events
      : shown;
  const ahead = candidates.filter(({ number }) => (stride > 0 ? number > current : number < current));
  return stride > 0 ? (ahead[stride - 1] ?? ahead.at(-1)) : (ahead.at(stride) ?? ahead[0]);
}
