import { formatViolation } from "#lib/trace";
import type { TrapWarning } from "../compiler/traps/warning.ts";
import type { ChecklistSection, PartRubric, Rubric, TodoCall } from "../course/rubric.ts";
import { isBudgetTest, isChallenge, listPartFiles, listSteps, splitPoints } from "../course/rubric.ts";
import { commonAnomalies, isMinorRule } from "../course/rules.ts";
import type { LayerFinding } from "./layer-findings.ts";
import { behavesLikeStubs, measureProgress, type WritingProgress } from "./part-progress.ts";
import { computePoints } from "./points.ts";
import { formatTestName, formatTestReplay, nameTest, parseTestReplay, type TestName } from "./test-replay.ts";
import type { TestOutcome } from "./worker/journal.ts";

/** The scored result of one test. */
export interface TestVerdict {
  /** The short name, such as "05.2/test3-kqz", which `npm run replay` accepts. */
  readonly id: string;
  readonly name: string;
  readonly status: TestOutcome["status"];
  /** The weight of the test, in hundredths of a point. */
  readonly maxPoints: number;
  readonly outcome: TestOutcome;
  /** Marks the failure that a diagnosis found to be the clearest. */
  readonly isPrimary?: true;
}

/** The scored result of one part. */
export interface PartVerdict {
  readonly rubric: PartRubric;
  /** A part is "in-progress" if the learner has touched it, and only a `todo` or a pending test holds up its current step. */
  readonly status: "passed" | "failed" | "in-progress" | "not-started" | "error";
  /** What is left to write. It is absent if nothing is, if the part passed, or if its code doesn't load. */
  readonly progress?: WritingProgress;
  /** The score in hundredths of a point, so that sums are exact. It means nothing while tests are pending. */
  readonly points: number;
  readonly maxPoints: number;
  /** For a challenge, the safety rule whose violation halved `points`: its number as an invariant, or else its statement. */
  readonly cappedBy?: number | string;
  /** For a challenge, how close the design came to its budgets, in whole percent. */
  readonly budgetPercent?: number;
  readonly tests: readonly TestVerdict[];
  /** The type errors in the part's files. They don't affect the score. */
  readonly typeErrors: readonly string[];
  /** The first lines that the submission logged. `omittedLines` counts the rest. */
  readonly output: readonly string[];
  readonly omittedLines: number;
  /** The earlier chapters that the part ran on, if its chapter imports any. */
  readonly layers?: readonly LayerFinding[];
  /** Marks a part whose tests didn't have to run, because nothing that they depend on has changed. */
  readonly isReused?: true;
  /** The files that kept tests from loading because of bytes that aren't valid text, if there are any. */
  readonly invalidTextFiles?: readonly string[];
}

/** The scored result of a chapter, covering the parts that were graded. Points are in hundredths. */
export interface ChapterVerdict {
  readonly rubric: Rubric;
  readonly points: number;
  readonly maxPoints: number;
  /** The points from stretch parts, which aren't included in `points`. */
  readonly stretchPoints: number;
  readonly maxStretchPoints: number;
  readonly parts: readonly PartVerdict[];
  /** Type errors in files that belong to no part. */
  readonly typeErrors: readonly string[];
  /** The language traps in the code of the failed parts, once they have been looked for. */
  readonly warnings?: readonly TrapWarning[];
}

/** The raw results of running one part, before they are scored. */
export interface PartResults {
  readonly outcomes: ReadonlyMap<string, TestOutcome>;
  /** The reason why some tests have no outcome. `isGraderError` means that the submission isn't at fault. */
  readonly missing?: Pick<TestOutcome, "message" | "suiteException"> & { readonly isGraderError: boolean };
  readonly output: readonly string[];
  readonly omittedLines: number;
  readonly typeErrors: readonly string[];
  /** The calls of `todo` that the compiler found in the submission. */
  readonly todos: readonly TodoCall[];
  /** The files that the compiler rejected for bytes that aren't valid text. */
  readonly invalidTextFiles?: readonly string[];
  readonly layers?: readonly LayerFinding[] | undefined;
  readonly isReused?: true;
}

