import { expect, test } from "vitest";
import { createTestFolder, writeFiles } from "#support/test-folder.ts";
import { openTestCache } from "./test-cache.ts";

const files = [
  "grader/engine/runner/watchdog.ts",
  "grader/support/subprocess.ts",
  "lib/sim/node.ts",
  "package-lock.json",
];

test.each(files)("a result is reused until %s changes", (file) => {
  const root = createTestFolder();
  writeFiles(root, Object.fromEntries(files.map((path) => [path, "old"])));
  const inputs = { environment: "", settings: {} };
  openTestCache(root).save("01.1", inputs, "passed");
  expect(openTestCache(root).find("01.1", inputs)).toBe("passed");
  writeFiles(root, { [file]: "new" });
  expect(openTestCache(root).find("01.1", inputs)).toBeUndefined();
});
