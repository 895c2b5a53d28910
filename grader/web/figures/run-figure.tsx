import { useMemo, useState } from "preact/hooks";
import { formatReplay, type InjectedFault, parseReplay } from "#lib/nemesis";
import { formatViolation } from "#lib/trace";
import { Choices, type Figure, FigureFrame, type FigureProps } from "./frame.tsx";
import { Playhead, usePlayheadValue } from "./playhead.ts";
import { ReplayInput } from "./replay-input.tsx";
import type { RunEdits, RunView, RunViewProps } from "./run-views.tsx";
import { Timeline } from "./timeline.ts";
import { useFigureResult } from "./worker-client.ts";
import type { FigureQuery, RecordedRun, RunParams } from "./worker-protocol.ts";

interface RunPreset {
  readonly replay: string;
  /** The name of a wrong answer to run instead of the reader's code. */
  readonly wrong?: string;
}

/** The definition of a figure that shows a simulated run. */
export interface RunFigureOptions {
  /** The preset runs, keyed by button label. The first one is shown initially. */
  readonly runs: { readonly [name: string]: RunPreset };
  readonly untilMs: number;
  /** The virtual time that is shown initially. Defaults to `untilMs`. */
  readonly fromMs?: number;
  /** Returns a sentence that interprets the run at this time. */
  describe(timeline: Timeline, ms: number): string;
  readonly view: RunView;
}

/** Creates a figure that shows a simulated run and lets the reader inject faults into it. */
export function createRunFigure(options: RunFigureOptions): Figure {
  const { untilMs, fromMs = 0, runs, view } = options;
  return {
    queries: Object.values(runs).map(({ replay, wrong }) => toRunQuery(replay, wrong, untilMs)),
    listFollowUps({ input, wrong }, value) {
      const { replay } = input as RunParams;
      const baseFaults = parseReplay(replay).injectedFaults ?? [];
      const others = [
        ...baseFaults.map((fault) => baseFaults.filter((other) => other !== fault)),
        ...view.listEdits(value as RecordedRun, fromMs).map((fault) => addFault(baseFaults, fault)),
      ];
      return others.map((faults) => toRunQuery(replaceFaults(replay, faults), wrong, untilMs));
    },
    View: (props) => <RunFigureView {...options} {...props} />,
  };
}

function toRunQuery(replay: string, wrong: string | undefined, untilMs: number): FigureQuery {
  return { name: "run", input: { replay, untilMs } satisfies RunParams, wrong };
}

function replaceFaults(replay: string, faults: readonly InjectedFault[]): string {
  return formatReplay({ ...parseReplay(replay), injectedFaults: faults });
}

const hasSameTarget = (a: InjectedFault, b: InjectedFault) =>
  a.kind === b.kind && a.entity === b.entity && a.count === b.count;

/** Adds a fault, replacing any earlier fault with the same target. */
function addFault(faults: readonly InjectedFault[], fault: InjectedFault): InjectedFault[] {
  return [...faults.filter((other) => !hasSameTarget(other, fault)), fault];
}

function RunFigureView({
  slug,
  figure,
  runs,
  untilMs,
  fromMs,
  describe,
  view,
}: RunFigureOptions & FigureProps) {
  const [choice, setChoice] = useState(Object.values(runs)[0] as RunPreset);
  const { replay, wrong } = choice;
  const { result, error } = useFigureResult<RecordedRun>({
    slug,
    figure,
    ...toRunQuery(replay, wrong, untilMs),
  });
  const timeline = useMemo(() => result && new Timeline(result.value), [result]);
  const [playhead] = useState(() => new Playhead(fromMs ?? untilMs));
  const run = timeline?.run;
  const faults = run?.faults ?? [];
  const setFaults = (next: readonly InjectedFault[]) =>
    setChoice({ ...choice, replay: replaceFaults(replay, next) });
  const names = Object.keys(runs);
  const chosen = names.find((name) => {
    const other = runs[name];
    return other?.wrong === wrong && other?.replay.split(":")[0] === replay.split(":")[0];
  });
  const rewind = () => {
    playhead.stop();
    playhead.set(fromMs ?? untilMs);
  };
  const presetReplay = runs[chosen ?? ""]?.replay ?? replay;
  const isRecording = result?.source === "recording";
  const edits = createEdits({ faults, presetReplay, isRecording, playhead, untilMs, rewind, setFaults });
  return (
    <FigureFrame
      result={result}
      isWrongAnswer={wrong !== undefined}
      error={error}
      footer={<ReplayInput value={replay} change={(edited) => setChoice({ ...choice, replay: edited })} />}
    >
      {names.length > 1 && (
        <Choices
          names={names}
          chosen={chosen}
          choose={(name) => {
            rewind();
            // Keep the current faults, so that the presets can be compared.
            setChoice({ ...runs[name], replay: replaceFaults(runs[name]?.replay ?? "", faults) });
          }}
        />
      )}
      {timeline && <view.View timeline={timeline} playhead={playhead} untilMs={untilMs} edits={edits} />}
      {timeline && <RunSummary timeline={timeline} playhead={playhead} describe={describe} />}
      {run && faults.length > 0 && <FaultList run={run} setFaults={setFaults} />}
    </FigureFrame>
  );
}

