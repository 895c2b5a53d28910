import type { Doing } from "../node-runtime.ts";
import type { Servers } from "../postgres/servers.ts";
import { TwoPhaseHarness } from "../postgres/two-phase-commit/harness.ts";
import type { NewCoordinator } from "../postgres/two-phase-commit/load-coordinator.ts";
import type { RealScenario } from "../postgres/two-phase-commit/scenario.ts";
import { scenes } from "../postgres/two-phase-commit/scenarios.ts";
import { Broken, type SceneResult } from "./result.ts";

/** Plays the scenes one after another. What is not written yet is told once. */
export async function* playAll(
  servers: Servers,
  newCoordinator: NewCoordinator,
  doing?: Doing,
): AsyncGenerator<SceneResult> {
  let isPatient = true;
  for (const scene of scenes) {
    const { voteMs } = scene;
    const result = await play(
      scene,
      new TwoPhaseHarness({ servers, newCoordinator, doing, isPatient, voteMs }),
    );
    yield result;
    if (result.status === "not-started") return;
    if (result.isLate) isPatient = false;
  }
}

/** One scene, from empty tables to empty tables. */
export async function play(scene: RealScenario, rig: TwoPhaseHarness): Promise<SceneResult> {
  const { title, killsServer } = scene;
  const result = (status: SceneResult["status"], sentence: string, isLate = false): SceneResult => {
    const { story, disk } = rig;
    return { title, status, sentence, isLate, story: story.lines, syncCount: disk.syncCount };
  };
  if (killsServer && !rig.servers.killer) {
    return result("skipped", "these servers are yours, and are not killed.");
  }
  try {
    await rig.open();
    return result("passed", await scene.play(rig));
  } catch (error) {
    if (!(error instanceof Broken)) throw error;
    return result(error.kind === "todo" ? "not-started" : "failed", error.message, error.kind === "late");
  } finally {
    await rig.close();
  }
}
