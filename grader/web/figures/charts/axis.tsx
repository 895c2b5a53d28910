/** A tick mark's value and label. */
export type AxisTick = readonly [value: number, text: string];

/** The width of a letter in pixels, rounded up to leave space between labels. */
const letterPx = 7;

/** Renders a horizontal axis from 0 to the last tick. Intermediate labels are hidden if they would overlap. */
export function Axis({
  ticks,
  width,
  y,
}: {
  readonly ticks: readonly AxisTick[];
  readonly width: number;
  readonly y: number;
}) {
  const max = ticks.at(-1)?.[0] ?? 1;
  const x = (value: number) => 10 + (value / max) * (width - 20);
  const lastLabelX = width - 10 - (ticks.at(-1)?.[1].length ?? 0) * letterPx;
  let nextFreeX = 0;
  return (
    <g>
      <line class="axis" x1={0} x2={width} y1={y} y2={y} />
      {ticks.map(([value, text], i) => {
        const isLast = value === max;
        const textPx = text.length * letterPx;
        const from = i === 0 ? x(value) : x(value) - textPx / 2;
        const hasRoom = i === 0 || isLast || (from >= nextFreeX && from + textPx <= lastLabelX);
        if (hasRoom) nextFreeX = from + textPx;
        return (
          <g key={text}>
            <line class="axis" x1={x(value)} x2={x(value)} y1={y} y2={y + 5} />
            {hasRoom && (
              <text x={x(value)} y={y + 19} text-anchor={i === 0 ? "start" : isLast ? "end" : "middle"}>
                {text}
              </text>
            )}
          </g>
        );
      })}
    </g>
  );
}
