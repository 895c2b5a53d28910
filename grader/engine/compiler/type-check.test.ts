import { join } from "node:path";
import { expect, test } from "vitest";
import { createTestFolder, writeFiles } from "#support/test-folder.ts";
import { projectRoot } from "../course/paths.ts";
import { typeCheck } from "./type-check.ts";

test("a file that comes from a lower folder of an overlay sees the replacements of its imports", async () => {
  const stubs = writeFiles(join(createTestFolder(), "12-raft"), {
    "raft.ts": "export class Raft { term = 0; }",
    "snapshots.ts": 'import type { Raft } from "./raft.ts";\nexport function compact(_raft: Raft): void {}',
  });
  const work = writeFiles(createTestFolder(), {
    "raft.ts": `import { compact } from "./snapshots.ts";
      export class Raft { currentTerm = 0; run(): void { compact(this); } }
      export const slip: number = "1";`,
  });
  const errors = await typeCheck(projectRoot, [work, stubs], createTestFolder());
  expect(errors).toEqual([
    {
      file: "raft.ts",
      message: `${join(work, "raft.ts")}:3 Type 'string' is not assignable to type 'number'.`,
    },
  ]);
});

test("an edit gives a file that hasn't changed its new type errors, and undoing the edit removes them", async () => {
  const work = writeFiles(join(createTestFolder(), "12-raft"), {
    "raft.ts": 'import { term } from "./log.ts";\nexport const next: number = term;',
  });
  const listFilesWithErrors = async (term: string) => {
    writeFiles(work, { "log.ts": `export const term = ${term};` });
    return (await typeCheck(projectRoot, [work], createTestFolder())).map(({ file }) => file);
  };
  expect(await listFilesWithErrors("1")).toEqual([]);
  expect(await listFilesWithErrors('"1"')).toEqual(["raft.ts"]);
  expect(await listFilesWithErrors('"1"')).toEqual(["raft.ts"]);
  expect(await listFilesWithErrors("1")).toEqual([]);
});
