import { spawn } from "node:child_process";
import { appendFileSync, cpSync } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { projectRoot, solutionPath } from "../../course/paths.ts";
import { withTempFolder } from "../../runner/load-in-process.ts";
import type { Row } from "./result.ts";

/** A part whose own tests take next to no time, so that the rest is what watch mode adds. */
const [slug, part, file] = ["11-paxos", "11.2", "acceptor.ts"];

/** What a learner waits for in watch mode. */
export async function* watchRows(): AsyncGenerator<Row> {
  yield {
    name: `watch: from a save to the verdict on ${part}, the median of five (less is better)`,
    value: (await withTempFolder(timesAfterSaves)).sort((a, b) => a - b)[2] as number,
    unit: "ms",
    baseline: { value: 300, source: "the most that a learner should wait" },
  };
}

async function timesAfterSaves(folder: string): Promise<number[]> {
  cpSync(solutionPath(projectRoot, slug), join(folder, slug), { recursive: true });
  const args = ["grader/cli.mjs", "grade", part, "--against", folder, "--watch"];
  const grader = spawn(process.execPath, args, { cwd: projectRoot, stdio: ["ignore", "pipe", "inherit"] });
  const times: number[] = [];
  let savedMs: number | undefined;
  for await (const line of createInterface(grader.stdout)) {
    if (!line.includes("waiting for a save")) continue;
    if (savedMs !== undefined) times.push(performance.now() - savedMs);
    if (times.length === 5) break;
    savedMs = performance.now();
    appendFileSync(join(folder, slug, file), "\n");
  }
  grader.kill();
  return times;
}
