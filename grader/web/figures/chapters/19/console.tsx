import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { IconButton, Legend, Slider } from "../../../../stage/card.tsx";
import { ChipView } from "../../../../stage/cast.tsx";
import { clamp } from "../../../../stage/geometry.ts";
import { prefersReducedMotion, usePlayhead, useViewport } from "../../../../stage/hooks.ts";
import { type Figure, FigureFrame, type FigureProps } from "../../frame.tsx";
import { useFigureResult } from "../../worker-client.ts";
import "./console.css";
import { type ConsoleAction, type ConsoleRun, findCommitStep, linkIds, nodeIds } from "./console-data.ts";
import { ConsoleDrawing, Crown } from "./console-drawing.tsx";
import { findRecordedSession, listRecordedSessions, openingAction } from "./console-recordings.ts";
import { examples, parseInput } from "./console-sql.ts";
import { ConsoleTerminal } from "./console-terminal.tsx";

interface Session {
  readonly actions: readonly ConsoleAction[];
  /** The text of each transaction. */
  readonly texts: readonly string[];
  readonly connected: string;
  readonly notice?: string;
  readonly error?: string;
  /** The session that Undo returns to. */
  readonly previous?: Session;
  /** The step to rest on, instead of playing. */
  readonly rest?: number | "commit";
}

const opening: Session = {
  actions: [openingAction],
  texts: [examples.Transfer],
  connected: "n1",
  rest: "commit",
};
const toQuery = (input: readonly ConsoleAction[]) => ({ name: "console", input });

const stepSeconds = 2.25;
const minSideBySideWidth = 860;
/** This matches console.css. */
const terminalWidth = 340;
const recordingNotice =
  "This edition has no solution to run, so it plays recordings of the examples. Once you have written 19.4, it runs any statement on your code.";

/** Returns the session after an action. If only `recorded` sessions can be played, it is the closest of those. */
function extendSession(
  previous: Session,
  next: ConsoleAction,
  sql: string | undefined,
  recorded: readonly Session["actions"][] | undefined,
): Session | undefined {
  const actions = recorded
    ? findRecordedSession(recorded, previous.actions, next)
    : [...previous.actions, next];
  if (!actions) return undefined;
  const kept = actions.slice(0, -1);
  const base = JSON.stringify(kept[0]) === JSON.stringify(previous.actions[0]) ? previous : opening;
  const texts = [
    ...base.texts.slice(0, kept.filter(({ type }) => type === "run").length),
    ...(sql ? [sql] : []),
  ];
  const isUp = (id: string) =>
    actions.findLast(({ type, target }) => target === id && type !== "run")?.type !== "crash";
  const connected =
    (next.type === "crash" && [previous.connected, ...nodeIds].find(isUp)) || previous.connected;
  const notices = [
    JSON.stringify(kept) !== JSON.stringify(previous.actions)
      ? "The closest recording starts from an earlier state."
      : actions.at(-1)?.step !== next.step && "In the closest recording, this happens at another step.",
    connected !== previous.connected && `You are now connected to ${connected}.`,
  ];
  return { actions, texts, connected, previous, notice: notices.filter(Boolean).join(" ") };
}

/** Plays each new run, or rests on the step that the session asks for. A step rests halfway through its flights. */
function useSteps(run: ConsoleRun | undefined, rest: Session["rest"], isVisible: boolean) {
  const last = (run?.steps.length ?? 1) - 1;
  const toTime = (step: number) => (clamp(step, 0, last) + 0.5) * stepSeconds;
  const resting = rest === "commit" ? run && findCommitStep(run) : rest;
  const start = toTime(run?.failure ? last : (resting ?? (prefersReducedMotion() ? last : 0)));
  const playhead = usePlayhead({ duration: toTime(last), isVisible, poster: start });
  const started = useRef(run);
  const time = started.current === run ? playhead.time : start;
  useLayoutEffect(() => {
    started.current = run;
    if (rest === undefined && start < toTime(last)) playhead.play(0);
    else playhead.seek(start);
  }, [run]);
  const index = clamp(Math.floor(time / stepSeconds), 0, last);
  const moveBy = (count: number) =>
    playhead.glide(toTime(Math.floor(playhead.destination / stepSeconds) + count));
  const transport = run && (
    <div class="console-transport">
      <IconButton name="Previous step" onClick={() => moveBy(-1)} />
      <IconButton name={playhead.isPlaying ? "Pause" : "Play"} onClick={playhead.toggle} />
      <IconButton name="Next step" onClick={() => moveBy(1)} />
      <Slider
        label="Time"
        value={index}
        values={[...run.steps.keys()]}
        text={`${run.steps[index]!.ms - run.steps[0]!.ms} ms`}
        onChange={(step) => playhead.seek(toTime(step))}
      />
      <button type="button" disabled={index === last} onClick={() => playhead.seek(toTime(last))}>
        Skip
      </button>
    </div>
  );
  const replay = () => (prefersReducedMotion() ? playhead.seek(toTime(last)) : playhead.play(0));
  const { isPlaying } = playhead;
  return {
    index,
    isLast: index === last,
    // The messages of the first step were already under way when the reader acted.
    progress: Math.max(0.5, time / stepSeconds) - index,
    isPlaying,
    transport,
    replay,
  };
}

