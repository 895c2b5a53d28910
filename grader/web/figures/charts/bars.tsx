import { getButtonProps, rovingFocusProps } from "../roving-focus.ts";
import { useWidth } from "../width.ts";
import { Legend } from "./legend.tsx";

interface Bar {
  readonly name: string;
  /** The tooltip and accessible label. The label defaults to the name and the value. */
  readonly about?: string;
  readonly value: number;
  /** A portion of the value to highlight at the top of the bar. */
  readonly part?: number;
  /** The CSS class that colors the bar. */
  readonly className: string;
  /** Called when the bar is clicked. */
  readonly press?: () => void;
}

interface BarsProps {
  readonly bars: readonly Bar[];
  /** A horizontal reference line. */
  readonly line: { readonly at: number; readonly text: string };
  readonly max: number;
  /** The legend text for each CSS class. */
  readonly legend?: { readonly [className: string]: string };
}

const letterPx = 6.4;

/** Word-wraps a label to the given width in pixels. Returns no lines if a single word doesn't fit. */
function wrapLabel(name: string, width: number): string[] {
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

const formatValue = (value: number) =>
  value.toLocaleString("en", { maximumFractionDigits: value < 10 ? 1 : 0 });

const [plotHeight, lineHeight] = [176, 15];

/** Renders a vertical bar chart. */
export function Bars({ bars, line, max, legend }: BarsProps) {
  const [root, width] = useWidth<SVGSVGElement>();
  const step = width / Math.max(4, bars.length);
  const lines = bars.map(({ name }) => wrapLabel(name, step));
  const isRotated = lines.some((label) => label.length === 0);
  const labelHeights = isRotated
    ? bars.map(({ name }) => letterPx * name.length + 6)
    : lines.map((label) => lineHeight * label.length);
  const height = plotHeight + Math.max(0, ...labelHeights) + 9;
  const y = (value: number) => plotHeight - (Math.min(value, max) / max) * (plotHeight - 18);
  const hasNumbers = bars.every(({ value }) => wrapLabel(formatValue(value), step - 6).length > 0);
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
        aria-label="Bar chart. Use the arrow keys to move between bars."
        {...rovingFocusProps}
      >
        <line class="mark" x1={0} x2={width} y1={y(line.at)} y2={y(line.at)} />
        {bars.map(({ name, about, value, part = 0, className, press: action }, i) => (
          <g
            key={i}
            class={`bar ${className}${value === 0 ? " none" : ""}`}
            transform={`translate(${(i + 0.5) * step} 0)`}
            {...getButtonProps(about ?? `${name}: ${Number(value.toFixed(2))}`, action)}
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
            {isRotated && step >= lineHeight && (
              <text class="turned" transform={`translate(4 ${plotHeight + 6}) rotate(-90)`}>
                {name}
              </text>
            )}
            {!isRotated &&
              lines[i]?.map((line, j) => (
                <text key={line} y={plotHeight + lineHeight * (j + 1) + 2}>
                  {line}
                </text>
              ))}
            {hasNumbers && (
              <text class="amount" y={y(value) - 5}>
                {formatValue(value)}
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

/** Renders a horizontal bar chart, which suits a small number of values. */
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
              {formatValue(value)}
            </td>
          </tr>
        ))}
      </tbody>
    </table>
  );
}
