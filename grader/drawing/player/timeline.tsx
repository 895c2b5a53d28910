/* The space-time diagram of a run, shrunk into a scrubber. */

import { useContext, useMemo } from "preact/hooks";
import { roundPixel, toPath, toZigzag, translate } from "../geometry.ts";
import { InitialWidth, useViewport } from "../hooks.ts";
import { shorten } from "../summarize.ts";
import { toVisibleText } from "../visible-text.ts";
import type { RunAnimation } from "./animation.ts";
import { findSides } from "./captions.ts";

interface TimelineProps {
  readonly animation: RunAnimation;
  readonly time: number;
  readonly keyframeIndex: number;
  onSeek(time: number): void;
  /** Moves by a number of keyframes. */
  onMove(count: number): void;
}

const maxLanes = 9;
/** Next to other controls, a timeline may get little room. */
const minTimelineWidth = 60;

/** Renders a lane for each actor on the network, with a slider on top that steps by keyboard and scrubs by pointer. */
export function Timeline({ animation, time, keyframeIndex, onSeek, onMove }: TimelineProps) {
  // Until it is measured, the timeline assumes the room that player.css and the other controls usually leave it.
  const cardWidth = useContext(InitialWidth);
  const { ref, width } = useViewport(cardWidth - (cardWidth < 860 ? 32 : 550), minTimelineWidth);
  const lanes = useMemo(() => listLanes(animation), [animation]);
  const left = 12 + 7.2 * Math.min(8, Math.max(0, ...lanes.map((id) => id.length)));
  const length = Math.max(1, width - left - 8);
  const diagram = useMemo(
    () => <Lanes animation={animation} lanes={lanes} length={length} />,
    [animation, length],
  );
  const x = left + (time / animation.duration) * length;
  const last = animation.keyframes.length - 1;
  const moves: { readonly [key: string]: number } = {
    ArrowLeft: -1,
    ArrowDown: -1,
    ArrowRight: 1,
    ArrowUp: 1,
    PageDown: -10,
    PageUp: 10,
    Home: -last,
    End: last,
  };
  return (
    <div class="player-timeline" ref={ref}>
      <div style={{ marginLeft: `${left}px` }}>{diagram}</div>
      <div class="future" style={{ transform: `translateX(${roundPixel(x)}px)` }} />
      <input
        type="range"
        style={{ left: `${left - 8}px`, width: `${length + 16}px` }}
        min={0}
        max={animation.duration}
        step="any"
        value={time}
        aria-label="Timeline"
        aria-valuetext={`Step ${keyframeIndex + 1} of ${last + 1}`}
        onInput={(event) => onSeek(event.currentTarget.valueAsNumber)}
        onKeyDown={(event) => {
          const count = moves[event.key];
          if (count === undefined) return;
          event.preventDefault();
          onMove(count);
        }}
      />
    </div>
  );
}

/** Orders the lanes so that the sides of the first partition are apart, or else so that a hub is in the middle. */
function listLanes(animation: RunAnimation): string[] {
  const networked = animation.actors.filter(({ host }) => host === undefined);
  const servers = networked.filter(({ kind }) => kind === "server");
  const actors = networked.length > maxLanes ? servers : networked;
  const ids = (animation.actors.length < 5 && servers.length === 1 ? animation.actors : actors)
    .map(({ id }) => id)
    .slice(0, maxLanes);
  const [side] = findSides(animation.outages[0]?.links ?? []) ?? [];
  if (side) return ids.toSorted((a, b) => Number(side.includes(b)) - Number(side.includes(a)));
  const flights = animation.flights.filter(({ from, to }) => ids.includes(from) && ids.includes(to));
  const hub =
    ids.length > 2 ? ids.find((id) => flights.every(({ from, to }) => from === id || to === id)) : undefined;
  if (hub) return ids.filter((id) => id !== hub).toSpliced(Math.floor(ids.length / 2), 0, hub);
  return ids.toSorted((a, b) => Number(animation.isPerson(b)) - Number(animation.isPerson(a)));
}