/** Receives a part's results so far while its tests run, and the title of the one that is running. */
export type ResultsListener = (rubric: PartRubric, results: PartResults, running: string | undefined) => void;

/** The outcome of a test that hasn't ended. */
export const pendingOutcome: TestOutcome = { status: "pending", message: "" };

/** Scores a part. The rubric decides which tests count, so a test without an outcome earns nothing. */
export function scorePart(rubric: PartRubric, results: PartResults): PartVerdict {
  const shares = splitPoints(rubric);
  const scored = spreadFailure(
    rubric.tests.map((name, index) =>
      addReplay(scoreTest(name, shares[index] as number, results), nameTest(rubric, index)),
    ),
  );
  const isWaiting = ({ status }: TestVerdict) => status === "not-started";
  const notStarted = behavesLikeStubs(rubric, results.todos) && scored.find(isWaiting);
  const hasOwnLoadError = (test: TestVerdict) =>
    isLoadError(test) && listPartFiles(rubric).some((file) => test.outcome.anomaly?.subjects.includes(file));
  // Some tests of an untouched part can pass or fail on the code of other parts alone, so report them as not started.
  const tests = notStarted
    ? scored.map((test) =>
        hasOwnLoadError(test) || isWaiting(test)
          ? test
          : { ...test, status: notStarted.status, outcome: notStarted.outcome },
      )
    : scored;
  const open = listOpenTests({ rubric, tests });
  const challenge = isChallenge(rubric) ? assessChallenge(rubric, tests) : {};
  const points = computePoints(rubric, {
    passed: tests.map(({ status }) => status === "passed"),
    budgetPercent: challenge.budgetPercent,
    isUnsafe: challenge.cappedBy !== undefined,
  });
  const { output, omittedLines, typeErrors, layers, isReused } = results;
  const unloadable = tests.filter(isLoadError).flatMap(({ outcome }) => outcome.anomaly?.subjects ?? []);
  const invalidTextFiles = results.invalidTextFiles?.filter((file) => unloadable.includes(file)) ?? [];
  const waiting = open.filter(isWaiting).map(({ outcome }) => outcome);
  const progress =
    open.length === 0 || open.some(isLoadError) ? undefined : measureProgress(rubric, results.todos, waiting);
  // Code below a `todo` can't earn points, but its author has started.
  const isStarted = !notStarted || progress?.remaining.some(({ state }) => state === "leftover") === true;
  return {
    rubric,
    status: tests.every(({ status }) => status === "passed")
      ? "passed"
      : getUnfinishedStatus(open, isStarted),
    ...(progress && { progress }),
    points,
    maxPoints: Math.round(rubric.points * 100),
    ...challenge,
    tests,
    typeErrors,
    output,
    omittedLines,
    ...(layers && { layers }),
    ...(isReused && { isReused }),
    ...(invalidTextFiles.length > 0 && { invalidTextFiles }),
  };
}

/** If a test violated a rule that fails every test, gives its outcome to those that passed. */
function spreadFailure(tests: readonly TestVerdict[]): readonly TestVerdict[] {
  const source = tests.find(
    ({ status, outcome }) => status === "failed" && outcome.anomaly?.rule.failsEveryTest,
  );
  if (!source) return tests;
  return tests.map((test) =>
    test.status === "passed" ? { ...test, status: "failed", outcome: source.outcome } : test,
  );
}

/**
 * Finds a challenge's first safety violation, and averages the credit of its budget tests. It rounds down, so that a design
 * that is over budget never gets 100.
 *
 * There is no percentage for code that didn't get as far as being measured, unless it is unsafe and so has its points halved.
 */
function assessChallenge(
  rubric: PartRubric,
  tests: readonly TestVerdict[],
): Pick<PartVerdict, "budgetPercent" | "cappedBy"> {
  const credits = tests
    .filter((_, index) => isBudgetTest(rubric, index))
    .map(({ status, outcome }) => (status === "passed" ? 1 : outcome.budgetCredit));
  const rule = tests.find(isSafetyViolation)?.outcome.anomaly?.rule;
  if (!rule && credits.every((credit) => credit === undefined)) return {};
  return {
    budgetPercent: Math.floor((100 * sum(credits.map((credit) => credit ?? 0))) / credits.length),
    ...(rule && { cappedBy: rule.invariant?.number ?? rule.statement }),
  };
}

