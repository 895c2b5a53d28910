/*
 * The directed runs of every part. A sweep lists the states in which a server can start and the events that can happen
 * to it there, and each run probes what one combination has done to its vote, log, commit index and configuration. A
 * part repeats the earlier parts' combinations with its own features enabled, since its code can break their guarantees.
 */

import {
  type CrashWorkload,
  checkCrashSweep,
  checkDirectedRuns,
  type DirectedRun,
} from "#engine/testkit/index.ts";
import type { Exercise, RaftMessage } from "#protocol/12-raft";
import { includesFeature, type RaftFeature } from "../model/setup.ts";
import { RaftScene, type RaftSceneOptions } from "./scene.ts";

/** A starting state, or an event that takes no time unless it waits for a timer. */
export interface RaftStep {
  /** Describes the step for a failure message. */
  readonly text: string;
  /** The first feature with which the step is possible. */
  readonly needs?: RaftFeature;
  run(scene: RaftScene): void;
}

export interface RaftSweep {
  readonly starts: readonly RaftStep[];
  readonly events: readonly RaftStep[];
  /** Checks the server's state after one event. */
  probe(scene: RaftScene): void;
}

function select(steps: readonly RaftStep[], through: RaftFeature): RaftStep[] {
  return steps.filter(({ needs = "election" }) => includesFeature(through, needs));
}

function prepare(scene: RaftScene, start: RaftStep): RaftScene {
  start.run(scene);
  scene.pause();
  scene.run.step(`n1 ${start.text}`);
  return scene;
}

function perform(scene: RaftScene, event: RaftStep, prefix = ""): void {
  scene.run.step(`${prefix}it ${event.text}`);
  event.run(scene);
}

/** Returns each pair of a start and an event. With `isNewOnly`, one of the two must need the latest feature. */
function listCases({ starts, events }: RaftSweep, through: RaftFeature, isNewOnly: boolean) {
  return select(starts, through)
    .flatMap((start) => select(events, through).map((event) => ({ start, event })))
    .filter(({ start, event }) => !isNewOnly || start.needs === through || event.needs === through);
}

/** The options of a sweep. */
export interface SweepOptions {
  readonly through: RaftFeature;
  /** Leaves out the cases that an earlier part has covered with the same code. */
  readonly isNewOnly?: boolean;
}

/** Runs each script on a server of its own, which has just started. */
export function checkBasicRuns(
  work: Exercise,
  through: RaftFeature,
  scripts: readonly RaftStep["run"][],
  options: RaftSceneOptions = {},
): void {
  checkDirectedRuns(
    scripts.map((script) => (run) => {
      const scene = new RaftScene(work, through, run, options);
      script(scene);
      scene.awaitReports();
    }),
  );
}

/** Runs every event in every starting state. */
export function checkEvents(
  work: Exercise,
  sweep: RaftSweep,
  { through, isNewOnly = false }: SweepOptions,
): void {
  checkDirectedRuns(
    listCases(sweep, through, isNewOnly).map(({ start, event }) => (run) => {
      const scene = prepare(new RaftScene(work, through, run), start);
      perform(scene, event);
      scene.pause();
      sweep.probe(scene);
    }),
  );
}

/** Runs every ordered pair of events in the same millisecond. The probe follows before any deadline has passed. */
export function checkEventPairs(
  work: Exercise,
  sweep: RaftSweep,
  { through, isNewOnly = false }: SweepOptions,
): void {
  const runs = listCases(sweep, through, false).flatMap(({ start, event: first }) =>
    select(sweep.events, through)
      .filter((second) => !isNewOnly || [start, first, second].some(({ needs }) => needs === through))
      .map(
        (second): DirectedRun =>
          (run) => {
            const scene = prepare(new RaftScene(work, through, run), start);
            perform(scene, first);
            perform(scene, second, "in the same millisecond, ");
            scene.node.settle();
            sweep.probe(scene);
          },
      ),
  );
  checkDirectedRuns(runs);
}

/** Crashes the server after every event in every starting state, and at each point of the event's writes. */
export function checkCrashes(
  work: Exercise,
  sweep: RaftSweep,
  { through, isNewOnly = false }: SweepOptions,
): void {
  const workloads = listCases(sweep, through, isNewOnly).map(
    ({ start, event }): CrashWorkload<RaftMessage, RaftScene> => ({
      setUp: (scene) => prepare(scene, start),
      run: (scene) => perform(scene, event),
      query: (scene) => scene.query(),
      finish(scene) {
        scene.pause();
        sweep.probe(scene);
      },
    }),
  );
  checkCrashSweep((_random, _node, run) => new RaftScene(work, through, run), ...workloads);
}
