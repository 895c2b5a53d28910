import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { listChapters } from "../../course/chapters.ts";
import { folders, projectRoot } from "../../course/paths.ts";
import type { BenchmarkResult } from "./result.ts";

/** Measures the CPU time of `npm run grade` for every chapter, on both the stubs and the solutions. */
export function* benchmarkGrading(): Generator<BenchmarkResult> {
  for (const slug of listChapters(projectRoot)) {
    for (const folder of [folders.exercises, folders.solutions]) {
      const value = measureCpuSeconds([
        join(projectRoot, folders.grader, "cli.mjs"),
        "grade",
        slug,
        "--against",
        folder,
      ]);
      yield { name: "grading: one chapter", input: `${folder}/${slug}`, value, unit: "s of CPU time" };
    }
  }
}

/**
 * Returns the CPU time of a Node process and its children. It takes the best of three, as the first may fill caches.
 */
function measureCpuSeconds(command: readonly string[]): number {
  const times = [1, 2, 3].map(() => {
    const script = '"$@" > /dev/null 2>&1; times';
    const { stdout } = spawnSync("sh", ["-c", script, "sh", process.execPath, ...command], {
      cwd: projectRoot,
      encoding: "utf8",
    });
    // `times` prints the shell's own user and system time, then a line for its children, such as "0m1.250s 0m0.180s".
    const children = stdout.trim().split("\n").at(-1) ?? "";
    return [...children.matchAll(/(\d+)m([\d.]+)s/g)].reduce(
      (sum, [, minutes, seconds]) => sum + Number(minutes) * 60 + Number(seconds),
      0,
    );
  });
  return Math.min(...times);
}
