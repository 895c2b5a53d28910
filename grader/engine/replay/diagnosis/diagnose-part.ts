import { listProbedFiles, resetProbes } from "#engine/testkit/context/probe-counters.ts";
import { reportProgress } from "#engine/testkit/context/progress.ts";
import { getSettings, setSettings } from "#engine/testkit/context/settings.ts";
import { formatAccount } from "#lib/trace";
import type { FailingRun } from "../failing-run.ts";
import { buildFailureReport } from "../failure-report.ts";
import { minimizeFailure } from "../minimize.ts";
import { WorkBudget } from "../work-budget.ts";
import { type ConfirmedCause, findCause, findEarlySend, findForbiddenSend } from "./causes.ts";
import type { PartObservations } from "./clues.ts";
import { CodeMap } from "./code-map.ts";
import { type Diagnosis, type DiagnosisRequest, omitLaterTests } from "./request.ts";
import { SuspectRanking } from "./suspects.ts";
import { createPrimaryTrial, sampleTrials, type TrialRun } from "./trials.ts";

/** The work that each phase may do, in steps. */
const budgets = { choosing: 12_000_000, sampling: 2_500_000, causes: 3_000_000 };
/** A run with more rows or calls than this is hard to read, so another failure is tried. */
const maxClearLength = 80;
const maxSuspects = 3;
/** The least probability at which a guess is shown unasked. */
const minConfidence = 0.95;

/**
 * Diagnoses a part of the submission that this worker has loaded, which must have been compiled with line tracking.
 * It yields the shrunk failure as soon as it has it, and then the whole diagnosis. All of its searches count steps instead
 * of time, so the result is the same on every machine.
 */
export async function* diagnosePart(request: DiagnosisRequest): AsyncGenerator<Diagnosis> {
  try {
    yield* runPhases(request);
  } finally {
    // The worker's next request must not inherit a limit.
    resetProbes();
  }
}

async function* runPhases(request: DiagnosisRequest): AsyncGenerator<Diagnosis> {
  const { effort = 1, ignoredSettings } = request;
  const { index, run } = await choosePrimaryFailure(request);
  const shrunk = {
    primary: index,
    ...(run && { report: buildFailureReport({ ...run, ignoredSettings }) }),
    tests: {},
  };
  yield shrunk;
  const code = new CodeMap(listProbedFiles());
  if (effort === 0 || code.probes.length === 0) return;
  reportProgress("the failing run was shrunk");
  setSettings({ ...getSettings(), seed: request.seed });
  const diagnosis = await investigate(request, code, run, shrunk);
  yield diagnosis;
  const { report } = diagnosis;
  if (!report || !run?.trace.narrator || effort < 1) return;
  resetProbes();
  const remarks = formatAccount({ lines: [], remarks: run.trace.narrator.experiment() });
  yield { ...diagnosis, report: { ...report, trace: [...report.trace, ...remarks] } };
}

/** Adds the cause and the suspects to a diagnosis that has only the shrunk run. */
async function investigate(
  request: DiagnosisRequest,
  code: CodeMap,
  run: FailingRun | undefined,
  shrunk: Diagnosis,
): Promise<Diagnosis> {
  const { effort = 1, postponesRanking, ignoredSettings } = request;
  const isLater = (test: number) => request.laterTests?.includes(test) === true;
  let sampled: Promise<TrialRun[]> | undefined;
  const getTrials = () => (sampled ??= sampleUpToStep(request, effort * budgets.sampling));
  const repeatable = run?.simulatedRun ?? run;
  const primary = run
    ? await createPrimaryTrial(shrunk.primary, { ...run, repeat: repeatable?.repeat }, budgets.causes)
    : (await getTrials()).find(({ hasFailed }) => hasFailed);
  if (!primary) return shrunk;
  const confirmed =
    repeatable &&
    (await findCause(
      code,
      repeatable,
      primary,
      getTrials,
      new WorkBudget(budgets.causes),
      request.sentBeforeSync,
    ));
  const thrownAt = shrunk.report?.thrownAt?.[0];
  const early = confirmed || thrownAt ? undefined : run && findEarlySend(code, run);
  const send = confirmed || thrownAt || early ? undefined : run && findForbiddenSend(code, run.trace);
  // A forbidden send is shown if its function is the prime suspect by far, so that ranking can't wait.
  const isPostponed = postponesRanking && !send;
  if (isPostponed && !confirmed && !early)
    return { ...shrunk, tests: { [shrunk.primary]: { isUnranked: true } } };
  const observed = { thrownAt, code, primary, trace: run?.trace };
  const getTrialsUpToStep = async () => (await getTrials()).filter(({ test }) => !isLater(test));
  const [first] = send
    ? new SuspectRanking({ ...observed, request: omitLaterTests(request), trials: await getTrialsUpToStep() })
        .functions
    : [];
  const isSenderSuspected =
    send && first && first.probability >= minConfidence && first.owner === code.findFunction(send.cause);
  const needsLaterTests = !postponesRanking && request.laterTests !== undefined;
  const trials = needsLaterTests
    ? await sampleTrials(request, effort * budgets.sampling)
    : await getTrialsUpToStep();
  const observations = { ...observed, request, trials };
  const ranking = isPostponed ? undefined : new SuspectRanking(observations);
  const shown = confirmed ?? early ?? (isSenderSuspected ? send : undefined);
  const explained = confirmed ? repeatable : run;
  const fixedLater =
    needsLaterTests && confirmed?.cause.isConfirmed ? await confirmed.findFixedTests(trials) : [];
  const withLater = confirmed && {
    ...confirmed,
    fixedTests: [...confirmed.fixedTests.filter((test) => !isLater(test)), ...fixedLater.filter(isLater)],
  };
  const tests = request.tests
    .filter(({ hasFailed }) => hasFailed)
    .map((test) => [test.index, diagnoseTest(test.index, observations, ranking, withLater)]);
  return {
    ...shrunk,
    ...(explained && shown && { report: buildFailureReport({ ...explained, ignoredSettings }, shown) }),
    tests: Object.fromEntries(tests),
  };
}

