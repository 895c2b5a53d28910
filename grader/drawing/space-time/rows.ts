/* Stacks the events that are shown, and the gaps that stand for the others. */

import { findLatest } from "../player/actor-states.ts";
import type { DiagramEvent } from "./diagram-events.ts";

/** One event, or a gap. Lengths are in pixels. */
export interface DiagramRow {
  /** The one event of the row, or the consecutive events that a gap hides. */
  readonly events: readonly [DiagramEvent, ...DiagramEvent[]];
  readonly isGap: boolean;
  readonly top: number;
  readonly height: number;
}

/** The heights of an event's row and of a gap, in pixels. */
export interface RowHeights {
  readonly gap: number;
  measureEvent(event: DiagramEvent): number;
}

/** Returns a row for each event that is shown, and a gap for each stretch of the others. */
export function stackRows(
  events: readonly DiagramEvent[],
  isShown: (event: DiagramEvent) => boolean,
  heights: RowHeights,
): DiagramRow[] {
  const rows: (DiagramRow & { readonly events: [DiagramEvent, ...DiagramEvent[]] })[] = [];
  for (const event of events) {
    const last = rows.at(-1);
    const isGap = !isShown(event);
    if (isGap && last?.isGap) last.events.push(event);
    else
      rows.push({
        events: [event],
        isGap,
        top: getBottom(last),
        height: isGap ? heights.gap : heights.measureEvent(event),
      });
  }
  return rows;
}

/** Returns the y of a row's lower edge, or 0 if there is no row. */
export function getBottom(row: DiagramRow | undefined): number {
  return row ? row.top + row.height : 0;
}

/** Returns the y of an index in the recording: the middle of the row that has it, or else the edge between two rows. */
export function getIndexY(rows: readonly DiagramRow[], index: number): number {
  const row = findLatest(rows, index, ({ events }) => events[0].index);
  if (!row || index > (row.events.at(-1) as DiagramEvent).index) return getBottom(row);
  return row.top + row.height / 2;
}
