/* The details of one event: its whole message, and everything that its handler did. */

import { useMemo } from "preact/hooks";
import type { SourceLine } from "#lib/sim";
import {
  findOrigin,
  formatComponentEvent,
  formatEffect,
  formatMessage,
  formatValue,
  isEffect,
  type RecordedEvent,
  type Recording,
} from "#lib/trace";
import { LineLink, type SelectEvent } from "./code-links.tsx";
import { type ReplayedEvent, replayEvents } from "./player/actor-states.ts";
import { findNumberedEvents } from "./player/event-keyframes.ts";
import { shorten } from "./summarize.ts";
import { ValueTree } from "./value-tree.tsx";
import { toVisibleText } from "./visible-text.ts";

interface InspectorProps {
  readonly recording: Recording;
  /** The number of the event. */
  readonly current: number;
  /** Called when the reader follows a link to a cause, a consequence or a line. */
  readonly onSelect: SelectEvent;
}

/** Shows an event in full, with links to its cause and its consequences. */
export function Inspector({ recording, current, onSelect }: InspectorProps) {
  const events = replayEvents(recording);
  const numbered = useMemo(() => findNumberedEvents(events), [events]);
  const event = numbered.get(current);
  if (!event) return null;
  const { kind, ms, note, message, index } = event;
  const effects = events.filter((other) => other.cause === index && isEffect(other));
  const isArrival = kind === "message" || kind === "lost";
  const origin = isArrival ? events[event.cause ?? -1] : event;
  const cause = events[origin?.cause ?? -1];
  const link = (text: string, number: number | undefined) =>
    number !== undefined &&
    numbered.has(number) && (
      <button type="button" onClick={() => onSelect(number)}>{`${text} ${number}`}</button>
    );
  const linkLine = (effect: RecordedEvent) => {
    const { number = current } = events[effect.cause ?? -1] ?? {};
    return <LineLink to={effect.source} onClick={() => onSelect(number, { effect })} />;
  };
  const findEnds = (send: ReplayedEvent) =>
    events.filter((other) => other.cause === send.index && /^(message|lost)$/.test(other.kind));
  const linkEnds = (send: ReplayedEvent) =>
    findEnds(send).map((end) => link(end.kind === "lost" ? "✗ lost in" : "arrives in", end.number));
  return (
    <div class="inspector">
      <section>
        <h2>
          Event {current} <small>at {ms} ms</small>
        </h2>
        <p>{toVisibleText(describeKind(event))}</p>
        {note && <p class={kind === "log" ? "" : "event-fault"}>{toVisibleText(note)}</p>}
        <p>
          {link(origin?.kind === "send" ? "sent in" : kind === "timer" ? "set in" : "after", cause?.number)}
          {origin && linkLine(findOrigin(recording, index) ?? origin)}
        </p>
        {(isArrival || kind === "send" || kind === "timer") && <ValueTree key={current} value={message} />}
      </section>
      <ComponentEvents event={event} onClick={(place) => onSelect(current, { place })} />
      {effects.length > 0 && (
        <section>
          <h3>What the handler did</h3>
          <ol>
            {effects.map((effect) => (
              <li key={effect.index}>
                {toVisibleText(describeEffect(effect))} {linkLine(effect)}{" "}
                {effect.kind === "send" && linkEnds(effect)}
              </li>
            ))}
          </ol>
        </section>
      )}
    </div>
  );
}

function ComponentEvents({
  event: { actor, components, index },
  onClick,
}: {
  event: ReplayedEvent;
  onClick(place: SourceLine): void;
}) {
  if (!components) return null;
  return (
    <section>
      <h3>Inside {toVisibleText(actor)}</h3>
      <ol>
        {components.map((event, i) => (
          <li key={`${index} ${i}`}>
            <details>
              <summary>{toVisibleText(formatComponentEvent(event))}</summary>
              <ValueTree value={event.payload} />
            </details>
            <LineLink to={event.source} onClick={onClick} />
          </li>
        ))}
      </ol>
    </section>
  );
}

function describeKind({ kind, actor, peer, isDuplicate }: ReplayedEvent): string {
  const descriptions: { readonly [Kind in ReplayedEvent["kind"]]?: string } = {
    message: `${actor} receives a ${isDuplicate ? "duplicate of a " : ""}message from ${peer}.`,
    lost: `A message from ${peer} to ${actor} is lost.`,
    send: `A message from ${actor} to ${peer} is still in flight when the run ends.`,
    timer: `A timer fires on ${actor}.`,
    crash: `${actor} crashes.`,
    restart: `${actor} restarts.`,
    violation: "The run fails.",
  };
  return descriptions[kind] ?? actor;
}

function describeEffect({ kind, peer, message, payload, note, dueMs }: ReplayedEvent): string {
  if (kind === "send") return `sends ${formatValue(message.type ?? message, 40)} to ${peer}`;
  if (kind === "setTimer") return `sets timer ${formatMessage(payload, 24)} to fire at ${dueMs} ms`;
  if (kind === "cancelTimer") return `cancels timer ${formatMessage(payload, 24)}`;
  return formatEffect({ kind: kind as "write" | "sync" | "log", payload, note });
}

/** A longer line of output is folded. */
const maxOutputLength = 160;

/** Shows what the handlers of some events printed to the console, and what any of the events logs with `ctx.log`. */
export function EventOutput({ events }: { events: readonly RecordedEvent[] }) {
  const lines = events.flatMap((event) => {
    const logged = event.kind === "log" && isEffect(event) ? [event.note] : [];
    return [...(event.printed ?? []), ...logged].map((line) => `${event.actor} » ${line}`);
  });
  return <OutputLines lines={lines} />;
}

/** Shows lines that the submission printed. */
export function OutputLines({ lines }: { lines: readonly string[] }) {
  if (lines.length === 0) return null;
  return (
    <div class="event-output" tabindex={0}>
      {lines.map(toVisibleText).map((line, i) =>
        line.length <= maxOutputLength ? (
          <div>{line}</div>
        ) : (
          <details key={`${i} ${line}`}>
            <summary>
              <span class="folded">{shorten(line, maxOutputLength)}</span>
              <span class="unfolded">{line}</span>
            </summary>
          </details>
        ),
      )}
    </div>
  );
}
