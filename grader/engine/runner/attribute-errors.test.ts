import { join } from "node:path";
import { expect, test } from "vitest";
import { loadRubric } from "../course/chapters.ts";
import { attributeErrors } from "./attribute-errors.ts";
import { type ChapterVerdict, scoreChapter, scorePart } from "./score.ts";

const rubric = await loadRubric(join(import.meta.dirname, "fixture"), "90-counter");

/** Returns a verdict in which the first part either passes or can't be run. */
function createVerdict(isBroken: boolean): ChapterVerdict {
  const parts = rubric.parts.slice(0, 1).map((part) =>
    scorePart(part, {
      outcomes: new Map(isBroken ? [] : part.tests.map((name) => [name, { status: "passed", message: "" }])),
      missing: { message: "The suite cannot be loaded.", isGraderError: true },
      output: [],
      omittedLines: 0,
      typeErrors: [],
      todos: [],
    }),
  );
  return scoreChapter(rubric, parts, []);
}

test.each([
  ["only the submission causes, and which recurs", { stubs: false, submission: true }, "failed"],
  ["doesn't recur", { stubs: false, submission: false }, "passed"],
  ["the stubs cause too", { stubs: true, submission: true }, "error"],
])("an error that %s", async (_, isBroken, status) => {
  const verdict = await attributeErrors(createVerdict(true), async (_, subject) =>
    createVerdict(isBroken[subject]),
  );
  expect(verdict.parts.map((part) => part.status)).toEqual([status]);
  expect(new Set(verdict.parts[0]?.tests.map((entry) => entry.status))).toEqual(new Set([status]));
  expect(verdict.points).toBe(status === "passed" ? verdict.maxPoints : 0);
});
