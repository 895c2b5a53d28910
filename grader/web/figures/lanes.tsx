import { useEffect, useMemo, useState } from "preact/hooks";
import { crossPath } from "../../replay/viewer/client/shapes.ts";
import { Legend } from "./charts/legend.tsx";
import { labelsOf, type Spot } from "./labels.ts";
import { type Arrow, type Layout, layoutOf, type Mark, type Place, pastOf } from "./layout.ts";
import { DragHandle, linesOf, Message } from "./message.tsx";
import { narrate, type Scene } from "./narration.ts";
import { press, roving } from "./roving-focus.ts";
import type { StageProps } from "./run-views.tsx";
import { Stepper } from "./stepper.tsx";
import type { Band, Timeline } from "./timeline.ts";
import { useWidth } from "./width.ts";
import type { Flight, Step } from "./worker-protocol.ts";

/** How a chapter's runs look on lanes. */
export interface LanesStyle {
  /** Who has a lane, in this order. */
  readonly lanes: readonly string[];
  bands?(film: Timeline): readonly Band[];
  /** What the color of a band means, by its class. */
  readonly legend?: { readonly [look: string]: string };
  /** What stands at a message, and a class for its color. A message without an answer isn't drawn. */
  message(flight: Flight): { readonly text: string; readonly look?: string } | undefined;
  /** What stands at an event of a node. */
  event?(film: Timeline, step: Step): string;
}

/** What a reader may do: lose a message, drag it to a later time, crash a node after any of its effects. */
export type Liberty = "lose" | "delay" | "crash";

interface LanesProps extends StageProps {
  readonly face: LanesStyle;
  readonly may: readonly Liberty[];
}

export interface Pulled {
  readonly arrow: Arrow;
  readonly along: number;
}

export interface Drawing extends LanesProps {
  readonly layout: Layout;
  /** On a narrow screen time goes down, and else to the right. */
  readonly isTall: boolean;
  at(place: Place): Spot;
  /** What led to the event that the reader has chosen. */
  readonly past: ReadonlySet<Mark | Arrow> | undefined;
  choose(mark: Mark): void;
  /** The scene that is told, if the reader steps through the run. */
  readonly scene: Scene | undefined;
  /** The events and losses that come after this scene. */
  readonly ahead: ReadonlySet<Step | Flight>;
  /** The message whose head a reader is dragging, and how far along it is. */
  readonly pulled: Pulled | undefined;
  pull(pulled: Pulled | undefined): void;
}

const [beadPx, lanePx] = [12, 84];
const words = { write: "writes", sync: "syncs", send: "sends" } as const;

/** The whole run at once, or step by step: a lane for each node, and an arrow for each message. */
export function Lanes(props: LanesProps) {
  const { film, face, may } = props;
  const { lanes } = face;
  const [root, width] = useWidth<HTMLDivElement>();
  const isTall = width < 560;
  const [head, foot, side] = isTall ? [30, 16, 30] : [46, 16, 20];
  const gap = isTall ? (width - 2 * side - (face.event ? 50 : 0)) / Math.max(1, lanes.length - 1) : lanePx;
  const layout = useMemo(
    () =>
      layoutOf(
        { ...film.run, flights: film.run.flights.filter((it) => face.message(it)) },
        lanes,
        isTall ? lanes.length * lanePx : width - head - foot,
        may.includes("crash") ? beadPx : 0,
      ),
    [film, lanes, isTall, width],
  );
  const at = ({ along, lane }: Place): Spot => {
    const [x, y] = [head + along, side + lane * gap];
    return isTall ? { x: y, y: x } : { x, y };
  };
  const [chosen, setChosen] = useState<string>();
  const event = layout.marks.find((it) => nameOf(it) === chosen);
  const past = useMemo(() => event && pastOf(layout, event), [layout, event]);
  const choose = (mark: Mark) => setChosen(mark === event ? undefined : nameOf(mark));
  const [pulled, pull] = useState<Pulled>();
  const scenes = useMemo(() => scenesOf(props, layout), [layout]);
  const [wanted, go] = useState<number>();
  // An act may have made the run shorter.
  const told = wanted === undefined ? undefined : Math.min(wanted, scenes.length - 1);
  const [scene, ...later] = told === undefined ? [] : scenes.slice(told);
  const ahead = new Set(later.map(({ about }) => about));
  const isSent = ({ sender }: Arrow) => !sender || !ahead.has(sender.step);
  useEffect(() => {
    root.current?.querySelector(".now")?.scrollIntoView({ block: "nearest", inline: "center" });
  }, [told]);
  const drawing: Drawing = { ...props, layout, isTall, at, past, choose, scene, ahead, pulled, pull };
  const rails = lanes.map((id, lane) => ({
    id,
    start: at({ along: 0, lane }),
    end: at({ along: layout.length, lane }),
    text: "",
  }));
  const labels = useMemo(() => labelsOf([...linesOf(drawing), ...rails]), [layout]);
  const along = head + layout.length + foot;
  const height = isTall ? along : 2 * side + (lanes.length - 1) * gap + (face.event ? 10 : 0);
  return (
    <div>
      <div class="lanes-frame" ref={root}>
        {face.legend && <Legend names={face.legend} />}
        <svg
          class="lanes-figure"
          style={{ minWidth: isTall ? 0 : along }}
          height={height}
          role="group"
          aria-label="What happened; the arrow keys go from one thing to the next"
          {...roving}
        >
          {rails.map(({ id, start: from, end: to }) => (
            <g key={id} class="lane">
              <line x1={from.x} y1={from.y} x2={to.x} y2={to.y} />
              <text class="name" x={isTall ? from.x : 16} y={isTall ? 14 : from.y + 5}>
                {id}
              </text>
            </g>
          ))}
          <Bands {...drawing} />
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
          {props.acts &&
            may.includes("delay") &&
            layout.arrows.map(
              (arrow) => isSent(arrow) && !arrow.flight.isLost && <DragHandle {...drawing} arrow={arrow} />,
            )}
        </svg>
      </div>
      <Stepper scenes={scenes} at={told} go={go} />
    </div>
  );
}

