/* Takes over a run of a test of one node. Its point of takeover counts the test's steps, which don't depend on the code. */

import type { TestReplay } from "#engine/runner/test-replay.ts";
import { redirectConsole } from "#engine/runner/worker/console.ts";
import type { GeneratedCheck } from "#engine/testkit/generated.ts";
import { MisuseError, type Recorder } from "#lib/sim";
import { Trace } from "#lib/trace";
import { loadChecks } from "../generated-run.ts";
import type { TakeoverPoint } from "../move-replay.ts";
import type { NodeGame } from "./node-game.ts";
import { NodeRunDriver, noModelRefusal } from "./node-run-driver.ts";
import { parsePinnedRun } from "./pinned-run.ts";

interface TestRequest extends TakeoverPoint {
  readonly slug: string;
  readonly submission: unknown;
  readonly recorder?: Recorder;
}

/** The check that was loaded last. Loading runs the test's scripted parts, which an undo shouldn't wait for. */
let loaded:
  | { readonly submission: unknown; readonly replay: string; readonly check: GeneratedCheck }
  | undefined;

/**
 * Replays a pinned run of a test up to a step, and returns it with the moves to offer.
 *
 * @throws `MisuseError` with the reason, if the run doesn't exist or can't be taken over.
 */
export async function takeOverTest(test: TestReplay, request: TestRequest) {
  const { replay, slug, submission, eventCount, recorder } = request;
  const pinned = parsePinnedRun(replay);
  if (!pinned || test.run === undefined) throw new MisuseError(noModelRefusal);
  if (!loaded || loaded.submission !== submission || loaded.replay !== replay)
    loaded = { submission, replay, check: await loadCheck(test, slug, pinned.check) };
  const trace = recorder instanceof Trace ? recorder : new Trace();
  const cluster = new NodeRunDriver(loaded.check, pinned.source, eventCount, trace);
  const { self, peers, events } = cluster.game.model;
  return {
    cluster,
    listMoves: () => cluster.listMoves(),
    notes: describeRules(cluster.game),
    setup: JSON.stringify([self, peers, Object.keys(events)]),
    countsTestSteps: true as const,
  };
}

async function loadCheck(test: TestReplay, slug: string, index: number): Promise<GeneratedCheck> {
  const stopMuting = redirectConsole(() => {});
  const checks = await loadChecks(test, slug).finally(stopMuting);
  const check = checks[index];
  if (check) return check;
  throw new MisuseError(
    `This test of ${test.part} no longer reaches the run in which these moves were played.`,
  );
}

function describeRules({ model: { self }, allows, delaysMessages }: NodeGame): string[] {
  const crashes = `${self} starts again at once after a crash, which loses its unsynced writes, or a restart, which keeps them.`;
  return [
    `Only ${self} runs your code. You play everyone else, and are offered only the messages and faults that this test allows.`,
    "Its rules are checked after every move, and its deadlines whenever time passes.",
    allows.crash ? crashes : `You can't crash ${self}, because this test has no crashes.`,
    ...(delaysMessages ? [] : ["This test delays no messages, so they all arrive when time passes."]),
  ];
}
