import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, test } from "vitest";
import { Grader } from "../grader.ts";
import { WorkerPool } from "../worker-pool.ts";
import { launchOf, missing } from "./launch.ts";

const root = join(import.meta.dirname, "../runner/fixture");
const solution = join(root, "solutions/90-counter");
const folder = mkdtempSync(join(tmpdir(), "workbook-"));
afterAll(() => rmSync(folder, { recursive: true }));

const lacks = missing();
if (lacks) console.log(`The sandbox was skipped: ${lacks}`);

test.skipIf(lacks !== undefined)("work in a sandbox gets the verdict that it gets at home", async () => {
  const host = await WorkerPool.open(root, { launch: await launchOf() });
  const [home, away] = [await Grader.open({ root }), await Grader.open({ root, host })];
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
    const options = { chapter: "90-counter", layers: [folder, solution] };
    expect(await away.grade(options)).toEqual(await home.grade(options));
  } finally {
    await Promise.all([home.close(), away.close()]);
  }
});
