import { listStepHeadings, listSteps, type PartRubric, type Rubric } from "../course/rubric.ts";
import type { BlockingTest } from "../replay/blocking-test.ts";
import {
  applyDiagnosis,
  type Diagnosis,
  omitLaterTests,
  planDiagnosis,
} from "../replay/diagnosis/request.ts";
import {
  type ChapterVerdict,
  hasPendingTests,
  mergeVerdicts,
  type PartVerdict,
  type ResultsListener,
  scoreChapter,
  scoreCurrentStep,
  scorePart,
} from "../runner/score.ts";
import type { TestOutcome } from "../runner/worker/journal.ts";
import { defaultSeed } from "../testkit/context/settings.ts";
import { blameLayers } from "./blame-layers.ts";
import { canExplainEarly, hasSameFailures, listStepEnds } from "./failing-step.ts";
import { createLayerExperiments } from "./layer-experiments.ts";
import { predictFailingStep, type RecheckResult, recheckBlockingTest } from "./recheck-step.ts";
import { isNextTask, substituteFailingLayers } from "./substitute-layers.ts";
import type { GradingWorkers } from "./workers.ts";

/** A part's results so far, while grading is in progress. */
export interface PartProgress {
  readonly rubric: PartRubric;
  readonly outcomes: ReadonlyMap<string, TestOutcome>;
  /** The title of the test that is running. */
  readonly running?: string | undefined;
  /** Set as soon as a step of this part fails or the part finishes, even if other tests are still running. */
  readonly verdict?: PartVerdict | undefined;
}

/** What a session knows beforehand, and its listeners in the order in which they are called. */
export interface GradingSessionOptions {
  /** The base seed that the workers use. */
  readonly seed?: number;
  /** What held up one of the parts last time. Its step runs before anything else, and `onRecheck` gets the result. */
  readonly blockingTest?: BlockingTest | undefined;
  /**
   * Returns the number of a part's steps that passed last time, by which the learner's next task is recognized.
   * Without it, as in class grading, every failure has its layers checked.
   */
  readonly getLastPassedSteps?: ((part: string) => number | undefined) | undefined;
  onRecheck?(result: RecheckResult): void;
  onProgress?(progress: PartProgress): void;
  /**
   * Awaited with the explained verdict on the first part, as soon as one of its steps has failed. The later tests are
   * pending, so it has no points. They run once this has returned. Without it, every test runs first.
   *
   * If the step failed last time too, the earlier ones are only assumed to pass. Should they change the verdict, this is
   * called again.
   */
  readonly onFailingStep?: ((verdict: ChapterVerdict) => unknown) | undefined;
  /** Awaited before a part of a layer runs its tests because of `part`, which can take a minute. */
  onLayerCheck?(layerPart: string, verdict: ChapterVerdict, part: PartVerdict): unknown;
  /** Called before each failure is explained, with the verdict so far and the part that is next. Only pending tests can change it. */
  onNextPart?(verdict: ChapterVerdict, part: string): void;
  /** Adds to a part that has just been diagnosed. By default, the run that was recorded for the viewer is dropped. */
  attachRun?(part: PartVerdict, diagnosis: Diagnosis): PartVerdict | Promise<PartVerdict>;
}

/** Grades one version of a submission in three stages: `runTests`, `finalize` and `explain`. It rejects if its workers do. */
export class GradingSession {
  readonly #workers: GradingWorkers;
  readonly #options: GradingSessionOptions;
  readonly #diagnoses = new Map<string, Diagnosis | undefined>();
  /** The parts that stop at the learner's next task, for which no earlier chapter is to blame. */
  readonly #nextTasks = new Set<string>();

  constructor(workers: GradingWorkers, options: GradingSessionOptions = {}) {
    this.#workers = workers;
    this.#options = options;
  }

