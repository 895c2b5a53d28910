/* Names the faults of a run above a diagram that is too long to show them all at once. */

import { useMemo } from "preact/hooks";
import { joinWords } from "#lib/text";
import { formatFaultNote } from "../fault-note.ts";
import { toVisibleText } from "../visible-text.ts";
import { type DiagramEvent, isFault } from "./diagram-events.ts";
import { nameMessage } from "./row-text.ts";

/** The list is kept to about this many characters, which is three lines. */
const maxLength = 200;

interface FaultListProps {
  readonly events: readonly DiagramEvent[];
  onSelect(event: number): void;
}

/** The faults that share a link, which leads to the first. */
interface FaultGroup {
  readonly label: string;
  readonly first: DiagramEvent;
}

/** Renders a link to each fault. If that would take too many lines, the faults of one kind share a link. */
export function FaultList({ events, onSelect }: FaultListProps) {
  const groups = useMemo(() => groupFaults(events), [events]);
  if (groups.length === 0) return null;
  return (
    <p class="fault-list">
      <b>Faults:</b>{" "}
      {groups.map(({ label, first }, i) => [
        i > 0 && " · ",
        // Unlike a button, a link can break across lines.
        <a
          href={`#event-${first.number}`}
          title={first.faultText && toVisibleText(first.faultText)}
          onClick={(event) => {
            event.preventDefault();
            event.stopPropagation();
            onSelect(first.number);
          }}
        >
          {toVisibleText(label)}
        </a>,
      ])}
    </p>
  );
}

/** Gives each description a link, and then merges the links of one kind after another, the commonest first, until they fit. */
function groupFaults(events: readonly DiagramEvent[]): FaultGroup[] {
  const faults = events.filter((event) => isFault(event) && describeFault(event) !== undefined);
  const countKind = (kind: string) => faults.filter((fault) => nameKind(fault) === kind).length;
  const kinds = [...new Set(faults.map(nameKind))].sort((a, b) => countKind(b) - countKind(a));
  for (let merged = 0; ; merged++) {
    const groups = mergeKinds(faults, kinds.slice(0, merged));
    if (merged >= kinds.length || groups.reduce((sum, { label }) => sum + label.length + 3, 0) <= maxLength)
      return groups;
  }
}

function mergeKinds(faults: readonly DiagramEvent[], kinds: readonly string[]): FaultGroup[] {
  const groups = new Map<string | undefined, [DiagramEvent, ...DiagramEvent[]]>();
  for (const fault of faults) {
    const key = kinds.includes(nameKind(fault)) ? nameKind(fault) : describeFault(fault);
    if (!groups.get(key)?.push(fault)) groups.set(key, [fault]);
  }
  return [...groups].map(([key = "", group]) => {
    const [first] = group;
    if (group.length === 1) return { first, label: describeFault(first) ?? key };
    if (!kinds.includes(key)) return { first, label: `${key} ${group.length} times` };
    const places = [...new Set(group.map(({ arrow, source }) => arrow?.to ?? source.actor))].filter(Boolean);
    const where = places.length > 0 ? ` ${first.arrow ? "to" : "at"} ${joinWords(places)}` : "";
    return { first, label: `${group.length} ${key}${where}` };
  });
}

const kindNames: { readonly [reason: string]: string } = {
  partition: "partitions",
  "one-way": "one-way partitions",
  partial: "partial partitions",
  cut: "cut links",
  slow: "slow periods",
  pause: "pauses",
  stop: "outages",
  skew: "clock offsets",
  drift: "drifting clocks",
  jump: "clock jumps",
};

/** Names the kind of a fault, in the plural. */
function nameKind({ mark, arrow, source: { reason } }: DiagramEvent): string {
  if (mark === "crash") return "crashes";
  if (!arrow) return kindNames[reason ?? ""] ?? "faults that the test scripts";
  if (mark === "duplicate") return "duplicated messages";
  return reason === "drop" ? "lost messages" : "delayed messages";
}

/** Describes a fault in a few words. The later windows of an injected partition get none, since its first event covers them. */
function describeFault(event: DiagramEvent): string | undefined {
  const { mark, arrow, source, delayMs, faultText } = event;
  if (mark === "crash") return `${source.actor} crashes`;
  if (!arrow) {
    const { reason } = source;
    if (faultText !== undefined || (reason !== undefined && reason !== "jump")) return faultText;
    return formatFaultNote(source);
  }
  const subject = `${nameMessage(event)} to ${arrow.to}`;
  if (mark === "duplicate") return `${subject} is duplicated`;
  if (mark === "loss" && source.reason === "drop") return `${subject} is lost`;
  return delayMs === undefined ? undefined : `${subject} is delayed`;
}
