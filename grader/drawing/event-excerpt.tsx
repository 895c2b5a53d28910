/* The events of a run as numbered rows. They have the numbers and the wording of the terminal's trace. */
// A handout's book is built from a copy of this file, to which tsx doesn't apply the project's JSX settings.
/* @jsxRuntime automatic */
/* @jsxImportSource preact */

import { useLayoutEffect, useMemo, useRef, useState } from "preact/hooks";
import { pluralize } from "#lib/text";
import type { TraceColumns } from "#lib/trace";
import { toVisibleText } from "./visible-text.ts";

/** Formats an event's description, such as `Put key = x`, with its name in bold and its field names muted. */
export function EventText({ text }: { text: string }) {
  const visible = toVisibleText(text);
  if (visible.startsWith("✗")) return <span class="event-fault">{visible}</span>;
  const [name, ...pieces] = visible.split(/( [\w/.-]{1,80} =)(?= )/);
  return (
    <span>
      <b>{name}</b>
      {pieces.map((piece, i) => (i % 2 === 0 ? <i>{piece}</i> : piece))}
    </span>
  );
}

function EventCells({ line: { number, ms, who, what, note } }: { line: TraceColumns }) {
  return (
    <>
      <span class="event-number">{number}</span> <span class="event-time">{ms} ms</span>{" "}
      {who && <span class="event-who">{toVisibleText(who)} </span>}
      <span class="event-what">
        <EventText text={what} />{" "}
        {note && (
          <span class={note.startsWith("✗") ? "event-note event-fault" : "event-note"}>
            {toVisibleText(note)}
          </span>
        )}
      </span>
    </>
  );
}

interface EventExcerptProps {
  /** The lines to show. Each missing entry stands for omitted lines. */
  readonly lines: readonly (TraceColumns | undefined | null)[];
  /** The prefix of the rows' IDs, so that text can link to line 4 as `#ID-4`. */
  readonly id?: string | undefined;
  /** The number of the event to mark. */
  readonly current?: number | undefined;
  /** Makes each row a button. */
  readonly onSelect?: ((event: number) => void) | undefined;
}

/** Renders a few events in full, wrapping long ones. Without `onSelect`, the result needs no script. */
export function EventExcerpt({ lines, id, current, onSelect }: EventExcerptProps) {
  const rows = lines.map((line, i) => {
    if (!line) return null;
    const classes = [line.isViolation && "violation", i > 0 && !lines[i - 1] && "after-gap"];
    const cells = <EventCells line={line} />;
    return (
      <li
        id={id && `${id}-${line.number}`}
        class={classes.filter(Boolean).join(" ") || undefined}
        aria-current={line.number === current ? "step" : undefined}
      >
        {onSelect ? (
          <button type="button" class="event-row" onClick={() => onSelect(line.number)}>
            {cells}
          </button>
        ) : (
          <div class="event-row">{cells}</div>
        )}
      </li>
    );
  });
  return <ol class="event-excerpt">{rows}</ol>;
}

interface EventListProps {
  readonly lines: readonly TraceColumns[];
  /** The number of the selected event. */
  readonly current: number;
  /** The numbers of the events that explain the failure. The reader can hide the others. */
  readonly keyEvents?: ReadonlySet<number> | undefined;
  onSelect(event: number): void;
}

/** The height of a row in pixels, which matches events.css. */
const rowHeight = 32;
/** Only this many rows are in the document at a time, which is enough for the tallest screen. */
const windowSize = 80;

/** Returns the lines that contain every word of the query. A query such as "#12" finds an event by its number. */
function searchLines(lines: readonly TraceColumns[], query: string): readonly TraceColumns[] {
  const words = query.toLowerCase().split(/\s+/).filter(Boolean);
  if (words.length === 0) return lines;
  return lines.filter(({ number, who, what, note }) => {
    const text = `${who} ${what} ${note}`.toLowerCase();
    return words.every((word) => word === `#${number}` || text.includes(word));
  });
}

/** Returns the line that a navigation key moves to from the event `current`, which need not be among the lines. */
export function findKeyTarget(
  lines: readonly TraceColumns[],
  current: number,
  key: string,
): TraceColumns | undefined {
  const strides: Record<string, number> = {
    ArrowDown: 1,
    j: 1,
    ArrowUp: -1,
    k: -1,
    PageDown: 10,
    PageUp: -10,
  };
  if (key === "Home" || key === "End") return lines.at(key === "Home" ? 0 : -1);
  const stride = strides[key];
  if (stride === undefined) return undefined;
  const ahead = lines.filter(({ number }) => (stride > 0 ? number > current : number < current));
  return stride > 0 ? (ahead[stride - 1] ?? ahead.at(-1)) : (ahead.at(stride) ?? ahead[0]);
}