/** Scores a part in steps that is still running, by the tests that have ended. Returns undefined as long as they all pass. */
export function scoreCurrentStep(rubric: PartRubric, results: PartResults): PartVerdict | undefined {
  const hasEnded = (test: string) => results.outcomes.has(test);
  if (rubric.tests.every(hasEnded) || behavesLikeStubs(rubric, results.todos)) return undefined;
  const outcomes = new Map(rubric.tests.map((test) => [test, results.outcomes.get(test) ?? pendingOutcome]));
  const verdict = scorePart(rubric, { ...results, outcomes });
  return findCurrentStep(verdict) && verdict;
}

/** Returns whether some of a part's tests haven't ended, so that they may still change its points. */
export function hasPendingTests({ tests }: Pick<PartVerdict, "tests">): boolean {
  return tests.some(({ status }) => status === "pending");
}

/** Returns whether a test has ended without passing. */
export function isSetback({ status }: Pick<TestOutcome, "status">): boolean {
  return status !== "passed" && status !== "pending";
}

/** Returns whether a test would end the same way again. The machine may be to blame for one that hung or never ran. */
export function isRepeatableOutcome({ status, kind = "Died" }: TestOutcome): boolean {
  return !isSetback({ status }) || (status !== "error" && kind !== "Died");
}

/** Returns the first step with a test that ended without passing, or undefined if there is none. */
export function findCurrentStep({
  rubric,
  tests,
}: Pick<PartVerdict, "rubric" | "tests">): ChecklistSection | undefined {
  return listSteps(rubric).find((step) =>
    tests.some((test) => isSetback(test) && step.tests.includes(test.name)),
  );
}

/**
 * Lists the tests that hold up the current step, which are those that a verdict shows. Failures in later steps wait until
 * the learner gets there, except for load errors and errors of the grader.
 */
export function listOpenTests(part: Pick<PartVerdict, "rubric" | "tests">): TestVerdict[] {
  const step = findCurrentStep(part);
  return part.tests
    .filter(isSetback)
    .filter(
      (test) => !step || step.tests.includes(test.name) || test.status === "error" || isLoadError(test),
    );
}

/** Returns whether a test failed because the code couldn't be loaded, as with a syntax error. */
export function isLoadError({ outcome }: TestVerdict): boolean {
  // A file that hung while it was loading has the kind "Died".
  return outcome.kind === "ModuleLoadError" || outcome.anomaly?.name === commonAnomalies.loadError.name;
}

/** Returns whether a test failed because a safety rule was violated. */
export function isSafetyViolation({ status, outcome }: TestVerdict): boolean {
  return status === "failed" && outcome.anomaly?.rule.class === "safety";
}

/** Gives a test its short name, and a failed generated run its replay string. Both depend on the rubric's order. */
function addReplay(scored: Omit<TestVerdict, "id">, name: TestName): TestVerdict {
  const test = { id: formatTestName(name), ...scored };
  const { seeds, ...outcome } = test.outcome;
  if (seeds === undefined) return test;
  return { ...test, outcome: { ...outcome, replay: formatTestReplay({ ...name, ...seeds }) } };
}

function scoreTest(
  name: string,
  maxPoints: number,
  { outcomes, missing }: PartResults,
): Omit<TestVerdict, "id"> {
  const outcome = outcomes.get(name);
  if (outcome) return { name, status: outcome.status, maxPoints, outcome };
  const message =
    missing?.message ??
    "The rubric lists this test, but the suite doesn't have it. Please report this to the course authors.";
  const status = missing && !missing.isGraderError ? "failed" : "error";
  const { suiteException } = missing ?? {};
  return { name, status, maxPoints, outcome: { status: "failed", message, suiteException } };
}

/** Combines the statuses of the tests that hold up a part's current step. */
function getUnfinishedStatus(open: readonly TestVerdict[], isStarted: boolean): PartVerdict["status"] {
  if (open.some(({ status }) => status === "error")) return "error";
  if (open.some(({ status }) => status === "failed")) return "failed";
  return isStarted ? "in-progress" : "not-started";
}

