import { expect, test } from "vitest";
import { loadRubrics, readPristineStubs } from "#engine/course/chapters.ts";
import { projectRoot } from "#engine/course/paths.ts";
import { listStepHeadings } from "#engine/course/rubric.ts";
import { listChapterRules, listStepRules, locateRule } from "./step-rules.ts";

const stub = `/**
 * A server, which has nothing to do until
 * step 3, and may sync once.
 *
 * Step 1: replies.
 * Safety: only once.
 *
 * Steps 2 to 4:
 *
 * - counts.
 *
 * Step 5's rules are elsewhere.
 *
 * 90.10, steps 1 and 3: survives.
 */`;
const rules = listStepRules("a.ts", stub, "90.2");

test("a rule runs from its label to the next topic", () => {
  expect(rules.map(({ part, steps, lines }) => [part, steps, lines.join(" ").trim()])).toEqual([
    ["90.2", [1], "Step 1: replies. Safety: only once."],
    ["90.2", [2, 3, 4], "Steps 2 to 4:  - counts."],
    ["90.10", [1, 3], "90.10, steps 1 and 3: survives."],
  ]);
});

test.each([
  ["export class Server implements Node {", "Server"],
  ["export function add<T>(a: T) {", "add"],
  ["  #onTimer(", "#onTimer"],
  ["\nexport function unrelated() {", undefined],
])("a rule above %j is on %s", (code, owner) => {
  expect(listStepRules("a.ts", `${stub}\n${code}`, "90.2")[0]?.owner).toBe(owner);
});

test("a rule is found after reindenting, but not once the reader has reworded it", () => {
  const count = (text: string) => rules.map((rule) => locateRule(rule, text).length);
  expect(count(stub.replaceAll("\n", "\n\t"))).toEqual([1, 1, 1]);
  expect(count(stub.replace("only once", "twice"))).toEqual([0, 1, 1]);
});

test("every label in the stubs names steps that its part has, and can be found in its file", async () => {
  const problems = (await loadRubrics(projectRoot)).flatMap(({ chapter, parts }) => {
    const stubs = readPristineStubs(projectRoot, chapter);
    return listChapterRules(parts, stubs).filter((rule) => {
      const part = parts.find(({ part }) => part === rule.part);
      return (
        !part ||
        Math.max(...rule.steps) > listStepHeadings(part).length ||
        locateRule(rule, stubs[rule.file] ?? "").length === 0
      );
    });
  });
  expect(problems).toEqual([]);
});
