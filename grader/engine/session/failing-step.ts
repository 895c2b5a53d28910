/* Decides when a failing step can be explained before the tests after it have run. */
import { listLayerSlugs } from "../course/layers.ts";
import { getStepNumber, listSteps, type PartRubric, type Rubric } from "../course/rubric.ts";
import { isLoadError, listOpenTests, type PartVerdict } from "../runner/score.ts";

/** Returns the title of the last test of each step whose failure can be explained at once. */
export function listStepEnds({ chapter, rules }: Rubric, part: PartRubric): string[] {
  // A substitute for a layer may yet pass the step, and a rule that fails every test may yet fail an earlier one.
  if (listLayerSlugs(chapter).length > 0 || rules.some(({ failsEveryTest }) => failsEveryTest)) return [];
  // After the numbered steps, a verdict shows points.
  const numbered = listSteps(part).filter(({ heading }) => getStepNumber(heading) !== undefined);
  return numbered.flatMap(({ tests }) => tests.slice(-1));
}

/** Returns whether a run that a step has stopped is enough for that step's verdict. */
export function canExplainEarly({ status, tests, progress }: PartVerdict): boolean {
  // An untouched part can fail on the code of an earlier one, and counts as not started once a later test reaches a `todo`.
  const isUntouched = progress?.written === 0 && progress.remaining.every(({ state }) => state === "stub");
  return status === "failed" && !isUntouched && !tests.some(isLoadError);
}

/**
 * Returns whether the run of every test has the failures that were explained before it. It can have others if a
 * later test meets a file that doesn't load or an error of the grader, or if a test hangs only that time.
 */
export function hasSameFailures(explained: PartVerdict, final: PartVerdict): boolean {
  const describe = (part: PartVerdict) =>
    JSON.stringify(listOpenTests(part).map(({ id, status, outcome }) => [id, status, outcome.message]));
  return describe(explained) === describe(final);
}
