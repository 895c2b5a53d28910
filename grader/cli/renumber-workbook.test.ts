import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { relabelTodos } from "#engine/compiler/transforms/relabel-todos.ts";
import { listChapters, readPristineStubs } from "#engine/course/chapters.ts";
import { exercisePath, projectRoot, statePath, suitePath } from "#engine/course/paths.ts";
import { successorParts } from "#engine/course/releases/renumbering.ts";
import { convertOldProgress } from "#engine/progress/old-formats.ts";
import { readProgress, updateProgress } from "#engine/progress/progress-file.ts";
import { readFailures } from "#engine/replay/failure-store.ts";
import { writeFileAtomic } from "#support/files.ts";
import { createTestFolder } from "#support/test-folder.ts";
import { renumberWorkbook } from "./renumber-workbook.ts";

const oldParts = ["05.1", "12.1", "12.5"];
const skips = oldParts.map((part) => ({ part, step: 1, replaced: { "a.ts": 7 } }));
const listParts = (records: readonly { part: string }[] = []) => records.map(({ part }) => part);

test("a workbook from 1.3 loses the results of changed parts once, and its code changes only in its labels", async () => {
  const root = createTestFolder();
  const save = (file: string, value: object) => writeFileAtomic(statePath(root, file), JSON.stringify(value));
  writeFileAtomic(
    suitePath(root, "12-raft", "stubs.json"),
    readFileSync(suitePath(projectRoot, "12-raft", "stubs.json")),
  );
  const path = exercisePath(root, "12-raft", "membership.ts");
  const encode = (part: string) =>
    Buffer.from(`// café\r\nfunction mine() {\r\n  todo('${part}');\r\n  if (`, "latin1");
  writeFileAtomic(path, encode("12.5"));
  save("hints.json", Object.fromEntries(oldParts.map((part) => [part, { status: "passed" }])));
  save("failures.json", { first: "12.5/test1-a", byName: { "12.5/test1-a": {}, "12.1/test1-b": {} } });
  save("skipped-steps.json", skips);
  save("path.json", { latest: "12.5" });
  expect((await renumberWorkbook(root)).join()).toContain("grade it again for 05.1, 05.6, 12.6.");
  expect(Object.keys(readProgress(root).results)).toEqual(["12.1"]);
  expect(readFailures(root)).toEqual({ leads: [], byName: { "12.1/test1-b": {} } });

  expect(readProgress(root).general.latest).toBe("12.6");

  await updateProgress(root, { type: "graded", summaries: [{ part: "12.5", status: "passed" }], timeMs: 1 });
  expect(await renumberWorkbook(root)).toEqual([]);
  expect(readProgress(root).results["12.5"]?.status).toBe("passed");
  expect(listParts(readProgress(root).general.skips)).toEqual(["05.1", "12.1", "12.6"]);
  expect(readFileSync(path)).toEqual(encode("12.6"));
});

test.each([
  ["05-partitioning", "hash.ts", "hashKey", "05.1", "05.1"],
  ["05-partitioning", "hash.ts", "slotOf", "05.1", "05.6"],
  ["05-partitioning", "mine.ts", "slotOf", "05.1", "05.6"],
  ["07-cap", "crdts.ts", "addItem", "07.4", "07.2"],
  ["07-cap", "crdts.ts", "increment", "07.4", "07.5"],
  ["18-from-one-node-to-many", "rpc.ts", "mine", "18.3", "18.1"],
])("in %s/%s, the todo of %s goes from %s to %s, and stays there", (slug, file, name, from, to) => {
  const write = (part: string) => `const one = 1;\nexport function ${name}() { return todo("${part}"); }`;
  for (const part of [from, to])
    expect(relabelTodos(slug, file, write(part), readPristineStubs(projectRoot, slug))).toBe(write(to));
});

test("work on today's stubs is never relabeled", () => {
  for (const slug of listChapters(projectRoot)) {
    const stubs = readPristineStubs(projectRoot, slug);
    for (const [file, stub] of Object.entries(stubs))
      expect(relabelTodos(slug, file, `\n${stub}`, stubs)).toBe(`\n${stub}`);
  }
});

test("only an archive from 1.3 loses the scores of changed parts", () => {
  const scores = oldParts.map((part) => ({ part, status: "passed", code: { files: [], fingerprint: 1 } }));
  const old = convertOldProgress({ scores, skips }).progress;
  expect([Object.keys(old.results), listParts(old.general.skips)]).toEqual([
    ["12.1"],
    ["05.1", "12.1", "12.6"],
  ]);
  const { progress, notes } = convertOldProgress({ scores, skips, partNumbering: 2 });
  expect([Object.keys(progress.results), progress.general.skips, notes]).toEqual([oldParts, skips, []]);
});

test("the changelog has every old and new number", () => {
  const changelog = readFileSync(`${projectRoot}/CHANGELOG.md`, "utf8");
  const rows = Object.entries(successorParts).map(([old, parts]) => `| ${old} | ${parts.join(" and ")} |`);
  expect(rows.filter((row) => !changelog.includes(row))).toEqual([]);
});
