import { cpSync, existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { markUnconfirmed } from "#authoring/carry/versions.ts";
import { Grader } from "#engine/runner/grader.ts";
import { createTestFolder } from "#support/test-folder.ts";
import { ChapterCheck } from "./chapter-check.ts";
import { checkVariants } from "./variants.ts";

const root = createTestFolder();
const slug = "90-counter";
const path = join(root, "grader/suites", slug, "wrong/1-add.md");
let grader: Grader;

beforeAll(async () => {
  cpSync(join(import.meta.dirname, "../../engine/runner/fixture"), root, { recursive: true });
  grader = await Grader.open({ root });
});
afterAll(() => grader.close());

/** Updates a wrong answer that quotes an anomaly, and returns the output. */
async function update(name: string, sum: string, anomaly = "Old anomaly"): Promise<string> {
  writeFileSync(
    path,
    `## ${name}\n> ${anomaly}\n\`\`\`diff add.ts\n-  return a + b;\n+  return ${sum};\n\`\`\`\n`,
  );
  const check = new ChapterCheck({ slug, update: true, luck: false, variantNames: [name], sample: 1 }, "");
  const lines: string[] = [];
  check.print = (line) => lines.push(line);
  await checkVariants(check, grader);
  return lines.join("\n");
}

test.each([
  ["carried", "a - b", /✗.*An edit was carried into it/s],
  ["throwing", "a + renamed", /✗.*Its code now throws/s],
])("a %s wrong answer isn't requoted, even by a second update", async (name, sum, message) => {
  markUnconfirmed(root, slug, "wrong/carried");
  expect(await update(name, sum)).toMatch(message);
  expect(await update(name, sum)).toMatch(message);
  expect(readFileSync(path, "utf8")).toContain("> Old anomaly");
  expect(existsSync(join(path, "../failing-tests.tsv"))).toBe(false);
});

test("another wrong answer is requoted", async () => {
  expect(await update("other", "a - b")).toContain("was requoted");
  expect(readFileSync(path, "utf8")).toContain("> Wrong sum");
});

test("a carried wrong answer that fails another test is reported, even with the same anomaly", async () => {
  const record = join(path, "../failing-tests.tsv");
  writeFileSync(record, "carried\tan old test\n");
  markUnconfirmed(root, slug, "wrong/carried");
  expect(await update("carried", "a - b", "Wrong sum")).toContain('used to fail "an old test"');
  expect(readFileSync(record, "utf8")).toContain("an old test");
});
