import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { listCoreChapters } from "#engine/course/chapters.ts";
import { projectRoot } from "#engine/course/paths.ts";
import { hashStub, releasedStubs, stubsByRelease } from "./released-stubs.ts";
import { readChapterCatalog } from "./select-files.ts";

const changelog = readFileSync(join(projectRoot, "CHANGELOG.md"), "utf8");

test("every release in the changelog has its stubs listed", () => {
  const releases = new Set(changelog.match(/(?<=^## )\d+\.\d+/gm));
  expect(Object.keys(stubsByRelease).sort()).toEqual([...releases].sort());
});

// Between releases, the stubs are free to change.
test.skipIf(/^## Unreleased/m.test(changelog))("a release lists all of its own stubs", async () => {
  // An instructor's own chapters belong to no release.
  const chapters = await listCoreChapters(projectRoot);
  const { stubs } = readChapterCatalog(projectRoot, []);
  expect(Object.keys(stubs)).toEqual(expect.arrayContaining(chapters));
  const missing = Object.entries(stubs)
    .filter(([chapter]) => chapters.includes(chapter))
    .flatMap(([chapter, files]) => Object.entries(files).map(([name, text]) => hashStub(chapter, name, text)))
    .filter((fingerprint) => !releasedStubs.includes(fingerprint));
  const advice =
    'A stub has changed since the last release. Describe that under a new heading "## Unreleased" in CHANGELOG.md. ' +
    "Only if you are making a release, add these fingerprints to released-stubs.ts instead";
  expect(missing.join(" "), advice).toBe("");
});
