/* Names the faults of a run above a diagram that is too long to show them all at once. */

import { useState } from "preact/hooks";
import { pluralize } from "#lib/text";
import { toVisibleText } from "../visible-text.ts";
import { type DiagramEvent, isFault } from "./diagram-events.ts";
import { nameMessage } from "./row-text.ts";

/** Faults beyond about this many characters are folded, which keeps the list to about four lines. */
const maxLength = 270;

interface FaultListProps {
  readonly events: readonly DiagramEvent[];
  onSelect(event: number): void;
}

/** Renders a link to each fault. Faults with the same description share one, which leads to the first. */
export function FaultList({ events, onSelect }: FaultListProps) {
  const [showsAll, setShowsAll] = useState(false);
  const groups = new Map<string, DiagramEvent[]>();
  for (const event of events.filter(isFault)) {
    const label = describeFault(event);
    if (label !== undefined && !groups.get(label)?.push(event)) groups.set(label, [event]);
  }
  if (groups.size === 0) return null;
  let length = 0;
  const shown = [...groups].filter(([label], i) => {
    length += label.length + 6;
    return showsAll || i === 0 || length <= maxLength;
  });
  return (
    <p class="fault-list">
      <b>Faults:</b>{" "}
      {shown.map(([label, [first, ...repeats]], i) => [
        i > 0 && " · ",
        // Unlike a button, a link can break across lines.
        <a
          href={`#event-${first?.number}`}
          title={first?.faultText && toVisibleText(first.faultText)}
          onClick={(event) => {
            event.preventDefault();
            event.stopPropagation();
            if (first) onSelect(first.number);
          }}
        >
          {toVisibleText(repeats.length > 0 ? `${label} ${repeats.length + 1} times` : label)}
        </a>,
      ])}
      {shown.length < groups.size && [
        " · ",
        <button type="button" class="run-link" onClick={() => setShowsAll(true)}>
          {pluralize(groups.size - shown.length, "other")}
        </button>,
      ]}
    </p>
  );
}

/** Describes a fault in a few words. The later windows of an injected partition get none, since its first event covers them. */
function describeFault(event: DiagramEvent): string | undefined {
  const { mark, arrow, source, delayMs, faultText } = event;
  if (mark === "crash") return `${source.actor} crashes`;
  if (!arrow) {
    const { actor, note = "", reason } = source;
    if (faultText !== undefined || (reason !== undefined && reason !== "jump")) return faultText;
    return note.includes(actor) ? note : `${actor} ${note}`;
  }
  const subject = `${nameMessage(event)} to ${arrow.to}`;
  if (mark === "duplicate") return `${subject} is duplicated`;
  if (mark === "loss" && source.reason === "drop") return `${subject} is lost`;
  return delayMs === undefined ? undefined : `${subject} is delayed`;
}
