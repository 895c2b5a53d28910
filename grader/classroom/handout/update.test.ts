import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { afterAll, expect, test } from "vitest";
import { handoutManifestFile } from "#engine/course/chapters.ts";
import { formatManifest, readManifest } from "./manifest.ts";
import { formatUpdateSummary, readHandout, updateHandout, writeHandout } from "./update.ts";

const tempFolder = mkdtempSync(join(tmpdir(), "workbook-update-"));
afterAll(() => rmSync(tempFolder, { recursive: true }));

type FileTexts = { readonly [path: string]: string };

function createHandout(texts: FileTexts): Map<string, Buffer> {
  const tree = new Map(Object.entries(texts).map(([path, text]) => [path, Buffer.from(text)]));
  const manifest = formatManifest({ chapters: ["05-partitioning"], suites: "sealed" }, tree);
  return tree.set(handoutManifestFile, Buffer.from(manifest));
}

const handedOut: FileTexts = {
  "README.md": "Read me.\n",
  "chapters/05-partitioning.md": "# 05 Partitioning\n",
  "exercises/05-partitioning/hash.ts": "hash stub\n",
  "exercises/05-partitioning/controller.ts": "controller stub\n",
  "exercises/05-partitioning/range.ts": "range stub\n",
  "exercises/05-partitioning/ring.ts": "ring stub\n",
  "grader/suites/05-partitioning/suites.sealed": "sealed\n",
  "grader/engine/runner/grader.ts": "grader\n",
  "grader/run/old.ts": "old\n",
  "lib/sim/kernel.ts": "kernel\n",
  "package-lock.json": "{}\n",
};

const newer: FileTexts = {
  ...Object.fromEntries(Object.entries(handedOut).filter(([path]) => path !== "grader/run/old.ts")),
  "chapters/05-partitioning.md": "# 05 Partitioning, clearer\n",
  "exercises/05-partitioning/controller.ts": "controller stub, fixed\n",
  "exercises/05-partitioning/ring.ts": "ring stub, fixed\n",
  "exercises/05-partitioning/log.ts": "a new stub\n",
  "grader/suites/05-partitioning/suites.sealed": "sealed, fixed\n",
  "lib/sim/kernel.ts": "kernel, fixed\n",
};

/** A learner's edits: two solved parts, a changed line ending, notes, a helper file and some debugging output. */
const learnerEdits: FileTexts = {
  "chapters/05-partitioning.md": "# 05 Partitioning\n\nMy notes.\n",
  "exercises/05-partitioning/hash.ts": "my hash\n",
  "exercises/05-partitioning/ring.ts": "my ring\n",
  "exercises/05-partitioning/range.ts": "range stub\r\n",
  "exercises/05-partitioning/search.ts": "a file of my own\n",
  "grader/engine/runner/grader.ts": "grader with a console.log\n",
  "lib/sim/kernel.ts": "kernel with a console.log\n",
  ".workbook/hints.json": '{"05.2":2}\n',
};

function createHalfSolvedHandout(name: string): string {
  const folder = join(tempFolder, name);
  writeHandout(folder, createHandout(handedOut));
  for (const [path, text] of Object.entries(learnerEdits)) {
    mkdirSync(dirname(join(folder, path)), { recursive: true });
    writeFileSync(join(folder, path), text);
  }
  return folder;
}

const now = new Date("2026-11-22T12:00:00Z");
const update = (folder: string, texts = newer) =>
  updateHandout(
    folder,
    readManifest(folder) as NonNullable<ReturnType<typeof readManifest>>,
    createHandout(texts),
    now,
  );

test("an update applies new content without losing any of the learner's edits", () => {
  const folder = createHalfSolvedHandout("half");
  const lines = formatUpdateSummary(update(folder)).join("\n");
  const read = (path: string) => readFileSync(join(folder, path), "utf8");
  for (const [path, text] of Object.entries(learnerEdits))
    if (!path.startsWith("lib/")) expect(read(path)).toBe(text);
  expect(read("exercises/05-partitioning/controller.ts")).toBe("controller stub, fixed\n");
  expect(read("exercises/05-partitioning/log.ts")).toBe("a new stub\n");
  expect(read("grader/suites/05-partitioning/suites.sealed")).toBe("sealed, fixed\n");
  expect(existsSync(join(folder, "grader/run/old.ts"))).toBe(false);
  expect(read(".workbook/incoming/exercises/05-partitioning/ring.ts")).toBe("ring stub, fixed\n");
  expect(existsSync(join(folder, ".workbook/incoming/exercises/05-partitioning/hash.ts"))).toBe(false);
  expect(read("lib/sim/kernel.ts")).toBe("kernel, fixed\n");
  expect(read(".workbook/backups/2026-11-22T12-00-00-000Z/lib/sim/kernel.ts")).toBe(
    "kernel with a console.log\n",
  );
  expect(lines).toContain("Kept 4 files that you edited.");
  expect(lines).toContain(".workbook/incoming/exercises/05-partitioning/ring.ts");
  expect(lines).toContain(".workbook/backups/2026-11-22T12-00-00-000Z/lib/sim/kernel.ts");
  expect(formatUpdateSummary(update(folder))).toEqual(["Already up to date."]);
});

test("an interrupted update can be run again", () => {
  const folder = createHalfSolvedHandout("cut");
  const manifest = readFileSync(join(folder, handoutManifestFile));
  const first = update(folder);
  writeFileSync(join(folder, handoutManifestFile), manifest);
  writeFileSync(
    join(folder, "grader/suites/05-partitioning/suites.sealed"),
    handedOut["grader/suites/05-partitioning/suites.sealed"] as string,
  );
  const second = update(folder);
  expect(second.changed).toEqual(["grader/suites/05-partitioning/suites.sealed"]);
  expect(second.kept).toEqual(first.kept);
  expect(readFileSync(join(folder, "exercises/05-partitioning/ring.ts"), "utf8")).toBe("my ring\n");
});

test("a handout is only written to an empty folder, and only read if it is intact", () => {
  const folder = join(tempFolder, "whole");
  writeHandout(folder, createHandout(handedOut));
  expect([...readHandout(folder)]).toEqual([...createHandout(handedOut)]);
  expect(() => writeHandout(folder, createHandout(handedOut))).toThrow("neither empty nor a handout");
  writeFileSync(join(folder, "README.md"), "Something else.\n");
  expect(() => readHandout(folder)).toThrow("README.md has changed since it was handed out");
  expect(() => readHandout(tempFolder)).toThrow("isn't a handout");
  writeFileSync(join(folder, handoutManifestFile), "{");
  expect(() => readManifest(folder)).toThrow("is invalid");
});
