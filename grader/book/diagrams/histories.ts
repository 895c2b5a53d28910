import {
  arrowhead,
  bar,
  type DiagramContext,
  type DiagramShapes,
  label,
  layOut,
  line,
  move,
} from "./shapes.tsx";

/** An operation of a history. `to` is infinite if it never returned. */
interface HistoryBar {
  readonly client: string;
  readonly from: number;
  readonly to: number;
  readonly text: string;
  readonly look: string;
}

const laneHeight = 29;
/** The left edge of the bars, after the names of their processes. */
export const laneLeft = 22;

/**
 * Maps each invocation and return to a position, or returns undefined if the bars don't fit in `width`. Only their
 * order matters, so time is stretched until every bar has room for its text.
 */
function scaleTime(bars: readonly HistoryBar[], width: number): Map<number, number> | undefined {
  const times = [...new Set(bars.flatMap(({ from, to }) => [from, to]))].sort((a, b) => a - b);
  const xs = [0];
  for (const time of times.slice(1)) {
    const ends = bars
      .filter(({ to }) => to === time)
      .map(({ from, text }) => xs[times.indexOf(from)]! + text.length * 7.8 + 8);
    xs.push(Math.max(xs.at(-1)! + 3, ...ends));
  }
  const slack = width - laneLeft - xs.at(-1)!;
  if (slack < 0) return undefined;
  // The remaining room goes to the longer stretches, up to a limit, since some last an hour or forever.
  let total = 0;
  const elapsed = times.map((time, i) => {
    total += Math.min(40, time - (times[i - 1] ?? time));
    return total;
  });
  return new Map(times.map((time, i) => [time, laneLeft + xs[i]! + (slack * elapsed[i]!) / total]));
}

function renderHistory(name: string, bars: readonly HistoryBar[], width: number): DiagramShapes {
  const xs = scaleTime(bars, width);
  if (!xs) throw new Error(`The history "${name}" doesn't fit in ${width} pixels. Shorten its labels.`);
  const clients = [...new Set(bars.map(({ client }) => client))].sort();
  const getY = (client: string) => 34 + clients.indexOf(client) * laneHeight;
  return layOut(
    20 + clients.length * laneHeight,
    label([0, 7], name, "heading start"),
    clients.map((client) => [
      label([0, getY(client)], client, "aside start"),
      line(`M${laneLeft} ${getY(client)}H${width}`, "faint"),
    ]),
    bars.map(({ client, from, to, text, look }) => [
      bar(xs.get(from)!, xs.get(to)!, getY(client), text, look),
      to === Infinity && arrowhead([0, getY(client)], [width - 8, getY(client)]),
    ]),
  );
}

/** Draws named histories in two columns, or in one on a phone. A history that has no partner gets a whole row. */
export function renderHistories(
  { width, isWide }: DiagramContext,
  all: readonly (readonly [string, readonly HistoryBar[]])[],
): DiagramShapes {
  const half = width / 2 - 16;
  const content = [];
  let y = 0;
  for (let i = 0; i < all.length;) {
    const next = all.slice(i, i + 2);
    const isPair = isWide && next.length === 2 && next.every(([, bars]) => scaleTime(bars, half));
    const row = next
      .slice(0, isPair ? 2 : 1)
      .map(([name, bars]) => renderHistory(name, bars, isPair ? half : width));
    content.push(row.map((panel, column) => move(column * (width - half), y, panel.content)));
    y += Math.max(...row.map(({ height }) => height)) + 22;
    i += row.length;
  }
  const describe = ({ client, text, from, to }: HistoryBar) =>
    `${client}: ${text}, from ${from} ms ${to === Infinity ? "on" : `to ${to} ms`}`;
  const description = all.map(([name, bars]) => `${name}. ${bars.map(describe).join("; ")}.`).join(" ");
  return { height: y - 22, content, description };
}
