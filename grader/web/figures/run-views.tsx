import type { ComponentType } from "preact";
import type { InjectedFault } from "#lib/nemesis";
import { type AllowedEdit, Lanes, type LanesStyle } from "./lanes.tsx";
import { Logs, type LogsStyle } from "./logs.tsx";
import { PlayerSteps, TimelinePlayer } from "./player.tsx";
import type { Playhead } from "./playhead.ts";
import { InFlightSummary, Ring, type RingStyle } from "./ring.tsx";
import type { Timeline } from "./timeline.ts";
import type { RecordedRun } from "./worker-protocol.ts";

/** The ways in which a reader can edit a run's faults. Each edit reruns the simulation from the start. */
export interface RunEdits {
  /** Begins a `cut` or a `stop` at the moment that is shown, or ends it if it goes on. */
  toggle(kind: "cut" | "stop", entity: string): void;
  /** Decides about one message or handler, as a replay string says it; undefined takes that back. */
  decide(kind: string, entity: string, count: number, value: number | undefined): void;
}

export interface RunViewProps {
  readonly timeline: Timeline;
  readonly playhead: Playhead;
  /** The length of the time axis, even if an invariant violation ends the run earlier. */
  readonly untilMs: number;
  readonly edits: RunEdits;
}

/** A way to draw a run. */
export interface RunView {
  readonly View: ComponentType<RunViewProps>;
  /** What one click changes in this run, which is shown from `fromMs` on. A book without code has a recording of each. */
  listEdits(run: RecordedRun, fromMs: number): readonly InjectedFault[];
}

/** Draws the whole run at once, with a lane for each node. A reader may do these things to it. */
export function createLanesView(style: LanesStyle, allowedEdits: readonly AllowedEdit[]): RunView {
  return {
    View: (props) => <Lanes {...props} style={style} allowedEdits={allowedEdits} />,
    listEdits({ flights, steps }) {
      const shown = flights.filter(
        (flight) =>
          style.lanes.includes(flight.from) && style.lanes.includes(flight.to) && style.message(flight),
      );
      const messages = shown.flatMap(({ from, to, count }) => {
        const message = { entity: `${from}>${to}`, count };
        const lost = allowedEdits.includes("lose") ? [{ kind: "drop", ...message, value: 1 }] : [];
        const late = allowedEdits.includes("delay") ? [10, 20, 30, 40, 50, 60, 80, 100] : [];
        return [...lost, ...late.map((value) => ({ kind: "delay", ...message, value }))];
      });
      const crashes = allowedEdits.includes("crash")
        ? steps.filter(({ node }) => style.lanes.includes(node))
        : [];
      return [
        ...messages,
        ...crashes.flatMap(({ node: entity, count, effects }) =>
          effects.map((_, i) => ({ kind: "crash", entity, count, value: i + 1 })),
        ),
      ];
    },
  };
}

/** Plays the run on a ring. A click on a node stops it or cuts it off, and `look` gives its color in the strip below. */
export function createRingView(
  style: RingStyle,
  click: "stop" | "cut",
  className: (timeline: Timeline, node: string, ms: number) => string,
): RunView {
  return {
    View: (props) => (
      <>
        <Ring {...props} style={style} click={click} />
        <InFlightSummary {...props} />
        <TimelinePlayer {...props} className={className} />
        <PlayerSteps {...props} />
      </>
    ),
    listEdits: ({ nodes, endMs }, fromMs) =>
      nodes.map((entity) => ({ kind: click, entity, count: fromMs, value: endMs - fromMs })),
  };
}

/** Plays the run as it can be seen in the logs. */
export function createLogsView(
  style: LogsStyle,
  className: (timeline: Timeline, node: string, ms: number) => string,
): RunView {
  return {
    View: (props) => (
      <>
        <Logs {...props} style={style} />
        <TimelinePlayer {...props} className={className} />
        <PlayerSteps {...props} />
      </>
    ),
    listEdits: () => [],
  };
}
