import { useEffect, useLayoutEffect, useMemo, useRef, useState } from "preact/hooks";
import type { Figure } from "#book/figures/frame.tsx";
import { onCodeChange } from "#book/figures/worker-client.ts";
import { Card, Choices, IconButton, Prose, Slider } from "#drawing/card.tsx";
import { clamp } from "#drawing/geometry.ts";
import { usePlayhead, useViewport } from "#drawing/hooks.ts";
import "./console.css";
import { getStep } from "./data.ts";
import { ConsoleDrawing, PhaseList, RowTable } from "./drawing.tsx";
import { experiments } from "./experiments.ts";
import { ConsoleState } from "./state.ts";
import { ConsoleTerminal } from "./terminal.tsx";

const stepSeconds = 1.4;
const minSideBySideWidth = 860;
/** This matches console.css. */
const drawingShare = 0.45;

/** Rests on the outcome of the latest input, and plays its steps on request. A step rests halfway through its flights. */
function ConsoleClusterView({
  state,
  width,
  isVisible,
}: {
  state: ConsoleState;
  width: number;
  isVisible: boolean;
}) {
  const { entries, isPreview } = state;
  const entry = entries.at(isPreview ? 1 : -1)!;
  const last = entry.steps.length - 1;
  const toTime = (step: number) => (clamp(step, 0, last) + 0.5) * stepSeconds;
  const resting = isPreview ? entry.steps.findIndex(({ broken }) => broken?.length) : last;
  const playhead = usePlayhead({ duration: toTime(last), isVisible, initialTime: toTime(resting) });
  const shown = useRef(entry);
  const time = shown.current === entry ? playhead.time : toTime(resting);
  useLayoutEffect(() => {
    shown.current = entry;
    playhead.seek(toTime(resting));
  }, [entry]);
  const index = clamp(Math.floor(time / stepSeconds), 0, last);
  const step = getStep(entry, index);
  const caption =
    isPreview && index === resting
      ? "A leader {fault:is killed} while both rows are locked, and the transfer will still commit."
      : step.caption;
  // A command acts on the present, so the nodes of an earlier step aren't buttons.
  const onCommand = index === last && !isPreview ? (text: string) => state.submit(text) : undefined;
  return (
    <div class="console-cluster">
      <ConsoleDrawing step={step} width={width} onCommand={onCommand} progress={time / stepSeconds - index} />
      <RowTable table={step.table} />
      <PhaseList phase={step.phase} />
      <p class="step-caption" aria-live={playhead.isPlaying ? "off" : "polite"}>
        <Prose text={caption} />
      </p>
      <div class="console-transport">
        <IconButton name={playhead.isPlaying ? "Pause" : "Play"} onClick={playhead.toggle} />
        <Slider
          label="Time"
          value={index}
          values={[...entry.steps.keys()]}
          text={`${step.ms} ms`}
          onChange={(to) => playhead.seek(toTime(to))}
        />
      </div>
    </div>
  );
}

function ConsoleView() {
  const { ref, width, isVisible } = useViewport();
  const [, setVersion] = useState(0);
  const state = useMemo(() => new ConsoleState(() => setVersion((count) => count + 1)), []);
  // The cover and the end of the chapter link here.
  useEffect(() => void (new URLSearchParams(location.search).has("console") && state.start()), []);
  useEffect(() => onCodeChange(() => state.update({ isOutdated: !state.isPreview })), []);
  const isWide = width >= minSideBySideWidth;
  const header = (
    <Choices
      label="Experiments, each on a new database"
      names={Object.keys(experiments)}
      chosen={state.experiment}
      onChoose={(name) => state.startOver(name)}
    />
  );
  return (
    <Card
      title="Can a crash lose your money?"
      class={`sql-console${isWide ? " is-wide" : ""}${state.hasUnsavedWork ? " has-unsaved-work" : ""}`}
      cardRef={ref}
      header={header}
    >
      <div class="console-panes">
        <ConsoleTerminal state={state} />
        <ConsoleClusterView
          state={state}
          isVisible={isVisible}
          width={isWide ? Math.floor(width * drawingShare) : width}
        />
      </div>
    </Card>
  );
}

/** Runs the reader's SQL on a cluster of three nodes. It has workers and recordings of its own, and so no queries. */
export const sqlConsole: Figure = { queries: [], View: ConsoleView };
