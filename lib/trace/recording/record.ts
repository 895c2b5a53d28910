import {
  formatReplay,
  type InjectedFault,
  parseReplay,
  type RunResult,
  run,
  type Scenario,
} from "#lib/nemesis";
import { type Failure, type MessageCitation, MisuseError } from "#lib/sim";
import { describeFaults } from "../fault-text.ts";
import { listLineRows } from "../lines.ts";
import { Trace } from "../trace.ts";
import { listOperationTopics } from "../witnesses.ts";
import { findDecisiveRow } from "./decisive-row.ts";
import { listEvents } from "./recorded-events.ts";
import type { RecordedActor, RecordedEvent, RecordedFault, Recording } from "./recording.ts";

/** What is known about a run besides its trace. A `RunResult` has these fields, and a test may have none of them. */
export interface RecordingOptions
  extends Partial<Pick<RunResult, "nodes" | "history" | "injectedFaults" | "virtualMs">> {
  /** The replay string that reproduces the run. */
  readonly replay?: string;
  /** The reason that the run failed. Defaults to the trace's violation, if it has one. */
  readonly failure?: (Pick<Failure, "message"> & Partial<Failure>) | undefined;
  /** What a drawing says about the failure in place of its message. */
  readonly caption?: string;
}

/** The options of {@link recordRun}. */
export interface RecordRunOptions {
  /** The replay string, which gives the seed and the faults. */
  readonly replay: string;
  /** The virtual time at which to stop, in ms. By default, the run continues to its end. */
  readonly untilMs?: number;
}

/**
 * Runs a scenario and returns its recording.
 *
 * @throws `MisuseError` if the replay string is malformed, or belongs to another scenario.
 * @example
 * const recording = recordRun(transfer, impl, { replay: "10/transfer:1:crash.c.3=2", untilMs: 500 });
 */
export function recordRun<Impl>(scenario: Scenario<Impl>, impl: Impl, options: RecordRunOptions): Recording {
  const { scenario: name, ...spec } = parseReplay(options.replay);
  if (name !== scenario.name)
    throw new MisuseError(`${options.replay} is a run of ${name}, but the scenario is ${scenario.name}`);
  const recorder = new Trace({ states: true });
  const { untilMs = Number.POSITIVE_INFINITY } = options;
  const result = run(scenario, impl, { ...spec, recorder, untilMs });
  const recording = buildRecording(recorder, { ...result, replay: formatReplay(result) });
  const { immuneNodes } = result;
  return { ...recording, faultsEndMs: scenario.faultsMs, ...(immuneNodes && { immuneNodes }) };
}

/**
 * Converts a trace to a recording. The trace may come from a simulation, from the model checker, or from a test that
 * drives one node and plays its peers. Memory is included only if the trace was created with `states`.
 *
 * @example
 * const trace = new Trace({ states: true });
 * const recording = buildRecording(trace, run(scenario, impl, { seed: 41, recorder: trace }));
 */
export function buildRecording(trace: Trace, options: RecordingOptions = {}): Recording {
  const witnesses = new Set(options.failure?.operations);
  const proof = options.history?.operations.filter(({ id }) => witnesses.has(id)) ?? [];
  const hasFailed =
    options.failure !== undefined || (trace.length > 0 && trace.row(trace.length - 1).kind === "violation");
  const events = listEvents(
    trace,
    hasFailed ? findDecisiveRow(trace, options.failure ?? {}, proof) : undefined,
  );
  const actors = listActors(events, options.nodes ?? [...trace.nodes]);
  const endMs = Math.max(options.virtualMs ?? 0, trace.endMs, events.at(-1)?.ms ?? 0);
  const lastNumber = events.reduce((max, { number = 0 }) => Math.max(max, number), 0);
  // A test reports its failure by throwing, which leaves no row in the trace.
  if (options.failure && !events.some(({ kind }) => kind === "violation"))
    events.push({
      kind: "violation",
      number: lastNumber + 1,
      ms: endMs,
      actor: "",
      note: options.failure.message,
    });
  const failure = describeFailure(trace, events, actors, options);
  return {
    ...(options.replay !== undefined && { replay: options.replay }),
    ...(trace.takeover !== undefined && { takeover: trace.takeover }),
    actors,
    events,
    ...(!trace.hasStates && { lacksMemory: true }),
    operations: (options.history?.operations ?? []).map((operation) =>
      witnesses.has(operation.id) ? { ...operation, isWitness: true } : operation,
    ),
    faults: options.injectedFaults ?? [],
    faultsEndMs: 0,
    endMs,
    ...(failure && { failure }),
  };
}

