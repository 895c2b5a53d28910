/*
 * What makes a grader worth trusting, the one half: the stubs get nothing, and the solutions get everything. The other half is
 * wrong-answers.ts.
 */

import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, expect, inject, test } from "vitest";
import { listChapters, readPristineStubs } from "../../course/chapters.ts";
import { projectRoot } from "../../course/paths.ts";
import { Grader } from "../../runner/grader.ts";
import { withTempFolder } from "../../runner/load-in-process.ts";
import { defaultRuns } from "../../runner/worker/settings.ts";
import { todosIn } from "./chapter-consistency.ts";

let grader: Grader;

beforeAll(async () => {
  grader = await Grader.open({ root: projectRoot });
});
afterAll(() => grader.close());

const chapters = listChapters(projectRoot);

test.each(chapters)("the stubs of %s score nothing, and every part is not started", async (slug) => {
  const verdict = await withTempFolder(async (folder) => {
    for (const [file, text] of Object.entries(readPristineStubs(projectRoot, slug)))
      writeFileSync(join(folder, file), text);
    return await grader.grade({ chapter: slug, overlay: [folder] });
  });
  expect([verdict.points, verdict.stretchPoints]).toEqual([0, 0]);
  for (const { rubric, status, tests } of verdict.parts) {
    expect(`${rubric.part} ${status}`).toBe(`${rubric.part} not-started`);
    for (const { name, outcome } of tests) {
      const [reached = "none"] = todosIn(outcome.message);
      expect(reached <= rubric.part, `"${name}" of ${rubric.part} needs ${reached}, a later part`).toBe(true);
    }
  }
});

test.each(chapters)("the solution of %s has full marks", async (slug) => {
  const layers = [join(projectRoot, "solutions", slug)];
  const seeds = inject("thorough") ? defaultRuns : 25;
  const verdict = await grader.grade({ chapter: slug, overlay: layers, runs: seeds });
  const lost = verdict.parts.flatMap(({ rubric, tests }) =>
    tests
      .filter(({ status }) => status !== "passed")
      .map(({ name, outcome }) => `${rubric.part} ${name}: ${outcome.message}`),
  );
  expect(lost).toEqual([]);
  expect([verdict.points, verdict.stretchPoints]).toEqual([verdict.maxPoints, verdict.maxStretchPoints]);
});

test("right work keeps its marks if its few runs happen to complete little", async () => {
  const layers = [join(projectRoot, "solutions/12-raft")];
  const verdict = await grader.grade({ chapter: "12-raft", overlay: layers, parts: ["12.6"], runs: 2 });
  expect(verdict.parts.map(({ status }) => status)).toEqual(["passed"]);
});
