import type { InjectedFault } from "#lib/nemesis";
import type { Failure } from "#lib/sim";
import { type SliceRequest, sliceTrace } from "./causal-slice.ts";
import { describeFaults, type FaultDescription } from "./fault-text.ts";
import { describeFaultsInForce } from "./faults-in-force.ts";
import { type FoldedLines, foldRepeats } from "./fold-repeats.ts";
import { formatValue } from "./format-value.ts";
import { findOrigin } from "./key-events/handlers.ts";
import { findFaultLines } from "./key-events/key-faults.ts";
import { findLikelyCauses } from "./key-events/likely-causes.ts";
import { findStuckState } from "./key-events/stuck-state.ts";
import { type LayoutInput, TraceLayout } from "./layout.ts";
import { LineTopics } from "./line-topics.ts";
import { buildLines, type EventLine } from "./lines.ts";
import { MemoryChanges } from "./memory-changes.ts";
import { findMilestones, type MilestoneSearch } from "./milestones.ts";
import { findRestore } from "./restores.ts";
import { describeSetup } from "./setup.ts";
import { StateSlice } from "./state-slice.ts";
import type { Trace } from "./trace.ts";
import {
  type AnyOperation,
  findMarks,
  findWitnesses,
  getViolatingRow,
  listOperationTopics,
} from "./witnesses.ts";

/** The facts about a failing run besides its trace. A `RunResult` has all of these fields but the last four. */
export interface FailureTraceOptions {
  /** The failure, whose subjects, earlier events and operations are shown. Its message is never read. */
  readonly failure?: Partial<Pick<Failure, "anomaly" | "about" | "earlier" | "operations">> | undefined;
  /** The history that `failure.operations` refers to. */
  readonly history?: { readonly operations: readonly AnyOperation[] };
  /** The faults that were injected into the run. */
  readonly injectedFaults?: readonly InjectedFault[];
  /** The rows that show the cause of the failure, if it is known. */
  readonly causeRows?: readonly number[];
  /** The configuration of each node, which is the first argument of its constructor. */
  readonly configs?: ReadonlyMap<string, unknown>;
  /** The fields of those configurations that can't have mattered, such as the switch of a feature that isn't built yet. */
  readonly ignoredSettings?: readonly string[] | undefined;
  /**
   * The number of lines of an 80-column terminal to aim for. The events that prove the failure may take more.
   * A run of up to twice this many events, and at most 30, is shown whole.
   *
   * @default 15
   */
  readonly maxHeight?: number;
}

/** A short account of a failing run that shows why it violated an invariant. */
export interface FailureTrace {
  /** The injected faults in the order they took effect, one sentence each, without a final period. */
  readonly faults: readonly string[];
  /**
   * The selected events in the order they happened, with the numbers that they have in the whole run, and remarks on
   * what was omitted and on the faults in force. Times are simulation time, which may differ from a node's own clock.
   */
  readonly lines: readonly string[];
  /** The numbers of the events in `lines`. */
  readonly events: readonly number[];
}

const defaultMaxHeight = 15;
const maxWholeEvents = 30;
const maxFaultLeads = 8;
/** A shorter wait after the last event is only the allowance for batching. */
const minSilenceMs = 20;

/**
 * Summarizes a run that was recorded up to its failure.
 *
 * A short run is shown whole, because any selection may omit the cause. For a longer one, it starts from the witnesses:
 * the event at which the check failed, the events and operations that the failure lists,
 * and one event for each subject. It adds the faults, the writes and deletions of the subjects' records, and the last
 * changes to the state that went wrong or got stuck, and in a cluster the handlers that are likeliest to hold the bug.
 * From there it follows causes back until there is no more room.
 *
 * @example
 * const trace = new Trace({ states: true });
 * const { faults, lines } = buildFailureTrace(trace, run(scenario, impl, { seed: 41, recorder: trace }));
 */
