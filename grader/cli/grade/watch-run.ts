import type { ChapterTarget } from "#engine/compiler/targets.ts";
import type { PartRubric, Rubric } from "#engine/course/rubric.ts";
import { awaitsExample, hasLoadError } from "#engine/report/failures.ts";
import { type ContextLookup, formatNextStep } from "#engine/report/next-step.ts";
import { isStillRunning } from "#engine/report/step-progress.ts";
import { formatChapter, formatChapterBriefly } from "#engine/report/terminal.ts";
import type { Grader } from "#engine/runner/grader.ts";
import { hasCosts } from "#engine/runner/has-costs.ts";
import {
  type ChapterVerdict,
  findCurrentStep,
  hasPendingTests,
  mergeVerdicts,
  type PartVerdict,
  scoreChapter,
} from "#engine/runner/score.ts";
import { listStepEnds } from "#engine/session/failing-step.ts";
import type { GradingSession, GradingSessionOptions, PartProgress } from "#engine/session/grading-session.ts";
import type { ProcessWorkerOptions } from "#engine/session/process-workers.ts";
import { getLastingText } from "#engine/session/recheck-step.ts";
import { measurePart } from "./costs.ts";
import { createTerminalSession, formatRecheck, prepareWhileWaiting } from "./explain.ts";
import { finishGrading, getExitStatus } from "./finish.ts";
import { buildGradeOptions, createContextLookup, escapeIfUntrusted, needsFullReport } from "./options.ts";
import { clearScreen, isTerminal, print } from "./output.ts";
import { findLastFailures, recordVerdicts, removeLastResults } from "./record.ts";
import type { GradeRequest } from "./request.ts";
import { StepVerdict } from "./step-verdict.ts";
import { addWarnings } from "./warnings.ts";

/**
 * One grading in watch mode. It shows each result as soon as it is known, and each screen replaces the one before it, so
 * a pipe gets only some of them. Once a failing step has been explained, it only adds lines.
 */
export class WatchRun {
  readonly #grader: Grader;
  readonly #request: GradeRequest;
  readonly #rubric: Rubric;
  readonly #options: ReturnType<typeof buildGradeOptions> & { readonly signal: AbortSignal };
  readonly #getContext: ContextLookup;
  readonly #step: StepVerdict;
  readonly #finished: ChapterVerdict[] = [];
  /** Identifies the failing steps that have had a screen. */
  readonly #shownSteps = new Set<string>();
  #header: string[] = [];
  #costLines: string[] = [];

  constructor(grader: Grader, request: GradeRequest, rubric: Rubric, signal: AbortSignal) {
    this.#grader = grader;
    this.#request = request;
    this.#rubric = rubric;
    this.#options = { ...buildGradeOptions(request, request.targets[0] as ChapterTarget), signal };
    this.#getContext = createContextLookup(request);
    this.#step = new StepVerdict(request, this.#getContext, "A save");
  }

