import type { ComponentType } from "preact";
import type { InjectedFault } from "#lib/nemesis";
import { Lanes, type LanesStyle, type Liberty } from "./lanes.tsx";
import { Logs, type LogsStyle } from "./logs.tsx";
import { Player, PlayerSteps } from "./player.tsx";
import type { Playhead } from "./playhead.ts";
import { OnTheWay, Ring, type RingStyle } from "./ring.tsx";
import type { Timeline } from "./timeline.ts";
import type { Run } from "./worker-protocol.ts";

/** What a reader changes in a run. The run is made again each time, so all of it can be undone. */
export interface RunEdits {
  /** Begins a `cut` or a `stop` at the moment that is shown, or ends it if it goes on. */
  toggle(kind: "cut" | "stop", entity: string): void;
  /** Decides about one message or handler, as a replay string says it; undefined takes that back. */
  decide(kind: string, entity: string, count: number, value: number | undefined): void;
}

export interface StageProps {
  readonly film: Timeline;
  readonly playhead: Playhead;
  /** How much of the run is shown, even if a broken claim ended it before. */
  readonly untilMs: number;
  readonly acts: RunEdits;
}

/** A way to draw a run. */
export interface Stage {
  readonly View: ComponentType<StageProps>;
  /** What one click changes in this run, which is shown from `fromMs` on. A book without code has a recording of each. */
  acts(run: Run, fromMs: number): readonly InjectedFault[];
}

/** Draws the whole run at once, with a lane for each node. A reader may do these things to it. */
export function onLanes(face: LanesStyle, may: readonly Liberty[]): Stage {
  return {
    View: (props) => <Lanes {...props} face={face} may={may} />,
    acts({ flights, steps }) {
      const shown = flights.filter(
        (it) => face.lanes.includes(it.from) && face.lanes.includes(it.to) && face.message(it),
      );
      const messages = shown.flatMap(({ from, to, count }) => {
        const message = { entity: `${from}>${to}`, count };
        const lost = may.includes("lose") ? [{ kind: "drop", ...message, value: 1 }] : [];
        const late = may.includes("delay") ? [10, 20, 30, 40, 50, 60, 80, 100] : [];
        return [...lost, ...late.map((value) => ({ kind: "delay", ...message, value }))];
      });
      const crashes = may.includes("crash") ? steps.filter(({ node }) => face.lanes.includes(node)) : [];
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
export function onRing(
  face: RingStyle,
  click: "stop" | "cut",
  look: (film: Timeline, node: string, ms: number) => string,
): Stage {
  return {
    View: (props) => (
      <>
        <Ring {...props} face={face} click={click} />
        <OnTheWay {...props} />
        <Player {...props} look={look} />
        <PlayerSteps {...props} />
      </>
    ),
    acts: ({ nodes, endMs }, fromMs) =>
      nodes.map((entity) => ({ kind: click, entity, count: fromMs, value: endMs - fromMs })),
  };
}

/** Plays the run as it can be seen in the logs. */
export function asLogs(face: LogsStyle, look: (film: Timeline, node: string, ms: number) => string): Stage {
  return {
    View: (props) => (
      <>
        <Logs {...props} face={face} />
        <Player {...props} look={look} />
        <PlayerSteps {...props} />
      </>
    ),
    acts: () => [],
  };
}