  /**
   * Runs the step that held up the last verdict, and then all the tests of some of a chapter's parts. On the way, it explains
   * a failing step of the first part to `onFailingStep`.
   */
  async runTests(chapter: Rubric, parts: readonly PartRubric[]): Promise<ChapterVerdict> {
    const recheck = await this.#recheck(parts);
    const onResults = this.#createListener(recheck);
    const names = parts.map(({ part }) => part);
    const stepEnds = this.#options.onFailingStep && parts[0] ? listStepEnds(chapter, parts[0]) : [];
    if (stepEnds.length === 0) return await this.#workers.grade(names, onResults);

    const current = names.slice(0, 1);
    const others = names.slice(1);
    const expected =
      recheck?.part === current[0] && recheck
        ? await predictFailingStep(recheck, stepEnds, this.#workers)
        : undefined;
    let shown = expected && (await this.#explainStep(scoreChapter(chapter, [expected], [])));
    const listen = () => (shown ? this.#keepShowing(shown) : onResults);
    let verdict = await this.#workers.grade(current, listen(), stepEnds);
    const stopped = verdict.parts[0] as PartVerdict;
    // Unless a step has stopped that run, it was one of every test.
    if (hasPendingTests(stopped)) {
      const isNews = !shown || !hasSameFailures(shown, stopped) || stopped.output.length > 0;
      if (isNews && canExplainEarly(stopped)) shown = await this.#explainStep(verdict);
      verdict = await this.#workers.grade(current, listen());
    }
    if (shown) {
      const scored = verdict.parts[0] as PartVerdict;
      // The diagnosis is already known. Without it even for a moment, the reader would lose their place in the run.
      if (hasSameFailures(shown, scored)) verdict = await this.diagnose(verdict, scored);
      const { rubric } = scored;
      this.#options.onProgress?.({ rubric, outcomes: listEndedTests(scored), verdict: verdict.parts[0] });
    }
    if (others.length === 0) return verdict;
    return mergeVerdicts(chapter, [verdict, await this.#workers.grade(others, onResults)]);
  }

  /** Explains the step at which a run stopped to the listener, and returns its part with that explanation. */
  async #explainStep(stopped: ChapterVerdict): Promise<PartVerdict> {
    const { onFailingStep, onNextPart } = this.#options;
    const part = stopped.parts[0] as PartVerdict;
    const diagnosing = this.diagnose(stopped, part);
    // It is awaited only after the type checker, and a rejection until then would end the process.
    diagnosing.catch(() => {});
    const addTypeErrors = async (verdict: ChapterVerdict) =>
      (await this.#workers.addTypeErrors?.(verdict)) ?? verdict;
    onNextPart?.(await addTypeErrors(stopped), part.rubric.part);
    const explained = await addTypeErrors(await diagnosing);
    await onFailingStep?.(explained);
    return explained.parts[0] as PartVerdict;
  }

  /** Returns a listener that reports a part's progress together with the verdict that is on display. */
  #keepShowing(verdict: PartVerdict): ResultsListener {
    const report = (outcomes: PartProgress["outcomes"], running?: string) =>
      this.#options.onProgress?.({
        rubric: verdict.rubric,
        outcomes: new Map([...listEndedTests(verdict), ...omitPending(outcomes)]),
        running,
        verdict,
      });
    report(new Map());
    return (_, { outcomes }, running) => report(outcomes, running);
  }

  /** Runs the step that held up one of these parts, if any. */
  async #recheck(parts: readonly PartRubric[]): Promise<RecheckResult | undefined> {
    const { blockingTest, getLastPassedSteps, onRecheck, onProgress } = this.#options;
    // An update of the course may have removed the test.
    const blocked = parts.find(
      ({ part, tests }) => part === blockingTest?.part && tests.includes(blockingTest.test),
    );
    if (!blockingTest || !blocked) return undefined;
    // The terminal and the book each remember a last failure, and the other may since have found an earlier step broken.
    const earlierCount = listSteps(blocked).findIndex(({ tests }) => tests.includes(blockingTest.test));
    const passedCount = getLastPassedSteps?.(blocked.part) ?? Infinity;
    if (passedCount < Math.min(earlierCount, listStepHeadings(blocked).length)) return undefined;
    const recheck = await recheckBlockingTest(blocked, blockingTest, this.#workers);
    onRecheck?.(recheck);
    onProgress?.({ rubric: blocked, outcomes: new Map(), verdict: recheck.verdict });
    return recheck;
  }

  /** Returns the listener that reports the parts' progress after a recheck. */
  #createListener(recheck: RecheckResult | undefined): ResultsListener | undefined {
    const { onProgress } = this.#options;
    if (!onProgress) return undefined;
    return (rubric, results, running) => {
      const early = rubric.part === recheck?.part ? recheck : undefined;
      const ended = omitPending(results.outcomes);
      // An outcome of the recheck stands in until its test has run again.
      const outcomes = new Map([...(early?.outcomes ?? []), ...ended]);
      const verdict = rubric.tests.every((test) => ended.has(test))
        ? scorePart(rubric, results)
        : (scoreCurrentStep(rubric, { ...results, outcomes }) ?? early?.verdict);
      onProgress({ rubric, outcomes: ended, running, verdict });
    };
  }

  /**
   * Returns the verdict that counts, after applying {@link substituteFailingLayers} to each part. A part that wasn't graded
   * again, as in any chapter without layers, is the same object.
   */
  async finalize(graded: ChapterVerdict): Promise<ChapterVerdict> {
    let verdict = graded;
    for (const part of graded.parts) {
      // Of several parts, we know for only one whether it needed a substitute last time.
      if (graded.parts.length === 1 && (await this.#isNextTask(part))) this.#nextTasks.add(part.rubric.part);
      else
        verdict = replacePart(
          verdict,
          await substituteFailingLayers(part, this.#createExperiments(verdict, part)),
        );
    }
    return verdict;
  }

  /** Looks for the layer at fault in each failed part of a final verdict, and diagnoses it. Points and statuses never change. */
  async explain(final: ChapterVerdict): Promise<ChapterVerdict> {
    let verdict = final;
    for (const part of final.parts) {
      // A failing step has been diagnosed already.
      if (part.tests.some(({ isPrimary }) => isPrimary)) continue;
      if (this.#planDiagnosis(verdict, part)) this.#options.onNextPart?.(verdict, part.rubric.part);
      const checked = this.#nextTasks.has(part.rubric.part)
        ? part
        : await blameLayers(part, this.#createExperiments(verdict, part));
      verdict = await this.diagnose(verdict, checked);
    }
    return verdict;
  }

  /**
   * Returns a verdict in which one part has a shrunk failure with its trace, the cause if it is known, and suspects.
   * A failure that can't be reproduced stays as it is. If this is called early, for a preview, `explain` reuses the result.
   */
  async diagnose(verdict: ChapterVerdict, part: PartVerdict): Promise<ChapterVerdict> {
    const request = this.#planDiagnosis(verdict, part);
    if (!request) return replacePart(verdict, part);
    const key = JSON.stringify(request);
    if (!this.#diagnoses.has(key)) this.#diagnoses.set(key, await this.#workers.diagnose(request));
    const diagnosis = this.#diagnoses.get(key);
    const { attachRun = (diagnosed) => diagnosed } = this.#options;
    return replacePart(
      verdict,
      diagnosis ? await attachRun(applyDiagnosis(part, diagnosis), diagnosis) : part,
    );
  }

  #planDiagnosis({ rubric }: ChapterVerdict, part: PartVerdict) {
    const request = planDiagnosis(rubric.chapter, part, this.#options.seed ?? defaultSeed);
    if (!request?.laterTests || !this.#options.onFailingStep) return request;
    // A step's hints name no suspects. Without them, the request is the same before and after the later tests.
    return { ...omitLaterTests(request), postponesRanking: true };
  }

  async #isNextTask(part: PartVerdict): Promise<boolean> {
    const { blockingTest, getLastPassedSteps } = this.#options;
    const stepsBefore = getLastPassedSteps?.(part.rubric.part);
    // A layer that was replaced last time must not come back unchecked.
    if (!part.layers || stepsBefore === undefined || blockingTest?.replacedLayers?.length) return false;
    return await isNextTask(part, stepsBefore, this.#workers);
  }

  #createExperiments(verdict: ChapterVerdict, part: PartVerdict) {
    return createLayerExperiments(this.#workers, (name) => this.#options.onLayerCheck?.(name, verdict, part));
  }
}

function replacePart(verdict: ChapterVerdict, part: PartVerdict): ChapterVerdict {
  const parts = verdict.parts.map((old) => (old.rubric.part === part.rubric.part ? part : old));
  return { ...verdict, ...scoreChapter(verdict.rubric, parts, verdict.typeErrors) };
}

function listEndedTests({ tests }: PartVerdict): Map<string, TestOutcome> {
  return omitPending(new Map(tests.map(({ name, outcome }) => [name, outcome])));
}

function omitPending(outcomes: PartProgress["outcomes"]): Map<string, TestOutcome> {
  return new Map([...outcomes].filter(([, { status }]) => status !== "pending"));
}
