import { useEffect, useMemo, useState } from "preact/hooks";
import { crossPath } from "../../replay/viewer/client/shapes.ts";
import { Legend } from "./charts/legend.tsx";
import { type Point, placeLabels } from "./labels.ts";
import {
  findCausalPast,
  type HandlerMark,
  type LaneArrow,
  type LaneLayout,
  type LanePosition,
  layOutRun,
} from "./layout.ts";
import { DragHandle, linesOf, Message } from "./message.tsx";
import { type NarrationStep, narrate } from "./narration.ts";
import { getButtonProps, rovingFocusProps } from "./roving-focus.ts";
import type { RunViewProps } from "./run-views.tsx";
import { Stepper } from "./stepper.tsx";
import type { Timeline, TimelineBand } from "./timeline.ts";
import { useWidth } from "./width.ts";
import type { MessageFlight, NodeStep } from "./worker-protocol.ts";

/** A lanes style holds a chapter's settings for drawing a run as a space-time diagram. */
export interface LanesStyle {
  /** These participants each get a lane, in this order. */
  readonly lanes: readonly string[];
  bands?(timeline: Timeline): readonly TimelineBand[];
  /** The legend maps each band's CSS class to a description of what its color means. */
  readonly legend?: { readonly [className: string]: string };
  /** Returns a message's label and CSS class, or undefined to omit the message from the diagram. */
  message(flight: MessageFlight): { readonly text: string; readonly className?: string } | undefined;
  /** Returns the label for an event on a node. */
  event?(timeline: Timeline, step: NodeStep): string;
}

/** An allowed edit is a fault that the reader may inject: a message loss, a delay, or a crash after any effect. */
export type AllowedEdit = "lose" | "delay" | "crash";

interface LanesProps extends RunViewProps {
  readonly style: LanesStyle;
  readonly allowedEdits: readonly AllowedEdit[];
}

export interface DraggedArrow {
  readonly arrow: LaneArrow;
  readonly along: number;
}

export interface LaneDrawing extends LanesProps {
  readonly layout: LaneLayout;
  /** Time runs downward if this flag is set, as on narrow screens. Otherwise it runs from left to right. */
  readonly isVertical: boolean;
  at(place: LanePosition): Point;
  /** This set holds the causal past of the selected event. */
  readonly past: ReadonlySet<HandlerMark | LaneArrow> | undefined;
  choose(mark: HandlerMark): void;
  /** The current narration step is defined only while the reader is stepping through the run. */
  readonly scene: NarrationStep | undefined;
  /** These events and message losses come after the current narration step. */
  readonly ahead: ReadonlySet<NodeStep | MessageFlight>;
  /** This field holds the arrow that the reader is dragging, and its current position. */
  readonly pulled: DraggedArrow | undefined;
  pull(pulled: DraggedArrow | undefined): void;
}

const [effectPx, lanePx] = [12, 84];
const words = { write: "writes", sync: "syncs", send: "sends" } as const;

