/* Steps through a run of the learner's code: a small picture of the cluster, what the current handler did, and the node's own fields. */

import type { ComponentChildren } from "preact";
import { useLayoutEffect, useMemo, useRef, useState } from "preact/hooks";
import { pluralize } from "#lib/text";
import { describeHandler, findHandler, type HandlerAction, isEffect, type Recording } from "#lib/trace";
import { EventOutput } from "./inspector.tsx";
import { NodeFields } from "./node-fields.tsx";
import { replayEvents } from "./player/actor-states.ts";
import { findNumberedEvents } from "./player/event-keyframes.ts";
import { Player } from "./player/player.tsx";
import type { Scene } from "./scene.ts";
import { toVisibleText } from "./visible-text.ts";

/** More effects than this would push the fields out of sight. The inspector has all of them. */
const maxActions = 4;

/** Returns the index in a recording of the event with each number, in the order of the numbers. */
export function useEventIndexes(recording: Recording): ReadonlyMap<number, number> {
  return useMemo(() => {
    const numbered = [...findNumberedEvents(replayEvents(recording))].sort(([a], [b]) => a - b);
    return new Map(numbered.map(([number, { index }]) => [number, index]));
  }, [recording]);
}

interface RunDebuggerProps {
  readonly recording: Recording;
  readonly scene: Scene | undefined;
  readonly title: string;
  /** The text of the submission's files, by name. */
  readonly sources: { readonly [file: string]: string } | undefined;
  /** The number of the event to show. */
  readonly current: number;
  /** More controls for the footer. */
  readonly controls?: ComponentChildren;
  /** Called when the reader moves to another event, with the name of the field whose changes led there, if one did. */
  onSelect(event: number, field?: string): void;
}

/** Shows one event of a run at a time. It never plays automatically. */
export function RunDebugger({
  recording,
  scene,
  title,
  sources,
  current,
  controls,
  onSelect,
}: RunDebuggerProps) {
  const indexes = useEventIndexes(recording);
  const shown = useMemo(() => [...indexes.keys()], [indexes]);
  const index = indexes.get(current) ?? recording.events.length - 1;
  const handler = findHandler(recording, index);
  const [clicked, setClicked] = useState<{ readonly node: string; readonly event: number }>();
  const isServer = (id: string) =>
    recording.actors.some((actor) => actor.id === id && actor.kind === "server");
  // An event that no server has a part in leaves the previous one's fields on display.
  const latest =
    recording.events[handler ?? -1] ??
    recording.events.findLast(({ actor }, i) => i <= index && isServer(actor));
  const node = clicked?.event === current ? clicked.node : latest?.actor;
  const isHandlerShown = handler !== undefined && node === latest?.actor;
  const pane = useRef<HTMLDivElement>(null);
  useLayoutEffect(() => {
    pane.current?.scrollTo({ top: 0 });
    // A reader who follows a field's changes keeps their place, although the field may have moved up the table.
    const link = pane.current?.querySelector<HTMLElement>('.field-changes [aria-current="true"] button');
    link?.scrollIntoView({ block: "nearest" });
    if (document.activeElement === document.body) link?.focus();
  }, [handler]);
  return (
    <Player
      {...{ recording, scene, title, shown, controls }}
      class="run-debugger"
      event={current}
      isSchematic
      onKeyframe={(_, mainEvent) => onSelect(mainEvent?.number ?? current)}
      onInspect={(id) => setClicked({ node: id, event: current })}
    >
      <div class="handler-pane" ref={pane}>
        {isHandlerShown && <HandlerSummary {...{ recording, handler, indexes, onSelect }} />}
        {node !== undefined && (
          <NodeFields {...{ recording, node, sources, onSelect }} index={isHandlerShown ? handler : index} />
        )}
      </div>
    </Player>
  );
}

interface HandlerSummaryProps extends Pick<RunDebuggerProps, "recording" | "onSelect"> {
  readonly handler: number;
  readonly indexes: ReadonlyMap<number, number>;
}

function HandlerSummary({ recording, handler, indexes, onSelect }: HandlerSummaryProps) {
  const { events } = recording;
  const { trigger, actions, remarks } = useMemo(
    () => describeHandler(recording, handler),
    [recording, handler],
  );
  const event = events[handler];
  const origin = events[event?.cause ?? -1];
  const earlier = (event?.kind === "message" ? events[origin?.cause ?? -1] : origin)?.number;
  const kept = actions.filter(
    ({ isRejected }, i) => isRejected || i < maxActions - Number(actions.length > maxActions),
  );
  return (
    <>
      <ul class="handler-summary">
        <li>
          <Action action={trigger} />{" "}
          {earlier !== undefined && indexes.has(earlier) && event?.kind !== "crash" && (
            <button type="button" class="sent-in" onClick={() => onSelect(earlier)}>
              {`${event?.kind === "timer" ? "set" : "sent"} in event ${earlier}`}
            </button>
          )}
        </li>
        {kept.map((action) => (
          <li class={action.isRejected ? "rejected" : ""}>
            {action.isRejected ? "✕ " : "→ "}
            <Action action={action} />
            {action.isRejected && <b>, which the test rejected</b>}
          </li>
        ))}
        {kept.length < actions.length && (
          <li class="remark">→ {pluralize(actions.length - kept.length, "other effect")}</li>
        )}
        {remarks.length > 0 && <li class="remark">{remarks.join(" ")}</li>}
      </ul>
      <EventOutput
        events={events.filter((other, i) => i === handler || (other.cause === handler && isEffect(other)))}
      />
    </>
  );
}

function Action({ action: { verb, value, rest } }: { action: HandlerAction }) {
  return (
    <>
      {toVisibleText(verb)} {value && <code>{toVisibleText(value)}</code>} {toVisibleText(rest)}
    </>
  );
}
