import { press, rovingFocusProps } from "../roving-focus.ts";
import { useWidth } from "../width.ts";
import { Legend } from "./legend.tsx";

interface Bar {
  readonly name: string;
  /** What the bar says, if its name and value don't say it all. */
  readonly about?: string;
  readonly value: number;
  /** A part of the value, which stands out on top. */
  readonly part?: number;
  /** A class for its color. */
  readonly className: string;
  /** What a click on the bar does. */
  readonly press?: () => void;
}

interface BarsProps {
  readonly bars: readonly Bar[];
  /** A value to compare with. */
  readonly line: { readonly at: number; readonly text: string };
  readonly max: number;
  /** What the color of a bar means, by its class. */
  readonly legend?: { readonly [className: string]: string };
}

const letterPx = 6.4;

/** The words of a name, in as many lines as it takes below a bar of this width; none if even a word is too long. */
function linesOf(name: string, width: number): string[] {
  const max = Math.floor(width / letterPx);
  const lines: string[] = [];
  for (const word of name.split(" ")) {
    if (word.length > max) return [];
    const last = lines.at(-1);
    if (last !== undefined && last.length + 1 + word.length <= max)
      lines[lines.length - 1] = `${last} ${word}`;
    else lines.push(word);
  }
  return lines;
}

const amount = (value: number) => value.toLocaleString("en", { maximumFractionDigits: value < 10 ? 1 : 0 });

const [plotHeight, lineHeight] = [176, 15];

/** Values beside each other. */
export function Bars({ bars, line, max, legend }: BarsProps) {
  const [root, width] = useWidth<SVGSVGElement>();
  const step = width / Math.max(4, bars.length);
  const lines = bars.map(({ name }) => linesOf(name, step));
  const isTurned = lines.some((it) => it.length === 0);
  const feet = isTurned
    ? bars.map(({ name }) => letterPx * name.length + 6)
    : lines.map((it) => lineHeight * it.length);
  const height = plotHeight + Math.max(0, ...feet) + 9;
  const y = (value: number) => plotHeight - (Math.min(value, max) / max) * (plotHeight - 18);
  const hasNumbers = bars.every(({ value }) => linesOf(amount(value), step - 6).length > 0);
  const size = Math.min(step - 3, 44);
  return (
    <div>
      <Legend names={{ ...legend, mark: line.text }} />
      <svg
        ref={root}
        class="plot"
        height={height}
        viewBox={`0 0 ${width} ${height}`}
        role="group"
        aria-label="Values; the arrow keys go from one to the next"
        {...rovingFocusProps}
      >
        <line class="mark" x1={0} x2={width} y1={y(line.at)} y2={y(line.at)} />
        {bars.map(({ name, about, value, part = 0, className, press: action }, i) => (
          <g
            key={i}
            class={`bar ${className}${value === 0 ? " none" : ""}`}
            transform={`translate(${(i + 0.5) * step} 0)`}
            {...press(about ?? `${name}: ${Number(value.toFixed(2))}`, action)}
          >
            <rect class="hit" x={-step / 2} width={step} y={0} height={height} />
            <rect x={-size / 2} width={size} y={y(value)} height={y(0) - y(value)} rx={3} />
            {part > 0 && (
              <rect
                class="part"
                x={-size / 2}
                width={size}
                y={y(value)}
                height={y(value - part) - y(value)}
                rx={3}
              />
            )}
            {isTurned && step >= lineHeight && (
              <text class="turned" transform={`translate(4 ${plotHeight + 6}) rotate(-90)`}>
                {name}
              </text>
            )}
            {!isTurned &&
              lines[i]?.map((line, j) => (
                <text key={line} y={plotHeight + lineHeight * (j + 1) + 2}>
                  {line}
                </text>
              ))}
            {hasNumbers && (
              <text class="amount" y={y(value) - 5}>
                {amount(value)}
              </text>
            )}
            <title>{about}</title>
          </g>
        ))}
        <line class="axis" x1={0} x2={width} y1={y(0)} y2={y(0)} />
      </svg>
    </div>
  );
}

/** A few values below each other, which as upright bars would leave most of the figure empty. */
export function HorizontalBars({
  bars,
  max,
}: {
  readonly bars: readonly Pick<Bar, "name" | "value" | "className">[];
  readonly max: number;
}) {
  return (
    <table class="lengths">
      <tbody>
        {bars.map(({ name, value, className }) => (
          <tr key={name} class={className}>
            <th scope="row">{name}</th>
            <td>
              <i style={{ "--share": Math.min(1, value / max) }} />
              {amount(value)}
            </td>
          </tr>
        ))}
      </tbody>
    </table>
  );
}