/** The names that tests give to the clients that they play. */
const clientName = /^(c\d+|client.*|reader.*|writer.*|user.*)$/;

function listActors(events: readonly RecordedEvent[], nodes: readonly string[]): RecordedActor[] {
  const started = new Set(events.flatMap(({ kind, actor }) => (kind === "start" ? [actor] : [])));
  const ids = new Set([...nodes, ...events.flatMap(({ actor, peer }) => [actor, peer ?? ""])]);
  ids.delete("");
  return [...ids].map((id): RecordedActor => {
    if (nodes.includes(id)) return { id, kind: "server" };
    const host = /^(.+)'s app$/.exec(id)?.[1];
    if (host !== undefined) return { id, kind: "client", host };
    // A simulation starts its clients. Those that a test plays can be told from its other peers only by name.
    return { id, kind: started.has(id) || clientName.test(id) ? "client" : "peer" };
  });
}

/** Describes the failure. It concerns the actors among its subjects, or else the one whose event revealed it. */
function describeFailure(
  trace: Trace,
  events: readonly RecordedEvent[],
  actors: readonly RecordedActor[],
  { failure, history, caption, injectedFaults = [] }: RecordingOptions,
): Recording["failure"] {
  const violation = events.findLast(({ kind }) => kind === "violation");
  if (!violation) return undefined;
  const message = failure?.message ?? violation.note ?? "";
  const witnesses = history?.operations.filter(({ id }) => failure?.operations?.includes(id)) ?? [];
  const words = new Set([
    ...(failure?.anomaly?.subjects ?? []),
    ...(failure?.about ?? []),
    ...witnesses.map(({ process }) => process),
  ]);
  // The peers that a test plays are never at fault.
  const named = actors.filter(({ id, kind }) => words.has(id) && kind !== "peer");
  const servers = actors.filter(({ kind }) => kind === "server");
  const culprit = servers.length === 1 ? servers[0]?.id : events[violation.cause ?? -1]?.actor;
  const cited = (failure?.anomaly?.citations ?? []).flatMap(listCitedFields);
  const topics = listOperationTopics(witnesses);
  const subjects = [...new Set([...words, ...topics, ...cited])];
  return {
    subjects,
    faults: listFaults(trace, injectedFaults, new Set(subjects)),
    ...(failure?.anomaly && !failure.anomaly.rule.isImplicit && { rule: failure.anomaly.rule }),
    ...(failure?.anomaly?.name && { anomalyName: failure.anomaly.name }),
    message,
    ms: violation.ms,
    ...(caption !== undefined && { caption }),
    actors: named.length > 0 || !culprit ? named.map(({ id }) => id) : [culprit],
  };
}

/** Lists the names of the fields by which a failure cites a message. */
function listCitedFields({
  sender,
  receiver,
  isLast,
  traceRow,
  mark,
  type,
  ...fields
}: MessageCitation): string[] {
  return Object.keys(fields);
}

function listFaults(
  trace: Trace,
  faults: readonly InjectedFault[],
  subjects: ReadonlySet<string>,
): RecordedFault[] {
  if (faults.length === 0) return [];
  const numbers = new Map(listLineRows(trace).map((row, i) => [row, i + 1]));
  return describeFaults(trace, faults, subjects).map(({ text, row, rows, delaysMs }) => {
    // A message has an event of its own only if it never arrived, and otherwise one for each arrival.
    const events = (numbers.has(row) ? [row] : rows).flatMap((each) => numbers.get(each) ?? []);
    return { text, events, ...(delaysMs?.some((ms) => ms > 0) && { delaysMs }) };
  });
}