export function buildFailureTrace(trace: Trace, options: FailureTraceOptions = {}): FailureTrace {
  const { failure = {}, injectedFaults = [], causeRows = [], maxHeight = defaultMaxHeight } = options;
  const { anomaly, about = [], earlier = [] } = failure;
  const subjects = [...new Set(anomaly?.subjects)].filter((subject) => subject !== "");
  const named = [...subjects, ...about];
  const operations = options.history?.operations.filter(({ id }) => failure.operations?.includes(id)) ?? [];
  const names = new Set([...named, ...listOperationTopics(operations)]);
  const faults = describeFaults(trace, injectedFaults, names);
  const faultRows = new Set(faults.flatMap(({ rows }) => rows));
  const all = describeFaultLines(buildLines(trace), faults);
  // A client's timers only pace the workload.
  const events = dropFaultsOnDeadNodes(all).filter(
    ({ row }) => row.kind !== "timer" || trace.nodes.size === 0 || trace.nodes.has(row.actor),
  );
  const topics = new LineTopics(events, [...names]);
  const memory = new MemoryChanges(trace);
  const isStall = anomaly?.rule.class === "progress" && getViolatingRow(trace)?.kind !== "message";
  const stuck = isStall ? findStuckState(trace, events, memory, named) : undefined;
  const witnesses = findWitnesses(trace, events, topics, {
    subjects: named,
    earlier,
    operations,
    citations: anomaly?.citations ?? [],
    causeRows,
    stuckNodes: stuck?.nodes ?? [],
  });
  const stuckLines = stuck?.lines ?? [];
  const faultLines = findFaultLines(trace, events, faults, witnesses);
  const past = dropAftermath(events, witnesses, faultLines);
  const isWhole = all.length <= Math.min(maxWholeEvents, 2 * maxHeight);
  const causeSearch = { trace, lines: past, memory, witnesses, subjects: named, names, isStall };
  const likelyCauses = isWhole || trace.nodes.size < 2 ? [] : findLikelyCauses(causeSearch, maxHeight - 1);
  const isPinned = createPinTest(trace, { witnesses, likelyCauses, stuckLines, faultLines }, faultRows);
  const { lines, repeats }: FoldedLines = isWhole
    ? { lines: all, repeats: new Map() }
    : foldRepeats(past, trace.nodes, isPinned, (line) => memory.hasChanged(line));
  // In a cluster, every heartbeat resets a timer.
  const showsTimers =
    trace.nodes.size === 1 && (isStall || lines.slice(-3).some(({ row }) => row.kind === "timer"));
  const run = { trace, lines, repeats, names, witnesses, memory };
  const cited = past.filter((line) => witnesses.has(line));
  const state = isStall ? undefined : StateSlice.find(trace, past, cited.at(-1), names, memory);
  const restore = state && findRestore(trace, past, state.handler, memory, state.names);
  const marks = findMarks(anomaly?.citations ?? [], cited);
  if (restore?.note) marks.set(restore.restore, restore.note);
  if (state?.loss) marks.set(state.loss.line, state.loss.note);
  const layout = new TraceLayout({ ...run, subjects, faults, showsTimers, state, marks });
  const measureHeight = (line: EventLine) => layout.measureHeight(line);
  const leads = findLeads(past, topics, named, witnesses, faultRows);
  const isShort =
    isWhole ||
    (lines.length <= maxHeight && lines.reduce((sum, line) => sum + measureHeight(line), 0) <= 2 * maxHeight);
  const search = { ...run, isStall, state, restore, subjects: named, faultLines, stuckLines };
  const shown = isShort
    ? lines
    : selectLines(search, { topics, leads, likelyCauses, maxHeight, measureHeight });
  const absent = subjects.filter((subject) => topics.listMentions(subject).length === 0);
  const opening = listOpeningRemarks({ ...run, all, shown, absent, showsTimers }, options);
  const isSilent = trace.endMs > (all.at(-1)?.row.ms ?? 0) + minSilenceMs;
  const silence = isSilent && `Nothing more has happened by ${trace.endMs} ms.`;
  return {
    faults: faults.map(({ text }) => text),
    lines: [...formatRemarks(opening), ...layout.format(shown), ...formatRemarks([silence])],
    events: shown.map(({ number }) => number),
  };
}

/** Returns a test for the lines that must not be folded into others, because they may be selected. */
function createPinTest(
  trace: Trace,
  {
    witnesses,
    likelyCauses,
    stuckLines,
    faultLines,
  }: Pick<SliceRequest & MilestoneSearch, "witnesses" | "likelyCauses" | "stuckLines" | "faultLines">,
  faultRows: ReadonlySet<number>,
): (line: EventLine) => boolean {
  const origins = new Set([...witnesses].map(({ row }) => findOrigin(trace, row)));
  return (line) =>
    witnesses.has(line) ||
    (likelyCauses.includes(line) && line.row.kind !== "restart") ||
    (trace.nodes.size > 1 && origins.has(line.row.number)) ||
    stuckLines.includes(line) ||
    (faultRows.has(line.row.number) && (line.row.kind !== "lost" || faultLines.includes(line)));
}

/** Nothing after the last witness can have caused it, but a message that it sent may be the violation. Faults stay too. */
function dropAftermath(
  lines: readonly EventLine[],
  witnesses: ReadonlySet<EventLine>,
  faultLines: readonly EventLine[],
): EventLine[] {
  const lastRow = Math.max(0, ...[...witnesses].map(({ row }) => row.number));
  const isPast = ({ row }: EventLine) =>
    row.number <= lastRow || (row.kind === "send" && row.cause === lastRow);
  return lines.filter((line) => isPast(line) || faultLines.includes(line));
}

