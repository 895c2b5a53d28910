import { projectRoot, solutionPath } from "../../course/paths.ts";
import { Grader } from "../../runner/grader.ts";
import { checkSandboxSupport, createSandboxCommand } from "../../runner/sandbox/launch.ts";
import { type SandboxCommand, SandboxProcess } from "../../runner/worker/sandbox-pool.ts";
import { WorkerPool, type WorkerPoolOptions } from "../../runner/worker-pool.ts";
import { firstFailure } from "../check-variant.ts";
import { best, type Row } from "./result.ts";

/** The chapter with the most events, each of which has to cross into a sandbox and back. */
const chapter = "12-raft";

/** What an instructor pays for sandboxes. */
export async function* sandboxRows(): AsyncGenerator<Row> {
  const lacks = checkSandboxSupport();
  if (lacks !== undefined) {
    console.error(`sandbox: no figures: ${lacks}`);
    return;
  }
  const launch = await createSandboxCommand();
  yield {
    name: "sandbox: from its start to its first answer (less is better)",
    value: best(10, () => startAndAsk(launch)) * 1_000,
    unit: "ms",
    baseline: { value: 100, source: "the most that it should take" },
  };
  // The first verdict may have to build something.
  const atHome = Math.min(await verdictSeconds({}), await verdictSeconds({}));
  yield {
    name: `sandbox: a verdict on solutions/${chapter} (less is better)`,
    value: await verdictSeconds({ sandbox: launch }),
    unit: "s",
    baseline: { value: atHome, source: "the same verdict without sandboxes, just before" },
  };
}

function startAndAsk(launch: SandboxCommand): void {
  const life = new SandboxProcess(launch);
  life.ask({ ask: "place", to: "n1" });
  life.end();
}

async function verdictSeconds(options: WorkerPoolOptions): Promise<number> {
  const begun = performance.now();
  const grader = await Grader.open({ pool: await WorkerPool.open(projectRoot, options) });
  try {
    const lost = firstFailure(await grader.grade({ chapter, overlay: [solutionPath(projectRoot, chapter)] }));
    if (lost) throw new Error(`The solution lost "${lost.lostTest}": ${lost.message}`);
    return (performance.now() - begun) / 1_000;
  } finally {
    await grader.close();
  }
}
