/* Finds the small edits that turn one version of a file into another, so that whatever they share stays in place. */
import { type ILCSResult, LCS } from "node-diff3";
import { keepsMost, normalizeLayout } from "#engine/course/backups/overwritten.ts";

/** Replaces the old text from `from` up to `to`. */
export interface TextChange {
  readonly from: number;
  readonly to: number;
  readonly insert: string;
}

/** Returns whether a text has only what formatters add and remove. */
export const isLayout = (text: string): boolean => /^[\s;,'"()]*$/.test(text);

const listTokens = (text: string) => [...text.matchAll(/[\p{L}\p{N}_]+|[^\s;,'"()]/gu)];

/** Lists the pairs of indexes at which two lists agree, in order. */
function listMatches(a: readonly string[], b: readonly string[]): [number, number][] {
  const pairs: [number, number][] = [];
  for (let match: ILCSResult | null = LCS([...a], [...b]); match?.chain; match = match.chain)
    pairs.push([match.buffer1index, match.buffer2index]);
  return pairs.reverse();
}

/** Lists the changes in order. Lines are matched first, so that a new line never borrows the characters of an old one. */
export function listTextChanges(before: string, after: string): TextChange[] {
  const [a = [], b = []] = [before, after].map((text) => text.split(/(?<=\n)/));
  const changes: TextChange[] = [];
  let offset = 0;
  let i = 0;
  let j = 0;
  const advanceTo = (nextI: number, nextJ: number) => {
    const old = a.slice(i, nextI).join("");
    for (const { from, to, insert } of diffTokens(old, b.slice(j, nextJ).join("")))
      changes.push({ from: offset + from, to: offset + to, insert });
    offset += old.length;
    i = nextI;
    j = nextJ;
  };
  for (const [x, y] of listMatches(a.map(normalizeLayout), b.map(normalizeLayout))) {
    advanceTo(x, y);
    advanceTo(x + 1, y + 1);
  }
  advanceTo(a.length, b.length);
  return changes;
}

/** Compares some whole lines. One that has lost most of its tokens counts as replaced, with the rest of them too. */
function diffTokens(before: string, after: string): TextChange[] {
  if (before === after) return [];
  const [a = [], b = []] = [before, after].map(listTokens);
  const [oldWords = [], newWords = []] = [a, b].map((tokens) => tokens.map(([word]) => word));
  const matches = new Map(listMatches(oldWords, newWords));
  const lines = Map.groupBy(a.keys(), (i) => before.lastIndexOf("\n", a[i]?.index));
  const getWords = (indexes: number[]) => indexes.map((i) => oldWords[i] as string);
  const kept = [...lines.values()].flatMap((line) => {
    const matched = line.filter((i) => matches.has(i));
    return keepsMost(getWords(matched), getWords(line)) ? matched : [];
  });
  let from = 0;
  let start = 0;
  return [...kept, -1].flatMap((i) => {
    const to = a[i]?.index ?? before.length;
    const end = b[matches.get(i) ?? -1]?.index ?? after.length;
    const change = trimChange(before, { from, to, insert: after.slice(start, end) });
    from = to + (oldWords[i]?.length ?? 0);
    start = end + from - to;
    return change.from === change.to && change.insert === "" ? [] : change;
  });
}

/** Leaves out the layout that a change keeps at either end, except that a new line gets all of its own. */
function trimChange(before: string, { from, to, insert }: TextChange): TextChange {
  const old = before.slice(from, to);
  let head = 0;
  while (head < old.length && old[head] === insert[head] && isLayout(old.charAt(head))) head++;
  const lineStart = before.slice(0, from + head).lastIndexOf("\n") + 1;
  const isAtLineStart = lineStart >= from && before.slice(lineStart, from + head).trim() === "";
  if (isAtLineStart) head = lineStart - from;
  const maxTail = isAtLineStart && !isLayout(old) ? 0 : Math.min(old.length, insert.length) - head;
  let tail = 0;
  while (tail < maxTail && old.at(-tail - 1) === insert.at(-tail - 1) && isLayout(old.at(-tail - 1) ?? ""))
    tail++;
  return { from: from + head, to: to - tail, insert: insert.slice(head, insert.length - tail) };
}
