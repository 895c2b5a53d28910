import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { compile } from "#engine/compiler/compile-folder.ts";
import { projectRoot } from "#engine/course/paths.ts";
import { createTestFolder } from "#support/test-folder.ts";
import { compileConfined } from "./compile-confined.ts";
import { checkSandboxSupport } from "./launch.ts";

const unsupportedReason = checkSandboxSupport();
if (unsupportedReason) console.log(`Skipped the tests of confined compilation: ${unsupportedReason}`);

/** The first exhausts the parsers' time or memory, since a line costs the square of its depth. The second overflows their stack. */
const ambiguous = `x=${"f<{[".repeat(160)}1${"]:1}".repeat(160)};\n`.repeat(1000);
const nested = `x=${"(".repeat(50_000)}1${")".repeat(50_000)}`;
const valid = "export const a = 1;";

function writeFiles(files: { readonly [name: string]: string }): string[] {
  const folder = createTestFolder();
  for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text);
  return [folder];
}

test("at home, a file that would hang or crash the parser is rejected, and a merely deep one isn't", () => {
  const deep = `export const b = ${"[".repeat(30)}${"]".repeat(30)};`;
  const { files } = compile("90-counter", writeFiles({ "a.ts": ambiguous, "b.ts": deep, "c.ts": nested }));
  const rejection = expect.stringContaining("too deeply nested");
  expect(files.map(({ error }) => error)).toEqual([rejection, undefined, rejection]);
});

describe.skipIf(unsupportedReason !== undefined)("in a sandbox", () => {
  test("a solution compiles as it does at home", async () => {
    const overlay = [join(projectRoot, "solutions/14-distributed-sql")];
    expect(await compileConfined("14-distributed-sql", overlay)).toEqual(
      compile("14-distributed-sql", overlay),
    );
  });

  test("20 files that hang the parser get only two tries, and don't affect an earlier file", async () => {
    const hostile = Object.fromEntries(Array.from({ length: 20 }, (_, i) => [`f${i}.ts`, ambiguous]));
    const { files } = await compileConfined("90-counter", writeFiles({ "a.ts": valid, ...hostile }));
    const count = (text: string) => files.filter(({ error }) => error?.includes(text)).length;
    expect([count("could not be compiled"), count("was not compiled")]).toEqual([2, 18]);
    expect(files.filter(({ error }) => error === undefined).map(({ file }) => file)).toEqual(["a.ts"]);
  });

  test("an index that crashes the parser is ignored", async () => {
    const base = writeFiles({ "a.ts": valid, "index.ts": 'export { a } from "./a.ts";' });
    const { exports } = await compileConfined("90-counter", [...writeFiles({ "index.ts": nested }), ...base]);
    expect(exports).toEqual({ a: "a.ts" });
  });
});
