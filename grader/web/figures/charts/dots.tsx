import { useWidth } from "../width.ts";
import { Axis, type AxisTick } from "./axis.tsx";

interface DotsProps {
  readonly values: readonly number[];
  readonly ticks: readonly AxisTick[];
  readonly label: string;
}

const [height, bottomMargin, binCount] = [190, 26, 64];

/** Renders a dot plot, in which similar values are stacked like a histogram. */
export function Dots({ values, ticks, label }: DotsProps) {
  const max = ticks.at(-1)?.[0] ?? 1;
  const [root, width] = useWidth<SVGSVGElement>();
  // Dots scale with the width, so the distribution keeps its shape on small screens.
  const size = (width - 20) / binCount - 0.5;
  const maxStack = Math.floor((height - bottomMargin - 8) / (size + 0.5));
  const yTicks = new Map<number, number>();
  const x = (value: number) => 10 + (value / max) * (width - 20);
  return (
    <svg
      ref={root}
      class="plot"
      height={height}
      viewBox={`0 0 ${width} ${height}`}
      role="img"
      aria-label={label}
    >
      <Axis ticks={ticks} width={width} y={height - bottomMargin} />
      {values.map((value, i) => {
        let bin = Math.round((value / max) * binCount);
        // A full column overflows toward the center, since all values may fall into one bin.
        const direction = bin > binCount / 2 ? -1 : 1;
        while (yTicks.get(bin) === maxStack) bin += direction;
        const under = yTicks.get(bin) ?? 0;
        yTicks.set(bin, under + 1);
        const [cx, cy] = [x((bin / binCount) * max), height - bottomMargin - 8 - under * (size + 0.5)];
        return (
          <circle
            key={i}
            class={value >= max ? "dot bad" : "dot"}
            r={size / 2}
            style={{ transform: `translate(${cx}px, ${cy}px)` }}
          />
        );
      })}
    </svg>
  );
}
