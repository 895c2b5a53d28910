import { type Effect, type EffectSource, earlySendMark, type ObservedEvent } from "#lib/sim";
import { findCitedSend, type Trace } from "#lib/trace";
import type { FailingRun } from "../failing-run.ts";
import type { ShownCause } from "../failure-report.ts";
import { WorkBudget } from "../work-budget.ts";
import type { CodeMap } from "./code-map.ts";
import { isSyncDeferred, proposeHeldSends } from "./deferred-syncs.ts";
import {
  findEventNumber,
  getTypeName,
  type HandlerCall,
  type ProposedRepair,
  proposeAtomicWrites,
  proposeLaterSends,
  proposeSyncs,
} from "./repairs.ts";
import { proposeTimers } from "./timer-repairs.ts";
import { rerunTrial, type TrialRun, testRepair } from "./trials.ts";

/** A cause whose repair fixes the failing run, and the other tests whose failures the same repair fixes. */
export interface ConfirmedCause extends ShownCause {
  readonly fixedTests: readonly number[];
  /** Returns the tests that the repair fixes among another sample of runs. */
  findFixedTests(trials: readonly TrialRun[]): Promise<readonly number[]>;
}

/** The number of handler calls before the failure in which to look for a cause. */
const maxCalls = 2000;
const repairTestLimits = { failing: 6, passing: 16 };

/**
 * Returns the first repair that fixes the failing run and a few other sampled runs with the same anomaly,
 * breaks no passing run, and has no control that does as well. In a cluster, almost any change to the timing makes one
 * run pass, so a single rerun would prove little.
 */
export async function findCause(
  code: CodeMap,
  run: FailingRun,
  primary: TrialRun,
  getTrials: () => Promise<readonly TrialRun[]>,
  budget: WorkBudget,
  sentBeforeSync: readonly string[] = [],
): Promise<ConfirmedCause | undefined> {
  if (run.trace.length === 0) return undefined;
  const calls = await listHandlerCalls(primary, budget);
  const mustWait = (message: unknown) => !sentBeforeSync.includes(getTypeName(message));
  const context = { code, trace: run.trace, calls, mustWait };
  // A sync between two writes can hide a torn update too, but the budgets seldom allow for one.
  const proposers = [proposeLaterSends, proposeAtomicWrites, proposeHeldSends, proposeSyncs, proposeTimers];
  const repairs = proposers.flatMap((propose) => propose(context));
  let passingRuns: HandlerCall[][] | undefined;
  for (const repair of repairs) {
    if ((await rerunTrial(primary, repair.alteration, budget)) !== "passed") continue;
    const trials = await budget.exempt(getTrials);
    if (repair.assumption) {
      passingRuns ??= await budget.exempt(() => watchPassingRuns(trials, primary));
      const { write, isDeferred } = repair.assumption;
      if (isSyncDeferred(write, [context.calls, ...passingRuns]) !== isDeferred) continue;
    }
    const relevant = trials.filter(
      ({ hasFailed, anomalyName }) => !hasFailed || anomalyName === primary.anomalyName,
    );
    const control = repair.control && (await rerunTrial(primary, repair.control, budget));
    const others = await testRepair(relevant, repair.alteration, budget, repairTestLimits);
    // A control that fails rules out luck, so one of many runs may then fail for some other reason.
    const maxUnfixed = control === "failed" && others.failing === repairTestLimits.failing ? 1 : 0;
    if (others.isInconclusive || others.failing - others.fixed > maxUnfixed || others.broken > 0) continue;
    // If the only failure is one run of a cluster, delaying any message may avoid it.
    if (run.nodes && !repair.control && others.fixed < 2) continue;
    if (repair.control && control !== "failed") {
      const limits = { ...repairTestLimits, passing: 0 };
      const { fixed, failing } = await testRepair(relevant, repair.control, budget, limits);
      if (fixed === failing) continue;
    }
    const { isConfirmed, fixedTests } = await testOnPart(repair, primary, trials);
    const reason = `${repair.fact} ${isConfirmed ? repair.remedy : "The mistake may be elsewhere."}`;
    const last = repair.rows.at(-1);
    const event = last && findEventNumber(run.trace, last);
    const cause = {
      ...code.quote(repair.source),
      reason,
      label: repair.label,
      isConfirmed,
      ...(event && { event }),
    };
    const findFixedTests = async (sample: readonly TrialRun[]) =>
      (await testOnPart(repair, primary, sample)).fixedTests;
    return { cause, rows: repair.rows.map(({ number }) => number), fixedTests, findFixedTests };
  }
  return undefined;
}

const watchingLimits = { runs: 12, steps: 500_000 };

