import { suitesOf, type Target, Usage } from "../../course/chapters.ts";
import { Grader } from "../../runner/grader.ts";
import { VitestHost } from "../../runner/vitest-pool.ts";
import { endWith } from "../on-signal.ts";
import { type GradeRequest, gradeAll } from "./run.ts";

/** Grades once and leaves vitest's page open until Ctrl-C. */
export async function serveUi(request: GradeRequest, target: Target): Promise<number> {
  if (suitesOf(request.root, target.slug) !== "open")
    throw new Usage("--ui shows the suites, and this handout has them sealed: use --watch.");
  const host = await VitestHost.open(request.root, { ui: true });
  const grader = await Grader.open({ root: request.root, host });
  endWith(() => grader.abandon());
  await gradeAll(grader, { ...request, targets: [target] });
  console.log(`\nvitest's page is at ${host.address}; Ctrl-C ends it.`);
  return await new Promise(() => {
    // Until a signal ends the process: the server keeps it alive.
  });
}
