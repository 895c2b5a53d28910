import { expect, test } from "vitest";
import { minorTestsHeading, readTestHeadings, readTestTitles, rubric, splitPoints } from "./rubric.ts";

const readTitles = (text: string) => readTestTitles("1-add.test.ts", [{ path: "1-add.test.ts", text }]);

test("an invalid rubric is rejected", () => {
  const part = { part: "90.1", title: "Add", points: 3, file: "add.ts", hints: ["a", "b", "c"] } as const;
  const buildWith = (change: object) => () =>
    rubric({ chapter: "90-counter", title: "Counting", rules: [], parts: [{ ...part, ...change }] });
  expect(buildWith({})).not.toThrow();
  expect(buildWith({ part: "05.1" })).toThrow("must have an ID of the form 90.N");
  expect(buildWith({ points: 0 })).toThrow("has no points");
  expect(buildWith({ hints: ["a", "b", " "] })).toThrow("needs three hints");
  expect(buildWith({ teaches: ["thrift"] })).toThrow(`teaches "thrift", which isn't in rules.ts`);
});

test("the tests of costs and conventions share at most a tenth of the points, and never more than an even share", () => {
  const split = (ordinary: number, minor: number) => {
    const headings = [...Array(ordinary).fill("Basics"), ...Array(minor).fill(minorTestsHeading)];
    return splitPoints({ points: 10, tests: headings, headings });
  };
  expect(split(3, 0)).toEqual([333, 334, 333]);
  expect(split(2, 1)).toEqual([450, 450, 100]);
  expect(split(2, 2)).toEqual([450, 450, 50, 50]);
  expect(split(19, 1)).toEqual(Array(20).fill(50));
});

test("titles are read in order, with either kind of quotes", () => {
  const source = [
    'test("one, two", () => {});',
    '// test("commented out", () => {});',
    `test('says "yes"', () => {});`,
    'test(\n  "it\'s \\"escaped\\"",\n  run,\n);',
  ].join("\n");
  expect(readTitles(source)).toEqual(["one, two", 'says "yes"', `it's "escaped"`]);
});

test("a test is under the last heading before it in its own file", () => {
  const text =
    'test("a", run);\n// # Begin\ntest("b", run);\n// A comment.\ntest("c", run);\n// # End\ntest("d", run);';
  const sources = [text, 'test("e", run);'].map((source) => ({ path: "1-add.test.ts", text: source }));
  expect(readTestHeadings(sources)).toEqual(["", "Begin", "Begin", "End", ""]);
});

test.each([
  ["", "1-add.test.ts has no tests"],
  ['test("one", run);\ntest("one", run);', 'has two tests with the title "one"'],
  ['test("one", run);\ntest(title, run);', "1-add.test.ts:2 must declare its test at the top level"],
  ['for (const run of runs) {\n  test("one", run);\n}', "1-add.test.ts:2 must declare"],
  ['test.each([1])("one", run);', "1-add.test.ts:1 must declare"],
])("a test file is rejected if its titles can't be listed: %j", (source, message) => {
  expect(() => readTitles(source)).toThrow(message);
});