/** Returns the handler calls of a few passing runs. Those of the primary test come first, since they run the same code. */
async function watchPassingRuns(trials: readonly TrialRun[], primary: TrialRun): Promise<HandlerCall[][]> {
  const passing = trials.filter(({ hasFailed }) => !hasFailed);
  const own = passing.filter(({ test }) => test === primary.test).slice(0, watchingLimits.runs / 3);
  const onePerTest = new Map(passing.map((trial) => [trial.test, trial])).values();
  const budget = new WorkBudget(watchingLimits.steps);
  const runs: HandlerCall[][] = [];
  for (const trial of [...new Set([...own, ...onePerTest])].slice(0, watchingLimits.runs))
    runs.push(await listHandlerCalls(trial, budget));
  return runs;
}

/** The steps for trying a repair on every test. Runs that no longer fail take longer than when they were sampled. */
const confirmationSteps = 6_000_000;

/**
 * Repeats the sampled runs of every test with a repair. It is confirmed if it fixes a test, several runs pass with it,
 * no test that passed now fails, and none still has the primary failure's anomaly. Other anomalies may come from other bugs.
 */
async function testOnPart({ alteration }: ProposedRepair, primary: TrialRun, trials: readonly TrialRun[]) {
  const tests = new Set(trials.map(({ test }) => test));
  const fixedTests: number[] = [];
  const unconfirmed = { isConfirmed: false, fixedTests: [] };
  let passedRuns = 0;
  for (const test of tests) {
    const runs = trials.filter((trial) => trial.test === test);
    const failing = runs.filter(({ hasFailed }) => hasFailed);
    const budget = new WorkBudget(confirmationSteps / tests.size);
    const verdicts = new Set<string>();
    for (const trial of failing.length > 0 ? failing : runs) {
      const verdict = await rerunTrial(trial, alteration, budget);
      if (verdict === "failed" && (!trial.hasFailed || trial.anomalyName === primary.anomalyName))
        return unconfirmed;
      passedRuns += Number(verdict === "passed");
      verdicts.add(verdict);
    }
    if (failing.length > 0 && verdicts.has("passed") && !verdicts.has("failed")) fixedTests.push(test);
  }
  return fixedTests.length > 0 && passedRuns > 1 ? { isConfirmed: true, fixedTests } : unconfirmed;
}

/**
 * Returns the line that sent a message which the contract forbids. Two times in three, such a line only passes on a
 * mistake that was made elsewhere, so it takes more evidence to show it.
 */
export function findForbiddenSend(code: CodeMap, trace: Trace): ShownCause | undefined {
  const last = trace.length > 0 ? trace.row(trace.length - 1) : undefined;
  const row = last?.kind === "violation" && last.cause >= 0 ? trace.row(last.cause) : undefined;
  // In a simulation, a violation is found at the event that the node handled.
  if (!row || (row.kind === "message" && trace.nodes.has(row.actor))) return undefined;
  const { source, payload } = row.kind === "send" || row.cause < 0 ? row : trace.row(row.cause);
  if (!source) return undefined;
  const type = getTypeName(payload, "message");
  const event = findEventNumber(trace, row);
  const reason =
    `The ${type} that the test rejected in event ${event} was sent from here. ` +
    "The mistake may be earlier, in the code or the state that led to it.";
  return {
    cause: quoteSend(code, source, reason, `sent the ${type} that the test rejected`),
    rows: [row.number],
  };
}

/** Returns the line that sent a message too early, if a crash has proved that. */
export function findEarlySend(code: CodeMap, { trace, witnesses }: FailingRun): ShownCause | undefined {
  const citation = witnesses?.anomaly?.citations?.find(({ mark }) => mark === earlySendMark);
  const send = citation && findCitedSend(citation, trace);
  if (!send?.source) return undefined;
  const type = getTypeName(send.payload, "message");
  const reason =
    `${send.actor} sent the ${type} from here, before what it relies on was durable. ` +
    "Either the message must wait, or a write or a sync is missing before it.";
  return { cause: quoteSend(code, send.source, reason, `sent the ${type} too early`), rows: [send.number] };
}

function quoteSend(code: CodeMap, source: EffectSource, reason: string, label: string): ShownCause["cause"] {
  const caller = source.callers.find(({ file, line }) => file !== source.file || line !== source.line);
  return {
    ...code.quote(source),
    ...(caller && !code.findFunction(caller)?.onlyForwards && { caller: code.quote(caller) }),
    reason,
    label,
    isConfirmed: false,
  };
}

/** A trace omits the effects that follow a forbidden message, so the run is watched once more. */
async function listHandlerCalls(trial: TrialRun, budget: WorkBudget): Promise<HandlerCall[]> {
  const calls: HandlerCall[] = [];
  let entered: Omit<HandlerCall, "effects">;
  const observer = {
    onEnter({ kind, node, timer }: ObservedEvent, ms: number) {
      entered = { event: { kind, node, timer }, ms };
    },
    onExit: (effects: readonly Effect[]) => calls.push({ ...entered, effects }),
  };
  await rerunTrial(trial, () => observer, budget);
  return calls.slice(-maxCalls).reverse();
}
