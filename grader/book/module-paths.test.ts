import { expect, test } from "vitest";
import { toProjectPath } from "./module-paths.ts";
import { solutionGuardPlugin } from "./site/build-bundle.ts";

test.each([
  ["/course", "/course/lib/a.ts?raw", "lib/a.ts"],
  ["/course", "/course-2/lib/a.ts", undefined],
  ["/course", "/Course/lib/a.ts", undefined],
  ["/course", "\0virtual", undefined],
  ["C:\\My Course", "C:/My Course/lib/a.ts", "lib/a.ts"],
  ["c:\\my course", "C:\\My Course\\lib\\a.ts", "lib/a.ts"],
  ["C:\\My Course", "D:/My Course/lib/a.ts", undefined],
  ["\\\\server\\share\\course", "//server/share/course/lib/a.ts", "lib/a.ts"],
])("in %s, the module %j is %s", (root, id, expected) => {
  expect(toProjectPath(root, id)).toBe(expected);
});

test.each([
  ["/course", "/course"],
  ["C:\\My Course", "C:/My Course"],
  ["c:\\my course", "C:\\My Course"],
])("the guard keeps solutions out of a book that is built in %s", (root, prefix) => {
  const context = {
    error(message: string) {
      throw new Error(message);
    },
  };
  const load = (path: string) =>
    (solutionGuardPlugin(root).load as (id: string) => unknown).call(context, `${prefix}/${path}`);
  for (const path of [
    "solutions/05-partitioning/hash.ts",
    "grader/suites/05-partitioning/wrong/1-hash.md",
    "grader/suites/12-raft/right/etcd/raft.ts",
  ]) {
    expect(() => load(path)).toThrow(`The book must not include ${path}.`);
    expect(() => load(`${path}?raw`)).toThrow(`The book must not include ${path}.`);
  }
  expect(load("exercises/05-partitioning/protocol.ts")).toBeUndefined();
});
