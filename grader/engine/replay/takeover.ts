/* Hands a run over to whoever plays the network. Only `takeOverRun` knows which kinds of run there are. */
import { parseExplorationReplay } from "#lib/explore";
import {
  ClusterHarness,
  describeMove,
  listTakeoverFaults,
  type Move,
  type RunDriver,
  type TakeOverOptions,
} from "#lib/harness";
import { parseReplay, type Scenario } from "#lib/nemesis";
import { MisuseError, type Recorder } from "#lib/sim";
import { parseTestReplay } from "../runner/test-replay.ts";
import type { TakeoverPoint } from "./move-replay.ts";
import { findScenario } from "./rerun.ts";

/** The run to take over, and the code that carries on from there. */
export interface TakeoverRequest extends TakeoverPoint {
  readonly slug: string;
  /** The exports of the submission. */
  readonly submission: unknown;
  /** The destination for the whole run's trace, from its start. */
  readonly recorder?: Recorder;
}

/** A run that is waiting for its next move. */
export interface Takeover {
  /** No move that it accepts may give correct code a `failure`, since moves also come from links and saved tests. */
  readonly cluster: RunDriver;
  /** Lists the moves to offer now. */
  listMoves(): Move[];
  /** Sentences for the player about which moves and checks this run has. */
  readonly notes: readonly string[];
  /** Describes the run's setup, whatever the submission. A link that was made for another setup is outdated. */
  readonly setup: string;
  /** Whether the point of takeover counts the steps of a test instead of events. Infinity then stands for the whole test. */
  readonly countsTestSteps?: true;
}

/** A move that was left out, because the run no longer offers it. */
export interface SkippedMove {
  /** Its position among the moves, from 0. */
  readonly index: number;
  /** A sentence that names the move and gives the reason. */
  readonly text: string;
}

const timeSteps: readonly Move[] = [10, 100, 1_000].map((ms) => ({ kind: "advance", ms }));

/**
 * Replays a run up to a point, and returns it with the moves to offer. The chapter's suites must have been loaded.
 *
 * @throws `MisuseError` with the reason, if the run doesn't exist or can't be taken over.
 */
export async function takeOverRun(request: TakeoverRequest): Promise<Takeover> {
  const { slug, submission, ...options } = request;
  if (parseExplorationReplay(options.replay) !== undefined)
    throw new MisuseError(
      "This run is a path that the model checker found, so there is no simulation to carry on.",
    );
  const test = parseTestReplay(options.replay);
  // The browser downloads this only if it is needed.
  if (test) return await (await import("./node-takeover/take-over-test.ts")).takeOverTest(test, request);
  const scenario = await findScenario(parseReplay(options.replay).scenario, slug);
  return takeOverScenario(scenario, submission, options);
}

/** Takes over a run of a cluster. */
export function takeOverScenario(
  scenario: Scenario<unknown>,
  submission: unknown,
  options: TakeOverOptions,
): Takeover {
  const cluster = ClusterHarness.takeOver(scenario, submission, options);
  const { faults, faultsMs, healMs } = scenario;
  return {
    cluster,
    listMoves: () => (cluster.isOver ? [] : [...cluster.listMoves(), ...timeSteps]),
    notes: describeRules(scenario),
    setup: JSON.stringify([faults, faultsMs, healMs, cluster.actors.map(({ name }) => name)]),
  };
}

function describeRules(scenario: Scenario<unknown>): string[] {
  const timers = "Timers fire in the order in which they are due, so only a pause can make one late.";
  const crashes = listTakeoverFaults(scenario).includes("crash")
    ? []
    : [`You can't crash a node, because ${scenario.name} has no random crashes.`];
  const checks = scenario.faults?.length
    ? "Safety is always checked, and costs never are. Liveness is checked " +
      `if your moves end within the first ${scenario.faultsMs} ms, which is the test's fault phase.`
    : "This test follows a script, which carries on with its own requests and faults. " +
      "After this point, the cluster's safety invariants are checked, if it has any, " +
      "but not the outcomes that depend on the script's schedule.";
  return [checks, ...crashes, timers];
}

/** Plays the move that has a position in a list, or else says why it no longer applies. A run that is over ignores it. */
export function playOrSkip(cluster: RunDriver, move: Move, index: number): SkippedMove[] {
  if (cluster.isOver) return [];
  const refusal = cluster.explainRefusal(move);
  if (refusal !== undefined)
    return [{ index, text: `Move ${index + 1} (${describeMove(move)}) no longer applies: ${refusal}.` }];
  cluster.play(move);
  return [];
}

/** Returns the paragraph for a terminal about the timing assumption that ended a run, in a list that is otherwise empty. */
export function describeBrokenAssumption({ brokenAssumption }: RunDriver): string[] {
  if (brokenAssumption === undefined) return [];
  return [
    `These moves broke a timing assumption, so the run stopped without judging your code. ${brokenAssumption}`,
  ];
}