/** Draws a run with a lane for each node and an arrow for each message, either all at once or step by step. */
export function Lanes(props: LanesProps) {
  const { timeline, style, allowedEdits } = props;
  const { lanes } = style;
  const [root, width] = useWidth<HTMLDivElement>();
  const isVertical = width < 560;
  const [head, foot, side] = isVertical ? [30, 16, 30] : [46, 16, 20];
  const gap = isVertical
    ? (width - 2 * side - (style.event ? 50 : 0)) / Math.max(1, lanes.length - 1)
    : lanePx;
  const layout = useMemo(
    () =>
      layOutRun(
        { ...timeline.run, flights: timeline.run.flights.filter((flight) => style.message(flight)) },
        lanes,
        isVertical ? lanes.length * lanePx : width - head - foot,
        allowedEdits.includes("crash") ? effectPx : 0,
      ),
    [timeline, lanes, isVertical, width],
  );
  const at = ({ along, lane }: LanePosition): Point => {
    const [x, y] = [head + along, side + lane * gap];
    return isVertical ? { x: y, y: x } : { x, y };
  };
  const { past, choose } = useCausalPast(layout);
  const [pulled, pull] = useState<DraggedArrow>();
  const { narration, stepIndex, go, scene, ahead } = useNarration(props, layout);
  useEffect(() => {
    root.current?.querySelector(".now")?.scrollIntoView({ block: "nearest", inline: "center" });
  }, [stepIndex]);
  const drawing: LaneDrawing = { ...props, layout, isVertical, at, past, choose, scene, ahead, pulled, pull };
  const rails = lanes.map((id, lane) => ({
    id,
    start: at({ along: 0, lane }),
    end: at({ along: layout.length, lane }),
    text: "",
  }));
  const labels = useMemo(() => placeLabels([...linesOf(drawing), ...rails]), [layout]);
  const along = head + layout.length + foot;
  const height = isVertical ? along : 2 * side + (lanes.length - 1) * gap + (style.event ? 10 : 0);
  return (
    <div>
      <div class="lanes-frame" ref={root}>
        {style.legend && <Legend names={style.legend} />}
        <svg
          class="lanes-figure"
          style={{ minWidth: isVertical ? 0 : along }}
          height={height}
          role="group"
          aria-label="Space-time diagram. Use the arrow keys to move between events and messages."
          {...rovingFocusProps}
        >
          {rails.map(({ id, start: from, end: to }) => (
            <g key={id} class="lane">
              <line x1={from.x} y1={from.y} x2={to.x} y2={to.y} />
              <text class="name" x={isVertical ? from.x : 16} y={isVertical ? 14 : from.y + 5}>
                {id}
              </text>
            </g>
          ))}
          <Bands {...drawing} />
          <Events {...drawing} labels={labels} />
        </svg>
      </div>
      <Stepper narration={narration} at={stepIndex} go={go} />
    </div>
  );
}

/** Tracks the selected event and returns its causal past. */
function useCausalPast(layout: LaneLayout) {
  const [chosen, setChosen] = useState<string>();
  const event = layout.marks.find((mark) => nameOf(mark) === chosen);
  const past = useMemo(() => event && findCausalPast(layout, event), [layout, event]);
  return { past, choose: (mark: HandlerMark) => setChosen(mark === event ? undefined : nameOf(mark)) };
}

/** Tracks the current step of the narration, and which events are still ahead of it. */
function useNarration(props: LanesProps, layout: LaneLayout) {
  const narration = useMemo(() => scenesOf(props, layout), [layout]);
  const [requested, go] = useState<number>();
  // An edit may have shortened the run.
  const stepIndex = requested === undefined ? undefined : Math.min(requested, narration.length - 1);
  const [scene, ...later] = stepIndex === undefined ? [] : narration.slice(stepIndex);
  return { narration, stepIndex, go, scene, ahead: new Set(later.map(({ subject }) => subject)) };
}

function Events({ labels, ...drawing }: LaneDrawing & { readonly labels: ReturnType<typeof placeLabels> }) {
  const { layout, ahead, allowedEdits } = drawing;
  const isSent = ({ sender }: LaneArrow) => !sender || !ahead.has(sender.step);
  return (
    <>
      {layout.arrows.map((arrow, i) => {
        const { from, to, count, endMs } = arrow.flight;
        if (!isSent(arrow)) return null;
        return (
          <Message key={`${from} ${to} ${count} ${endMs}`} {...drawing} arrow={arrow} label={labels[i]} />
        );
      })}
      {layout.marks.map((mark) => (
        <Handler key={nameOf(mark)} {...drawing} mark={mark} />
      ))}
      {allowedEdits.includes("delay") &&
        layout.arrows.map(
          (arrow) => isSent(arrow) && !arrow.flight.isLost && <DragHandle {...drawing} arrow={arrow} />,
        )}
    </>
  );
}

const nameOf = ({ step: { node, kind, count } }: HandlerMark) => `${node} ${kind} ${count}`;

