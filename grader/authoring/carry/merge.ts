/* A three-way merge of code. It goes by lines, and by tokens where both sides changed the same line. */
import { diff3Merge, diffIndices } from "node-diff3";

const commentPattern = /\/\/.*|\/\*[\s\S]*?\*\//;
const stringPattern = /"(?:\\.|[^"\\\n])*"|`(?:\\.|[^`\\])*`/;
const tokenPattern = new RegExp(
  `\\s*(?:${commentPattern.source}|${stringPattern.source}|#?[\\w$]+|[-+<>=!&|?]+|\\S)`,
  "g",
);

const isComment = (token: string) => /^\s*\/[/*]/.test(token);
const trim = (token: string) => token.trim();

/** Splits code into tokens, each with the space before it. Trailing commas are left out, since they come and go with the layout. */
function splitTokens(text: string): string[] {
  const tokens: string[] = text.match(tokenPattern) ?? [];
  return tokens.filter((token, i) => token !== "," || !/^\s+[)\]}]/.test(tokens[i + 1] ?? ""));
}

function joinTokens(tokens: readonly string[]): string {
  const spaced = tokens.map((token, i) => {
    const previous = tokens[i - 1] ?? "";
    if (/^\s*\/\//.test(previous) && !token.startsWith("\n")) return `\n${token}`;
    return /\w$/.test(previous) && /^\w/.test(token) ? ` ${token}` : token;
  });
  return spaced.join("");
}

/** Returns a function that rewords the one-line comments in any text, as the edit from `before` to `after` did. */
export function createRewording(before: string, after: string): (text: string) => string {
  const split = (line = "") => /^(.*?)(?<!\S)(\/\/ .*|\/\*.*\*\/)$/.exec(line) ?? [];
  const wordings = new Map<string, string>();
  for (const { buffer1Content, buffer2Content } of diffIndices(before.split("\n"), after.split("\n"))) {
    if (buffer1Content.length !== buffer2Content.length) continue;
    for (const [i, line] of buffer1Content.entries()) {
      const [, oldCode, old] = split(line);
      const [, code, current] = split(buffer2Content[i]);
      if (old && current && oldCode === code && !after.includes(`${old}\n`)) wordings.set(old, current);
    }
  }
  return (text) => text.replace(/\/[/*].*/g, (comment) => wordings.get(comment) ?? comment);
}

/** Applies the changes of both sides, or returns undefined if two overlap. Unlike diff3, it accepts changes that only touch. */
function combine(
  old: readonly string[],
  sides: readonly (readonly string[])[],
  getKey = (item: string) => item,
): string[] | undefined {
  const changes = sides
    .flatMap((side) =>
      diffIndices(old.map(getKey), side.map(getKey)).map(
        ({ buffer1: [from, length], buffer2: [start, count] }) => ({
          from,
          to: from + length,
          items: side.slice(start, start + count),
        }),
      ),
    )
    .sort((a, b) => a.from - b.from || a.to - b.to);
  const merged: string[] = [];
  for (const [i, { from, to, items }] of changes.entries()) {
    const previous = changes[i - 1];
    if (previous?.from === from && previous.to === to) {
      if (previous.items.map(getKey).join("\n") === items.map(getKey).join("\n")) continue;
      // Two insertions in one place have no obvious order.
      return undefined;
    }
    if (previous && previous.to > from) return undefined;
    merged.push(...old.slice(previous?.to ?? 0, from), ...items);
  }
  return [...merged, ...old.slice(changes.at(-1)?.to ?? 0)];
}

function mergeTokens(...versions: readonly (readonly string[])[]): string[] | undefined {
  const [old = [], patched = [], edited = []] = versions.map((lines) => splitTokens(`\n${lines.join("\n")}`));
  const merged = combine(old, [patched, edited], trim);
  return merged?.length ? [joinTokens(merged).replace(/^\n/, "")] : merged;
}

/** Returns a string that is equal for two passages if they differ only in comments and layout. */
function stripLayout(lines: readonly string[]): string {
  // A passage may start or end inside a long comment.
  const code = lines.filter((line) => !/^\s*(\/\*\*?$|\*( |\/$|$))/.test(line)).join("\n");
  return splitTokens(code)
    .filter((token) => !isComment(token))
    .map(trim)
    .join(" ")
    .replace(/\breturn \( ([^;]*) \) ;/g, "return $1 ;");
}

/** Returns the merged text, which may need formatting, or else the line of `edited` at which the two sides conflict. */
export function mergeCode(
  old: string,
  patched: string,
  edited: string,
): { text: string } | { conflictLine: number } {
  const lines: string[] = [];
  for (const { ok = [], conflict } of diff3Merge(patched.split("\n"), old.split("\n"), edited.split("\n"))) {
    lines.push(...ok);
    if (!conflict) continue;
    const { a, o, b, bIndex } = conflict;
    const merged = combine(o, [a, b]) ?? (stripLayout(o) === stripLayout(b) ? a : mergeTokens(o, a, b));
    if (!merged) return { conflictLine: bIndex + 1 };
    lines.push(...merged);
  }
  return { text: lines.join("\n") };
}
