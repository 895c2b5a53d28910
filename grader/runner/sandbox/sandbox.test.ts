import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, test } from "vitest";
import { Grader } from "../grader.ts";
import { WorkerPool } from "../worker-pool.ts";
import { checkSandboxSupport, createSandboxCommand } from "./launch.ts";

const root = join(import.meta.dirname, "../fixture");
const solution = join(root, "solutions/90-counter");
const folder = mkdtempSync(join(tmpdir(), "workbook-"));
afterAll(() => rmSync(folder, { recursive: true }));

const lacks = checkSandboxSupport();
if (lacks) console.log(`The sandbox was skipped: ${lacks}`);

test.skipIf(lacks !== undefined)("work in a sandbox gets the verdict that it gets at home", async () => {
  const host = await WorkerPool.open(root, { sandbox: await createSandboxCommand() });
  const [home, away] = [await Grader.open({ root }), await Grader.open({ root, pool: host })];
  writeFileSync(
    join(folder, "add.ts"),
    [
      'console.log("here", { a: 1 });',
      "export function add(a: number, b: number): number {",
      '  if (a !== 2) throw new RangeError("too hard");',
      "  return a + b + 1;",
      "}",
      "export function words(): unknown { return new Map([[1, undefined]]); }",
      "",
    ].join("\n"),
  );
  try {
    const options = { chapter: "90-counter", overlay: [folder, solution] };
    expect(await away.grade(options)).toEqual(await home.grade(options));
  } finally {
    await Promise.all([home.close(), away.close()]);
  }
});
