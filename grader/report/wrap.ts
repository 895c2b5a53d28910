/** The width that output is wrapped to, in columns. A pipe is treated as an 80-column terminal. */
export const terminalWidth = Math.max(40, Math.min(78, (process.stdout.columns ?? 80) - 2));

/** Wraps text to the terminal width, indenting each line. A word that is longer than a line isn't split. */
export function wrap(text: string, indent: number): string[] {
  const margin = " ".repeat(indent);
  return text.split("\n").flatMap((paragraph) => {
    const [listMarker] = /^\d+\. /.exec(paragraph) ?? [];
    if (listMarker) return wrapHanging(margin + listMarker, paragraph.slice(listMarker.length));
    const lines: string[] = [];
    let line = "";
    for (const word of paragraph.split(" ")) {
      if (line !== "" && line.length + word.length + 1 > terminalWidth - indent) {
        lines.push(margin + line);
        line = word;
      } else {
        line = line === "" ? word : `${line} ${word}`;
      }
    }
    return [...lines, margin + line];
  });
}

/** Wraps text with a hanging indent: the first line starts with `prefix`, and the others are aligned after it. */
export function wrapHanging(prefix: string, text: string): string[] {
  const [first = "", ...others] = wrap(text, prefix.length);
  return [prefix + first.trimStart(), ...others];
}

/** Matches the part of a failure message that states what went wrong, as opposed to the setup that led there. */
const keyPhrase = /\b(should|[Ee]xpected)\b|\(invariants? /;

/**
 * Wraps the last sentences of a message that fit in `maxLines` lines, since the conclusion usually comes last. The
 * excerpt always starts early enough to include the last key phrase, and is truncated at twice `maxLines`.
 */
export function wrapTail(prefix: string, text: string, maxLines: number): string[] {
  const starts = [0, ...[...text.matchAll(/[.?] (?=[^\s(])/g)].map(({ index }) => index + 2)];
  const keyStart = starts.findLast((start) => keyPhrase.test(text.slice(start))) ?? Number.POSITIVE_INFINITY;
  const candidates = starts
    .filter((start) => start <= keyStart)
    .map((start) => wrapHanging(prefix, `${start > 0 ? "… " : ""}${text.slice(start)}`));
  const found = candidates.find((lines) => lines.length <= maxLines) ?? (candidates.at(-1) as string[]);
  if (found.length <= 2 * maxLines) return found;
  const lines = found.slice(0, 2 * maxLines);
  const last = lines.pop() as string;
  return [...lines, `${last.slice(0, terminalWidth - 2).trimEnd()} …`];
}
