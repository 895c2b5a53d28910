/** A position in pixels. */
export interface Point {
  readonly x: number;
  readonly y: number;
}

/** A line segment and the text to draw along it. */
export interface LabeledLine {
  readonly start: Point;
  readonly end: Point;
  readonly text: string;
}

/** A label's position: `share` is the fraction of the way along its line, and `below` is the offset in pixels. */
export interface LabelPlacement {
  readonly share: number;
  readonly below: number;
}

const letterPx = 6.4;
/** The possible placements, in order of preference. */
const candidates = [-10, 10].flatMap((below) =>
  [0.5, 0.4, 0.6, 0.3, 0.7, 0.2, 0.8].map((share) => ({ share, below })),
);

/** Returns the point at the given fraction of the way from `start` to `end`. */
export function interpolate(start: Point, end: Point, share: number): Point {
  return { x: start.x + share * (end.x - start.x), y: start.y + share * (end.y - start.y) };
}

/** Returns the angle of a label along this line, in radians, chosen so that the text is never upside down. */
export function getTextAngle(start: Point, end: Point): number {
  return Math.atan((end.y - start.y) / (end.x - start.x)) || 0;
}

/**
 * Greedily places each label where other lines cross it least. A label that would always overlap another is omitted.
 */
export function placeLabels(lines: readonly LabeledLine[]): (LabelPlacement | undefined)[] {
  const occupied: Point[] = [];
  return lines.map((line) => {
    if (line.text === "") return undefined;
    const [best] = candidates
      .map((place) => ({ place, letters: getLetterCenters(line, place) }))
      .filter(({ letters }) =>
        letters.every((letter) => occupied.every((other) => distance(letter, other) > 12)),
      )
      .map((candidate) => ({
        ...candidate,
        badCount: candidate.letters.filter((letter) => isHardToRead(letter, line, lines)).length,
      }))
      .sort((a, b) => a.badCount - b.badCount);
    occupied.push(...(best?.letters ?? []));
    return best?.place;
  });
}

/** Returns the approximate center of each letter of a label. */
function getLetterCenters({ start, end, text }: LabeledLine, { share, below }: LabelPlacement): Point[] {
  const { x, y } = interpolate(start, end, share);
  const [cos, sin] = [Math.cos(getTextAngle(start, end)), Math.sin(getTextAngle(start, end))];
  return Array.from(text, (_, i) => {
    const along = (i - (text.length - 1) / 2) * letterPx;
    return { x: x + along * cos - below * sin, y: y + along * sin + below * cos };
  });
}

/** Returns whether a letter extends past the end of its own line or touches another line. */
function isHardToRead(letter: Point, own: LabeledLine, lines: readonly LabeledLine[]): boolean {
  return distanceTo(own, letter) > 11 || lines.some((line) => distanceTo(line, letter) < 8);
}

function distanceTo({ start, end }: LabeledLine, point: Point): number {
  const [dx, dy] = [end.x - start.x, end.y - start.y];
  const share = ((point.x - start.x) * dx + (point.y - start.y) * dy) / (dx * dx + dy * dy);
  return distance(point, interpolate(start, end, Math.max(0, Math.min(1, share))));
}

const distance = (a: Point, b: Point) => Math.sqrt((a.x - b.x) ** 2 + (a.y - b.y) ** 2);
