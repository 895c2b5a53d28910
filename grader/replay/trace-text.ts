import type { TraceLine } from "#lib/trace";

/** GitHub shows 104 characters of code beside its margins, and a printed page 96. */
export const maxTraceWidth = 96;
/** Stands before what a node did, if that has a line of its own. */
const noteMark = "└ ";

/**
 * Lines of a run as a document shows them. What a node did stands beside the message, or below it where there is no room. What is too
 * long goes on in the next line, a little further in. `readRun` takes it apart again.
 */
export function formatTraceText(lines: readonly TraceLine[]): string[] {
  const whoWidth = Math.max(0, ...lines.map(({ who }) => who.length));
  const numberWidth = Math.max(3, ...lines.map(({ number }) => String(number).length));
  const start = numberWidth + 12 + whoWidth + 2;
  const isBeside = ({ what, note }: TraceLine, width = 0) =>
    note !== "" && start + Math.max(width, what.length) + 2 + note.length <= maxTraceWidth;
  const column = Math.max(0, ...lines.filter((line) => isBeside(line)).map(({ what }) => what.length));
  return lines.flatMap((line, i) => {
    const { number, ms, who, what, note } = line;
    const before = lines[i - 1];
    const gap = before && number !== before.number + 1 ? ["     …"] : [];
    const head = `${String(number).padStart(numberWidth)}  ${String(ms).padStart(5)} ms  `;
    // A sentence about the whole run needs no column for who did it.
    if (who === "") return [...gap, ...wrapped(head, what)];
    const first = `${head}${who.padEnd(whoWidth)}  `;
    // Notes stand below each other where there is room for it.
    if (isBeside(line, column)) return [...gap, `${first}${what.padEnd(column)}  ${note}`];
    if (isBeside(line)) return [...gap, `${first}${what}  ${note}`];
    const below = note ? wrapped(" ".repeat(start), noteMark + note) : [];
    return [...gap, ...wrapped(first, what), ...below];
  });
}

function wrapped(head: string, text: string): string[] {
  const lines: string[] = [];
  let line = head;
  // "term = 3" stays together.
  for (const [i, word] of text.split(/(?<![=:{[]) (?![=}\]])/).entries()) {
    if (i > 0 && line.length + 1 + word.length > maxTraceWidth) {
      lines.push(line);
      line = `${" ".repeat(head.length + 2)}${word}`;
    } else line += i === 0 ? word : ` ${word}`;
  }
  return [...lines, line];
}

/** A line of a run that a document shows, taken apart; undefined where lines are left out. */
export type ParsedTraceLine = TraceLine | undefined;

/** What `runText` wrote. */
export function parseTraceText(text: string): ParsedTraceLine[] {
  const source = text.trimEnd().split("\n");
  const heads = source.map((line) => /^ *(\d+) +(\d+) ms {2}/.exec(line));
  // Who did something is followed by spaces up to the column in which all messages begin.
  const whoWidth = Math.max(
    0,
    ...source.map((line, i) => {
      const [head] = heads[i] ?? [];
      const who =
        head && /^[^✗\s]\S*(?:'s app)?(?: [→⇢] \S+(?:'s app)?)?(?= {2,})/.exec(line.slice(head.length));
      return who ? who[0].length : 0;
    }),
  );
  const read: (TraceLine | undefined)[] = [];
  for (const [i, line] of source.entries()) {
    const [head = "", number, ms] = heads[i] ?? [];
    const last = read.at(-1);
    if (head) {
      const rest = line.slice(head.length);
      const isOfAll = rest.startsWith("✗");
      const who = isOfAll ? "" : rest.slice(0, whoWidth).trim();
      const [what = "", ...notes] = (isOfAll ? rest : rest.slice(whoWidth + 2)).split(/ {2,}/);
      read.push({ number: Number(number), ms: Number(ms), who, what, note: notes.join("  ") });
    } else if (/^ *…( \d+ of \d+ lines omitted)?$/.test(line)) read.push(undefined);
    else if (last) {
      const more = line.trim();
      const isNote = more.startsWith(noteMark);
      const note = isNote ? more.slice(noteMark.length) : last.note && `${last.note} ${more}`;
      read[read.length - 1] = {
        ...last,
        what: isNote || last.note ? last.what : `${last.what} ${more}`,
        note,
      };
    }
  }
  return read;
}
