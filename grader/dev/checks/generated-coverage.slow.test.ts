import { afterAll, beforeAll, expect, test } from "vitest";
import { listChapters, loadRubric } from "../../course/chapters.ts";
import { projectRoot, solutionPath } from "../../course/paths.ts";
import { Grader } from "../../runner/grader.ts";
import { generatedCoverageTask } from "./generated-coverage-task.ts";

let grader: Grader;

beforeAll(async () => {
  grader = await Grader.open({ root: projectRoot });
});
afterAll(() => grader.close());

test.for(listChapters(projectRoot))(
  "every part, function and class of %s has a generated test",
  async (chapter) => {
    const parts = (await loadRubric(projectRoot, chapter)).parts.map(({ part }) => part);
    const overlay = [solutionPath(projectRoot, chapter)];
    const [result] = await grader.runTask(generatedCoverageTask, { chapter, overlay, inputs: [parts] });
    expect(result).toEqual({ output: { partsWithoutTests: [], unusedExports: [] }, failure: undefined });
  },
);
