/*
 * Reads and makes answers that are written as changes of the solution. A file `grader/suites/NN-slug/wrong/P-name.md` holds the wrong
 * answers of part NN.P. Each has a heading with the mistake's name, a quotation with a piece of the message that it must get, and a fence
 * "```diff ring.ts" for each file that it changes. There, lines with a blank or a minus stand in the file once, together; lines with a
 * blank or a plus take their place. `@@` begins another place. One with nothing but plus lines is added at the end of the file.
 * "## name on right/other" changes that right answer instead of the solution. `right/changes.md` holds right answers in the same
 * form: there, the quotation says what is different.
 */

import { diceSimilarity } from "../compiler/did-you-mean.ts";
import { createAuthoringError, mapCollectingErrors } from "./authoring-error.ts";

export interface VariantPatch {
  readonly name: string;
  /** Where its heading is: "grader/suites/12-raft/wrong/1-election.md:3". */
  readonly location: string;
  /** The right answer that is changed: "right/other". The solution, if there is none. */
  readonly base: string | undefined;
  /** A piece of the message that it must get, or what is different in a right answer. */
  readonly message: string;
  readonly edits: readonly FilePatch[];
}

/** The lines that an answer changes in one file. */
export interface FilePatch {
  readonly file: string;
  readonly location: string;
  readonly hunks: readonly PatchHunk[];
}

interface PatchHunk {
  readonly location: string;
  readonly before: readonly SourceLine[];
  readonly after: readonly string[];
}

interface SourceLine {
  readonly location: string;
  readonly text: string;
}

const name = "[a-z0-9]+(?:-[a-z0-9]+)*";
const headingPattern = new RegExp(`^## (${name})(?: on (right/${name}))?$`);
const fencePattern = /^```diff ([a-z0-9-]+\.ts)$/;

export function isVariantName(text: string): boolean {
  return new RegExp(`^${name}$`).test(text);
}

/** The answers in the text of one file. `path` is for complaints. */
export function parsePatches(text: string, path: string): VariantPatch[] {
  const sections: SourceLine[][] = [[]];
  for (const [i, line] of splitLines(text).entries()) {
    // No line of an edit begins with "#": a fence that was left open ends here, and spoils only its own section.
    if (line.startsWith("#") && !(i === 0 && line.startsWith("# "))) sections.push([]);
    sections.at(-1)?.push({ location: `${path}:${i + 1}`, text: line });
  }
  const [top = [], ...rest] = sections;
  const stray = top.find((line) => /^(>|```)/.test(line.text));
  if (stray)
    throw createAuthoringError(
      stray.location,
      'This line belongs to no mistake: write "## name-of-the-mistake" above it.',
    );
  return mapCollectingErrors(rest, parseSection);
}

function parseSection([heading, ...lines]: readonly SourceLine[]): VariantPatch {
  const { location = "", text = "" } = heading ?? {};
  const [, name, base] = headingPattern.exec(text.trimEnd()) ?? [];
  if (name === undefined)
    throw createAuthoringError(
      location,
      `"${text}" is no heading of a mistake: write "## small-letters-and-hyphens", or "## name on right/other".`,
    );
  const fences: { head: SourceLine; lines: SourceLine[]; isOpen: boolean }[] = [];
  const messages: SourceLine[] = [];
  for (const line of lines) {
    const last = fences.at(-1);
    if (last?.isOpen) {
      if (line.text.trimEnd() === "```") last.isOpen = false;
      else last.lines.push(line);
    } else if (line.text.startsWith("```")) fences.push({ head: line, lines: [], isOpen: true });
    else if (line.text.startsWith(">")) messages.push(line);
  }
  const [message, second] = messages;
  if (second)
    throw createAuthoringError(
      second.location,
      `${name} has a second message here: remove it, or write the "## name" that is missing above it.`,
    );
  const piece = message?.text.slice(1).trim() ?? "";
  if (piece === "")
    throw createAuthoringError(
      location,
      `${name} has no message: write "> a piece of what the learner is told" below.`,
    );
  if (fences.length === 0)
    throw createAuthoringError(
      location,
      `${name} changes no file: write a fence "\`\`\`diff file.ts" below.`,
    );
  const edits = mapCollectingErrors(fences, ({ head, lines, isOpen }): FilePatch => {
    const [, file] = fencePattern.exec(head.text.trimEnd()) ?? [];
    if (file === undefined)
      throw createAuthoringError(
        head.location,
        `"${head.text}" does not say which file is changed: write "\`\`\`diff file.ts".`,
      );
    if (isOpen)
      throw createAuthoringError(head.location, "This fence is never closed: write ``` below its last line.");
    return { file, location: head.location, hunks: mapCollectingErrors(splitHunks(head, lines), parseHunk) };
  });
  const again = edits.find(({ file }, i) => edits.findIndex((edit) => edit.file === file) < i);
  if (again)
    throw createAuthoringError(
      again.location,
      `${name} has a second fence for ${again.file}: join the two, with @@ between them.`,
    );
  return { name, location, base, message: piece, edits };
}

