import { cpSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { beforeAll, expect, test } from "vitest";
import { copyProject } from "#book/server/test-checkout.ts";
import { listChapters } from "#engine/course/chapters.ts";
import { projectRoot } from "#engine/course/paths.ts";
import { readOutputSync } from "#support/subprocess.ts";
import { createTestFolder } from "#support/test-folder.ts";
import * as branches from "./branches.ts";

const tempFolder = createTestFolder();
const course = join(tempFolder, "course");
const learner = join(tempFolder, "learner");

/** Updates the branches with a placeholder book, since building a real one takes about 30 s. */
const updateBranches = (root: string) =>
  branches.updateBranches(root, undefined, async () => Buffer.from("a book"));

const identity = {
  GIT_AUTHOR_NAME: "a",
  GIT_AUTHOR_EMAIL: "a@b.example",
  GIT_COMMITTER_NAME: "a",
  GIT_COMMITTER_EMAIL: "a@b.example",
};

function git(folder: string, ...args: string[]): string {
  const env = { ...process.env, ...identity };
  return readOutputSync("git", args, {
    cwd: folder,
    env,
    stdio: ["ignore", "pipe", "pipe"],
  }).trim();
}

function commit(folder: string, message: string): void {
  git(folder, "add", "--all", "--force", ".");
  git(folder, "commit", "--quiet", "--message", message);
}

function edit(folder: string, path: string, change: (text: string) => string): void {
  const text = readFileSync(join(folder, path), "utf8");
  const changed = change(text);
  expect(changed).not.toBe(text);
  writeFileSync(join(folder, path), changed);
}

beforeAll(() => {
  copyProject(course);
  git(course, "init", "--quiet", "--initial-branch=main");
  commit(course, "The course");
});

test("creating the branches is idempotent, and leaves the working tree and the index alone", async () => {
  writeFileSync(join(course, "solutions/notes.txt"), "not committed");
  git(course, "add", "solutions/notes.txt");
  const status = git(course, "status", "--porcelain");
  const first = await updateBranches(course);
  expect(first.map(({ name, previousCommit }) => [name, previousCommit])).toEqual([
    ["handout", undefined],
    ["solutions", undefined],
  ]);
  const again = await updateBranches(course);
  expect(again.map(({ commit }) => commit)).toEqual(first.map(({ commit }) => commit));
  expect(git(course, "status", "--porcelain")).toBe(status);
  expect(git(course, "branch", "--show-current")).toBe("main");
  const handout = git(course, "ls-tree", "-r", "--name-only", "refs/heads/handout");
  expect(handout).toContain("grader/suites/05-partitioning/suites.sealed");
  expect(handout).not.toContain("solutions/");
  const getBlobId = (path: string) => git(course, "rev-parse", `refs/heads/solutions:${path}`);
  expect(getBlobId("exercises/05-partitioning/ring.ts")).toBe(getBlobId("solutions/05-partitioning/ring.ts"));
  expect(getBlobId("exercises/05-partitioning/protocol.ts")).toBe(
    git(course, "rev-parse", "main:exercises/05-partitioning/protocol.ts"),
  );
  const solved = git(course, "ls-tree", "-r", "--name-only", "refs/heads/solutions");
  expect(solved).toContain("solutions/problems/05-partitioning.md");
  expect(solved).not.toContain("exercises/problems/");
  expect(solved).not.toContain("notes.txt");
  git(course, "rm", "--quiet", "--cached", "solutions/notes.txt");
});

test("a learner can pull a fix without losing their own changes", async () => {
  git(tempFolder, "clone", "--quiet", "--single-branch", "--branch", "handout", course, learner);
  for (const file of ["hash.ts", "ring.ts"])
    cpSync(join(course, "solutions/05-partitioning", file), join(learner, "exercises/05-partitioning", file));
  edit(learner, "exercises/05-partitioning/range.ts", (text) =>
    text.replace('return todo("05.3")', "return null"),
  );
  commit(learner, "Half of chapter 05");
  const readLearnerFile = (file: string) =>
    readFileSync(join(learner, "exercises/05-partitioning", file), "utf8");
  const ring = readLearnerFile("ring.ts");
  const hash = readLearnerFile("hash.ts");

  const newComment = "the best key at which to split a shard";
  const applyFix = (text: string) => text.replace("the key at which to split a shard", newComment);
  edit(course, "exercises/05-partitioning/range.ts", applyFix);
  edit(course, "grader/suites/05-partitioning/stubs.json", applyFix);
  edit(course, "grader/suites/05-partitioning/2-ring.test.ts", (text) => text.replace("user:", "person:"));
  commit(course, "05: A commit message that learners must not see");
  const [handout] = await updateBranches(course);
  expect(handout?.previousCommit).toBe(git(learner, "rev-parse", "origin/handout"));

  git(learner, "pull", "--quiet", "--no-rebase", "--no-edit");
  expect([readLearnerFile("ring.ts"), readLearnerFile("hash.ts")]).toEqual([ring, hash]);
  expect(readLearnerFile("range.ts")).toContain(newComment);
  expect(readLearnerFile("range.ts")).toContain("return null");
  expect(git(learner, "status", "--porcelain")).toBe("");
  const numbers = listChapters(projectRoot).map((slug) => slug.slice(0, 2));
  const messages = git(learner, "log", "--format=%an %s", "origin/handout").split("\n");
  expect(messages).toEqual(
    Array(2).fill(`The Distributed Databases Workbook Handout for chapters ${numbers.join(", ")}`),
  );
});

test("the old signature of a stub can stay in the history and in the text, although a solution has it too", async () => {
  const signature = /^export function compareVectors.*/m.exec(
    readFileSync(join(course, "exercises/08-clocks/vector.ts"), "utf8"),
  )![0];
  const rename = (text: string) => text.replace(signature, signature.replace("(a:", "(left:"));
  edit(course, "exercises/08-clocks/vector.ts", rename);
  edit(course, "grader/suites/08-clocks/stubs.json", rename);
  edit(course, "chapters/glossary.md", (text) => `${text}\n${signature}\n`);
  commit(course, "Rename a parameter");
  await updateBranches(course);
  expect(git(course, "show", "refs/heads/handout:exercises/08-clocks/vector.ts")).toContain(
    "compareVectors(left:",
  );
});

test("rejects a checked-out branch, a foreign commit, and a leak in the files or the history", async () => {
  git(course, "switch", "--quiet", "handout");
  await expect(updateBranches(course)).rejects.toThrow("The branch handout is checked out");
  git(course, "switch", "--quiet", "main");
  const line = "const order = [...points].sort((a, b) => a.position - b.position);";
  const before = git(course, "rev-parse", "handout");
  edit(course, "chapters/glossary.md", (text) => `${text}\n${line}\n`);
  commit(course, "A line that no solution has yet");
  await updateBranches(course);
  edit(course, "solutions/05-partitioning/ring.ts", (text) => `${text}\n${line}\n`);
  commit(course, "Now one has it");
  await expect(updateBranches(course)).rejects.toThrow(
    "would leak a line of solutions/05-partitioning/ring.ts in chapters/glossary.md",
  );
  edit(course, "chapters/glossary.md", (text) => text.replace(line, ""));
  commit(course, "Too late: it was published");
  await expect(updateBranches(course)).rejects.toThrow(
    /The history of the branch handout leaks a line of solutions.*\n {2}const order = /,
  );
  git(course, "update-ref", "refs/heads/handout", "main");
  await expect(updateBranches(course)).rejects.toThrow("has a commit that this command didn't create");
  git(course, "update-ref", "refs/heads/handout", before);
  await expect(updateBranches(tempFolder)).rejects.toThrow("there may be no repository");
});

test("a chapter is released only by name, once the branch exists", async () => {
  const gradual = join(tempFolder, "gradual");
  git(tempFolder, "clone", "--quiet", "--single-branch", course, gradual);
  const release = (chapters?: string) =>
    branches.updateBranches(gradual, { chapters }, async () => Buffer.from("a book"));
  const [first] = await release("01,02");
  await expect(release()).rejects.toThrow(/would release 03, 04, .* --chapters="01,02"/);
  expect(git(gradual, "rev-parse", "refs/heads/handout")).toBe(first?.commit);
  await release("01,02,03");
  expect(git(gradual, "log", "--format=%s", "-1", "handout")).toBe("Handout for chapters 01, 02, 03");
});
