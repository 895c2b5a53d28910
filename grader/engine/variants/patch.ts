/*
 * Parses and applies variants that are written as patches to the solution.
 *
 * The wrong answers for part NN.P are in `grader/suites/NN-slug/wrong/P-name.md`. Each one is a section with:
 *
 * - a heading, "## name", or "## name on right/other" to patch an alternative solution instead;
 * - a block quote with the name of the anomaly that the grader must report;
 * - one fence, "```diff ring.ts", for each file that it changes.
 *
 * Fences use unified diff syntax without line numbers, and `@@` separates hunks. The context and removed lines of a
 * hunk must match exactly one place in the file. A hunk that only adds lines is appended to the file.
 *
 * Alternative solutions in `right/changes.md` use the same format, with the block quote describing the difference.
 */

import { diceSimilarity } from "#support/did-you-mean.ts";
import { AuthoringError, createAuthoringError, mapCollectingErrors } from "./authoring-error.ts";

/** One parsed section of a patch file. */
export interface VariantPatch {
  readonly name: string;
  /** The file and line of the heading, such as "grader/suites/12-raft/wrong/1-election.md:3". */
  readonly location: string;
  /** The alternative solution to patch, such as "right/other", or undefined for the reference solution. */
  readonly base: string | undefined;
  /** The name of the expected anomaly, or the description of an alternative solution. */
  readonly message: string;
  readonly edits: readonly FilePatch[];
}

/** The changes that a variant makes to one file. */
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

const namePattern = "[a-z0-9]+(?:-[a-z0-9]+)*";
const headingPattern = new RegExp(`^## (${namePattern})(?: on (right/${namePattern}))?$`);
const fencePattern = /^```diff ([a-z0-9-]+\.ts)$/;

/** Returns whether the text is a valid name for a variant: lowercase letters and digits in kebab case. */
export function isVariantName(text: string): boolean {
  return new RegExp(`^${namePattern}$`).test(text);
}

/** Parses the text of a patch file. `path` is used only in error messages. */
export function parsePatches(text: string, path: string): VariantPatch[] {
  const sections: SourceLine[][] = [[]];
  for (const [i, line] of splitLines(text).entries()) {
    // Diff lines never start with "#", so splitting here confines an unclosed fence to its own section.
    if (line.startsWith("#") && !(i === 0 && line.startsWith("# "))) sections.push([]);
    sections.at(-1)?.push({ location: `${path}:${i + 1}`, text: line });
  }
  const [preamble = [], ...rest] = sections;
  const stray = preamble.find((line) => /^(>|```)/.test(line.text));
  if (stray)
    throw createAuthoringError(
      stray.location,
      'This line is outside any variant. Add a heading "## variant-name" above it.',
    );
  return mapCollectingErrors(rest, parseSection);
}

function parseSection([heading, ...lines]: readonly SourceLine[]): VariantPatch {
  const { location = "", text = "" } = heading ?? {};
  const [, name, base] = headingPattern.exec(text.trimEnd()) ?? [];
  if (name === undefined)
    throw createAuthoringError(
      location,
      `Invalid heading "${text}": expected "## kebab-case-name" or "## name on right/other".`,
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
      `${name} has a second message. Remove it, or add the missing "## name" above it.`,
    );
  const messageText = message?.text.slice(1).trim() ?? "";
  if (messageText === "")
    throw createAuthoringError(location, `${name} has no message. Add "> Anomaly name" below the heading.`);
  if (fences.length === 0)
    throw createAuthoringError(location, `${name} changes no file. Add a fence "\`\`\`diff file.ts" below.`);
  const edits = mapCollectingErrors(fences, ({ head, lines, isOpen }): FilePatch => {
    const [, file] = fencePattern.exec(head.text.trimEnd()) ?? [];
    if (file === undefined)
      throw createAuthoringError(
        head.location,
        `"${head.text}" doesn't name the file to patch. Use "\`\`\`diff file.ts".`,
      );
    if (isOpen)
      throw createAuthoringError(head.location, "This fence is never closed. Add ``` after its last line.");
    return { file, location: head.location, hunks: mapCollectingErrors(splitHunks(head, lines), parseHunk) };
  });
  const duplicate = edits.find(({ file }, i) => edits.findIndex((edit) => edit.file === file) < i);
  if (duplicate)
    throw createAuthoringError(
      duplicate.location,
      `${name} has a second fence for ${duplicate.file}. Merge the two, separated by @@.`,
    );
  return { name, location, base, message: messageText, edits };
}

/** Splits a fence at each `@@`. Each group starts with its delimiter line, which gives an empty hunk a location. */
function splitHunks(head: SourceLine, lines: readonly SourceLine[]): SourceLine[][] {
  const hunks = [[head]];
  for (const line of lines) {
    if (line.text.trimEnd() === "@@") hunks.push([line]);
    else hunks.at(-1)?.push(line);
  }
  return hunks;
}

