import { useMemo, useState } from "preact/hooks";
import { formatReplay, type InjectedFault, parseReplay } from "#lib/nemesis";
import { formatViolation } from "#lib/trace";
import { Choices, type Figure, FigureFrame, type FigureProps } from "./frame.tsx";
import { Playhead, usePlayheadValue } from "./playhead.ts";
import { ReplayInput } from "./replay.tsx";
import type { RunEdits, RunView, RunViewProps } from "./run-views.tsx";
import { Timeline } from "./timeline.ts";
import { useFigureResult } from "./worker-client.ts";
import type { FigureQuery, RecordedRun, RunParams } from "./worker-protocol.ts";

interface RunChoice {
  readonly replay: string;
  /** One of the chapter's wrong answers. */
  readonly wrong?: string;
}

export interface RunFigureOptions {
  /** The runs that buttons offer, by the buttons' names. The first is shown first. */
  readonly runs: { readonly [name: string]: RunChoice };
  readonly untilMs: number;
  /** The moment that is shown first; the last one unless told. */
  readonly fromMs?: number;
  /** The figure's point, said of this moment. */
  describe(timeline: Timeline, ms: number): string;
  readonly view: RunView;
}

/** A run that the reader changes: the chapter says which one, and draws it. */
export function createRunFigure(options: RunFigureOptions): Figure {
  const { untilMs, fromMs = 0, runs, view } = options;
  return {
    queries: Object.values(runs).map(({ replay, wrong }) => askFor(replay, wrong, untilMs)),
    next({ input, wrong }, value) {
      const { replay } = input as RunParams;
      const given = parseReplay(replay).injectedFaults ?? [];
      const others = [
        ...given.map((it) => given.filter((other) => other !== it)),
        ...view.listEdits(value as RecordedRun, fromMs).map((act) => withAct(given, act)),
      ];
      return others.map((deviations) => askFor(withFaults(replay, deviations), wrong, untilMs));
    },
    View: (props) => <RunFigureView {...options} {...props} />,
  };
}

function askFor(replay: string, wrong: string | undefined, untilMs: number): FigureQuery {
  return { name: "run", input: { replay, untilMs } satisfies RunParams, wrong };
}

function withFaults(replay: string, deviations: readonly InjectedFault[]): string {
  return formatReplay({ ...parseReplay(replay), injectedFaults: deviations });
}

const isSame = (a: InjectedFault, b: InjectedFault) =>
  a.kind === b.kind && a.entity === b.entity && a.count === b.count;

/** Of two decisions about one thing, the later one counts. */
function withAct(deviations: readonly InjectedFault[], act: InjectedFault): InjectedFault[] {
  return [...deviations.filter((it) => !isSame(it, act)), act];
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
  const [choice, setChoice] = useState(Object.values(runs)[0] as RunChoice);
  const { replay, wrong } = choice;
  const { answer, error } = useFigureResult<RecordedRun>({ slug, figure, ...askFor(replay, wrong, untilMs) });
  const timeline = useMemo(() => answer && new Timeline(answer.value), [answer]);
  const [playhead] = useState(() => new Playhead(fromMs ?? untilMs));
  const run = timeline?.run;
  const deviations = run?.deviations ?? [];
  const change = (next: readonly InjectedFault[]) =>
    setChoice({ ...choice, replay: withFaults(replay, next) });
  const names = Object.keys(runs);
  const chosen = names.find((name) => {
    const other = runs[name];
    return other?.wrong === wrong && other?.replay.split(":")[0] === replay.split(":")[0];
  });
  const first = () => {
    playhead.stop();
    playhead.set(fromMs ?? untilMs);
  };
  const edits: RunEdits = {
    toggle(kind, entity) {
      // Recordings know only what happens from the first moment on.
      if (answer?.by === "recording") first();
      const ms = Math.round(playhead.ms);
      const open = deviations.find(
        (it) => it.kind === kind && it.entity === entity && it.count <= ms && ms < it.count + it.value,
      );
      const others = deviations.filter((it) => it !== open);
      if (!open) edits.decide(kind, entity, ms, untilMs - ms);
      else change(ms > open.count ? [...others, { ...open, value: ms - open.count }] : others);
    },
    decide(kind, entity, count, value) {
      // And they know one act at a time.
      const given =
        answer?.by === "recording"
          ? (parseReplay(runs[chosen ?? ""]?.replay ?? replay).injectedFaults ?? [])
          : deviations;
      const act = { kind, entity, count, value: value ?? 0 };
      change(value === undefined ? given.filter((it) => !isSame(it, act)) : withAct(given, act));
    },
  };
  return (
    <FigureFrame
      answer={answer}
      isWrongAnswer={wrong !== undefined}
      error={error}
      footer={<ReplayInput value={replay} change={(it) => setChoice({ ...choice, replay: it })} />}
    >
      {names.length > 1 && (
        <Choices
          names={names}
          chosen={chosen}
          choose={(name) => {
            first();
            // The same faults, so that the two can be compared.
            setChoice({ ...runs[name], replay: withFaults(runs[name]?.replay ?? "", deviations) });
          }}
        />
      )}
      {timeline && <view.View timeline={timeline} playhead={playhead} untilMs={untilMs} edits={edits} />}
      {timeline && <Says timeline={timeline} playhead={playhead} describe={describe} />}
      {run && deviations.length > 0 && (
        <ul class="acts" aria-label="What goes wrong">
          {deviations.map((it) => (
            <li key={JSON.stringify(it)}>
              {wordsOf(it, run)}
              <button
                type="button"
                aria-label={`Undo: ${wordsOf(it, run)}`}
                onClick={() => change(deviations.filter((other) => other !== it))}
              >
                ×
              </button>
            </li>
          ))}
        </ul>
      )}
    </FigureFrame>
  );
}

function Says({
  timeline,
  playhead,
  describe,
}: Pick<RunFigureOptions, "describe"> & Pick<RunViewProps, "timeline" | "playhead">) {
  const { failure } = timeline.run;
  const text = usePlayheadValue(playhead, ({ ms }) =>
    failure && ms >= failure.ms ? "" : describe(timeline, ms),
  );
  return text === "" && failure ? (
    <p class="fallen" role="alert">
      {formatViolation(failure.claim)} <span>{failure.message}</span>
    </p>
  ) : (
    <p class="says" role="status">
      {text}
    </p>
  );
}

function wordsOf({ kind, entity, count, value }: InjectedFault, { flights }: RecordedRun): string {
  const who = entity.replace(/[|&]/g, " and ");
  const [from, to] = entity.split(">");
  const flight = flights.find((it) => it.from === from && it.to === to && it.count === count);
  const message = `${flight?.message.type ?? "A message"} from ${from} to ${to}`;
  const time = `from ${count} to ${count + value} ms`;
  if (kind === "stop") return `${who} is down ${time}`;
  if (kind === "cut" && entity.includes("|")) return `${who} can't talk ${time}`;
  if (kind === "cut") return `${who} ${entity.includes("&") ? "are" : "is"} cut off ${time}`;
  if (kind === "drop") return `${message} is lost`;
  if (kind === "delay") return `${message} is ${value} ms late`;
  if (kind === "skew") return `${who}'s clock is ${value} ms ahead`;
  if (kind === "crash") return `${who} crashes`;
  return `${kind} ${entity} ${count}`;
}