/** Narrates the visible events, plus each restart, which may be visible only as the end of a gap in its lane. */
function scenesOf({ timeline: { run }, style }: LanesProps, { marks, arrows }: LaneLayout): NarrationStep[] {
  const marked = new Set(marks.map(({ step }) => step));
  return narrate(run, {
    steps: run.steps.filter(
      (step) => marked.has(step) || (step.kind === "restart" && style.lanes.includes(step.node)),
    ),
    flights: arrows.map(({ flight }) => flight),
    getLabel: (flight) => style.message(flight)?.text,
  });
}

function Bands(drawing: LaneDrawing) {
  const { style, layout, at, scene, ahead } = drawing;
  const end = Math.min(layout.length, scene && ahead.size > 0 ? layout.scale.px(scene.ms) : Infinity);
  return (
    <>
      {bandsOf(drawing).map(({ node, fromMs, toMs, className }) => {
        const lane = style.lanes.indexOf(node);
        const [from, to] = [fromMs, toMs].map((ms) =>
          at({ along: Math.max(0, Math.min(end, layout.scale.px(ms))), lane }),
        ) as [Point, Point];
        return (
          <line
            key={`${node} ${fromMs}`}
            class={`band ${className}`}
            x1={from.x}
            y1={from.y}
            x2={to.x}
            y2={to.y}
          />
        );
      })}
    </>
  );
}

/** Returns the bands that the chapter's style defines, plus a band for each interval in which a node was down. */
function bandsOf({ timeline, style }: LaneDrawing): TimelineBand[] {
  const { steps, endMs } = timeline.run;
  const down = steps.flatMap((step, i) => {
    if (step.kind !== "crash" || !style.lanes.includes(step.node)) return [];
    const back = steps.find((other, j) => j > i && other.node === step.node && other.kind === "restart");
    return [{ node: step.node, fromMs: step.ms, toMs: back?.ms ?? endMs, className: "down" }];
  });
  return [...(style.bands?.(timeline) ?? []), ...down];
}

/** Draws an event on a node, followed by its handler's effects. The reader can inject a crash after any effect. */
function Handler(props: LaneDrawing & { readonly mark: HandlerMark }) {
  const { timeline, edits, style, allowedEdits, isVertical, at, past, choose, scene, ahead, mark } = props;
  const { step, effects } = mark;
  if (ahead.has(step)) return null;
  const spot = at(mark);
  const halo = scene?.subject === step && <circle class="now" cx={spot.x} cy={spot.y} r={12} />;
  const text = style.event?.(timeline, step);
  const crash = (after: number, what: string) =>
    getButtonProps(
      `Crash ${step.node} ${what}`,
      allowedEdits.includes("crash") ? () => edits.decide("crash", step.node, step.count, after) : undefined,
    );
  if (step.kind === "crash")
    return (
      <>
        {halo}
        <path class="crash" d={crossPath(7)} transform={`translate(${spot.x} ${spot.y})`} />
      </>
    );
  return (
    <g class={past?.has(mark) === false ? "faded" : ""}>
      {halo}
      {effects.map((effect) => {
        const { x, y } = at(effect);
        const done = step.effects[effect.index] as keyof typeof words;
        return (
          <g
            key={effect.index}
            class={`effect ${done}`}
            {...crash(effect.index + 1, `after it ${words[done]}`)}
          >
            <circle class="hit" cx={x} cy={y} r={effectPx / 2} />
            {done === "sync" ? (
              <rect x={x - 3.5} y={y - 3.5} width={7} height={7} />
            ) : (
              <circle cx={x} cy={y} r={3.2} />
            )}
            <title>{`${step.node} ${words[done]}`}</title>
          </g>
        );
      })}
      {(step.kind !== "start" || effects.length > 0) && (
        <g
          class="event"
          {...getButtonProps(`Show the causal past of this event on ${step.node}`, () => choose(mark))}
        >
          <circle class="hit" cx={spot.x} cy={spot.y} r={effects.length > 0 ? 6 : 12} />
          <circle cx={spot.x} cy={spot.y} r={4} />
        </g>
      )}
      {text && (
        <text
          x={spot.x + (isVertical ? 9 : 0)}
          y={spot.y + (isVertical ? 4 : 19)}
          style={{ textAnchor: isVertical ? "start" : "middle" }}
        >
          {text}
        </text>
      )}
    </g>
  );
}
