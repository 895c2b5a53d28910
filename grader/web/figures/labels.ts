export interface Point {
  readonly x: number;
  readonly y: number;
}

export interface LabeledLine {
  readonly start: Point;
  readonly end: Point;
  readonly text: string;
}

/** Where a text stands beside its line: how far along, from 0 to 1, and how many px below the line. */
export interface LabelPlacement {
  readonly share: number;
  readonly below: number;
}

const letterPx = 6.4;
/** The best places first. */
const places = [-10, 10].flatMap((below) =>
  [0.5, 0.4, 0.6, 0.3, 0.7, 0.2, 0.8].map((share) => ({ share, below })),
);

export function interpolate(start: Point, end: Point, share: number): Point {
  return { x: start.x + share * (end.x - start.x), y: start.y + share * (end.y - start.y) };
}

/** The direction of a text along this line, in radians. A text is never upside down. */
export function getTextAngle(start: Point, end: Point): number {
  return Math.atan((end.y - start.y) / (end.x - start.x)) || 0;
}

/** Puts each text where the fewest lines cross it. If a text would cover an earlier one in every place, it gets none. */
export function placeLabels(lines: readonly LabeledLine[]): (LabelPlacement | undefined)[] {
  const written: Point[] = [];
  return lines.map((line) => {
    if (line.text === "") return undefined;
    const [best] = places
      .map((place) => ({ place, letters: lettersOf(line, place) }))
      .filter(({ letters }) => letters.every((letter) => written.every((it) => distance(letter, it) > 12)))
      .map((it) => ({
        ...it,
        badCount: it.letters.filter((letter) => isHardToRead(letter, line, lines)).length,
      }))
      .sort((a, b) => a.badCount - b.badCount);
    written.push(...(best?.letters ?? []));
    return best?.place;
  });
}

/** The middle of each letter. */
function lettersOf({ start, end, text }: LabeledLine, { share, below }: LabelPlacement): Point[] {
  const { x, y } = interpolate(start, end, share);
  const [cos, sin] = [Math.cos(getTextAngle(start, end)), Math.sin(getTextAngle(start, end))];
  return Array.from(text, (_, i) => {
    const along = (i - (text.length - 1) / 2) * letterPx;
    return { x: x + along * cos - below * sin, y: y + along * sin + below * cos };
  });
}

/** Whether a letter sticks out beyond its own line, or touches another line. */
function isHardToRead(letter: Point, own: LabeledLine, lines: readonly LabeledLine[]): boolean {
  return distanceTo(own, letter) > 11 || lines.some((line) => distanceTo(line, letter) < 8);
}

function distanceTo({ start, end }: LabeledLine, spot: Point): number {
  const [dx, dy] = [end.x - start.x, end.y - start.y];
  const share = ((spot.x - start.x) * dx + (spot.y - start.y) * dy) / (dx * dx + dy * dy);
  return distance(spot, interpolate(start, end, Math.max(0, Math.min(1, share))));
}

const distance = (a: Point, b: Point) => Math.sqrt((a.x - b.x) ** 2 + (a.y - b.y) ** 2);
