export interface Spot {
  readonly x: number;
  readonly y: number;
}

export interface Line {
  readonly start: Spot;
  readonly end: Spot;
  readonly text: string;
}

/** Where a text stands beside its line: how far along, from 0 to 1, and how many px below the line. */
export interface Label {
  readonly share: number;
  readonly below: number;
}

const letterPx = 6.4;
/** The best places first. */
const places = [-10, 10].flatMap((below) =>
  [0.5, 0.4, 0.6, 0.3, 0.7, 0.2, 0.8].map((share) => ({ share, below })),
);

export function between(start: Spot, end: Spot, share: number): Spot {
  return { x: start.x + share * (end.x - start.x), y: start.y + share * (end.y - start.y) };
}

/** The direction of a text along this line, in radians. A text is never upside down. */
export function slopeOf(start: Spot, end: Spot): number {
  return Math.atan((end.y - start.y) / (end.x - start.x)) || 0;
}

/** Puts each text where the fewest lines cross it. If a text would cover an earlier one in every place, it gets none. */
export function labelsOf(lines: readonly Line[]): (Label | undefined)[] {
  const written: Spot[] = [];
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
function lettersOf({ start, end, text }: Line, { share, below }: Label): Spot[] {
  const { x, y } = between(start, end, share);
  const [cos, sin] = [Math.cos(slopeOf(start, end)), Math.sin(slopeOf(start, end))];
  return Array.from(text, (_, i) => {
    const along = (i - (text.length - 1) / 2) * letterPx;
    return { x: x + along * cos - below * sin, y: y + along * sin + below * cos };
  });
}

/** Whether a letter sticks out beyond its own line, or touches another line. */
function isHardToRead(letter: Spot, own: Line, lines: readonly Line[]): boolean {
  return distanceTo(own, letter) > 11 || lines.some((line) => distanceTo(line, letter) < 8);
}

function distanceTo({ start, end }: Line, spot: Spot): number {
  const [dx, dy] = [end.x - start.x, end.y - start.y];
  const share = ((spot.x - start.x) * dx + (spot.y - start.y) * dy) / (dx * dx + dy * dy);
  return distance(spot, between(start, end, Math.max(0, Math.min(1, share))));
}

const distance = (a: Spot, b: Spot) => Math.sqrt((a.x - b.x) ** 2 + (a.y - b.y) ** 2);
