import { useEffect, useMemo, useRef, useState } from "preact/hooks";
import { narrate } from "./narration.ts";
import { type Playhead, useReading } from "./playhead.ts";
import type { StageProps } from "./run-views.tsx";
import { Stepper } from "./stepper.tsx";
import type { Timeline } from "./timeline.ts";

interface PlayerProps extends StageProps {
  /** A class for the color of a node at a moment; empty for none. */
  look(film: Timeline, node: string, ms: number): string;
  /** Virtual ms in a second while messages fly. When nothing moves, time runs faster. */
  readonly pace?: number;
}

const row = 12;

function play(film: Timeline, playhead: Playhead, pace: number): void {
  playhead.play(
    film.run.endMs,
    (ms) => pace * (film.flying(ms).length > 0 ? 1 : 4),
    (ms) => film.next(ms, 1),
  );
}

/** The whole run in a strip, a line a node, which is also the slider; and a button to let it go on. */
export function Player({ film, playhead, look, untilMs, pace = 40 }: PlayerProps) {
  const bands = useMemo(
    () => film.bands((node, ms) => (film.isUp(node, ms) ? look(film, node, ms) : "down")),
    [film],
  );
  // What a reader has changed is to be seen: the new run goes on where the last one was.
  const last = useRef(film);
  useEffect(() => {
    if (last.current !== film) play(film, playhead, pace);
    last.current = film;
  }, [film]);
  const { nodes, endMs, failure } = film.run;
  const ms = useReading(playhead, (it) => Math.round(Math.min(it.ms, endMs)));
  const isPlaying = useReading(playhead, (it) => it.isPlaying);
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
          play(film, playhead, pace);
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
          {bands.map(({ node, fromMs, toMs, look: color }) => (
            <rect
              key={`${node} ${fromMs}`}
              class={color}
              x={x(fromMs)}
              width={Math.max(2, x(toMs) - x(fromMs))}
              y={nodes.indexOf(node) * row + 2.5}
              height={row - 5}
            />
          ))}
          {failure && <line class="falls" x1={x(failure.ms)} x2={x(failure.ms)} y1={0} y2={height} />}
        </svg>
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
            playhead.set(Math.min(endMs, Number(event.currentTarget.value)));
          }}
          onKeyDown={(event) => {
            const way = { ArrowRight: 1, ArrowLeft: -1 }[event.key] as 1 | -1 | undefined;
            if (!way) return;
            event.preventDefault();
            playhead.stop();
            // From the time that is shown, because a step from 194.6 to 195 ms would seem to go nowhere.
            playhead.set(film.next(Math.round(playhead.ms), way));
          }}
        />
      </div>
      <span class="value">{ms} ms</span>
    </div>
  );
}

/** Steps from the moment that is shown. They end as soon as something else moves the playhead. */
export function PlayerSteps({ film: { run }, playhead }: StageProps) {
  const scenes = useMemo(() => narrate(run, run).filter(({ ms }) => ms <= run.endMs), [run]);
  const [at, setAt] = useState<number>();
  useEffect(() => playhead.listen(() => setAt(undefined)), [playhead]);
  useEffect(() => setAt(undefined), [run]);
  const next = useReading(playhead, ({ ms }) => scenes.findIndex((it) => it.ms >= ms));
  const go = (to: number | undefined) => {
    playhead.stop();
    if (to !== undefined) playhead.set(scenes[to]?.ms ?? 0);
    setAt(to);
  };
  return <Stepper scenes={scenes} at={at} first={Math.max(0, next)} go={go} />;
}
