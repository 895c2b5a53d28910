import { useRef } from "preact/hooks";
import { crossPath } from "../../replay/viewer/client/shapes.ts";
import { getTextAngle, interpolate, type LabeledLine, type LabelPlacement, type Point } from "./labels.ts";
import type { LaneDrawing } from "./lanes.tsx";
import type { LaneArrow } from "./layout.ts";
import { getButtonProps } from "./roving-focus.ts";
import type { MessageFlight } from "./worker-protocol.ts";

type MessageProps = LaneDrawing & { readonly arrow: LaneArrow };

/** Returns the faults that are injected into this message, and functions that change them. */
function decisionsOf({ timeline, edits, arrow: { flight } }: MessageProps) {
  const entity = `${flight.from}>${flight.to}`;
  const decided = (kind: "drop" | "delay") =>
    timeline.run.faults.find(
      (fault) => fault.kind === kind && fault.entity === entity && fault.count === flight.count,
    )?.value;
  const lateMs = decided("delay") ?? 0;
  return {
    isOff: decided("drop") !== undefined,
    lose: (isOff: boolean) => edits.decide("drop", entity, flight.count, isOff ? 1 : undefined),
    delay: (byMs: number) => {
      const ms = 10 * Math.round((lateMs + byMs) / 10);
      edits.decide("delay", entity, flight.count, ms > 0 ? ms : undefined);
    },
  };
}

const degrees = (radians: number) => (radians * 180) / Math.PI;

/**
 * Returns the tip of a message's arrow: partway along if the message is lost, or else at the edge of the receiving dot.
 */
function tipOf({ isLost }: MessageFlight, start: Point, end: Point): Point {
  return interpolate(
    start,
    end,
    isLost ? 0.55 : 1 - 5 / Math.max(5, Math.hypot(end.x - start.x, end.y - start.y)),
  );
}

/**
 * Returns a labeled line for each message. If a node sends the same text to several nodes at once, only the first line
 * is labeled.
 */
export function linesOf({ layout: { arrows }, style, at }: LaneDrawing): LabeledLine[] {
  const said = new Set<string>();
  return arrows.map(({ flight, from, to }) => {
    const text = style.message(flight)?.text ?? "";
    const saying = `${flight.from} ${flight.sentMs} ${text}`;
    const isNew = !said.has(saying);
    said.add(saying);
    return { start: at(from), end: tipOf(flight, at(from), at(to)), text: isNew ? text : "" };
  });
}

/** Draws a message. Clicking it toggles between dropping and delivering it. */
export function Message(props: MessageProps & { readonly label: LabelPlacement | undefined }) {
  const { style, allowedEdits, at, past, scene, ahead, pulled, arrow, label } = props;
  const { flight, from, to } = arrow;
  const { isOff, lose, delay } = decisionsOf(props);
  const { text = "", className = "" } = style.message(flight) ?? {};
  const name = `${flight.message.type} from ${flight.from} to ${flight.to}`;
  const [offer, action] = isOff
    ? [`Deliver ${name}`, () => lose(false)]
    : allowedEdits.includes("lose") && !flight.isLost
      ? [`Lose ${name}`, () => lose(true)]
      : allowedEdits.includes("delay")
        ? [`Delay ${name} by 20 ms`, () => delay(20)]
        : [name, undefined];
  const start = at(from);
  const end = at(pulled?.arrow === arrow ? { ...to, along: pulled.along } : to);
  const tip = tipOf(flight, start, end);
  const middle = interpolate(start, tip, label?.share ?? 0);
  const angle = degrees(Math.atan2(end.y - start.y, end.x - start.x));
  const isLost = flight.isLost && !ahead.has(flight);
  const isAside = scene?.flights.includes(flight) === false;
  const shade = past?.has(arrow) === false ? "faded" : isAside ? "earlier" : "";
  return (
    <g class={`arrow ${className} ${shade}${isLost ? " lost" : ""}`} {...getButtonProps(offer, action)}>
      {scene?.subject === flight && <circle class="now" cx={tip.x} cy={tip.y} r={12} />}
      <line class="hit" x1={start.x} y1={start.y} x2={tip.x} y2={tip.y} />
      <line x1={start.x} y1={start.y} x2={tip.x} y2={tip.y} />
      <path
        d={isLost ? crossPath(5) : "M0 0L-9 -4.5L-9 4.5z"}
        transform={`translate(${tip.x} ${tip.y}) rotate(${angle})`}
      />
      <title>{name}</title>
      {label && (
        <text
          x={middle.x}
          y={middle.y}
          dy={label.below + 4}
          transform={`rotate(${degrees(getTextAngle(start, end))} ${middle.x} ${middle.y})`}
        >
          {text}
        </text>
      )}
    </g>
  );
}

/**
 * Draws a handle on an arrowhead. Dragging it changes the message's delay, and clicking it selects the receiving event.
 */
export function DragHandle(props: MessageProps) {
  const { layout, isVertical, at, choose, pull, arrow } = props;
  const { from, to, receiver, flight } = arrow;
  const { delay } = decisionsOf(props);
  const first = useRef<number | undefined>(undefined);
  const alongOf = (event: PointerEvent) => {
    const pointer = isVertical ? event.clientY : event.clientX;
    first.current ??= pointer;
    return Math.max(from.along, to.along + pointer - first.current);
  };
  const { x, y } = at(to);
  return (
    <circle
      class="drag-handle"
      cx={x}
      cy={y}
      r={13}
      onPointerDown={(event) => {
        event.currentTarget.setPointerCapture(event.pointerId);
        pull({ arrow, along: alongOf(event) });
      }}
      onPointerMove={(event) => first.current !== undefined && pull({ arrow, along: alongOf(event) })}
      onPointerUp={(event) => {
        const along = alongOf(event);
        first.current = undefined;
        pull(undefined);
        if (Math.abs(along - to.along) > 4) delay(layout.scale.ms(along) - flight.endMs);
        else if (receiver) choose(receiver);
      }}
    />
  );
}
