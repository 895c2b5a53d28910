/*
 * Writes a wrong answer as a section that edits.ts reads: from what was changed in a solution, with as few lines around each change
 * as make its place the only one of its kind.
 */
import { findBlock, splitLines } from "./patch.ts";

/** Lines `from` up to, not including, `to` that were replaced, counted from 0. */
export interface DiffHunk {
  readonly from: number;
  readonly to: number;
  readonly lines: readonly string[];
}

interface Region {
  readonly from: number;
  readonly to: number;
  readonly hunks: readonly DiffHunk[];
}

export interface ChangedText {
  readonly file: string;
  readonly before: string;
  readonly hunks: readonly DiffHunk[];
}

export function formatSection(name: string, message: string, changes: readonly ChangedText[]): string {
  const fences = changes.map(({ file, before, hunks }) => {
    const lines = splitLines(before);
    const places = groupHunks(lines, hunks).map((place) => formatRegion(lines, place).join("\n"));
    return `\`\`\`diff ${file}\n${places.join("\n@@\n")}\n\`\`\`\n`;
  });
  return `## ${name}\n> ${message}\n${fences.join("")}`;
}

/** A file of wrong answers with one more, in the order of their names. */
export function insertSection(text: string, name: string, section: string): string {
  const pieces = text.trimEnd().split(/\r?\n(?=## )/);
  const next = pieces.findIndex((piece) => (/^## (\S+)/.exec(piece)?.[1] ?? "") > name);
  pieces.splice(next === -1 ? pieces.length : next, 0, section);
  return `${pieces.map((piece) => piece.trimEnd()).join("\n\n")}\n`;
}

/** Each change with the lines that it needs around it; those that meet become one. */
function groupHunks(lines: readonly string[], hunks: readonly DiffHunk[]): Region[] {
  let places: Region[] = hunks.map((hunk) => ({ from: hunk.from, to: hunk.to, hunks: [hunk] }));
  for (;;) {
    const joined: Region[] = [];
    for (const place of places.map((one) => addContext(lines, one))) {
      const last = joined.at(-1);
      // One line between two places is as long as the mark that would part them.
      if (last && place.from - last.to <= 1) {
        joined[joined.length - 1] = {
          from: last.from,
          to: Math.max(last.to, place.to),
          hunks: [...last.hunks, ...place.hunks],
        };
      } else joined.push(place);
    }
    if (joined.length === places.length) return joined;
    places = joined;
  }
}

function addContext(lines: readonly string[], place: Region): Region {
  for (let more = 0; more <= lines.length; more++) {
    // Rather what stands above than what stands below.
    for (let below = 0; below <= more; below++) {
      const [from, to] = [place.from - more + below, place.to + below];
      const block = lines.slice(Math.max(0, from), to);
      if (from < 0 || to > lines.length || block.every((line) => line.trim() === "")) continue;
      if (findBlock(lines, block).length === 1) return { ...place, from, to };
    }
  }
  return place;
}

function formatRegion(lines: readonly string[], { from, to, hunks }: Region): string[] {
  const text: string[] = [];
  let at = from;
  const keepUpTo = (end: number) => text.push(...lines.slice(at, end).map((line) => ` ${line}`.trimEnd()));
  for (const hunk of hunks) {
    keepUpTo(hunk.from);
    text.push(
      ...lines.slice(hunk.from, hunk.to).map((line) => `-${line}`),
      ...hunk.lines.map((line) => `+${line}`),
    );
    at = hunk.to;
  }
  keepUpTo(to);
  return text;
}

const maxMessageLength = 60;

/** The piece of a message that tells this mistake from others: the claim that fell, or what should have happened. */
export function pickExpectedMessage(message: string): string {
  const [first = "", second] = message.split("\n");
  const sentences = first.replace(/ \([^()]*:\d+\)$/, "").split(/(?<=\.)\s+/);
  const tells = (text: string) => /\b(should|expected|must|allowed)\b/.test(text);
  const sentence = sentences.find(tells) ?? sentences[0] ?? "";
  // What stands before a colon is mostly how it came about.
  const short =
    sentence.length <= maxMessageLength ? sentence : (sentence.split(/(?<=[:;])\s+/).find(tells) ?? sentence);
  const piece = second === undefined ? short : first;
  const whole =
    piece.length <= maxMessageLength ? piece : piece.slice(0, piece.lastIndexOf(" ", maxMessageLength));
  return whole.replace(/(,? (and|it|is|the|a|of))*[\s.,:;]*$/, "");
}
