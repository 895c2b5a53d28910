import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { projectRoot } from "#engine/course/paths.ts";
import { GitRepository } from "./git.ts";
import { packedCopies } from "./read-folder.ts";
import { parseGitUrl } from "./source.ts";

const read = (path: string) => readFileSync(join(projectRoot, path), "utf8");

test.each([...packedCopies])("the package has a copy of %s, which --update rewrites", async (path, copy) => {
  await expect(read(path)).toMatchFileSnapshot(join(projectRoot, copy));
});

const repository = GitRepository.tryOpen(projectRoot);

test.runIf(repository)("`files` in package.json names everything at the top level", () => {
  // npm packs these of its own accord.
  const packed = ["package.json", "README.md", "LICENSE", ...JSON.parse(read("package.json")).files];
  const names = repository?.run(["ls-tree", "--name-only", "HEAD"]).split("\n") ?? [];
  expect(names.filter((name) => !packed.includes(name) && !packedCopies.has(name))).toEqual([]);
});

test.each([
  ["https://example.org/a.git", "https://example.org/a.git", undefined],
  ["git@example.org:a/b.git#handout", "git@example.org:a/b.git", "handout"],
  ["git+https://example.org/a.git#term/2", "https://example.org/a.git", "term/2"],
  ["git+file:///C:/my%20course", "file:///C:/my%20course", undefined],
  ["git+ssh://git@example.org:a/b.git", "git@example.org:a/b.git", undefined],
  ["git+ssh://git@example.org:2222/a/b.git", "ssh://git@example.org:2222/a/b.git", undefined],
  ["github:a/b#handout", "https://github.com/a/b", "handout"],
])("git can fetch %s", (source, url, branch) => {
  expect(parseGitUrl(source)).toEqual({ url, branch });
});