/** With fewer runs than this, a repair can't be confirmed. */
const minRepeatableRuns = 3;

/**
 * Returns the runs that a cause rests on, which are those of the tests up to the failing step. A first step may have too
 * few. The next tests are then sampled too, as tests that may have failed, whether or not they have been graded.
 */
async function sampleUpToStep(request: DiagnosisRequest, maxSteps: number): Promise<TrialRun[]> {
  const trials = await sampleTrials(omitLaterTests(request), maxSteps);
  for (const index of request.laterTests ?? []) {
    if (trials.filter(({ run }) => run).length >= minRepeatableRuns) break;
    const tests = [{ index, id: "", hasFailed: true }];
    trials.push(...(await sampleTrials({ ...request, tests }, maxSteps / 4)));
  }
  return trials;
}

/** Returns a test's cause, if it has the primary failure's, and the best suspects among the functions that its failing runs used. */
function diagnoseTest(
  test: number,
  { request, primary, trials }: PartObservations,
  ranking: SuspectRanking | undefined,
  confirmed: ConfirmedCause | undefined,
): Diagnosis["tests"][number] {
  let cause = test === primary.test ? confirmed?.cause : undefined;
  if (confirmed?.fixedTests.includes(test) && !cause) {
    const { event: _, label, ...rest } = confirmed.cause;
    const name = request.tests.find(({ index }) => index === primary.test)?.id;
    cause = {
      ...rest,
      label,
      reason: `As in ${name}: ${label}. The change that fixes that run fixes this test's too.`,
    };
  }
  if (!ranking) return { isUnranked: true, ...(cause && { cause, suspects: [cause] }) };
  const failing = trials.filter((trial) => trial.test === test && trial.hasFailed);
  const isUsed = (id: number) =>
    test === primary.test || failing.length === 0 || failing.some(({ coverage }) => coverage.counts[id]);
  const guesses = ranking.functions
    .filter(
      ({ owner, probes }) =>
        !(owner.file === cause?.file && owner.name === cause.function) &&
        probes.some(({ probe }) => isUsed(probe.id)),
    )
    .flatMap((ranked) => ranking.describe(ranked) ?? [])
    .slice(0, maxSuspects);
  return cause ? { cause, suspects: [cause, ...guesses].slice(0, maxSuspects) } : { suspects: guesses };
}

/** Shrinks candidates until one has a short run. A later one has to be much shorter, because it tests a rarer case. */
async function choosePrimaryFailure({
  slug,
  candidates,
}: DiagnosisRequest): Promise<{ index: number; run: FailingRun | undefined }> {
  const budget = new WorkBudget(budgets.choosing);
  let best = { index: candidates[0]?.index ?? 0, run: undefined as FailingRun | undefined, length: 1 / 0 };
  for (const [i, { index, replay }] of candidates.entries()) {
    if (best.length <= maxClearLength || (i >= 2 && budget.remaining <= 0)) break;
    const run = await minimizeFailure(replay, slug);
    const length = run ? measureLength(run) : best.length;
    if (length < best.length * (index < best.index ? 1 : 0.6)) best = { index, run, length };
  }
  return best;
}

function measureLength({ trace, recording, calls = [] }: FailingRun): number {
  if (trace.length > 0) return trace.length;
  // A run with neither events nor calls was too long to record.
  if (calls.length === 0) return Number.MAX_SAFE_INTEGER;
  // The calls of a scripted test aren't shown.
  return recording ? calls.length : 0;
}
