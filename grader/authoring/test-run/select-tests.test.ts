import { expect, test } from "vitest";
import { listFiles } from "#engine/course/list-files.ts";
import { isSuiteTest, projectRoot } from "#engine/course/paths.ts";
import { selectTests } from "./select-tests.ts";
import { selectableSteps } from "./test-groups.ts";

const testFiles = ["grader", "lib"]
  .flatMap((folder) => listFiles(projectRoot, folder))
  .filter((path) => path.endsWith(".test.ts") && !isSuiteTest(path));
const wrongAnswers = "grader/authoring/checks/wrong-answers-even.test.ts";
const suite = "grader/suites/08-clocks/1-lamport.test.ts";

/** Returns whether a change selects a test file or a step, and there the test with this title. */
function isSelected(paths: string[], check: string, title = ""): boolean {
  const titles = selectTests(paths, testFiles).get(check);
  return titles !== undefined && new RegExp(titles).test(title);
}

test.each([
  ["chapters/08-clocks.md", "grader/book/text/lint-chapter.test.ts"],
  ["chapters/further-08-clocks.md", "grader/book/text/snippets.slow.test.ts"],
  ["chapters/01-first-node.md", "grader/book/editor/feedback.slow.test.ts"],
  [suite, wrongAnswers],
  [suite, "grader/authoring/checks/stubs-and-solutions.test.ts"],
  [suite, "grader/classroom/handout/build.slow.test.ts"],
  ["solutions/08-clocks/lamport.ts", "grader/engine/runner/sandbox/exploits.slow.test.ts"],
  ["solutions/12-raft/raft.ts", "grader/suites/13-replicated-kv/store/store.slow.test.ts"],
  ["grader/classroom/marking/marks.ts", "grader/cli/generated-terms.slow.test.ts"],
  ["grader/classroom/reports/part-failures.ts", "grader/authoring/checks/half-written.test.ts"],
  ["grader/classroom/handout/seal.ts", "handouts"],
  ["chapters/04-quorum-store.md", "grader/authoring/checks/costs.slow.test.ts"],
  ["chapters/08-clocks.md", "grader/book/client/search/search.slow.test.ts"],
  ["grader/cluster/sql/session.ts", "grader/book/figures/figures.slow.test.ts"],
  ["grader/classroom/reports/csv-exports.ts", "node-versions"],
  ["grader/suites/05-partitioning/hints.md", "windows"],
  ["solutions/01-first-node/server.ts", "handouts"],
  ["docs/maintaining.md", "grader/authoring/checks/conventions/workflows.test.ts"],
])("a change to %s selects %s", (path, check) => {
  expect(isSelected([path], check)).toBe(true);
});

test.each([
  ["chapters/08-clocks.md", wrongAnswers],
  ["chapters/08-clocks.md", "alternatives"],
  [suite, "grader/book/editor/feedback.slow.test.ts"],
  [suite, "windows"],
  ["grader/classroom/marking/marks.ts", "grader/book/book.slow.test.ts"],
  ["grader/classroom/marking/marks.ts", "windows"],
])("a change to %s leaves out %s", (path, check) => {
  expect(isSelected([path], check)).toBe(false);
});

test.each(["grader/engine/testkit/fuzz.ts", "lib/sim/node.ts", "package.json", "unheard-of/file.md"])(
  "a change to %s selects every test of .ci/run, and every step",
  (path) => {
    const checks = [...testFiles.filter((file) => !file.includes(".full.")), ...selectableSteps];
    expect(selectTests([path], testFiles)).toEqual(new Map(checks.map((check) => [check, ""])));
  },
);

test("a changed test file of any tier selects only itself and the conventions", () => {
  const file = "grader/labs/worker.full.test.ts";
  expect(selectTests([file], testFiles)).toEqual(new Map([...selectTests([], testFiles), [file, ""]]));
});

test("a change to a chapter grades its alternatives and those of the chapters that import it, and no others", () => {
  const listGraded = (...paths: string[]) =>
    ["08-clocks", "10-two-phase-commit", "12-raft", "19-your-database"].filter((slug) =>
      isSelected(paths, "alternatives", `${slug}/right/batches passes every part`),
    );
  expect(listGraded(suite)).toEqual(["08-clocks"]);
  expect(listGraded(suite, "solutions/12-raft/raft.ts")).toEqual([
    "08-clocks",
    "12-raft",
    "19-your-database",
  ]);
});

test("a change to a chapter's text checks the links of every chapter, but only its own snippets and the guides'", () => {
  const isRun = (file: string, title: string) =>
    isSelected(["chapters/08-clocks.md"], `grader/book/text/${file}.test.ts`, title);
  expect(isRun("lint-chapter", "chapters/12-raft.md has no broken relative links")).toBe(true);
  expect(["08-clocks", "the guides", "12-raft"].map((name) => isRun("snippets.slow", name))).toEqual([
    true,
    true,
    false,
  ]);
});

test("a test whose title names a part runs only after a change to that part's chapter", () => {
  const file = "grader/authoring/checks/feedback/diagnosis.slow.test.ts";
  expect(isSelected([suite], file, "the cause of 08.1 is confirmed")).toBe(true);
  expect(isSelected([suite], file, "the cause of 10.3 is confirmed")).toBe(false);
});

test("a file runs whole if any of the changes needs all of it", () => {
  const title = "12-raft/wrong/forgets fails 12.1";
  expect(isSelected([suite], wrongAnswers, title)).toBe(false);
  expect(isSelected([suite, wrongAnswers], wrongAnswers, title)).toBe(true);
});
