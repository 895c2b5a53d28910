import { useWidth } from "../width.ts";
import { Axis, type AxisTick } from "./axis.tsx";

interface DotsProps {
  readonly values: readonly number[];
  readonly ticks: readonly AxisTick[];
  readonly label: string;
}

const [height, foot, binCount] = [190, 26, 64];

/** A dot for each value, those that are nearly equal on top of each other. */
export function Dots({ values, ticks, label }: DotsProps) {
  const max = ticks.at(-1)?.[0] ?? 1;
  const [root, width] = useWidth<SVGSVGElement>();
  // On a phone the dots get smaller, so that the heap keeps its shape.
  const size = (width - 20) / binCount - 0.5;
  const tallest = Math.floor((height - foot - 8) / (size + 0.5));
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
      <Axis ticks={ticks} width={width} y={height - foot} />
      {values.map((value, i) => {
        let bin = Math.round((value / max) * binCount);
        // A full column goes on beside itself: the last bin may have all.
        const way = bin > binCount / 2 ? -1 : 1;
        while (yTicks.get(bin) === tallest) bin += way;
        const under = yTicks.get(bin) ?? 0;
        yTicks.set(bin, under + 1);
        const [cx, cy] = [x((bin / binCount) * max), height - foot - 8 - under * (size + 0.5)];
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
