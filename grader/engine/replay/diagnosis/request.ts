/* The input and the output of a diagnosis. The grader's process and the page use this file, so it runs no submission. */

import { getStepNumber, listPartFiles } from "#engine/course/rubric.ts";
import { commonAnomalies } from "#engine/course/rules.ts";
import { isLayerBlamed, listReplacedLayers } from "#engine/runner/layer-findings.ts";
import {
  canRerun,
  findCurrentStep,
  findPrimaryFailure,
  isClusterFailure,
  listOpenTests,
  type PartVerdict,
  type TestVerdict,
} from "#engine/runner/score.ts";
import { formatWholeTestReplay } from "#engine/runner/test-replay.ts";
import type { TestOutcome } from "#engine/runner/worker/journal.ts";
import type { FailureReport } from "../failure-report.ts";
import { listOccurrences } from "../occurrences.ts";

/** A part that has failed. */
export interface DiagnosisRequest {
  readonly slug: string;
  readonly part: string;
  /** The files that the part asks the learner to edit. */
  readonly files: readonly string[];
  /** The settings that the part doesn't use, from its rubric. */
  readonly ignoredSettings?: readonly string[] | undefined;
  /** The types of the messages that may precede a sync, from its rubric. */
  readonly sentBeforeSync?: readonly string[] | undefined;
  /** The base seed with which it was graded. */
  readonly seed: number;
  /** The tests that can be rerun, each with its position in the part, its short name and the replay string of its failing run. */
  readonly tests: readonly {
    readonly index: number;
    readonly id: string;
    readonly hasFailed: boolean;
    readonly replay?: string | undefined;
  }[];
  /**
   * If a numbered step failed, the positions of the tests after it. The report doesn't depend on how those ended,
   * so the failure can be explained before they are graded.
   */
  readonly laterTests?: readonly number[];
  /** The failures that could be the primary one, best first. A later one is used if its run is much shorter. */
  readonly candidates: readonly { readonly index: number; readonly replay: string }[];
  /** Scales the budgets for ranking suspects. With 0, the failure is only shrunk. It defaults to 1. */
  readonly effort?: number;
  /** Skips the work that only the suspects need. The primary failure is then marked with `isUnranked`. */
  readonly postponesRanking?: boolean;
  /** Asks for a worker without line tracking, because the bug is in a layer and the trace must not accuse a line. */
  readonly omitsLines?: boolean;
  /** The layers whose substitutes the worker has to load, because the part was graded on them. */
  readonly replacedLayers?: readonly string[];
}

/** The findings about a failed part. */
export interface Diagnosis {
  /** The position of the test that leads the verdict. */
  readonly primary: number;
  /** The primary failure's shrunk run. It is absent if the failure couldn't be repeated. */
  readonly report?: FailureReport;
  /** The suspects of each failed test, by position, and the cause of those that are known to have the primary failure's. */
  readonly tests: { readonly [index: number]: Pick<TestOutcome, "suspects" | "cause" | "isUnranked"> };
}

/** Returns the replay string of a failed test's run or, if it is scripted, of the whole test. */
export function getReplay({ id, outcome }: TestVerdict, seed: number): string {
  return outcome.replay ?? formatWholeTestReplay(id, seed);
}

/** Returns the request for a part's diagnosis, or undefined if it has no failure that can be rerun. */
export function planDiagnosis(slug: string, part: PartVerdict, seed: number): DiagnosisRequest | undefined {
  const primary = findPrimaryFailure(part);
  if (!primary || !canRerun(primary)) return undefined;
  const isAlike = (test: TestVerdict) =>
    test !== primary && canRerun(test) && test.outcome.anomaly?.name === primary.outcome.anomaly?.name;
  // A suite goes from ordinary cases to rare ones, and a fuzz test's run is usually the longest.
  const others = listOpenTests(part)
    .filter(isAlike)
    .sort((a, b) => Number(isClusterFailure(a)) - Number(isClusterFailure(b)));
  const isRunaway = ({ outcome }: TestVerdict) => outcome.anomaly?.name === commonAnomalies.runawayLoop.name;
  const { heading = "", tests: ofStep = [] } = findCurrentStep(part) ?? {};
  const stepEnd = part.tests.findLastIndex(({ name }) => ofStep.includes(name));
  const laterTests = [...part.tests.keys()].slice(stepEnd + 1);
  return {
    slug,
    part: part.rubric.part,
    files: listPartFiles(part.rubric),
    ignoredSettings: part.rubric.ignoredSettings,
    sentBeforeSync: part.rubric.sentBeforeSync,
    seed,
    tests: part.tests.flatMap((test, index) =>
      test.status === "passed" || canRerun(test)
        ? [{ index, id: test.id, hasFailed: test.status === "failed", replay: test.outcome.replay }]
        : [],
    ),
    ...(getStepNumber(heading) !== undefined && laterTests.length > 0 && { laterTests }),
    candidates: [primary, ...others].map((test) => ({
      index: part.tests.indexOf(test),
      replay: getReplay(test, seed),
    })),
    ...(part.layers && { replacedLayers: listReplacedLayers(part) }),
    // The message already names the loop.
    ...(isRunaway(primary) && { effort: 0 }),
    ...(isLayerBlamed(part) && { effort: 0, omitsLines: true }),
  };
}

/** Returns a request without the tests that follow its failing step, if it has one. */
export function omitLaterTests(request: DiagnosisRequest): DiagnosisRequest {
  const { tests, laterTests = [] } = request;
  return { ...request, tests: tests.filter(({ index }) => !laterTests.includes(index)) };
}

/** Returns a request that only shrinks and records one failure. */
export function planShrinking(slug: string, replay: string): DiagnosisRequest {
  return { slug, part: "", files: [], seed: 0, tests: [], candidates: [{ index: 0, replay }], effort: 0 };
}

/** Adds a diagnosis to a part's verdict. Points and statuses never change. */
export function applyDiagnosis(part: PartVerdict, { primary, report, tests }: Diagnosis): PartVerdict {
  const apply = (test: TestVerdict, index: number): TestVerdict => {
    const diagnosed = { ...test, outcome: { ...test.outcome, ...tests[index] } };
    return index === primary ? { ...applyReport(diagnosed, report), isPrimary: true } : diagnosed;
  };
  return { ...part, tests: part.tests.map(apply) };
}

/** A scripted test with more calls is usually about a total, which the last few don't explain. */
const maxOmittedCalls = 30;

/** Replaces a test's failure with the shrunk one. */
export function applyReport(test: TestVerdict, report: FailureReport | undefined): TestVerdict {
  if (!report) return test;
  const { viewerData, calls, ...details } = report;
  const occurrences = listOccurrences(viewerData?.recording.events ?? []);
  const outcome = { ...test.outcome, hasNodes: viewerData !== undefined, occurrences };
  if (outcome.replay !== undefined) return { ...test, outcome: { ...outcome, ...details } };
  // A scripted test's message already quotes the call of a function, but not the state that earlier calls built up.
  const { shown = [], omittedCount = 0 } = calls ?? {};
  const showsState =
    shown.some(({ isInFailingCase }) => isInFailingCase) ||
    (omittedCount <= maxOmittedCalls && shown.some(({ isStateless, sources }) => !isStateless || sources));
  const { trace, cause, thrownAt } = details;
  return {
    ...test,
    outcome: {
      ...outcome,
      ...(thrownAt && { thrownAt }),
      ...((viewerData || showsState) && { trace }),
      ...(cause && { cause }),
    },
  };
}
