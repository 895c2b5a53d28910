import { type ChapterTarget, getSuiteMode, UsageError } from "../../course/chapters.ts";
import { Grader } from "../../runner/grader.ts";
import { VitestPool } from "../../runner/vitest-pool.ts";
import { onTerminationSignal } from "../on-signal.ts";
import { type GradeRequest, gradeAll } from "./run.ts";

/** Grades once and leaves vitest's page open until Ctrl-C. */
export async function serveUi(request: GradeRequest, target: ChapterTarget): Promise<number> {
  if (getSuiteMode(request.root, target.slug) !== "open")
    throw new UsageError("--ui shows the suites, and this handout has them sealed: use --watch.");
  const host = await VitestPool.open(request.root, { ui: true });
  const grader = await Grader.open({ root: request.root, pool: host });
  onTerminationSignal(() => grader.killWorkers());
  await gradeAll(grader, { ...request, targets: [target] });
  console.log(`\nvitest's page is at ${host.address}; Ctrl-C ends it.`);
  return await new Promise(() => {
    // Until a signal ends the process: the server keeps it alive.
  });
}