/** Selects the key events of a long run. A line that was folded into another is never among them. */
function selectLines(
  run: Omit<MilestoneSearch, "values">,
  slice: Pick<SliceRequest, "topics" | "leads" | "likelyCauses" | "maxHeight" | "measureHeight">,
): EventLine[] {
  const unfolded = new Set(run.lines);
  const dropFolded = (lines: readonly EventLine[]) => lines.filter((line) => unfolded.has(line));
  const actors = new Set([...run.trace.nodes, ...run.lines.map(({ row }) => row.actor)]);
  const values = new Set([...run.names].filter((name) => !actors.has(name)));
  const search = { ...run, values, faultLines: dropFolded(run.faultLines) };
  return sliceTrace({
    ...search,
    ...slice,
    ...findMilestones(search),
    leads: dropFolded(slice.leads),
    likelyCauses: dropFolded(slice.likelyCauses),
  });
}

/** The lines that were selected from a run. */
interface LineSelection extends Pick<LayoutInput, "trace" | "repeats" | "names" | "showsTimers"> {
  readonly all: readonly EventLine[];
  readonly shown: readonly EventLine[];
  /** The subjects that no event mentions. */
  readonly absent: readonly string[];
}

function listOpeningRemarks(
  { trace, repeats, names, showsTimers, all, shown, absent }: LineSelection,
  { configs: allConfigs, ignoredSettings = [] }: FailureTraceOptions,
): (string | false | undefined)[] {
  const omittedCount = shown.reduce((count, line) => count - 1 - (repeats.get(line)?.count ?? 0), all.length);
  const rows = shown.map(({ row }) => row);
  const configs = [...(allConfigs ?? [])].filter(
    ([node]) => trace.nodes.size === 1 || rows.some(({ actor }) => actor === node),
  );
  return [
    describeSetup(configs, showsTimers || rows.some(({ kind }) => kind === "timer"), names, ignoredSettings),
    omittedCount > 0 && `… ${omittedCount} of ${all.length} events omitted`,
    ...describeFaultsInForce(trace, rows),
    // A failure is often about something that should have happened.
    absent.length > 0 &&
      `No event mentions ${absent.map((subject) => formatValue(subject, 40)).join(" or ")}.`,
  ];
}

function formatRemarks(remarks: readonly (string | false | undefined)[]): string[] {
  return remarks.flatMap((remark) => (remark ? `     ${remark}` : []));
}

/** Drops the faults, such as clock jumps, that hit a node after it has crashed for good. */
function dropFaultsOnDeadNodes(lines: readonly EventLine[]): EventLine[] {
  const deaths = new Map<string, number>();
  for (const { row } of lines) {
    if (row.kind === "crash") deaths.set(row.actor, row.number);
    else if (row.kind === "restart") deaths.delete(row.actor);
  }
  return lines.filter(
    ({ row }) => row.kind !== "fault" || row.number <= (deaths.get(row.actor) ?? row.number),
  );
}

/** Rewords the line of each injected fault to say how long it lasted, and drops the lines that aren't events. */
function describeFaultLines(lines: readonly EventLine[], faults: readonly FaultDescription[]): EventLine[] {
  const byRow = new Map(faults.map((fault) => [fault.row, fault]));
  return lines.flatMap((line) => {
    const { kind, number, detail } = line.row;
    if (kind !== "fault") return kind === "violation" ? [] : [line];
    const fault = byRow.get(number);
    if (fault) return [{ ...line, who: "", what: `✗ ${fault.text}` }];
    // The later windows of a partition are part of its first line, and the end of the fault phase is no fault.
    const isScripted = detail?.reason === undefined || (detail.reason === "jump" && faults.length === 0);
    return isScripted ? [line] : [];
  });
}

/**
 * Returns the lines of faults, and then the first and the last two that mention each subject. A run with many faults hasn't
 * shrunk well, so only the one before each witness counts.
 */
function findLeads(
  lines: readonly EventLine[],
  topics: LineTopics,
  subjects: readonly string[],
  witnesses: ReadonlySet<EventLine>,
  faultRows: ReadonlySet<number>,
): EventLine[] {
  const faults = lines.filter(
    ({ row }) => faultRows.has(row.number) || ["crash", "restart", "fault"].includes(row.kind),
  );
  const ends = subjects.flatMap((subject) => {
    const mentions = topics.listMentions(subject);
    const isActor = mentions.some(({ row }) => row.actor === subject);
    return isActor ? [] : [...mentions.slice(0, 1), ...mentions.slice(-2)];
  });
  const closest = [...witnesses, ...ends].flatMap(
    (line) => faults.findLast(({ number }) => number < line.number) ?? [],
  );
  return [...new Set([...(faults.length <= maxFaultLeads ? faults : closest), ...ends])];
}