  /** Grades the part that the learner is working on. If a step fails, `onExplained` is called before the later tests run. */
  async gradeCurrent(part: PartRubric, onExplained: () => void): Promise<void> {
    const onFailingStep = async (verdict: ChapterVerdict) => {
      this.#show([verdict]);
      // Any earlier, the search for warnings would compete with the tests and the type checker.
      const warned = addWarnings(this.#grader, verdict, this.#options);
      await this.#step.finish(
        verdict,
        warned.then(({ warnings = [] }) => warnings),
      );
      onExplained();
    };
    const prepare = () => {
      if (!this.#grader.isSandboxed)
        void prepareWhileWaiting(this.#request.root, this.#rubric.chapter, this.#options.overlay);
    };
    await this.#grade([part], {
      blockingTest: findLastFailures(this.#request).find((last) => last.part === part.part),
      onFailingStep: needsFullReport(this.#request) ? undefined : onFailingStep,
      // Any earlier, this would hold up the recheck's result.
      onRecheck: prepare,
      onStart: prepare,
    });
  }

  /** Grades the remaining parts together. The first one's costs come before that, for a learner who is tuning it. */
  async gradeOthers(parts: readonly PartRubric[]): Promise<void> {
    if (parts.length === 0) return;
    const current = this.#finished[0]?.parts[0];
    if (current) {
      this.#show([], hasCosts(current) ? "measuring costs" : "grading the other parts");
      const { chapter } = this.#rubric;
      await measurePart(this.#grader, this.#request, chapter, current, this.#options.signal, (lines) => {
        this.#costLines.push(...lines);
        if (isTerminal()) this.#show([], "measuring costs");
      });
      if (hasCosts(current)) this.#show([], "grading the other parts");
    }
    await this.#grade(parts, {});
  }

  /** Prints and saves the verdict that counts, and returns the exit status. */
  finish(): Promise<number> {
    const step = this.#step;
    const getContext = this.#getContext;
    const context = getContext(this.#rubric.chapter);
    const verdict = this.#merge([]);
    const hasLoadErrors = verdict.parts.some(hasLoadError);
    if (!step.isShown) this.#show([]);
    // A mark is enough for the other parts, unless "Next" will point to an error in one of them.
    else if (!step.confirm(mergeVerdicts(this.#rubric, this.#finished)) || hasLoadErrors)
      print(formatChapter(verdict, context));
    else if (verdict.parts.length > 1) print(formatChapterBriefly(verdict, context));
    const { signal } = this.#options;
    return finishGrading(this.#grader, this.#request, [verdict], { getContext, step, signal });
  }

  async #grade(
    parts: readonly PartRubric[],
    options: GradingSessionOptions & Pick<ProcessWorkerOptions, "onStart">,
  ): Promise<void> {
    const { getLastPassedSteps } = this.#getContext(this.#rubric.chapter);
    const session: GradingSession = createTerminalSession(this.#grader, {
      ...this.#options,
      ...options,
      getLastPassedSteps: needsFullReport(this.#request) ? undefined : getLastPassedSteps,
      onRecheck: (result) => {
        options.onRecheck?.(result);
        print(formatRecheck(result));
        if (isTerminal() && getLastingText(result)) this.#header = formatRecheck(result);
      },
      onProgress: (progress) => this.#showProgress(progress),
      onNextPart: (verdict) => {
        if (!verdict.parts.some(hasPendingTests)) return;
        if (this.#step.isShown) this.#header = this.#step.withdraw();
        this.#showFailure(verdict);
      },
      onLayerCheck: async (_layerPart, verdict, part) => {
        if (isTerminal())
          this.#show([await session.diagnose(verdict, part)], "checking the earlier chapters");
      },
    });
    removeLastResults(this.#request, parts);
    const verdict = await session.runTests(this.#rubric, parts);
    this.#showFailure(verdict);
    const warned = await addWarnings(this.#grader, verdict, this.#options);
    if (warned.warnings?.length) this.#showFailure(warned);
    this.#finished.push(await session.explain(await session.finalize(warned)));
  }

  /** Shows a step that fails while other tests are pending. In a terminal, it does so again when the step's own tests have ended. */
  #showProgress(progress: PartProgress): void {
    const { verdict } = progress;
    this.#step.showProgress(progress);
    if (!verdict || !hasPendingTests(verdict) || this.#finished.length > 0) return;
    const step = `${verdict.rubric.part} ${findCurrentStep(verdict)?.heading} ${isTerminal() && isStillRunning(verdict)}`;
    if (!this.#shownSteps.has(step))
      this.#show([scoreChapter(this.#rubric, [verdict], [])], "grading the other steps");
    this.#shownSteps.add(step);
  }

  #showFailure(verdict: ChapterVerdict): void {
    if (isTerminal() && verdict.parts.some(({ status }) => status === "failed"))
      this.#show([verdict], "looking for the cause");
  }

  /** Replaces the screen, unless it explains a failing step. With an `activity`, another screen is still to come. */
  #show(latest: readonly ChapterVerdict[], activity?: string): void {
    const getContext = this.#getContext;
    if (this.#step.isShown) {
      // The other parts may take a minute, and the next save may cancel them.
      if (latest.length === 0) this.#record(latest);
      return;
    }
    const verdict = this.#merge(latest);
    const context = { ...getContext(this.#rubric.chapter), isProvisional: activity !== undefined };
    clearScreen();
    print([...this.#header, ...formatChapter(verdict, context), ...this.#costLines]);
    if (activity === undefined) return;
    // Recording is slow enough to delay a failing step's explanation, which is recorded in turn.
    if (!verdict.parts.some((part) => this.#isAboutToBeExplained(part))) this.#record(latest);
    const hasNextStep = getExitStatus([verdict], getContext) !== 0 && !verdict.parts.some(awaitsExample);
    print([...(hasNextStep ? ["", formatNextStep([verdict], getContext)] : []), "", `… ${activity}`]);
  }

  #isAboutToBeExplained(part: PartVerdict): boolean {
    if (needsFullReport(this.#request) || !awaitsExample(part) || !hasPendingTests(part)) return false;
    const stepEnds = listStepEnds(this.#rubric, part.rubric);
    return findCurrentStep(part)?.tests.some((test) => stepEnds.includes(test)) === true;
  }

  /** Saves what is known so far, because the next save may cancel the rest of this run. */
  #record(latest: readonly ChapterVerdict[]): void {
    // A failure on layers isn't final until they have been checked.
    const isFinal = latest.every(({ parts }) =>
      parts.every((part) => !part.layers || part.status === "passed"),
    );
    // If this can't be saved, neither can the final verdict, which reports the error.
    if (isFinal) recordVerdicts(this.#request, [this.#merge(latest)]).catch(() => {});
  }

  #merge(latest: readonly ChapterVerdict[]): ChapterVerdict {
    return escapeIfUntrusted(this.#request, mergeVerdicts(this.#rubric, [...this.#finished, ...latest]));
  }
}
