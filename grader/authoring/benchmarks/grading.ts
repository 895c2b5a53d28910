import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { listChapters } from "#engine/course/chapters.ts";
import { folders, projectRoot } from "#engine/course/paths.ts";
import { type BenchmarkResult, SideBySideResult } from "./result.ts";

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

/** Compares grading unchanged code with running all of its tests. */
export async function* benchmarkRegrading(): AsyncGenerator<BenchmarkResult> {
  const env = { ...process.env, WORKBOOK_STATELESS: "" };
  yield await SideBySideResult.measure({
    name: "regrading: an unchanged chapter",
    input: "solutions/12-raft",
    unit: "s of CPU time",
    data: [join(projectRoot, folders.grader, "cli.mjs"), "grade", "12", "--against=solutions"],
    ours: [] as string[],
    baseline: { name: "--fresh", implementation: ["--fresh"] },
    measure: (flags, command) => measureCpuSeconds([...command, ...flags], env, 2),
  });
}

/** Returns the CPU time of a Node process and its children. It takes the best of several, as the first may fill caches. */
function measureCpuSeconds(command: readonly string[], env = process.env, repetitions = 3): number {
  const times = Array.from({ length: repetitions }, () => {
    const script = '"$@" > /dev/null 2>&1; times';
    const { stdout } = spawnSync("sh", ["-c", script, "sh", process.execPath, ...command], {
      cwd: projectRoot,
      env,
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
