import { useLayoutEffect, useMemo, useRef } from "preact/hooks";
import type { Point } from "./labels.ts";
import { usePlayheadValue } from "./playhead.ts";
import { getButtonProps, rovingFocusProps } from "./roving-focus.ts";
import type { RunViewProps } from "./run-views.tsx";
import type { Timeline } from "./timeline.ts";
import type { MessageFlight, RecordedRun } from "./worker-protocol.ts";

/** A ring style holds a chapter's settings for drawing nodes in a circle, with messages moving between them. */
export interface RingStyle {
  /** Returns a node's CSS class and the status text shown below its name. */
  node(timeline: Timeline, id: string, ms: number): { readonly className: string; readonly text: string };
  /** The time remaining on the timer with this name is drawn as an arc around each node. */
  readonly timer?: string;
  /** Returns a message's CSS classes, such as `vote`, `reply` or `big`. */
  message(flight: MessageFlight): string;
}

interface RingProps extends RunViewProps {
  readonly style: RingStyle;
  /** Clicking a node injects this kind of fault. Clicking a link always cuts it, and clicking a message drops it. */
  readonly click: "stop" | "cut";
}

/** Returns the pairs of nodes that are partitioned at this time, in the form "n1|n2". */
function cutsAt({ faults, nodes }: RecordedRun, ms: number): string[] {
  const open = faults.filter(({ kind, count, value }) => kind === "cut" && count <= ms && ms < count + value);
  return open.flatMap(({ entity }) => {
    const [one = "", other] = entity.split("|");
    const group = one.split("&");
    const others = other === undefined ? nodes.filter((id) => !group.includes(id)) : [other];
    return group.flatMap((a) => others.map((b) => pairOf(a, b)));
  });
}

const pairOf = (a: string, b: string) => (a < b ? `${a}|${b}` : `${b}|${a}`);

const [width, radius, size] = [340, 122, 29];

function spotsOf(nodes: readonly string[]): ReadonlyMap<string, Point> {
  return new Map(
    nodes.map((id, i) => {
      // With an even number of nodes, rotate by half a step so that the top and bottom halves mirror each other.
      const angle = (2 * Math.PI * (i + (nodes.length % 2 === 0 ? -0.5 : 0))) / nodes.length - Math.PI / 2;
      return [id, { x: width / 2 + radius * Math.cos(angle), y: radius * Math.sin(angle) }];
    }),
  );
}

/** Draws the nodes in a circle, with the messages in flight between them. */
export function Ring(props: RingProps) {
  const { timeline, playhead, edits } = props;
  const { nodes } = timeline.run;
  const spots = useMemo(() => spotsOf(nodes), [nodes.join()]);
  const ys = [...spots.values()].map(({ y }) => y);
  const top = Math.min(...ys) - size - 8;
  const height = Math.max(...ys) + size + 8 - top;
  const pairs = nodes.flatMap((a, i) => nodes.slice(i + 1).map((b) => [a, b] as const));
  const cut = new Set(usePlayheadValue(playhead, ({ ms }) => cutsAt(timeline.run, ms).join(" ")).split(" "));
  return (
    <svg
      class="ring"
      viewBox={`0 ${top} ${width} ${height}`}
      role="group"
      aria-label="Nodes and messages. Use the arrow keys to select one."
      {...rovingFocusProps}
    >
      {pairs.map(([a, b]) => {
        const [from, to] = [spots.get(a) as Point, spots.get(b) as Point];
        const isCut = cut.has(pairOf(a, b));
        const middle = { x: (from.x + to.x) / 2, y: (from.y + to.y) / 2 };
        const act = () => edits.toggle("cut", pairOf(a, b));
        return (
          <g
            key={a + b}
            class={isCut ? "link cut" : "link"}
            {...getButtonProps(`Partition ${a} and ${b}`, act)}
          >
            <line class="hit" x1={from.x} y1={from.y} x2={to.x} y2={to.y} />
            <line x1={from.x} y1={from.y} x2={to.x} y2={to.y} />
            {isCut && <path d={`M${middle.x - 5} ${middle.y - 5}l10 10m0-10l-10 10`} />}
          </g>
        );
      })}
      {nodes.map((id) => (
        <NodeMark key={id} {...props} id={id} spot={spots.get(id) as Point} />
      ))}
      <Flights {...props} spots={spots} />
    </svg>
  );
}

/** Summarizes the messages that are in flight at the playhead's time. */
export function InFlightSummary({ timeline, playhead }: RunViewProps) {
  const { nodes, flights } = timeline.run;
  const text = usePlayheadValue(playhead, ({ ms }) => {
    const counts = new Map<string | undefined, number>();
    for (const number of timeline.inFlight(ms)) {
      const {
        from,
        to,
        message: { type },
      } = flights[number] as MessageFlight;
      if (nodes.includes(from) && nodes.includes(to)) counts.set(type, (counts.get(type) ?? 0) + 1);
    }
    return [...counts].map(([type, count]) => `${count} × ${type}`).join(", ");
  });
  return <div class="on-the-way">In flight: {text || "nothing"}</div>;
}