/** Renders a searchable list of any number of events, one line each, and keeps the selected one in view. */
export function EventList({ lines, current, keyEvents, onSelect }: EventListProps) {
  const [query, setQuery] = useState("");
  const [isKeyOnly, setKeyOnly] = useState(false);
  const shown = useMemo(
    () => searchLines(isKeyOnly ? lines.filter(({ number }) => keyEvents?.has(number)) : lines, query),
    [lines, query, isKeyOnly, keyEvents],
  );
  const onKeyDown = (event: KeyboardEvent) => {
    // In the search field, letters, Home and End edit the query.
    const isTyping = event.target instanceof HTMLInputElement && !/^(Arrow|Page)|^Enter$/.test(event.key);
    if (isTyping || event.ctrlKey || event.metaKey || event.altKey) return;
    const isSubmit = event.key === "Enter";
    const target =
      findKeyTarget(shown, current, isSubmit ? "ArrowDown" : event.key) ?? (isSubmit && shown[0]);
    if (!target) return;
    event.preventDefault();
    onSelect(target.number);
  };
  const total = pluralize(lines.length, "event");
  return (
    <div class="event-list">
      <div class="event-search">
        <input
          type="search"
          aria-label="Search the events"
          placeholder="Type, key, node or #12"
          value={query}
          onInput={(event) => setQuery(event.currentTarget.value)}
          onKeyDown={onKeyDown}
        />
        {keyEvents && keyEvents.size > 0 && keyEvents.size < lines.length && (
          <label title="The events of the failure trace that the terminal prints">
            <input type="checkbox" checked={isKeyOnly} onChange={() => setKeyOnly(!isKeyOnly)} />
            Key events only
          </label>
        )}
        <span role="status">{shown === lines ? total : `${shown.length} of ${total}`}</span>
      </div>
      <EventWindow {...{ current, keyEvents, onSelect, onKeyDown }} lines={shown} />
    </div>
  );
}

function EventWindow(props: EventListProps & { onKeyDown(event: KeyboardEvent): void }) {
  const { lines, current, keyEvents, onSelect, onKeyDown } = props;
  const ref = useRef<HTMLDivElement>(null);
  const [topRow, setTopRow] = useState(0);
  const readScroll = () => setTopRow(Math.floor((ref.current?.scrollTop ?? 0) / rowHeight));
  useLayoutEffect(() => {
    const box = ref.current;
    if (!box) return;
    const top =
      Math.max(
        0,
        lines.findLastIndex(({ number }) => number <= current),
      ) * rowHeight;
    // This doesn't use scrollIntoView, which would scroll the page as well.
    box.scrollTop = Math.min(
      Math.max(box.scrollTop, top + 2 * rowHeight - box.clientHeight),
      top - rowHeight,
    );
    readScroll();
  }, [lines, current]);
  const first = Math.max(0, Math.min(topRow - 8, lines.length - windowSize));
  const rendered = lines.slice(first, first + windowSize);
  const whoWidth = Math.min(18, Math.max(0, ...rendered.map(({ who }) => who.length)));
  return (
    <div
      ref={ref}
      class="event-window"
      role="listbox"
      tabIndex={0}
      aria-label="Events"
      aria-activedescendant={
        rendered.some(({ number }) => number === current) ? `event-${current}` : undefined
      }
      onScroll={readScroll}
      onKeyDown={onKeyDown}
    >
      <div
        style={{
          height: `${lines.length * rowHeight}px`,
          paddingTop: `${first * rowHeight}px`,
          "--who": whoWidth,
          "--time": Math.max(4, String(lines.at(-1)?.ms ?? 0).length),
        }}
      >
        {rendered.map((line, i) => (
          // biome-ignore lint/a11y/useKeyWithClickEvents lint/a11y/useFocusableInteractive: The list has the focus, and handles the keys.
          <div
            key={line.number}
            id={`event-${line.number}`}
            class={`event-row${line.isViolation ? " violation" : ""}${keyEvents?.has(line.number) ? " key" : ""}`}
            role="option"
            aria-selected={line.number === current}
            aria-posinset={first + i + 1}
            aria-setsize={lines.length}
            onClick={() => onSelect(line.number)}
          >
            <EventCells line={line} />
          </div>
        ))}
      </div>
    </div>
  );
}
