import { useWidth } from "../width.ts";
import { Axis, type AxisTick } from "./axis.tsx";
import { Legend } from "./legend.tsx";

/** A data series, drawn as a line or as separate points. */
interface Series {
  readonly name: string;
  readonly isLine?: boolean;
  readonly points: readonly (readonly [x: number, y: number])[];
}

interface PlotProps {
  readonly series: readonly Series[];
  /** The ticks of the x-axis, which runs from 0 to the last tick. */
  readonly ticks: readonly AxisTick[];
  /** The ticks of the y-axis. Values above the last tick are clipped. */
  readonly yTicks: readonly AxisTick[];
  readonly label: string;
}

const [height, bottomMargin, topMargin] = [230, 26, 18];

/** Renders several series on shared axes, with a legend. */
export function Plot({ series, ticks, yTicks, label }: PlotProps) {
  const [root, width] = useWidth<SVGSVGElement>();
  const [right, top] = [ticks, yTicks].map((all) => all.at(-1)?.[0] ?? 1) as [number, number];
  const x = (value: number) => 10 + (value / right) * (width - 20);
  const y = (value: number) => height - bottomMargin - (value / top) * (height - bottomMargin - topMargin);
  return (
    <>
      <Legend names={Object.fromEntries(series.map(({ name }, i) => [`t${i + 1}`, name]))} />
      <svg
        ref={root}
        class="plot"
        height={height}
        viewBox={`0 0 ${width} ${height}`}
        role="img"
        aria-label={label}
      >
        <Axis ticks={ticks} width={width} y={height - bottomMargin} />
        {yTicks.map(([value, text]) => (
          <line key={text} class="grid" x1={0} x2={width} y1={y(value)} y2={y(value)} />
        ))}
        {series.map(({ name, isLine, points }, i) => (
          <g key={name} class={`t${i + 1}`}>
            {isLine ? (
              <path class="line" d={`M${points.map((point) => `${x(point[0])} ${y(point[1])}`).join("L")}`} />
            ) : (
              points.map((point, j) => (
                <circle
                  key={j}
                  class="point"
                  cx={x(point[0])}
                  cy={y(point[1])}
                  r={points.length > 50 ? 2.5 : 4}
                />
              ))
            )}
          </g>
        ))}
        {yTicks.map(([value, text]) => (
          <text key={text} class="amount" x={2} y={y(value) - 4}>
            {text}
          </text>
        ))}
      </svg>
    </>
  );
}
