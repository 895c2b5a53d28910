import type { ComponentType } from "preact";
import type { InjectedFault } from "#lib/nemesis";
import { InFlightSummary, Ring, type RingStyle } from "./circle-view.tsx";
import { type AllowedEdit, Lanes, type LanesStyle } from "./lanes.tsx";
import { Logs, type LogsStyle } from "./logs.tsx";
import { PlayerSteps, TimelinePlayer } from "./player.tsx";
import type { Playhead } from "./playhead.ts";
import type { Timeline } from "./timeline.ts";
import type { RecordedRun } from "./worker-protocol.ts";

/** These operations let the reader edit a run's faults. Each edit reruns the simulation from the start. */
export interface RunEdits {
  /** Starts a `cut` or `stop` fault at the playhead's time, or ends the fault if it is already active. */
  toggle(kind: "cut" | "stop", entity: string): void;
  /**
   * Sets the fault for one message or handler, using the fields of a replay string. An undefined value removes the
   * fault.
   */
  decide(kind: string, entity: string, count: number, value: number | undefined): void;
}

export interface RunViewProps {
  readonly timeline: Timeline;
  readonly playhead: Playhead;
  /** The time axis extends to this time, even if an invariant violation ends the run earlier. */
  readonly untilMs: number;
  readonly edits: RunEdits;
}

/** A run view renders a recorded run and lists the edits that it offers. */
export interface RunView {
  readonly View: ComponentType<RunViewProps>;
  /**
   * Lists the faults that a single edit can inject into a run shown from `fromMs` onward. The resulting runs are
   * prerecorded for builds of the book that can't run the simulation.
   */
  listEdits(run: RecordedRun, fromMs: number): readonly InjectedFault[];
}

/**
 * Creates a view that draws the whole run with one lane per node, and lets the reader inject the faults in
 * `allowedEdits`.
 */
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

/**
 * Creates a view that animates the run with the nodes in a circle. Clicking a node stops or isolates it, depending on
 * `click`. `className` determines the node's color in the timeline below.
 */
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

/** Creates a view that animates the servers' logs over the course of the run. */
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
