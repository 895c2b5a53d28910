import { buildFailureTrace, buildRecording, type ExecutedCode, toFailureTrace } from "#lib/trace";
import { attempt } from "#support/attempt.ts";
import type { FailureCause, RunRecording, TestOutcome } from "../runner/worker/journal.ts";
import { listProbedFiles } from "../testkit/context/probe-counters.ts";
import { formatCall, formatCallChanges, formatWholeCall } from "./call-details.ts";
import {
  addSources,
  callActivities,
  callDetails,
  isAboutLastCall,
  type LoggedCall,
  nodeConfigs,
  selectCalls,
} from "./call-log.ts";
import { CodeMap } from "./diagnosis/code-map.ts";
import type { FailingRun } from "./failing-run.ts";
import type { RunViewerData } from "./viewer-data.ts";

type OutcomeField = "anomaly" | "message" | "description" | "mismatch" | "where" | "thrownAt" | "cause";

/**
 * The account of one failing run, usually after shrinking. All fields but `calls` and `viewerData` go into the test's outcome.
 */
export interface FailureReport extends Pick<TestOutcome, OutcomeField> {
  /** The failure trace, one line per event or call. */
  readonly trace: readonly string[];
  /** The replay string of the run that this report describes. */
  readonly replay: string;
  /** The decisions of the run, if it was generated. */
  readonly recording?: RunRecording;
  /** The calls that `trace` lists, if the run involved no node, and the number of others that it omits. */
  readonly calls?: { readonly shown: readonly ShownCall[]; readonly omittedCount: number };
  /** The data for the trace viewer page. It is absent if the run involved no node. */
  readonly viewerData?: RunViewerData;
}

/** A call in a report. */
export interface ShownCall extends LoggedCall {
  /** Its position among all the calls of the run, starting at 1. */
  readonly number: number;
  /** The call with its values in full, if they had to be shortened. */
  readonly wholeText: string | undefined;
  /** What it changed in its object's fields, or an empty string. */
  readonly changes: string;
  /** The lines that it printed to the console. */
  readonly printed: readonly string[];
  readonly executed: ExecutedCode | undefined;
}

/** A cause, with the rows of the trace that show it. */
export interface ShownCause {
  readonly cause: FailureCause;
  readonly rows: readonly number[];
}

/** Formats a failing run for the terminal and for the viewer. */
export function buildFailureReport(run: FailingRun, shown?: ShownCause): FailureReport {
  const { replay, outcome, trace, calls = [], recording } = run;
  const { anomaly, description, mismatch, where } = outcome;
  // The engine's errors quote the expression that failed, which the compiler may have wrapped in a probe.
  const message = outcome.message
    .replaceAll("__stack.cover(...) , ", "")
    .replace(/__probes\.\w+\(\.\.\.\)/g, "(intermediate value)");
  const cause = shown && { cause: shown.cause };
  const thrown = where && {
    where,
    thrownAt: new CodeMap(listProbedFiles()).quoteStack([where, outcome.caller]),
  };
  const details = { ...(anomaly && { anomaly }), ...thrown, ...(recording && { recording }) };
  // Even an undefined description or mismatch has to replace that of the original run.
  const report = { message, description, mismatch, replay, ...details, ...cause };
  if (trace.length === 0) {
    const subjects = anomaly?.subjects ?? [];
    const repeated = calls.flatMap(({ isInFailingCase }, index) => (isInFailingCase ? index : []));
    const selected = isAboutLastCall(calls, mismatch) ? [calls.length - 1] : selectCalls(calls, subjects);
    const indexes = repeated.length > 0 ? repeated : addSources(calls, selected);
    return { ...report, ...formatCalls(calls, indexes, subjects) };
  }
  const citations = run.witnesses?.anomaly?.citations ?? [];
  const failure = { ...run.witnesses, message, ...(anomaly && { anomaly: { ...anomaly, citations } }) };
  const isShort = mismatch && mismatch.expected.length + mismatch.actual.length <= 100;
  const caption = isShort ? `Expected ${mismatch.expected}, got ${mismatch.actual}` : "";
  const recorded = buildRecording(trace, { ...run, failure, caption });
  const account = narrate(trace, recorded);
  const { lines, events } = account
    ? toFailureTrace(account, trace, run.injectedFaults)
    : buildFailureTrace(trace, {
        ...run,
        failure,
        causeRows: shown?.rows ?? [],
        configs: new Map([...trace.instances].map(([id, node]) => [id, nodeConfigs.get(node)])),
      });
  const viewerData = {
    recording: recorded,
    description,
    keyEvents: events,
    sources: listExecutedSources(recorded),
    ...cause,
    ...locateEnd(run.simulatedRun),
  };
  return { ...report, trace: lines, viewerData };
}

/** Returns the text of each file in which a handler of a run executed anything, by name. */
export function listExecutedSources({
  events,
}: RunViewerData["recording"]): NonNullable<RunViewerData["sources"]> {
  const files = new Set(events.flatMap(({ executed }) => Object.keys(executed?.lines ?? {})));
  return Object.fromEntries(
    listProbedFiles().flatMap(({ file, probes }) =>
      probes && files.has(file) ? [[file, probes.source]] : [],
    ),
  );
}

function locateEnd(run: FailingRun | undefined): Pick<RunViewerData, "simulatedRun"> {
  if (run?.eventCount === undefined || run.trace.takeover === undefined) return {};
  // An event whose handler threw isn't counted.
  return { simulatedRun: { replay: run.replay, eventCount: run.eventCount + 1 } };
}

/** Returns the suite's own account of a run. A malformed message may defeat it, and then the generic trace has to do. */
function narrate({ narrator }: FailingRun["trace"], recording: RunViewerData["recording"]) {
  return attempt(() => narrator?.explain(recording));
}

function formatCalls(
  calls: readonly LoggedCall[],
  indexes: readonly number[],
  subjects: readonly string[],
): Pick<FailureReport, "trace" | "calls"> {
  const shown = indexes.map((index): ShownCall => {
    const call = calls[index] as LoggedCall;
    const { printed = [], blocks } = callActivities.get(call) ?? {};
    return {
      ...call,
      number: index + 1,
      text: formatCall(call.text, callDetails.get(call), subjects),
      wholeText: formatWholeCall(call.text, callDetails.get(call)),
      changes: formatCallChanges(callDetails.get(call), subjects),
      printed,
      executed: blocks?.summarize(),
    };
  });
  const omittedCount = calls.length - shown.length;
  const header = omittedCount > 0 ? [`     … ${omittedCount} of ${calls.length} calls omitted`] : [];
  const lines = shown.map(({ number, text, changes }) =>
    `${String(number).padStart(3)}  ${text}  ${changes}`.trimEnd(),
  );
  return { trace: [...header, ...lines], calls: { shown, omittedCount } };
}