/** Adds up the verdicts of a chapter's parts. */
export function scoreChapter(
  rubric: Rubric,
  parts: readonly PartVerdict[],
  typeErrors: readonly string[],
): ChapterVerdict {
  const required = parts.filter((part) => !part.rubric.stretch);
  const stretch = parts.filter((part) => part.rubric.stretch);
  return {
    rubric,
    points: sum(required.map((part) => part.points)),
    maxPoints: sum(required.map((part) => part.maxPoints)),
    stretchPoints: sum(stretch.map((part) => part.points)),
    maxStretchPoints: sum(stretch.map((part) => part.maxPoints)),
    parts,
    typeErrors,
  };
}

/** Merges verdicts on different parts of a chapter into one, in rubric order. */
export function mergeVerdicts(rubric: Rubric, verdicts: readonly ChapterVerdict[]): ChapterVerdict {
  const parts = verdicts.flatMap((verdict) => verdict.parts);
  const ordered = rubric.parts.flatMap(({ part }) => parts.filter((verdict) => verdict.rubric.part === part));
  const byLine = new Map(
    verdicts
      .flatMap(({ warnings = [] }) => warnings)
      .map((warning) => [`${warning.file}:${warning.line}`, warning]),
  );
  return {
    ...scoreChapter(rubric, ordered, verdicts.at(-1)?.typeErrors ?? []),
    warnings: [...byLine.values()],
  };
}

/** Returns the sum of the numbers. */
export function sum(numbers: readonly number[]): number {
  return numbers.reduce((total, number) => total + number, 0);
}

/** Formats hundredths of a point as "6" or "6.6". It rounds down, so that 9.99 doesn't look like full marks. */
export function formatPoints(hundredths: number): string {
  return String(Math.floor(hundredths / 10) / 10);
}

/** Formats a test's message, source location and violated rule as one string, which is empty if the test passed. */
export function formatTestMessage({ status, outcome }: TestVerdict): string {
  if (status === "passed") return "";
  const { message, anomaly, where } = outcome;
  const located = where === undefined ? message : `${message} (${where})`;
  return formatViolation(located, anomaly?.rule);
}

/** Returns whether a test failed in a simulated cluster or in the model checker. */
export function isClusterFailure({ outcome: { replay } }: TestVerdict): boolean {
  return replay !== undefined && !parseTestReplay(replay);
}

/**
 * Returns the failure that a part's verdict tells in full, or undefined if none of its tests failed. A test of one node
 * or function says what is wrong, whereas a cluster shows only the consequences, so that comes first. Next is a
 * safety violation, and then the suite's own order. A diagnosis may pick another with the same anomaly.
 */
export function findPrimaryFailure({
  rubric,
  tests,
}: Pick<PartVerdict, "rubric" | "tests">): TestVerdict | undefined {
  const getRank = (test: TestVerdict) => {
    const { anomaly, kind } = test.outcome;
    if (test.isPrimary) return 0;
    // A test without a kind never ran.
    if (kind === undefined || (anomaly && isMinorRule(anomaly.rule))) return 5;
    return 1 + 2 * Number(isClusterFailure(test)) + Number(!isSafetyViolation(test));
  };
  return listOpenTests({ rubric, tests })
    .filter(({ status }) => status === "failed")
    .sort((a, b) => getRank(a) - getRank(b))[0];
}

/**
 * Returns the part to work on after full marks: the next one in the chapter that wasn't just graded. Returns undefined
 * at the end of the chapter.
 */
export function findNextPart({ rubric, parts }: ChapterVerdict): PartRubric | undefined {
  const graded = parts.map((verdict) => verdict.rubric.part);
  const first = rubric.parts.findIndex(({ part }) => graded.includes(part));
  return rubric.parts.slice(first).find(({ part }) => !graded.includes(part));
}

/** Returns whether a failed test is worth rerunning. One that hung would hang again, and one that can't load shows nothing. */
export function canRerun({ status, outcome: { kind = "Died", replay } }: TestVerdict): boolean {
  const isHung = kind === "Died" || (kind === "RunawayLoop" && replay === undefined);
  return status === "failed" && kind !== "ModuleLoadError" && !isHung;
}