/** The lines of a fence, parted at each `@@`. Each place has the line above it, which says where it is if it is empty. */
function splitHunks(head: SourceLine, lines: readonly SourceLine[]): SourceLine[][] {
  const hunks = [[head]];
  for (const line of lines) {
    if (line.text.trimEnd() === "@@") hunks.push([line]);
    else hunks.at(-1)?.push(line);
  }
  return hunks;
}

function parseHunk([above, ...lines]: readonly SourceLine[]): PatchHunk {
  mapCollectingErrors(lines, ({ location, text }) => {
    if (!/^([-+ ]|$)/.test(text))
      throw createAuthoringError(
        location,
        `"${text}" is no line of an edit: begin it with "-", with "+", or with a blank.`,
      );
  });
  const side = (sign: string) =>
    lines
      .filter(({ text }) => text.charAt(0) !== sign)
      .map(({ location, text }) => ({ location, text: text.slice(1) }));
  const [before, after] = [side("+"), side("-").map(({ text }) => text)];
  const location = lines[0]?.location ?? above?.location ?? "";
  if (before.map(({ text }) => text).join("\n") === after.join("\n"))
    throw createAuthoringError(
      location,
      "This edit changes nothing: begin the wrong lines with +, and the lines that they replace with -.",
    );
  return { location, before, after };
}

/** The text of a file with its changes made. Each place must be found once in the text as it was. `path` is for complaints. */
export function applyPatch(text: string, { hunks }: FilePatch, path: string): string {
  // With the empty line behind the last line end: an edit may take that along.
  const lines = text.split(/\r?\n/);
  const added = hunks.filter(({ before }) => before.length === 0).flatMap(({ after }) => after);
  const found = mapCollectingErrors(
    hunks.filter(({ before }) => before.length > 0),
    ({ location, before, after }) => {
      const from = locateHunk(lines, before, path);
      return { at: location, from, to: from + before.length, after };
    },
  ).sort((a, b) => b.from - a.from);
  for (const [i, { from, to, after }] of found.entries()) {
    const next = found[i - 1];
    if (next && to > next.from)
      throw createAuthoringError(
        next.at,
        `This edit and another one change the same lines of ${path}: join the two.`,
      );
    lines.splice(from, to - from, ...after);
  }
  if (lines.at(-1) === "") lines.pop();
  return [...lines, ...added, ""].join("\n");
}

/** Without their ends, whichever the editor writes. */
export function splitLines(text: string): string[] {
  return text.replace(/\r?\n$/, "").split(/\r?\n/);
}

function locateHunk(lines: readonly string[], before: readonly SourceLine[], path: string): number {
  const block = before.map(({ text }) => text);
  const [from, ...others] = findBlock(lines, block);
  if (from === undefined) throw diagnoseMismatch(lines, before, path);
  if (others.length === 0) return from;
  const numbers = [from, ...others].map((line) => line + 1).join(", ");
  throw createAuthoringError(
    before[0]?.location ?? "",
    `These lines stand in ${path} more than once, at ${numbers}: add a line from above or below them.`,
  );
}

/** Where a block of lines begins, as often as it is there. */
export function findBlock(lines: readonly string[], block: readonly string[]): number[] {
  return lines.flatMap((_, i) => (block.every((line, j) => lines[i + j] === line) ? [i] : []));
}

/** For an author who has changed a solution: the first missing line, and the line that may have taken its place. */
function diagnoseMismatch(lines: readonly string[], before: readonly SourceLine[], path: string): Error {
  const scoreAt = (start: number) =>
    before.reduce((sum, { text }, j) => sum + diceSimilarity(lines[start + j] ?? "", text), 0);
  const start = indexOfMax(lines.map((_, i) => scoreAt(i)));
  const missing = before.find(({ text }) => !lines.includes(text));
  if (missing === undefined) {
    const hunks = before.map(({ text }, j) => {
      const distances = lines.map((line, i) =>
        line === text ? Math.abs(i - start - j) : Number.POSITIVE_INFINITY,
      );
      return distances.indexOf(Math.min(...distances)) + 1;
    });
    return createAuthoringError(
      before[0]?.location ?? "",
      `${path} has these lines, but not one right after the other: see ${hunks.join(", ")} there.`,
    );
  }
  // Of two lines that are as like it, the one among its old neighbors.
  const expected = start + before.indexOf(missing);
  const scores = lines.map((line, i) => diceSimilarity(line, missing.text) + (i === expected ? 0.2 : 0));
  const now = indexOfMax(scores);
  const guess = (scores[now] ?? 0) < 0.5 ? "" : ` Is it now line ${now + 1}, \`${lines[now]?.trim()}\`?`;
  return createAuthoringError(missing.location, `${path} has no line \`${missing.text.trim()}\`.${guess}`);
}

function indexOfMax(scores: readonly number[]): number {
  return scores.indexOf(Math.max(...scores));
}