function parseHunk([delimiter, ...lines]: readonly SourceLine[]): PatchHunk {
  mapCollectingErrors(lines, ({ location, text }) => {
    if (!/^([-+ ]|$)/.test(text))
      throw createAuthoringError(
        location,
        `Invalid diff line "${text}": expected it to start with "-", "+" or a space.`,
      );
  });
  const linesWithout = (sign: string) =>
    lines
      .filter(({ text }) => text.charAt(0) !== sign)
      .map(({ location, text }) => ({ location, text: text.slice(1) }));
  const before = linesWithout("+");
  const after = linesWithout("-").map(({ text }) => text);
  const location = lines[0]?.location ?? delimiter?.location ?? "";
  if (before.map(({ text }) => text).join("\n") === after.join("\n"))
    throw createAuthoringError(
      location,
      "This hunk changes nothing. Start added lines with + and removed lines with -.",
    );
  return { location, before, after };
}

/**
 * Applies a patch and returns the new text. `path` is used only in error messages.
 *
 * @throws AuthoringError unless each hunk matches exactly one place in the original text.
 */
export function applyPatch(text: string, { hunks }: FilePatch, path: string): string {
  // Unlike splitLines, this keeps the empty string after the final newline, which a hunk may include as context.
  const lines = text.split(/\r?\n/);
  const added = hunks.filter(({ before }) => before.length === 0).flatMap(({ after }) => after);
  const found = mapCollectingErrors(
    hunks.filter(({ before }) => before.length > 0),
    ({ location, before, after }) => {
      const from = locateHunk(lines, before, path);
      return { location, from, to: from + before.length, after };
    },
  ).sort((a, b) => b.from - a.from);
  for (const [i, { from, to, after }] of found.entries()) {
    const next = found[i - 1];
    if (next && to > next.from)
      throw createAuthoringError(next.location, `This hunk overlaps another one in ${path}. Merge the two.`);
    lines.splice(from, to - from, ...after);
  }
  if (lines.at(-1) === "") lines.pop();
  return [...lines, ...added, ""].join("\n");
}

/** Works like {@link applyPatch} for a chapter's variant or step, and adds to an error the command that repairs those. */
export function applyChapterPatch(slug: string, text: string, edit: FilePatch, path: string): string {
  try {
    return applyPatch(text, edit, path);
  } catch (error) {
    if (!(error instanceof AuthoringError)) throw error;
    const advice = `To carry an edit to the code into its patches: npm run check ${slug.slice(0, 2)} -- --update`;
    throw new AuthoringError(error.problems.map((problem) => ({ ...problem, advice })));
  }
}

/** Splits text into lines at LF or CRLF, ignoring a final newline. */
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
    `This hunk matches ${path} more than once, at lines ${numbers}. Add a line of context.`,
  );
}

/** Returns the start index of every occurrence of `block` in `lines`. */
export function findBlock(lines: readonly string[], block: readonly string[]): number[] {
  return lines.flatMap((_, i) => (block.every((line, j) => lines[i + j] === line) ? [i] : []));
}

/** Explains why a hunk no longer matches, naming the first missing line and its most likely replacement. */
function diagnoseMismatch(lines: readonly string[], before: readonly SourceLine[], path: string): Error {
  const scoreAt = (start: number) =>
    before.reduce((sum, { text }, j) => sum + diceSimilarity(lines[start + j] ?? "", text), 0);
  const start = indexOfMax(lines.map((_, i) => scoreAt(i)));
  const missing = before.find(({ text }) => !lines.includes(text));
  if (missing === undefined) {
    const lineNumbers = before.map(({ text }, j) => {
      const distances = lines.map((line, i) =>
        line === text ? Math.abs(i - start - j) : Number.POSITIVE_INFINITY,
      );
      return distances.indexOf(Math.min(...distances)) + 1;
    });
    return createAuthoringError(
      before[0]?.location ?? "",
      `${path} has these lines, but they aren't consecutive. See lines ${lineNumbers.join(", ")}.`,
    );
  }
  // Among similar lines, prefer the one where the rest of the hunk suggests it should be.
  const expected = start + before.indexOf(missing);
  const scores = lines.map((line, i) => diceSimilarity(line, missing.text) + (i === expected ? 0.2 : 0));
  const bestIndex = indexOfMax(scores);
  const guess =
    (scores[bestIndex] ?? 0) < 0.5
      ? ""
      : ` Is it now line ${bestIndex + 1}, \`${lines[bestIndex]?.trim()}\`?`;
  return createAuthoringError(missing.location, `${path} has no line \`${missing.text.trim()}\`.${guess}`);
}

function indexOfMax(scores: readonly number[]): number {
  return scores.indexOf(Math.max(...scores));
}
