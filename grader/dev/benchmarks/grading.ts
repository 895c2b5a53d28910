import { spawnSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { join } from "node:path";
import { listChapters } from "../../course/chapters.ts";
import { projectRoot } from "../../course/paths.ts";
import { withTempFolder } from "../../runner/load-in-process.ts";
import type { Row } from "./result.ts";

/** What a learner waits for: the processor time of a whole verdict, beside that of the smallest run of vitest, with one file and one test. */
export async function* verdictRows(): AsyncGenerator<Row> {
  const vitest = join(createRequire(import.meta.url).resolve("vitest/package.json"), "../vitest.mjs");
  const smallest = await withTempFolder(async (folder) => {
    writeFileSync(join(folder, "one.test.js"), 'import { test } from "vitest";\ntest("one", () => {});\n');
    return processorSeconds([vitest, "run", "--root", folder]);
  });
  const baseline = { value: smallest, source: "the smallest run of vitest, just before" };
  for (const slug of listChapters(projectRoot)) {
    for (const against of ["exercises", "solutions"]) {
      const command = [join(projectRoot, "grader/cli.mjs"), "grade", slug, "--against", against];
      const value = processorSeconds(command);
      yield { name: `a verdict on ${against}/${slug}`, value, unit: "s of processor time", baseline };
    }
  }
}

/** What Node and all its children use for a command, at its best of three: the first run may have to build something. */
function processorSeconds(command: readonly string[]): number {
  const times = [1, 2, 3].map(() => {
    const script = '"$@" > /dev/null 2>&1; times';
    const { stdout } = spawnSync("sh", ["-c", script, "sh", process.execPath, ...command], {
      cwd: projectRoot,
      encoding: "utf8",
    });
    // The shell's own times come first, then those of its children: "0m1.250s 0m0.180s".
    const children = stdout.trim().split("\n").at(-1) ?? "";
    return [...children.matchAll(/(\d+)m([\d.]+)s/g)].reduce(
      (sum, [, minutes, seconds]) => sum + Number(minutes) * 60 + Number(seconds),
      0,
    );
  });
  return Math.min(...times);
}
