/*
 * Formats changes to a solution as a section that patch.ts can parse, using the minimum context that makes each hunk
 * match exactly one place.
 */
import { diffIndices } from "node-diff3";
import { findBlock, splitLines } from "./patch.ts";

/** Replaces the zero-based, half-open line range [`from`, `to`) with `lines`. */
export interface DiffHunk {
  readonly from: number;
  readonly to: number;
  readonly lines: readonly string[];
}

/** A range of lines that becomes one hunk in the output: one or more changes and their context. */
interface Region {
  readonly from: number;
  readonly to: number;
  readonly hunks: readonly DiffHunk[];
}

/** The original text of a file and the changes made to it. */
export interface ChangedText {
  readonly file: string;
  readonly before: string;
  readonly hunks: readonly DiffHunk[];
}

/** Compares two versions of some files, given by name, and returns the changes to those that differ. */
export function diffFiles(
  old: ReadonlyMap<string, string>,
  current: ReadonlyMap<string, string>,
): ChangedText[] {
  return [...current].flatMap(([file, text]) => {
    const before = old.get(file) ?? "";
    if (before === text) return [];
    const hunks = diffIndices(splitLines(before), splitLines(text)).map(
      ({ buffer1: [from, length], buffer2Content }) => ({ from, to: from + length, lines: buffer2Content }),
    );
    return hunks.length > 0 ? { file, before, hunks } : [];
  });
}

/** Formats a variant as a Markdown section with one diff fence per file. */
export function formatSection(name: string, message: string, changes: readonly ChangedText[]): string {
  return `## ${name}\n> ${message}\n${changes.map(formatFence).join("")}`;
}

/** Formats the changes to one file as a diff fence. */
export function formatFence({ file, before, hunks }: ChangedText): string {
  const lines = splitLines(before);
  const regions = groupHunks(lines, hunks).map((region) => formatRegion(lines, region).join("\n"));
  return `\`\`\`diff ${file}\n${regions.join("\n@@\n")}\n\`\`\`\n`;
}

/** Inserts a section into the text of a patch file, keeping the sections in alphabetical order. */
export function insertSection(text: string, name: string, section: string): string {
  const sections = text.trimEnd().split(/\r?\n(?=## )/);
  const next = sections.findIndex((existing) => (/^## (\S+)/.exec(existing)?.[1] ?? "") > name);
  sections.splice(next === -1 ? sections.length : next, 0, section);
  return `${sections.map((existing) => existing.trimEnd()).join("\n\n")}\n`;
}

/** Adds context to each hunk and merges the regions that touch, repeating until nothing changes. */
function groupHunks(lines: readonly string[], hunks: readonly DiffHunk[]): Region[] {
  let regions: Region[] = hunks.map((hunk) => ({ from: hunk.from, to: hunk.to, hunks: [hunk] }));
  for (;;) {
    const merged: Region[] = [];
    for (const region of regions.map((region) => addContext(lines, region))) {
      const last = merged.at(-1);
      // Merge across a one-line gap as well, since the `@@` separator would take a line anyway.
      if (last && region.from - last.to <= 1) {
        merged[merged.length - 1] = {
          from: last.from,
          to: Math.max(last.to, region.to),
          hunks: [...last.hunks, ...region.hunks],
        };
      } else merged.push(region);
    }
    if (merged.length === regions.length) return merged;
    regions = merged;
  }
}

function addContext(lines: readonly string[], region: Region): Region {
  for (let contextSize = 0; contextSize <= lines.length; contextSize++) {
    // Prefer context above the change to context below it.
    for (let below = 0; below <= contextSize; below++) {
      const from = region.from - contextSize + below;
      const to = region.to + below;
      const block = lines.slice(Math.max(0, from), to);
      if (from < 0 || to > lines.length || block.every((line) => line.trim() === "")) continue;
      if (findBlock(lines, block).length === 1) return { ...region, from, to };
    }
  }
  return region;
}

function formatRegion(lines: readonly string[], { from, to, hunks }: Region): string[] {
  const text: string[] = [];
  let position = from;
  const addContextUpTo = (end: number) =>
    text.push(...lines.slice(position, end).map((line) => ` ${line}`.trimEnd()));
  for (const hunk of hunks) {
    addContextUpTo(hunk.from);
    text.push(
      ...lines.slice(hunk.from, hunk.to).map((line) => `-${line}`),
      ...hunk.lines.map((line) => `+${line}`),
    );
    position = hunk.to;
  }
  addContextUpTo(to);
  return text;
}