function useConsole(props: FigureProps, isVisible: boolean) {
  const [session, setSession] = useState(opening);
  const { result, error, isStale } = useFigureResult<ConsoleRun>({ ...props, ...toQuery(session.actions) });
  const playback = useSteps(result?.value, session.rest, isVisible);
  const recorded = useRef<Session["actions"][]>(undefined);
  const isRecorded = result?.source === "recording";
  if (isRecorded && !isStale && session.actions === opening.actions)
    recorded.current ??= listRecordedSessions(result.value);
  const reject = (message: string) => {
    setSession({ ...session, error: message });
    return false;
  };
  const act = (next: ConsoleAction, sql?: string) => {
    // Until the run arrives, the step on screen belongs to the previous action.
    if (isStale)
      return error ? reject("The last action has no run to continue from. Press Undo first.") : false;
    const before = { ...session, error: "", rest: playback.index };
    const after = extendSession(before, next, sql, isRecorded ? recorded.current : undefined);
    if (!after) return reject(`That wasn’t recorded. ${recordingNotice}`);
    if (JSON.stringify(after.actions) === JSON.stringify(session.actions)) playback.replay();
    setSession(after);
    return true;
  };
  const onRun = (sql: string) => {
    try {
      const statements = parseInput(
        sql,
        session.actions.flatMap((action) => action.statements ?? []),
      );
      return act({ type: "run", target: session.connected, statements }, sql.trim());
    } catch (thrown) {
      return reject((thrown as Error).message);
    }
  };
  const onFault = (type: ConsoleAction["type"], target: string) =>
    act({ type, target, ...(!playback.isLast && { step: playback.index }) });
  const notice = session.notice ?? (isRecorded ? recordingNotice : "");
  return { session, setSession, result, error, playback, notice, onRun, onFault };
}

interface FaultButtonsProps {
  readonly targets: readonly string[];
  readonly types: readonly [fault: ConsoleAction["type"], recovery: ConsoleAction["type"]];
  readonly broken: readonly string[];
  onFault(type: ConsoleAction["type"], target: string): void;
}

function FaultButtons({ targets, types, broken, onFault }: FaultButtonsProps) {
  const buttons = targets.map((target) => {
    const type = types[broken.includes(target) ? 1 : 0];
    return (
      <button
        type="button"
        key={target}
        class={type === types[1] ? "primary" : ""}
        onClick={() => onFault(type, target)}
      >
        {`${type[0]?.toUpperCase()}${type.slice(1)} ${target}`}
      </button>
    );
  });
  return <div class="fault-buttons">{buttons}</div>;
}

const legend = [
  [<Crown />, "leader"],
  [<ChipView chip={{ text: "", tone: "v1", look: "open" }} />, "last log entry"],
  [<ChipView chip={{ text: "", tone: "v1" }} />, "on a majority"],
] as const;

function ConsoleView(props: FigureProps) {
  const { ref, width, isVisible } = useViewport();
  const { session, setSession, result, error, playback, notice, onRun, onFault } = useConsole(
    props,
    isVisible,
  );
  const { connected, texts, previous } = session;
  const step = result?.value.steps[playback.index];
  const isWide = width >= minSideBySideWidth;
  const isPoster = session.rest === "commit" && result && playback.index === findCommitStep(result.value);
  const leader = isPoster && !playback.isLast && step?.leaders[step.request?.group ?? ""];
  const footer = step && (
    <>
      {playback.transport}
      <div class="button-row">
        <button type="button" disabled={!previous} onClick={() => previous && setSession(previous)}>
          Undo
        </button>
        <button type="button" disabled={!previous} onClick={() => setSession(opening)}>
          Start over
        </button>
      </div>
    </>
  );
  return (
    <FigureFrame
      title="Can a crash lose your money?"
      class={isWide ? "sql-console is-wide" : "sql-console"}
      cardRef={ref}
      header={<Legend items={legend} />}
      caption={
        leader
          ? `A transfer is in the middle of its commit, which only ${leader} has on disk. Press Play, or crash ${leader} first.`
          : step?.caption
      }
      isPlaying={playback.isPlaying}
      {...{ result, error, footer }}
    >
      {step && (
        <>
          <ConsoleTerminal
            {...{ texts, connected, notice, onRun }}
            outcomes={step.outcomes}
            error={session.error || (result?.value.failure ?? "")}
            onConnect={(node) => setSession({ ...session, connected: node, notice: "" })}
          />
          <div class="console-cluster">
            <FaultButtons
              targets={linkIds}
              types={["cut", "repair"]}
              broken={step.broken}
              onFault={onFault}
            />
            <ConsoleDrawing
              {...{ step, connected }}
              progress={playback.progress}
              width={isWide ? width - terminalWidth : width}
            />
            <FaultButtons
              targets={nodeIds}
              types={["crash", "restart"]}
              broken={step.broken}
              onFault={onFault}
            />
          </div>
        </>
      )}
    </FigureFrame>
  );
}

/** Runs the reader's SQL on a cluster of three nodes, which they can break at any step. */
export const sqlConsole: Figure = {
  queries: [toQuery(opening.actions)],
  listFollowUps: (_query, run) => listRecordedSessions(run as ConsoleRun).map(toQuery),
  View: ConsoleView,
};