const nameOf = ({ step: { node, kind, count } }: Mark) => `${node} ${kind} ${count}`;

/** What is drawn is told. So is each restart, which may only show as the end of a gap in its lane. */
function scenesOf({ film: { run }, face }: LanesProps, { marks, arrows }: Layout): Scene[] {
  const marked = new Set(marks.map(({ step }) => step));
  return narrate(run, {
    steps: run.steps.filter(
      (it) => marked.has(it) || (it.kind === "restart" && face.lanes.includes(it.node)),
    ),
    flights: arrows.map(({ flight }) => flight),
    labelOf: (flight) => face.message(flight)?.text,
  });
}

function Bands(drawing: Drawing) {
  const { face, layout, at, scene, ahead } = drawing;
  const end = Math.min(layout.length, scene && ahead.size > 0 ? layout.scale.px(scene.ms) : Infinity);
  return (
    <>
      {bandsOf(drawing).map(({ node, fromMs, toMs, look }) => {
        const lane = face.lanes.indexOf(node);
        const [from, to] = [fromMs, toMs].map((ms) =>
          at({ along: Math.max(0, Math.min(end, layout.scale.px(ms))), lane }),
        ) as [Spot, Spot];
        return (
          <line
            key={`${node} ${fromMs}`}
            class={`band ${look}`}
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

/** The face's own bands, and the time in which a node was down. */
function bandsOf({ film, face }: Drawing): Band[] {
  const { steps, endMs } = film.run;
  const down = steps.flatMap((step, i) => {
    if (step.kind !== "crash" || !face.lanes.includes(step.node)) return [];
    const back = steps.find((it, j) => j > i && it.node === step.node && it.kind === "restart");
    return [{ node: step.node, fromMs: step.ms, toMs: back?.ms ?? endMs, look: "down" }];
  });
  return [...(face.bands?.(film) ?? []), ...down];
}

/** An event of a node, and behind it what the node did: it can crash after any of that. */
function Handler({
  film,
  acts,
  face,
  may,
  isTall,
  at,
  past,
  choose,
  scene,
  ahead,
  mark,
}: Drawing & { readonly mark: Mark }) {
  const { step, effects } = mark;
  if (ahead.has(step)) return null;
  const spot = at(mark);
  const halo = scene?.about === step && <circle class="now" cx={spot.x} cy={spot.y} r={12} />;
  const text = face.event?.(film, step);
  const crash = (after: number, what: string) =>
    press(
      `Crash ${step.node} ${what}`,
      may.includes("crash") ? () => acts.decide("crash", step.node, step.count, after) : undefined,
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
            <circle class="hit" cx={x} cy={y} r={beadPx / 2} />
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
        <g class="event" {...press(`Show what led to this event of ${step.node}`, () => choose(mark))}>
          <circle class="hit" cx={spot.x} cy={spot.y} r={effects.length > 0 ? 6 : 12} />
          <circle cx={spot.x} cy={spot.y} r={4} />
        </g>
      )}
      {text && (
        <text
          x={spot.x + (isTall ? 9 : 0)}
          y={spot.y + (isTall ? 4 : 19)}
          style={{ textAnchor: isTall ? "start" : "middle" }}
        >
          {text}
        </text>
      )}
    </g>
  );
}
