import { mkdtempSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, inject, test } from "vitest";
import { bundleTask } from "./bundle-cache.mjs";

test("the bundle of a file that has only types is reused until the file changes", async () => {
  const file = join(mkdtempSync(join(inject("sharedFolder"), "bundle-")), "types.ts");
  writeFileSync(file, "export type Count = number;");
  const { ino } = statSync(await bundleTask(file));
  expect(statSync(await bundleTask(file)).ino).toBe(ino);
  writeFileSync(file, "export const count = 42;");
  expect(readFileSync(await bundleTask(file), "utf8")).toContain("42");
});
