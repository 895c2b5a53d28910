import { useEffect, useMemo, useRef, useState } from "preact/hooks";
import { narrate } from "./narration.ts";
import { type Playhead, usePlayheadValue } from "./playhead.ts";
import type { RunViewProps } from "./run-views.tsx";
import { Stepper } from "./stepper.tsx";
import type { Timeline } from "./timeline.ts";

interface PlayerProps extends RunViewProps {
  /** Returns the CSS class that colors a node at the given time, or an empty string for no color. */
  className(timeline: Timeline, node: string, ms: number): string;
  /**
   * The pace is the playback speed in simulated ms per second while messages are in flight. Idle periods play faster.
   */
  readonly pace?: number;
}

const row = 12;

function play(timeline: Timeline, playhead: Playhead, pace: number): void {
  playhead.play(
    timeline.run.endMs,
    (ms) => pace * (timeline.inFlight(ms).length > 0 ? 1 : 4),
    (ms) => timeline.next(ms, 1),
  );
}

/** Draws a play button and a timeline of the whole run, with one row per node. The timeline also acts as a slider. */
export function TimelinePlayer({ timeline, playhead, className, untilMs, pace = 40 }: PlayerProps) {
  const bands = useMemo(
    () => timeline.bands((node, ms) => (timeline.isUp(node, ms) ? className(timeline, node, ms) : "down")),
    [timeline],
  );
  // After an edit, play the new run from the current position so that the reader sees the edit's effect.
  const last = useRef(timeline);
  useEffect(() => {
    if (last.current !== timeline) play(timeline, playhead, pace);
    last.current = timeline;
  }, [timeline]);
  const { nodes, endMs, failure } = timeline.run;
  const ms = usePlayheadValue(playhead, (head) => Math.round(Math.min(head.ms, endMs)));
  const isPlaying = usePlayheadValue(playhead, (head) => head.isPlaying);
  const x = (at: number) => (1000 * Math.min(at, endMs)) / untilMs;
  const height = nodes.length * row;
  return (
    <div class="timeline">
      <button
        type="button"
        class="play"
        aria-label={isPlaying ? "Pause" : "Play"}
        onClick={() => {
          if (isPlaying) return playhead.stop();
          if (playhead.ms >= endMs) playhead.set(0);
          play(timeline, playhead, pace);
        }}
      >
        <svg viewBox="0 0 16 16" aria-hidden="true">
          <path d={isPlaying ? "M4 3h3v10H4zM9 3h3v10H9z" : "M5 3l8 5-8 5z"} />
        </svg>
      </button>
      <div class="strip-names" aria-hidden="true">
        {nodes.map((id) => (
          <span key={id}>{id}</span>
        ))}
      </div>
      <div class="strip" style={{ "--height": `${height}px` }}>
        <svg height={height} viewBox={`0 0 1000 ${height}`} preserveAspectRatio="none" aria-hidden="true">
          {nodes.map((id, i) => (
            <line key={id} x1={0} x2={1000} y1={(i + 0.5) * row} y2={(i + 0.5) * row} />
          ))}
          {bands.map(({ node, fromMs, toMs, className: color }) => (
            <rect
              key={`${node} ${fromMs}`}
              class={color}
              x={x(fromMs)}
              width={Math.max(2, x(toMs) - x(fromMs))}
              y={nodes.indexOf(node) * row + 2.5}
              height={row - 5}
            />
          ))}
          {failure && <line class="violation" x1={x(failure.ms)} x2={x(failure.ms)} y1={0} y2={height} />}
        </svg>
        <TimeSlider timeline={timeline} playhead={playhead} untilMs={untilMs} ms={ms} />
      </div>
      <span class="value">{ms} ms</span>
    </div>
  );
}

function TimeSlider({
  timeline,
  playhead,
  untilMs,
  ms,
}: Omit<RunViewProps, "edits"> & { readonly ms: number }) {
  return (
    <input
      type="range"
      aria-label="Time"
      aria-valuetext={`${ms} ms`}
      min={0}
      max={untilMs}
      step={1}
      value={ms}
      onInput={(event) => {
        playhead.stop();
        playhead.set(Math.min(timeline.run.endMs, Number(event.currentTarget.value)));
      }}
      onKeyDown={(event) => {
        const direction = { ArrowRight: 1, ArrowLeft: -1 }[event.key] as 1 | -1 | undefined;
        if (!direction) return;
        event.preventDefault();
        playhead.stop();
        // Start from the displayed time, because a step from 194.6 to 195 ms would appear to do nothing.
        playhead.set(timeline.next(Math.round(playhead.ms), direction));
      }}
    />
  );
}

/**
 * Renders controls that step through the run from the playhead's time. Stepping ends when anything else moves the
 * playhead.
 */
export function PlayerSteps({ timeline: { run }, playhead }: RunViewProps) {
  const narration = useMemo(() => narrate(run, run).filter(({ ms }) => ms <= run.endMs), [run]);
  const [at, setAt] = useState<number>();
  useEffect(() => playhead.listen(() => setAt(undefined)), [playhead]);
  useEffect(() => setAt(undefined), [run]);
  const next = usePlayheadValue(playhead, ({ ms }) => narration.findIndex((step) => step.ms >= ms));
  const go = (to: number | undefined) => {
    playhead.stop();
    if (to !== undefined) playhead.set(narration[to]?.ms ?? 0);
    setAt(to);
  };
  return <Stepper narration={narration} at={at} first={Math.max(0, next)} go={go} />;
}
