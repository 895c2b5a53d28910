import type { CoursePart } from "../pages/course.ts";

/** What a reader has of a part: the points of the last verdict. */
export interface Score {
  readonly part: string;
  readonly points: number;
}

/** Who graded: `npm run grade`, for the files in exercises/, or the page, for what was written in it. */
export type Grader = "terminal" | "page";

type Course = { readonly [chapter: string]: readonly CoursePart[] };

const course: Course = JSON.parse(document.querySelector("#course")?.textContent ?? "{}");
const keyOf = (grader: Grader) => `points/${grader}`;

function read(grader: Grader): { [part: string]: number } {
  return JSON.parse(localStorage.getItem(keyOf(grader)) ?? "{}");
}

/** Remembers a verdict. Parts that it does not speak of keep what they had. */
export function keepScores(grader: Grader, scores: readonly Score[]): void {
  const known = read(grader);
  for (const { part, points } of scores) known[part] = points;
  localStorage.setItem(keyOf(grader), JSON.stringify(known));
  showProgress();
}

/** Whether a part has all its points, by the last verdict of the terminal or of the page. */
export function hasFullMarks(chapter: string, part: string): boolean {
  const most = course[chapter]?.find((it) => it.part === part)?.points;
  return most !== undefined && [read("terminal"), read("page")].some((points) => points[part] === most);
}

/** Writes into each list how far the reader has come: the better of the two pieces of work, part by part. */
export function showProgress(): void {
  const [terminal, page] = [read("terminal"), read("page")];
  const pointsOf = ({ part }: CoursePart) => Math.max(terminal[part] ?? 0, page[part] ?? 0);
  const isBegun = Object.keys({ ...terminal, ...page }).length > 0;
  const sum = (numbers: readonly number[]) => numbers.reduce((all, one) => all + one, 0);
  for (const place of document.querySelectorAll<HTMLElement>("[data-chapter].score, [data-chapter].scores")) {
    const parts = (course[place.dataset.chapter ?? ""] ?? []).filter(({ isStretch }) => !isStretch);
    const [points, most] = [sum(parts.map(pointsOf)), sum(parts.map((part) => part.points))];
    if (place.matches(".scores")) {
      place.replaceChildren(...parts.map((part) => barOf(part, pointsOf(part))));
      continue;
    }
    place.textContent = points === 0 ? "" : points >= most ? "✓" : String(Math.floor(points));
    place.title = `${round(points)} of ${most} points`;
    if (points > 0) place.setAttribute("aria-label", place.title);
    place.role = points > 0 ? "img" : "none";
  }
  for (const part of Object.values(course).flat()) showPart(part, pointsOf(part));
  showNext(pointsOf, isBegun);
}

function barOf(part: CoursePart, points: number): HTMLElement {
  const piece = document.createElement("i");
  piece.style.flexGrow = String(part.points);
  piece.style.setProperty("--full", `${(100 * points) / part.points}%`);
  piece.title = `${part.part} ${part.title}: ${round(points)} of ${part.points} points`;
  return piece;
}

/** The heading of a part, and its line in the list beside the text: "05.2 Ring" has the id 052-ring. */
function showPart({ part, points: most }: CoursePart, points: number): void {
  const id = `${part.replace(".", "")}-`;
  const link = document.querySelector<HTMLElement>(`#sections a[href^="#${id}"]`);
  const heading = document.querySelector<HTMLElement>(`h2[id^="${id}"]`);
  const text = points === 0 ? `${most} points` : `${round(points)} of ${most} points`;
  for (const place of [link, heading]) {
    if (!place) continue;
    place.dataset.points = text;
    place.dataset.state = points >= most ? "full" : points > 0 ? "part" : "none";
  }
}

/** The cover leads to the first part that lacks points. */
function showNext(pointsOf: (part: CoursePart) => number, isBegun: boolean): void {
  const button = document.querySelector<HTMLAnchorElement>("#begin");
  if (!button || !isBegun) return;
  for (const [chapter, parts] of Object.entries(course)) {
    const isChosen = parts.some((part) => pointsOf(part) > 0);
    const next = parts.find((part) => !part.isStretch && pointsOf(part) < part.points);
    if (!isChosen || !next) continue;
    button.textContent = `Go on with ${next.part} ${next.title}`;
    button.href = `./${chapter}.html`;
    return;
  }
}

const round = (points: number) => Math.round(points * 100) / 100;
