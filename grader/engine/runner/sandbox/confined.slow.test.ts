import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { createTestFolder } from "#support/test-folder.ts";
import { type ConfinedRun, runConfined } from "./confined.ts";
import { checkSandboxSupport } from "./launch.ts";

const unsupportedReason = process.env.CI ? undefined : checkSandboxSupport();
if (unsupportedReason) console.log(`Skipped the tests of confined programs: ${unsupportedReason}`);

describe.skipIf(unsupportedReason !== undefined)("a confined program", () => {
  const folder = createTestFolder();
  const run = (code: string, options: Partial<ConfinedRun> = {}) => {
    writeFileSync(join(folder, "main.cjs"), `const fs = require("node:fs"); ${code}`);
    return runConfined({ program: join(folder, "main.cjs"), input: "", ...options });
  };

  test("can read only its mounts, can't write, and starts processes only if it has a tool", async () => {
    const attempts = [
      'fs.readFileSync("/in/main.cjs")',
      `fs.readFileSync(${JSON.stringify(join(folder, "main.cjs"))})`,
      'fs.writeFileSync("/in/new", "")',
      'require("node:child_process").execFileSync("/bin/node", ["--version"])',
    ];
    const code = attempts
      .map((attempt) => `try { ${attempt}; console.log("yes") } catch { console.log("no") }`)
      .join(";");
    const mounts = { "/in": folder };
    expect(await run(code, { mounts })).toEqual({ output: "yes\nno\nno\nno\n" });
    expect(await run(code, { mounts, tools: ["git"] })).toEqual({ output: "yes\nno\nno\nyes\n" });
  });

  test("is run again if it is killed, and has crashed only after the third time", async () => {
    const kills: boolean[] = [];
    // A program that has a tool may send signals.
    const options = { tools: ["git"], onKilled: (isLast: boolean) => kills.push(isLast) };
    expect(await run('process.kill(process.pid, "SIGKILL");', options)).toMatchObject({ failure: "crash" });
    expect(kills).toEqual([false, false, true]);
  });

  test.each([
    ["time", "for (;;);", { cpuSeconds: 1 }],
    ["time", "setInterval(() => {}, 1000);", { wallSeconds: 2 }],
    ["memory", "Buffer.alloc(1.5e9);", {}],
    ["output", "console.log('x'.repeat(2000));", { outputBytes: 1000 }],
    ["crash", "process.exit(3);", {}],
  ])("fails with %s after %s", async (failure, code, limits) => {
    expect(await run(code, { limits })).toMatchObject({ failure });
  });
});
