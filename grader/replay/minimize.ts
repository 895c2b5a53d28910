import { parseExplorationReplay } from "#lib/explore";
import { formatReplay, type RunResult, shrink } from "#lib/nemesis";
import type { Failure } from "#lib/sim";
import { buildFailureTrace, type FailureTraceOptions, type Trace } from "#lib/trace";
import { explainError } from "../runner/worker/explain-error.ts";
import type { FailureReport } from "./failure-report.ts";
import { type CounterexampleRun, findCounterexample, recordRun, rerun, rerunExploration } from "./rerun.ts";
import { buildViewerData, type ViewerRunInput } from "./viewer/from-run.ts";

/** How many events the searches for shorter runs may make, for all failing runs together and for one: two seconds and one, or so. */
const mostEvents = 500_000;
const mostEventsEach = 250_000;

let leftEvents = mostEvents;

/**
 * A failing run as it was, and then as short as it can be made. Where the work is so slow, or takes so much memory, that the search for a
 * shorter run is ended, the first is still there.
 */
export async function* minimizeFailure(line: string, slug: string): AsyncGenerator<FailureReport> {
  const exploration = parseExplorationReplay(line);
  if (exploration !== undefined) {
    const found = await rerunExploration(exploration, slug);
    if (found) yield tellFound(found);
    return;
  }
  const first = await rerun(line, slug);
  // What two runs disagree on, or a realm, shows nothing in one run.
  if (!first.result.failure) return;
  yield tellRun(first.result, first.trace);
  const { scenario, submission: work } = first;
  const shrunk = shrink(scenario, work, first.result, { maxEvents: Math.min(leftEvents, mostEventsEach) });
  leftEvents -= shrunk.eventCount;
  const { result, trace } = recordRun(scenario, work, shrunk.result);
  const found = await findCounterexample(first.result.failure.invariant, slug);
  if (found && found.violation.steps.length < shrunk.result.eventCount && asksNoMore(found, trace)) {
    yield tellFound(found);
  } else yield tellRun(result, trace);
}

function tellRun(result: RunResult, trace: Trace): FailureReport {
  const failure = result.failure as Failure;
  const { injectedFaults: deviations = [] } = result;
  const options = { faults: deviations, isLiveness: failure.kind === "eventually" };
  return tell({ trace, result, failure, replay: formatReplay(result) }, options);
}

/** A crash may be the shorter way to the same harm; but where nothing has crashed, a crash is beside the point. */
function asksNoMore({ violation }: CounterexampleRun, trace: Trace): boolean {
  const crashes = violation.steps.some(
    ({ kind, crashAfter }) => kind === "crash" || crashAfter !== undefined,
  );
  if (!crashes) return true;
  for (let i = 0; i < trace.length; i++) if (trace.row(i).kind === "crash") return true;
  return false;
}

/** A path that was found has no seed and no deviations: it is a run in which what happens is chosen. */
function tellFound(found: CounterexampleRun): FailureReport {
  const { replay, nodes, violation, trace } = found;
  const { kind, invariant: claim, message, error } = violation;
  const failure = { kind, invariant: claim, message, error, eventIndex: violation.steps.length, ms: 0 };
  // The path is a shortest one, so every event on it matters.
  const earlier = Array.from({ length: trace.length }, (_, i) => i);
  return tell({ trace, result: { nodes }, failure, replay }, { earlier });
}

function tell(run: Omit<ViewerRunInput, "failureTrace">, options: FailureTraceOptions): FailureReport {
  const { invariant: claim, message, error, about, earlier } = run.failure;
  const told = buildFailureTrace(run.trace, {
    ...options,
    ...(about && { about }),
    ...(earlier && { earlier }),
  });
  const stack = error instanceof Error ? error.stack : undefined;
  const { message: sentence, where } = explainError({ name: "AssertionFailure", message, stack });
  return {
    invariant: claim,
    message: sentence,
    ...(where === undefined ? {} : { where }),
    faults: told.faults,
    trace: told.lines,
    finalStates: told.finalStates,
    replay: run.replay,
    picture: buildViewerData({ ...run, failureTrace: told }),
  };
}