function Lanes({
  animation,
  lanes,
  length,
}: {
  animation: RunAnimation;
  lanes: readonly string[];
  length: number;
}) {
  const pitch = lanes.length > 5 ? 12 : 15;
  const toX = (time: number) =>
    roundPixel((Math.min(time, animation.duration) / animation.duration) * length);
  const toY = (id: string) => 22 + lanes.indexOf(id) * pitch;
  const flights = animation.flights.filter(({ from, to }) => lanes.includes(from) && lanes.includes(to));
  // A long run has thousands of messages, so each kind shares one path.
  const paths = { hop: "", "hop faint": "", loss: "" };
  for (const { from, to, pill, start, end, fate } of flights) {
    const reach = fate === "dropped" || fate === "pending" ? 0.5 : 1;
    const x = toX(end.time);
    const y = toY(from) + (toY(to) - toY(from)) * reach;
    if (pill.text || fate === "delivered")
      paths[pill.text ? "hop" : "hop faint"] += toPath([toX(start.time), toY(from)], [x, y]);
    if (pill.text && fate === "dropped") paths.loss += `M${x - 2.5} ${y - 2.5}l5 5m0-5l-5 5`;
  }
  const isCrowded = animation.isByEvent && animation.keyframes.length > length / 8;
  const ticks = animation.keyframes.filter(
    ({ isBrief, mainEvent }) => !isBrief && (!isCrowded || mainEvent?.kind === "violation"),
  );
  return (
    <svg
      class={flights.length > length / 3 ? "drawing dense" : "drawing"}
      width={length}
      height={Math.max(40, lanes.length * pitch + 17)}
      aria-hidden="true"
    >
      {ticks.map(({ rest, mainEvent }) =>
        mainEvent?.kind === "violation" ? (
          <path class="loss" d={`M${toX(rest) - 4} 3l8 8m0-8l-8 8`} />
        ) : (
          <circle class="tick" cx={toX(rest)} cy={7} r={2.5} />
        ),
      )}
      {lanes.map((id) => (
        <g transform={translate(0, toY(id))}>
          <text x={-10}>{toVisibleText(shorten(id, 8))}</text>
          <path class="lane" d={`M0 0H${length}`} />
          {listBands(animation, id).map(({ look, from, to }) => (
            <path class={`band ${look}`} d={`M${toX(from)} 0H${toX(to)}`} />
          ))}
        </g>
      ))}
      {Object.entries(paths).map(([name, path]) => (
        <path class={name} d={path} />
      ))}
      {animation.outages.map(({ links, from, to }) => {
        const ys = (findSides(links)?.[0] ?? links[0]?.slice(0, 1) ?? [])
          .filter((id) => lanes.includes(id))
          .map(toY);
        const y = Math.max(22, ...ys) + pitch / 2;
        return (
          <path
            class="outage"
            transform={translate(toX(from), y)}
            d={toZigzag(toX(to) - toX(from), 5, 1.8)}
          />
        );
      })}
    </svg>
  );
}

/** Returns the periods in which an actor is down, is paused, or has a colored lid. */
function listBands(animation: RunAnimation, id: string): { look: string; from: number; to: number }[] {
  const bands: { look: string; from: number; to: number }[] = [];
  for (const event of animation.getHistory(id)) {
    const { now } = event;
    const look = !now.isUp
      ? "fault down"
      : now.isPaused
        ? "fault paused"
        : ((animation.scene.show && animation.getFace(now)?.tone) ?? "");
    const previous = bands.at(-1);
    const from = animation.getMoment(event).time;
    if (look === previous?.look) continue;
    if (previous) previous.to = from;
    bands.push({ look, from, to: animation.duration });
  }
  return bands.filter(({ look }) => look !== "");
}
