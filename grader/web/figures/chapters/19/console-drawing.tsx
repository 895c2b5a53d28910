import { ChipView, Cross, Drawing, getLidRadius, Server, Tear } from "../../../../stage/cast.tsx";
import { type Chip, charWidth, getChipWidth } from "../../../../stage/chip.ts";
import { clamp, lerp, type Point, roundPixel, translate } from "../../../../stage/geometry.ts";
import { getGroupTone } from "../../../../stage/scenes/layers.ts";
import { shorten } from "../../../../stage/summarize.ts";
import { type ConsoleLog, type ConsoleStep, groupIds, linkIds, nodeIds, toLinkId } from "./console-data.ts";

const [height, lidY] = [310, 108];
const halves = { memory: 88, disk: 92 };
const activities: { readonly [request: string]: string } = {
  GetTimestamp: "timestamp",
  Get: "reading",
  Prewrite: "locking",
  Commit: "committing",
  Rollback: "aborting",
};

const getX = (node: string, width: number) =>
  roundPixel(((nodeIds.indexOf(node) + 0.5) * width) / nodeIds.length);

/** Returns a point on the arc between two nodes. The arcs pass above the nodes, so messages never hide their state. */
function locate(from: string, to: string, fraction: number, width: number): Point {
  const span = nodeIds.indexOf(to) - nodeIds.indexOf(from);
  const [rise, inset] = Math.abs(span) > 1 ? [66, -8 * span] : [20, 16 * span];
  const x = lerp(getX(from, width) + inset, getX(to, width) - inset, fraction);
  return [roundPixel(x), roundPixel(lidY - 16 - 4 * rise * fraction * (1 - fraction))];
}

function Arc({ link, isCut, width }: { link: string; isCut: boolean; width: number }) {
  const [a = "", b = ""] = link.split("–");
  const [start, [x, y], end] = [locate(a, b, 0, width), locate(a, b, 0.5, width), locate(a, b, 1, width)];
  return (
    <g>
      <path class={isCut ? "link severed" : "link"} d={`M${start}Q${x},${2 * y - start[1]} ${end}`} />
      {isCut && (
        <g transform={`${translate(x, y)} scale(0.6)`}>
          <Tear from={[0, -30]} to={[0, 30]} />
        </g>
      )}
    </g>
  );
}

export function Crown({ group, x = 0, y = 0 }: { group?: string; x?: number; y?: number }) {
  const tone = group ? getGroupTone(group) : "bare";
  return <path class={`crown ${tone}`} transform={translate(x, y)} d="M-8 5l-2-10 6 4 4-7 4 7 6-4-2 10z" />;
}

function LogRow({ log, width, y }: { log: ConsoleLog; width: number; y: number }) {
  const isWide = width > 140;
  const left = (isWide ? 62 : 29) - width / 2;
  const text = shorten(log.text, Math.floor((width / 2 - left - 16) / charWidth));
  const chip: Chip = { text, tone: getGroupTone(log.group), look: log.isOnMajority ? undefined : "open" };
  return (
    <g transform={translate(0, y)}>
      <text class="log-name end" x={left - 4}>
        {isWide ? `${log.group} #${log.index}` : log.group}
      </text>
      <ChipView chip={chip} x={left + getChipWidth(chip) / 2} />
    </g>
  );
}

function DatabaseNode({
  id,
  step,
  width,
  isConnected,
}: {
  id: string;
  step: ConsoleStep;
  width: number;
  isConnected: boolean;
}) {
  const isDown = step.broken.includes(id);
  const outcome = step.outcomes.at(-1);
  const activity = activities[step.request?.type ?? ""] ?? "working";
  const gateway: Chip =
    outcome?.node === id && outcome.status === "running"
      ? { text: activity }
      : { text: "gateway", look: "plain" };
  const size = { width, ...halves };
  const top = getLidRadius(size);
  return (
    <>
      <Server
        name={id}
        y={(halves.memory + halves.disk) / 2}
        size={size}
        face={isConnected ? { role: "you", tone: "ink" } : {}}
        wiped={isDown ? 1 : undefined}
        hasLabels={false}
      />
      {!isDown && <ChipView chip={gateway} y={top + 19} />}
      {!isDown &&
        groupIds.map((group, i) => {
          const isLeader = step.leaders[group] === id;
          return (
            <g key={group} transform={translate((i - 1) * width * 0.29 + (i > 0 ? 4 : 0), top + 65)}>
              {isLeader && <Crown group={group} y={-19} />}
              <ChipView
                chip={{ text: group, tone: getGroupTone(group), look: isLeader ? undefined : "plain" }}
              />
            </g>
          );
        })}
      {step.logs[id]?.map((log, i) => (
        <LogRow key={log.group} log={log} width={width} y={halves.memory + top + 16 + 27 * i} />
      ))}
    </>
  );
}

function Flights({ step: { flights, broken }, progress, width }: Omit<ConsoleDrawingProps, "connected">) {
  const pills = flights.map((flight, i) => {
    const { from, to, chip, isLost } = flight;
    const link = toLinkId(from, to);
    const sharing = flights.filter((other) => toLinkId(other.from, other.to) === link);
    const end = broken.includes(link) ? 0.5 : 0.85;
    const [x, y] = locate(from, to, isLost ? Math.min(progress, end) : progress, width);
    const offset = (sharing.indexOf(flight) - (sharing.length - 1) / 2) * Math.min(26, 60 / sharing.length);
    const half = getChipWidth(chip) / 2 + 5;
    const direction = from < to ? 1 : -1;
    return (
      <g
        key={i}
        transform={translate(clamp(x, half, width - half), y + offset)}
        opacity={clamp(12 * Math.min(progress, 1 - progress))}
      >
        <ChipView chip={chip} isPill />
        {isLost && progress >= end ? (
          <Cross x={direction * (half + 6)} />
        ) : (
          <path
            class={`heading ${chip.tone}`}
            d={`M${direction * (half + 3)} -5l${direction * 6} 5 ${direction * -6} 5z`}
          />
        )}
      </g>
    );
  });
  return <g>{pills}</g>;
}

interface ConsoleDrawingProps {
  readonly step: ConsoleStep;
  /** How far the step's messages have traveled, from 0 to 1. */
  readonly progress: number;
  readonly connected: string;
  readonly width: number;
}

/** Draws each node with its gateway and its replicas in memory, and the last entry of each replica's log on disk. */
export function ConsoleDrawing({ step, progress, connected, width }: ConsoleDrawingProps) {
  const nodeWidth = Math.min(184, Math.floor(width / nodeIds.length) - (width > 480 ? 16 : 6));
  const leaders = groupIds.map((group) => `${step.leaders[group] ?? "no node"} leads ${group}`);
  return (
    <Drawing width={width} height={height} label={`Three nodes: ${leaders.join(", ")}`}>
      {linkIds.map((link) => (
        <Arc key={link} link={link} isCut={step.broken.includes(link)} width={width} />
      ))}
      {nodeIds.map((id) => (
        <g key={id} data-node={id} transform={translate(getX(id, width), lidY)}>
          <DatabaseNode id={id} step={step} width={nodeWidth} isConnected={id === connected} />
        </g>
      ))}
      <Flights {...{ step, progress, width }} />
    </Drawing>
  );
}
