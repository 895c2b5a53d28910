/*
 * Finds failures that a student may see. The whole class meets the same graded runs, so those stay secret for good, and
 * feedback shows the same tests failing under practice keys. All that this search takes from the graded runs is which
 * tests passed, and on which layers. If it looked for the same anomaly, its result would tell the student which one that was.
 */

import type { Overlay } from "#engine/compiler/overlay.ts";
import { getReplay } from "#engine/replay/diagnosis/request.ts";
import { buildPartReport, type PartReport } from "#engine/report/json.ts";
import type { Grader } from "#engine/runner/grader.ts";
import { listReplacedLayers } from "#engine/runner/layer-findings.ts";
import type { PartVerdict, TestVerdict } from "#engine/runner/score.ts";
import { deriveBaseSeed, derivePracticeKey, type SeedKey } from "#engine/runner/seed-key.ts";
import { blameLayers } from "#engine/session/blame-layers.ts";
import { createLayerExperiments } from "#engine/session/layer-experiments.ts";
import { createProcessWorkers, type ProcessWorkerOptions } from "#engine/session/process-workers.ts";
import type { LayerExperiments } from "#engine/session/substitute-layers.ts";
import type { StoredExplanation } from "../store/results.ts";
import { explainSubmission } from "./explain-submission.ts";
import type { GradingJob } from "./job.ts";

/** The material for the feedback on one graded part. */
export interface PartFeedback {
  /** The report on the practice runs, with only the tests that passed, or didn't, as they did in the graded runs. */
  readonly practice?: PartReport;
  /** The practice runs that fail, followed by the graded ones, which only the instructor may replay. */
  readonly explanations: readonly StoredExplanation[];
}

/** A job whose files have been written to disk. */
export interface PracticeOptions extends GradingJob {
  readonly overlay: Overlay;
  /** Awaited before each step that can take as long as grading a part. */
  readonly onExperiment: (part: string) => unknown;
}

/** The number of single tests of a part that are tried again, each under a new key, if they passed the first practice run. */
const maxRetries = 8;

const hasPassed = (test: TestVerdict | undefined) => test?.status === "passed";
const isShortfall = (test: TestVerdict | undefined) =>
  test?.status === "failed" || test?.status === "not-started";

/** Explains the failures of one graded part. */
export async function explainWithPractice(
  grader: Grader,
  options: PracticeOptions,
  graded: PartVerdict,
): Promise<PartFeedback> {
  // The costs that a challenge plots, and the `todo` that a test stops at, come from the secret inputs too.
  const hasDetails = graded.tests.some(({ status, outcome }) => status === "failed" || outcome.plot);
  if (!hasDetails && graded.status !== "in-progress") return { explanations: [] };
  // A sandbox lasts as long as its worker, and a submission could keep the graded inputs there, as in a stateful part
  // of lib/, and put them into a message. The grader starts new workers when it is next used.
  await grader.close();
  const { chapter, overlay, runs, onExperiment } = options;
  const { part } = graded.rubric;
  const request = {
    chapter,
    overlay,
    runs,
    compiled: await grader.compile(chapter, overlay, listReplacedLayers(graded)),
  };
  const explanations: StoredExplanation[] = [];
  /** The practice result of each test that may be shown, by index. */
  const shown = new Map<number, TestVerdict>();
  const explain = async (verdict: PartVerdict, seedKey: SeedKey) => {
    const found = await explainSubmission(grader, { chapter, overlay, seedKey, parts: [verdict] });
    explanations.push(...found.map((entry) => ({ ...entry, isPractice: true as const })));
  };

  const seedKey = derivePracticeKey(options.seedKey);
  await onExperiment(part);
  const rerun = (await grader.grade({ ...request, seedKey, parts: [part] })).parts[0] as PartVerdict;
  for (const [index, test] of rerun.tests.entries())
    if (hasPassed(graded.tests[index]) ? hasPassed(test) : isShortfall(test)) shown.set(index, test);
  const practice = await blameLayers(
    { ...keepFailures(rerun, (index) => shown.has(index)), ...(graded.layers && { layers: graded.layers }) },
    createPracticeExperiments(grader, options),
  );
  await explain(practice, seedKey);

  for (let retry = 1; retry <= maxRetries; retry++) {
    const missing = [...graded.tests.entries()].filter(
      ([index, test]) => !hasPassed(test) && !shown.has(index),
    );
    const [index, wanted] = missing[(retry - 1) % missing.length] ?? [];
    if (index === undefined || !wanted) break;
    const retryKey = derivePracticeKey(options.seedKey, retry);
    await onExperiment(part);
    const trial = await grader.tryPart(part, { ...request, seedKey: retryKey, onlyTest: wanted.name });
    const test = trial.tests[index] as TestVerdict;
    if (!isShortfall(test)) continue;
    shown.set(index, test);
    await explain({ ...practice, status: "failed", tests: trial.tests }, retryKey);
  }
  return {
    practice: buildPartReport({
      ...practice,
      tests: graded.tests.flatMap((_, index) => shown.get(index) ?? []),
    }),
    explanations: [...explanations, ...listGradedRuns(graded, options.seedKey)],
  };
}

/**
 * Returns experiments that rerun the chapter's own tests under the practice key. A layer is still checked on the graded
 * runs of its chapter, so that the finding agrees with that chapter's mark, which reveals as much: whether a part passed.
 */
export function createPracticeExperiments(
  grader: Grader,
  options: ProcessWorkerOptions & Pick<GradingJob, "seedKey">,
): LayerExperiments {
  const workers = createProcessWorkers(grader, { ...options, seedKey: derivePracticeKey(options.seedKey) });
  const { rerun, checkLayerPart } = createLayerExperiments(workers);
  return {
    rerun,
    // The sandboxes that saw graded inputs must be gone before the next practice run.
    checkLayerPart: (layer, part) => checkLayerPart(layer, part).finally(() => grader.close()),
  };
}

/** A diagnosis skips a test that hasn't started, instead of taking it for evidence that some code is correct. */
function keepFailures(verdict: PartVerdict, isKept: (index: number) => boolean): PartVerdict {
  const select = (test: TestVerdict, index: number): TestVerdict =>
    hasPassed(test) || isKept(index) ? test : { ...test, status: "not-started" };
  return { ...verdict, tests: verdict.tests.map(select) };
}

function listGradedRuns({ rubric, tests }: PartVerdict, seedKey: SeedKey): StoredExplanation[] {
  const base = deriveBaseSeed(seedKey, rubric.part);
  return tests
    .filter(({ status, outcome }) => status === "failed" && outcome.kind !== "ModuleLoadError")
    .map((test) => ({ id: test.id, replay: getReplay(test, base) }));
}
