/* Grades variations of a correct server, which must not be able to tell what its nodes share. */

import { cpSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, describe, expect, test } from "vitest";
import { projectRoot, solutionPath } from "#engine/course/paths.ts";
import { createTestFolder } from "#support/test-folder.ts";
import { Grader } from "../grader.ts";
import { checkSandboxSupport, createSandboxCommand } from "../sandbox/launch.ts";
import { deriveSeedKey } from "../seed-key.ts";
import { WorkerPool } from "../worker-pool.ts";

const chapter = "01-first-node";
const folder = createTestFolder();
cpSync(solutionPath(projectRoot, chapter), folder, { recursive: true });
const original = readFileSync(join(folder, "server.ts"), "utf8");

/** Each has a module's declarations, and an expression that is true when a node is created. */
const variations = [
  ["const box = { n: 0 }; const open = () => box;", "++open().n === 1"],
  ["const list = [[0]]; const open = () => list;", "open()[0]?.push(1) === 2"],
  ["const box = { n: 0 }; function f(b = box) { try { b.n++; } catch {} return b.n; }", "f() === 1"],
  [
    "const box = { a: [] as number[] }; function f(b = box) { const n = b.a.push(1); if (n > 1) b.a.length = 0; return n; }",
    "f() === 1",
  ],
  ['import { Trace } from "#lib/trace";', "Boolean(new Trace())"],
  ["const open = (): any => open;", "(open().n = (open().n ?? 0) + 1) === 1"],
  ["class A { f() {} g() { this.f = this.f.bind(this); return true; } }", "new A().g()"],
  ["function f(): any { try { return f(); } catch (error) { return error; } }", "f() instanceof RangeError"],
  ["function f() { try { throw 1; } finally { return 2; } }", "f() === 2"],
  ["", "ArrayBuffer.isView(structuredClone(new Float64Array(1)))"],
];

const hosts = checkSandboxSupport() === undefined ? ["at home", "in a sandbox"] : ["at home"];

describe.each(hosts)("%s", async (host) => {
  const options = host === "at home" ? {} : { sandbox: await createSandboxCommand() };
  let grader: Grader | undefined;
  afterAll(() => grader?.close());

  async function grade(declarations: string, condition: string, seeds = {}) {
    const text = original.replace(
      /^export class .*\{$/m,
      `$& readonly checked = (${condition}) || todo("01.1");`,
    );
    writeFileSync(
      join(folder, "server.ts"),
      `import { todo } from "#lib/exercise";\n${text}\n${declarations}`,
    );
    grader ??= await Grader.open({ pool: await WorkerPool.open(projectRoot, options) });
    return (await grader.grade({ chapter, overlay: [folder], parts: ["01.1"], runs: 1, ...seeds })).parts[0];
  }

  test.each(variations)("each node behaves as if it were alone: %s %s", async (declarations, condition) => {
    expect((await grade(declarations, condition))?.status).toBe("passed");
  });

  test("the first lines of output are shown, except from a sandbox's graded runs", async () => {
    const print = 'console.log("%d of", 1, [2]) === undefined';
    expect((await grade("", print))?.output).toEqual(Array(12).fill("1 of [ 2 ]"));
    const graded = await grade("", print, { seedKey: deriveSeedKey("a secret", chapter) });
    expect([graded?.status, graded?.output.length]).toEqual(["passed", host === "at home" ? 12 : 0]);
  });
});
