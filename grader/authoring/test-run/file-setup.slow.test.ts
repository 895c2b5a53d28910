import { symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { projectRoot } from "#engine/course/paths.ts";
import { runProcess } from "#support/subprocess.ts";
import { createTestFolder } from "#support/test-folder.ts";

const quotePath = (path: string) => JSON.stringify(join(projectRoot, path));

const config = `
  import { BaseSequencer } from "vitest/node";
  class InOrder extends BaseSequencer {
    sort = async (files) => files.toSorted((a, b) => (a.moduleId < b.moduleId ? -1 : 1));
  }
  export default {
    cacheDir: "cache",
    test: {
      isolate: false,
      maxWorkers: 1,
      sequence: { sequencer: InOrder },
      provide: { baseSeed: 0, sharedFolder: import.meta.dirname },
      setupFiles: ${quotePath("grader/vitest-file-setup.ts")},
    },
  };`;

/** Runs test files one after another in one process, and returns the status of each. */
async function runInOneProcess(bodies: readonly string[]): Promise<string[]> {
  const folder = createTestFolder();
  symlinkSync(join(projectRoot, "node_modules"), join(folder, "node_modules"), "junction");
  writeFileSync(join(folder, "vitest.config.mjs"), config);
  writeFileSync(join(folder, "source.mjs"), 'export const value = "real";');
  writeFileSync(join(folder, "user.mjs"), 'import { value } from "./source.mjs"; export const seen = value;');
  for (const [index, body] of bodies.entries())
    writeFileSync(join(folder, `${index}.test.mjs`), `import { expect, test, vi } from "vitest";\n${body}`);
  const args = [join(projectRoot, "node_modules/vitest/vitest.mjs"), "run", "--reporter=tap-flat"];
  const { stdout } = await runProcess(process.execPath, args, { cwd: folder });
  return stdout.match(/^(not )?ok\b/gm) ?? [];
}

test("a test file doesn't see what an earlier one printed, or how it shared modules", async () => {
  const body = `
    import { hasPrinted, submissionConsole } from ${quotePath("grader/engine/runner/worker/console.ts")};
    import { isStateless, resetSharing } from ${quotePath("grader/engine/runner/worker/sharing.ts")};
    test("starts clean", () => {
      expect([hasPrinted(), isStateless()]).toEqual([false, false]);
      submissionConsole.log("left over");
      resetSharing("instance");
    });`;
  expect(await runInOneProcess([body, body])).toEqual(["ok", "ok"]);
});

test("a mock applies to its own file, and to no other, whatever ran before", async () => {
  const expectValue = (value: string) =>
    `import { seen } from "./user.mjs";\ntest("sees", () => expect(seen).toBe("${value}"));`;
  const mocking = `  vi.mock("./source.mjs", () => ({ value: "mock" }));\n${expectValue("mock")}`;
  expect(await runInOneProcess([mocking, expectValue("real"), mocking])).toEqual(["ok", "ok", "ok"]);
});
