/* The selected event of a run, in words. */

import { useMemo, useState } from "preact/hooks";
import { pluralize } from "#lib/text";
import {
  describeHandler,
  findOrigin,
  formatComponentEvent,
  formatMessage,
  type HandlerAction,
  isEffect,
  type RecordedEvent,
  type Recording,
} from "#lib/trace";
import { FunctionLinks, LineLink, type SelectEvent, ShortenedText } from "./code-links.tsx";
import { EventOutput } from "./event-output.tsx";
import type { DiagramEvent } from "./space-time/diagram-events.ts";
import { ValueTree } from "./value-tree.tsx";
import { toVisibleText } from "./visible-text.ts";

const maxArrivals = 7;

interface HandlerSummaryProps {
  readonly recording: Recording;
  /** The index of the handler or the crash in the recording. */
  readonly handler: number;
  /** The number of the selected event, which may be a message that the handler sent. */
  readonly current: number;
  readonly events: readonly DiagramEvent[];
  /** More effects than this would push the fields out of sight, so the others are folded. */
  readonly maxActions: number;
  readonly onSelect: SelectEvent;
}

/** Lists what started a handler and what it did, with links to the code and to the events that it led to. */
export function HandlerSummary(props: HandlerSummaryProps) {
  const { recording, handler, current, maxActions, onSelect } = props;
  const { events } = recording;
  const { trigger, actions, remarks } = useMemo(
    () => describeHandler(recording, handler),
    [recording, handler],
  );
  const [isUnfolded, setUnfolded] = useState(false);
  const showsAll = isUnfolded || actions.length <= maxActions;
  // Timers are the first to be folded, since a test sees only messages and the disk.
  const isTimer = ({ effects }: HandlerAction) => Number(effects?.[0]?.kind.endsWith("Timer"));
  const unfolded = actions.toSorted((a, b) => isTimer(a) - isTimer(b)).slice(0, maxActions - 1);
  const kept = actions.filter((action) => showsAll || action.isRejected || unfolded.includes(action));
  const { number = current, executed, components = [] } = events[handler] ?? {};
  return (
    <>
      <ul class="handler-summary">
        <li>
          <b>{events[handler]?.number === undefined ? "At the start" : `Event ${number}`}:</b>{" "}
          <Action action={trigger} /> <OriginLink {...props} />
        </li>
        {kept.map((action) => (
          <li class={action.isRejected ? "rejected" : ""}>
            {action.isRejected ? "✕ " : "→ "}
            <Action action={action} />
            {action.isRejected && <b>, which the test rejected</b>}
            {action.effects
              ?.filter(
                ({ source }, i, [first]) =>
                  i === 0 || source?.line !== first?.source?.line || source?.file !== first?.source?.file,
              )
              .map((effect) => [
                " ",
                <LineLink to={effect.source} onClick={() => onSelect(current, { effect })} />,
              ])}
            <ArrivalLinks {...props} sends={action.effects ?? []} />
          </li>
        ))}
        {kept.length < actions.length && (
          <li>
            →{" "}
            <button type="button" class="run-link" onClick={() => setUnfolded(true)}>
              {pluralize(actions.length - kept.length, "other effect")}
            </button>
          </li>
        )}
        <li class="remark">
          <FunctionLinks executed={executed} onClick={(place) => onSelect(current, { place })} />
          {remarks.join(" ")}
        </li>
      </ul>
      {components.length > 0 && (
        <details class="component-events">
          <summary>{`${pluralize(components.length, "event")} among its components`}</summary>
          {components.map((event) => (
            <details>
              <summary>{toVisibleText(formatComponentEvent(event))}</summary>
              <ValueTree value={event.payload} />
              <LineLink to={event.source} onClick={(place) => onSelect(current, { place })} />
            </details>
          ))}
        </details>
      )}
      <EventOutput
        events={events.filter((other, i) => i === handler || (other.cause === handler && isEffect(other)))}
      />
    </>
  );
}

