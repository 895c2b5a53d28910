import { expect, test } from "vitest";
import { createTestFolder, writeFiles } from "#support/test-folder.ts";
import { runGit } from "#update/git.ts";
import { listPublishedStubs } from "./published-stubs.ts";

const todo = 'todo("01.1")';
const createStub = (...bodies: string[]) =>
  [
    'import { todo } from "#lib/exercise";',
    ...bodies.map((body, i) => `export function f${i}() { return ${body}; }`),
  ].join("\n");
const original = createStub(todo, todo);

function createCourse() {
  const root = createTestFolder();
  const git = (...args: string[]) =>
    runGit(root, ["-c", "user.name=a", "-c", "user.email=a@b.example", ...args]);
  git("init", "--initial-branch=main");
  const record = (stubs: { [file: string]: string }) => {
    const lines = Object.entries(stubs).map(([file, text]) => [file, text.split("\n")]);
    writeFiles(root, { "grader/suites/01-sample/stubs.json": JSON.stringify(Object.fromEntries(lines)) });
    git("add", ".");
    git("commit", "--message=Record the stubs");
  };
  return { root, git, record };
}

test.each([
  ["is reworded", { "a.ts": original.replace("f0", "first") }],
  ["gains a todo", { "a.ts": createStub(todo, todo, todo) }],
  ["is replaced by another file", { "b.ts": createStub(todo) }],
])("a stub stays published after it %s", (_change, next) => {
  const { root, record } = createCourse();
  record({ "a.ts": original });
  record(next);
  expect(listPublishedStubs(root)).toContain(original);
});

test("a stub that only the handout branch remembers stays published", () => {
  const { root, git, record } = createCourse();
  record({ "a.ts": original });
  git("branch", "handout");
  git("switch", "--orphan", "new-release");
  record({ "a.ts": createStub(todo) });
  expect(listPublishedStubs(root)).toContain(original);
});

test.each([
  ["a whole answer", { "a.ts": createStub("1", "2") }],
  ["half an answer", { "a.ts": createStub("1", todo) }],
  ["an answer in a new file", { "a.ts": original, "mine.ts": createStub("1", "2") }],
])("%s that was handed out and withdrawn doesn't count as a stub", (_kind, mistake) => {
  const { root, git, record } = createCourse();
  record({ "a.ts": original });
  record(mistake);
  git("branch", "handout");
  record({ "a.ts": original });
  expect(listPublishedStubs(root)).toEqual([original]);
});
