import { join } from "node:path";
import { expect, test } from "vitest";
import { writeFileAtomic } from "#support/files.ts";
import { createTestFolder } from "#support/test-folder.ts";
import { listChapters } from "../course/chapters.ts";
import { exercisePath, projectRoot } from "../course/paths.ts";
import { findIgnoredIndexCode } from "./ignored-index.ts";

const folder = createTestFolder();

test.each([
  'throw new Error("boom");',
  "export const Replica = withBatching(Plain);",
  'export * from "./replica.ts";',
])("%s in index.ts gets a notice", (line) => {
  writeFileAtomic(
    join(folder, "index.ts"),
    `// The exports.\nexport { Server } from "./server.ts";\n${line}\n`,
  );
  expect(findIgnoredIndexCode([folder])).toContain("index.ts:3 is ignored");
});

test("no stub's index.ts gets one", () => {
  expect(
    listChapters(projectRoot).flatMap(
      (slug) => findIgnoredIndexCode([exercisePath(projectRoot, slug)]) ?? [],
    ),
  ).toEqual([]);
});