function NodeMark({
  timeline,
  playhead,
  style,
  id,
  spot,
  edits,
  click,
}: RingProps & { readonly id: string; readonly spot: Point }) {
  const seen = usePlayheadValue(playhead, ({ ms }) => {
    const { className, text } = timeline.isUp(id, ms)
      ? style.node(timeline, id, ms)
      : { className: "down", text: "down" };
    return `${className}|${text}`;
  });
  const [className = "", text = ""] = seen.split("|");
  const arc = useRef<SVGCircleElement>(null);
  const around = 2 * Math.PI * (size + 5);
  useLayoutEffect(() => {
    const draw = () => {
      const left =
        style.timer && className !== "leader" ? timeline.timerRemaining(id, style.timer, playhead.ms) : 0;
      arc.current?.setAttribute("stroke-dasharray", `${(around * left).toFixed(1)} ${around}`);
    };
    draw();
    return playhead.listen(draw);
  });
  return (
    <g
      class={`node ${className}`}
      transform={`translate(${spot.x} ${spot.y})`}
      {...getButtonProps(`${id}, ${className}, ${text}. ${click === "stop" ? "Stop it" : "Isolate it"}`, () =>
        edits.toggle(click, id),
      )}
    >
      <circle class="timer-arc" ref={arc} r={size + 5} transform="rotate(-90)" />
      <circle class="body" r={size} />
      <text class="name" y={-2}>
        {id}
      </text>
      <text y={13}>{text}</text>
    </g>
  );
}

const shapes = { dot: "M-4.5 0a4.5 4.5 0 1 0 9 0a4.5 4.5 0 1 0-9 0z", big: "M-7-5h14v10h-14z" };
const diamond = "M0-6.5L6.5 0L0 6.5L-6.5 0z";

/** Animates messages by updating the DOM directly, because there may be hundreds in every frame. */
function Flights({
  timeline,
  playhead,
  style,
  spots,
  edits,
}: RingProps & { readonly spots: ReadonlyMap<string, Point> }) {
  const layer = useRef<SVGGElement>(null);
  useLayoutEffect(() => {
    const root = layer.current as SVGGElement;
    root.replaceChildren();
    const marks = new Map<number, SVGGElement>();
    const draw = () => {
      const inFlight = timeline.inFlight(playhead.ms);
      const now = new Set(inFlight);
      for (const [number, mark] of marks) {
        if (now.has(number)) continue;
        mark.remove();
        marks.delete(number);
      }
      for (const number of inFlight) {
        const flight = timeline.run.flights[number] as MessageFlight;
        const [from, to] = [spots.get(flight.from), spots.get(flight.to)];
        if (!from || !to) continue;
        let mark = marks.get(number);
        if (!mark) {
          mark = markOf(flight, style.message(flight), number);
          marks.set(number, mark);
          root.append(mark);
        }
        place(mark, flight, from, to, playhead.ms);
      }
    };
    draw();
    return playhead.listen(draw);
  }, [timeline, playhead, style, spots]);
  const onClick = (event: MouseEvent) => {
    const number = (event.target as Element).closest("[data-flight]")?.getAttribute("data-flight");
    const flight = timeline.run.flights[Number(number ?? -1)];
    if (flight) edits.decide("drop", `${flight.from}>${flight.to}`, flight.count, 1);
  };
  // biome-ignore lint/a11y/noStaticElementInteractions: each message in it is a button.
  return <g ref={layer} onClick={onClick} />;
}

function markOf(flight: MessageFlight, className: string, number: number): SVGGElement {
  const make = <E extends SVGElement>(name: string) =>
    document.createElementNS("http://www.w3.org/2000/svg", name) as E;
  const mark = make<SVGGElement>("g");
  mark.setAttribute("class", `flight ${className}${flight.isLost ? " lost" : ""}`);
  mark.setAttribute("data-flight", String(number));
  mark.setAttribute("data-press", "");
  mark.setAttribute("role", "button");
  mark.setAttribute("tabindex", "-1");
  mark.setAttribute("aria-label", `Lose ${flight.message.type} from ${flight.from} to ${flight.to}`);
  const hit = make("circle");
  hit.setAttribute("class", "hit");
  hit.setAttribute("r", "13");
  mark.append(hit);
  const shape = make("path");
  shape.setAttribute(
    "d",
    className.includes("big") ? shapes.big : className.includes("vote") ? diamond : shapes.dot,
  );
  mark.append(shape);
  return mark;
}

function place(
  mark: SVGGElement,
  { sentMs, endMs, isLost }: MessageFlight,
  from: Point,
  to: Point,
  ms: number,
): void {
  const share = ((ms - sentMs) / (endMs - sentMs)) * (isLost ? 0.5 : 1);
  const [dx, dy] = [to.x - from.x, to.y - from.y];
  const length = Math.hypot(dx, dy);
  // Offset the message from the link, so that messages traveling in opposite directions don't overlap.
  const along = (size + share * (length - 2 * size)) / length;
  const aside = 6 / length;
  const x = from.x + along * dx - dy * aside;
  const y = from.y + along * dy + dx * aside;
  mark.setAttribute("transform", `translate(${x.toFixed(1)} ${y.toFixed(1)})`);
  if (isLost) mark.setAttribute("opacity", Math.max(0, 2 - 4 * share).toFixed(2));
}
