import { limitMs, type MeasuredCosts, overloadMs } from "#engine/report/cost-figures.ts";
import { formatFigure, listCostRows } from "#engine/report/cost-table.ts";
import { fitScale } from "#engine/report/tradeoff-layout.ts";
import type { CostFigureId, WorkloadCosts } from "#lib/nemesis";
import { toPath, translate } from "./geometry.ts";
import { useViewport } from "./hooks.ts";
import { Axes, placeAxes } from "./tradeoff-chart.tsx";

type LoadCurve = WorkloadCosts["curve"];

const height = 250;
const plottedFigures: readonly CostFigureId[] = ["alone.latencyMs", "busy.p99Ms", "capacity.perSecond"];
/** A log scale keeps a gain at 300 a second visible beside a target at 2,400. It has no 0, so a lone request is drawn here. */
const lonePerSecond = 30;

/** Ends a curve at the overload after the last rate that it serves. The latency there is only a lower bound. */
function trimCurve(curve: LoadCurve): LoadCurve {
  return curve.slice(0, curve.findLastIndex(({ latencyMs }) => latencyMs < overloadMs) + 2);
}

/** Returns the points that a curve must pass below. A limit on anything but latency has none. */
function listTargetPoints({ targets, busyPerSecond = 0 }: MeasuredCosts) {
  return targets.flatMap(({ limits, isReached }, i) =>
    [
      { perSecond: 0, latencyMs: limits["alone.latencyMs"] ?? 0 },
      { perSecond: busyPerSecond, latencyMs: limits["busy.p99Ms"] ?? 0 },
      { perSecond: limits["capacity.perSecond"] ?? 0, latencyMs: limits["capacity.perSecond"] ? limitMs : 0 },
    ].flatMap((point) => (point.latencyMs > 0 ? { ...point, number: i + 1, isReached } : [])),
  );
}

function TargetMark({
  number,
  isReached,
  at,
}: {
  number: number;
  isReached: boolean;
  at: readonly [number, number];
}) {
  return (
    <g class={isReached ? "design-correct" : "design-over-budget"} transform={translate(...at)}>
      <circle r={7} />
      <text>{number}</text>
    </g>
  );
}

/** Shows the targets that the curve can't, each on a scale of its own, with a bar for the reader's figure. */
function TargetGauges({ costs, width }: { costs: MeasuredCosts; width: number }) {
  const rows = listCostRows(costs);
  return costs.targets.flatMap(({ limits, isReached }, i) =>
    rows
      .filter(({ id }) => id in limits && !plottedFigures.includes(id))
      .map(({ id, label, figure, yours }) => {
        const limit = limits[id] as number;
        const toX = (value: number) =>
          10 + ((width - 20) * value) / Math.max(limit, figure.yours, figure.ours);
        const text = `${label}: ${yours}`;
        return (
          <svg
            width={width}
            height={36}
            role="img"
            aria-label={`${text}. Target ${i + 1} is ${formatFigure(id, limit)}.`}
          >
            <text class="y-title" y={8}>
              {text}
            </text>
            <path class="axis" d={toPath([toX(0), 26], [width - 10, 26])} />
            <path class="curve yours" d={toPath([toX(0), 26], [toX(figure.yours), 26])} />
            <TargetMark number={i + 1} isReached={isReached} at={[toX(limit), 26]} />
          </svg>
        );
      }),
  );
}

/** Plots latency against load for the reader's design, their previous one and ours, with the targets. */
export function LoadChart({ costs, previous }: { costs: MeasuredCosts; previous: LoadCurve | undefined }) {
  const { ref, width } = useViewport(560);
  const curves = Object.entries({
    ours: costs.curves.ours,
    before: previous,
    yours: costs.curves.yours,
  }).flatMap(([name, curve]) => (curve ? { name, points: trimCurve(curve) } : []));
  const targets = listTargetPoints(costs);
  const all = [...curves.flatMap(({ points }) => points), ...targets];
  const maxPerSecond = 1.1 * Math.max(...all.map(({ perSecond }) => perSecond));
  const x = {
    title: "requests a second (log scale)",
    ticks: [100, 300, 1000, 3000].filter((tick) => tick <= maxPerSecond),
    locate: (rate: number) =>
      Math.log(Math.max(1, rate / lonePerSecond)) / Math.log(maxPerSecond / lonePerSecond),
  };
  const y = fitScale(
    { label: "99th percentile", unit: "ms", scale: "log" },
    all.map(({ latencyMs }) => latencyMs),
  );
  const { toX, toY, left, right, bottom } = placeAxes({ x, y, width, height });
  const place = ({ perSecond, latencyMs }: LoadCurve[number]) => [toX(perSecond), toY(latencyMs)] as const;
  return (
    <div class="tradeoff load-chart" ref={ref}>
      <svg
        width={width}
        height={height}
        viewBox={`0 0 ${width} ${height}`}
        role="img"
        aria-label="A plot of latency against load. The table below it has the main figures."
      >
        <Axes x={x} y={y} width={width} height={height} />
        <path class="budget" d={toPath([left, toY(limitMs)], [right, toY(limitMs)])} />
        <text class="limit" x={left + 6} y={toY(limitMs) - 9}>
          {limitMs} ms limit
        </text>
        <text x={left} y={bottom + 18}>
          quiet
        </text>
        {curves.map(({ name, points }) => (
          <path class={`curve ${name}`} d={toPath(...points.map(place))} />
        ))}
        {targets.map((target) => (
          <TargetMark {...target} at={place(target)} />
        ))}
      </svg>
      <p>
        {curves.toReversed().map(({ name }) => (
          <span class={`curve ${name}`}>{name}</span>
        ))}
        {targets.length > 0 && "Pass below the numbered targets."}
      </p>
      <TargetGauges costs={costs} width={width} />
    </div>
  );
}