/** Links to the event that sent a handler's message or set its timer. A node's first start has no number, and so gets only a line. */
function OriginLink({ recording, handler, current, events, onSelect }: HandlerSummaryProps) {
  const { kind, peer, cause = -1 } = recording.events[handler] ?? {};
  const effect = findOrigin(recording, handler);
  const sender = recording.actors.find(({ id }) => id === peer);
  if (kind === "message" && sender?.kind !== "server" && !effect)
    return <span class="remark">(played by the test)</span>;
  const earlier = recording.events[effect?.cause ?? -1];
  if (!effect || !earlier) return null;
  // If a test passed the message on by hand, it may have chosen an earlier one that is identical.
  const verb = kind === "timer" ? "set" : effect === recording.events[cause] ? "sent" : "last sent";
  const { number = 0 } = earlier;
  if (events.some((event) => event.number === number))
    return (
      <button type="button" class="run-link" onClick={() => onSelect(number, { effect })}>
        {`(${verb} in event ${number})`}
      </button>
    );
  return (
    <span class="remark">
      ({verb} {earlier.kind === "start" ? "at the start" : "earlier"}){" "}
      <LineLink to={effect.source} onClick={() => onSelect(current, { effect })} />
    </span>
  );
}

/** Links to the events in which some messages are lost, or reach a server. */
function ArrivalLinks({
  recording,
  events,
  sends,
  onSelect,
}: HandlerSummaryProps & { sends: readonly RecordedEvent[] }) {
  const ends = events.filter(
    ({ arrow, mark, source }) =>
      arrow &&
      sends.includes(recording.events[source.cause ?? -1] as RecordedEvent) &&
      (mark === "loss" || source.effectCount !== undefined),
  );
  const renderLinks = (verb: string, some: readonly DiagramEvent[]) =>
    some.length > 0 && (
      <span class="remark">
        {` ${verb} in `}
        {some.slice(0, maxArrivals).map(({ number }, i) => [
          i > 0 && ", ",
          <button
            type="button"
            class="run-link"
            aria-label={`event ${number}`}
            onClick={() => onSelect(number)}
          >
            {number}
          </button>,
        ])}
        {some.length > maxArrivals && ", …"}
      </span>
    );
  return (
    <>
      {renderLinks(
        "arrives",
        ends.filter(({ mark }) => mark !== "loss"),
      )}
      {renderLinks(
        "lost",
        ends.filter(({ mark }) => mark === "loss"),
      )}
    </>
  );
}

/** Describes an event that isn't a handler of the learner's, such as a loss or a message to a client, with its whole message. */
export function EventSummary({ event, failure }: { event: DiagramEvent; failure: Recording["failure"] }) {
  const { number, mark, arrow, source, faultText, text } = event;
  if (mark === "violation")
    return failure?.caption ? (
      <p class="event-summary event-fault">{toVisibleText(failure.caption)}</p>
    ) : null;
  const fates = {
    loss: `doesn't arrive: ${source.note}`,
    "in flight": "is still in flight when the run ends",
  };
  return (
    <p class="event-summary">
      <b>Event {number}:</b>{" "}
      {arrow ? (
        <>
          <code>
            <ShortenedText
              text={formatMessage(arrow.message, 90)}
              whole={formatMessage(arrow.message, Infinity)}
            />
          </code>{" "}
          {toVisibleText(
            mark === "loss" || mark === "in flight"
              ? `from ${arrow.from} to ${arrow.to} ${fates[mark]}`
              : `from ${arrow.from} reaches ${arrow.to}`,
          )}
        </>
      ) : (
        toVisibleText(faultText ?? text.replace("✗ ", ""))
      )}
    </p>
  );
}

function Action({ action: { verb, value, wholeValue, rest } }: { action: HandlerAction }) {
  return (
    <>
      {toVisibleText(verb)}{" "}
      {value && (
        <code>
          <ShortenedText text={value} whole={wholeValue} />
        </code>
      )}{" "}
      {toVisibleText(rest)}
    </>
  );
}
