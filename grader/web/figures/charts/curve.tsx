import { useWidth } from "../width.ts";
import { Axis, type AxisTick } from "./axis.tsx";

interface CurveProps {
  /** The points from left to right. `share` is between 0 and 1. */
  readonly points: readonly { readonly at: number; readonly share: number }[];
  readonly ticks: readonly AxisTick[];
  /** Set to "good" if high values are desirable. */
  readonly className?: "good";
  /** The label for a share of 1. */
  readonly maxLabel: string;
  readonly label: string;
}

const [height, bottomMargin, topMargin] = [190, 26, 24];

/** Renders an area chart of a fraction between 0 and 1. */
export function Curve({ points, ticks, className, maxLabel, label }: CurveProps) {
  const [root, width] = useWidth<SVGSVGElement>();
  const max = ticks.at(-1)?.[0] ?? 1;
  const x = (at: number) => 10 + (at / max) * (width - 20);
  const y = (share: number) => height - bottomMargin - share * (height - bottomMargin - topMargin);
  const line = points.map(({ at, share }) => `${x(at)} ${y(share)}`).join("L");
  return (
    <svg
      ref={root}
      class={`plot ${className ?? ""}`}
      height={height}
      viewBox={`0 0 ${width} ${height}`}
      role="img"
      aria-label={label}
    >
      <Axis ticks={ticks} width={width} y={height - bottomMargin} />
      <line class="grid" x1={10} x2={width - 10} y1={y(1)} y2={y(1)} />
      <text x={10} y={y(1) - 7}>
        {maxLabel}
      </text>
      <path
        class="area"
        d={`M${x(points[0]?.at ?? 0)} ${y(0)}L${line}L${x(points.at(-1)?.at ?? 0)} ${y(0)}z`}
      />
      <path class="curve" d={`M${line}`} />
      {points.map(({ at, share }) => (
        <circle
          key={at}
          class={share > 0 && !className ? "dot bad" : "dot"}
          r={points.length > 20 ? 3 : 4.5}
          style={{ transform: `translate(${x(at)}px, ${y(share)}px)` }}
        />
      ))}
    </svg>
  );
}
