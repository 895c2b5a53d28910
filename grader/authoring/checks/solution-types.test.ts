/* `npm run typecheck` resolves #work to the stubs. These tests resolve it to the solutions. */

import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, inject, test } from "vitest";
import { listChapters } from "#engine/course/chapters.ts";
import { exercisePath, projectRoot, solutionPath } from "#engine/course/paths.ts";
import { withTempFolder } from "#engine/course/temp-folder.ts";
import { runProcessSync } from "#support/subprocess.ts";

function expectNoTypeErrors(project: string): void {
  const tsc = join(projectRoot, "node_modules/typescript/bin/tsc");
  const args = [tsc, "-p", project, "--customConditions", "solutions"];
  const { status, stdout } = runProcessSync(process.execPath, args);
  expect({ status, stdout }).toEqual({ status: 0, stdout: "" });
}

test("every solution implements its protocol's Exercise", () =>
  withTempFolder(async (folder) => {
    for (const slug of listChapters(projectRoot)) {
      const text = `import * as work from ${JSON.stringify(solutionPath(projectRoot, slug, "index.ts"))};
        import type { Exercise } from ${JSON.stringify(exercisePath(projectRoot, slug, "protocol.ts"))};
        work satisfies Exercise;`;
      writeFileSync(join(folder, `${slug}.mts`), text);
    }
    const config = { extends: solutionPath(projectRoot, "tsconfig.json"), include: ["*.mts"] };
    writeFileSync(join(folder, "tsconfig.json"), JSON.stringify(config));
    expectNoTypeErrors(folder);
  }));

test.runIf(inject("tier") === "full")("the suites have no type errors with the solutions", () =>
  expectNoTypeErrors(join(projectRoot, "grader")),
);