interface EditContext {
  readonly faults: readonly InjectedFault[];
  /** The replay string of the selected preset, without the reader's edits. */
  readonly presetReplay: string;
  readonly isRecording: boolean;
  readonly playhead: Playhead;
  readonly untilMs: number;
  rewind(): void;
  setFaults(faults: readonly InjectedFault[]): void;
}

function createEdits(context: EditContext): RunEdits {
  const { faults, presetReplay, isRecording, playhead, untilMs, rewind, setFaults } = context;
  const decide: RunEdits["decide"] = (kind, entity, count, value) => {
    // Recordings cover only one edit at a time, so each edit starts over from the preset.
    const baseFaults = isRecording ? (parseReplay(presetReplay).injectedFaults ?? []) : faults;
    const fault = { kind, entity, count, value: value ?? 0 };
    setFaults(
      value === undefined
        ? baseFaults.filter((other) => !hasSameTarget(other, fault))
        : addFault(baseFaults, fault),
    );
  };
  const toggle: RunEdits["toggle"] = (kind, entity) => {
    // Recordings cover only faults that start at the figure's initial time.
    if (isRecording) rewind();
    const ms = Math.round(playhead.ms);
    const active = faults.find(
      (fault) =>
        fault.kind === kind && fault.entity === entity && fault.count <= ms && ms < fault.count + fault.value,
    );
    const others = faults.filter((fault) => fault !== active);
    if (!active) decide(kind, entity, ms, untilMs - ms);
    else setFaults(ms > active.count ? [...others, { ...active, value: ms - active.count }] : others);
  };
  return { decide, toggle };
}

function FaultList({ run, setFaults }: { readonly run: RecordedRun } & Pick<EditContext, "setFaults">) {
  return (
    <ul class="faults" aria-label="Injected faults">
      {run.faults.map((fault) => (
        <li key={JSON.stringify(fault)}>
          {describeFault(fault, run)}
          <button
            type="button"
            aria-label={`Undo: ${describeFault(fault, run)}`}
            onClick={() => setFaults(run.faults.filter((other) => other !== fault))}
          >
            ×
          </button>
        </li>
      ))}
    </ul>
  );
}

function RunSummary({
  timeline,
  playhead,
  describe,
}: Pick<RunFigureOptions, "describe"> & Pick<RunViewProps, "timeline" | "playhead">) {
  const { failure } = timeline.run;
  const text = usePlayheadValue(playhead, ({ ms }) =>
    failure && ms >= failure.ms ? "" : describe(timeline, ms),
  );
  return text === "" && failure ? (
    <p class="violated" role="alert">
      {formatViolation(failure.invariant)} <span>{failure.message}</span>
    </p>
  ) : (
    <p class="summary" role="status">
      {text}
    </p>
  );
}

function describeFault({ kind, entity, count, value }: InjectedFault, { flights }: RecordedRun): string {
  const nodes = entity.replace(/[|&]/g, " and ");
  const [from, to] = entity.split(">");
  const flight = flights.find(
    (candidate) => candidate.from === from && candidate.to === to && candidate.count === count,
  );
  const message = `${flight?.message.type ?? "A message"} from ${from} to ${to}`;
  const time = `from ${count} to ${count + value} ms`;
  if (kind === "stop") return `${nodes} is down ${time}`;
  if (kind === "cut" && entity.includes("|")) return `${nodes} are partitioned ${time}`;
  if (kind === "cut") return `${nodes} ${entity.includes("&") ? "are" : "is"} isolated ${time}`;
  if (kind === "drop") return `${message} is lost`;
  if (kind === "delay") return `${message} is ${value} ms late`;
  if (kind === "skew") return `${nodes}'s clock is ${value} ms ahead`;
  if (kind === "crash") return `${nodes} crashes`;
  return `${kind} ${entity} ${count}`;
}
