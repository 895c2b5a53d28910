// A pipe has no columns, and gets what most terminals get.
export const terminalWidth = Math.max(40, Math.min(78, (process.stdout.columns ?? 80) - 2));

/** A text in lines that begin with so many spaces; a word that is longer than a line stays whole. */
export function wrap(text: string, indent: number): string[] {
  const margin = " ".repeat(indent);
  return text.split("\n").flatMap((paragraph) => {
    const [step] = /^\d+\. /.exec(paragraph) ?? [];
    if (step) return wrapHanging(margin + step, paragraph.slice(step.length));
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

/** A paragraph whose lines stand below the first word. */
export function wrapHanging(head: string, text: string): string[] {
  const [first = "", ...others] = wrap(text, head.length);
  return [head + first.trimStart(), ...others];
}

/** What says that something is wrong, and not only under which circumstances. */
const point = /\b(should|[Ee]xpected)\b|\(invariants? /;

/**
 * The last sentences of a text, as many as fit into so many lines below a head: usually they have the point. If an earlier sentence has it, the
 * text is told from there. What is longer is told, too, and cut where it is twice as long.
 */
export function wrapTail(head: string, text: string, mostLines: number): string[] {
  const starts = [0, ...[...text.matchAll(/[.?] (?=[^\s(])/g)].map(({ index }) => index + 2)];
  const hasPoint = starts.findLast((start) => point.test(text.slice(start))) ?? Number.POSITIVE_INFINITY;
  const pieces = starts
    .filter((start) => start <= hasPoint)
    .map((start) => wrapHanging(head, `${start > 0 ? "… " : ""}${text.slice(start)}`));
  const found = pieces.find((lines) => lines.length <= mostLines) ?? (pieces.at(-1) as string[]);
  if (found.length <= 2 * mostLines) return found;
  const lines = found.slice(0, 2 * mostLines);
  const last = lines.pop() as string;
  return [...lines, `${last.slice(0, terminalWidth - 2).trimEnd()} …`];
}
