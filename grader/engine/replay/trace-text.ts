import { type TraceColumns, violationMark } from "#lib/trace";

/** The maximum width of a trace in a chapter. A printed page fits 96 columns, and GitHub shows 104. */
export const maxTraceWidth = 96;
/** The prefix of a note that is on its own line. */
const noteMark = "└ ";

/** A line of a trace, or undefined for a "…" that stands for omitted lines. */
export type ExcerptLine = TraceColumns | undefined;

/** Returns the lines that pass the test, with a "…" wherever some were omitted between two that were kept. */
export function takeExcerpt<Line extends TraceColumns>(
  lines: readonly Line[],
  isKept: (line: Line, i: number) => boolean,
): ExcerptLine[] {
  const kept = lines.flatMap((line, i) => (isKept(line, i) ? [{ line, i }] : []));
  return kept.flatMap(({ line, i }, k) => (k > 0 && kept[k - 1]?.i !== i - 1 ? [undefined, line] : [line]));
}

/**
 * Lays out trace lines for a chapter. A note goes next to its event if it fits and below it otherwise, and long lines
 * wrap with an indent. `parseTraceText` is the inverse.
 */
export function formatTraceText(excerpt: readonly ExcerptLine[], maxWidth = maxTraceWidth): string[] {
  const lines = excerpt.filter((line) => line !== undefined);
  const whoWidth = Math.max(0, ...lines.map(({ who }) => who.length));
  const numberWidth = Math.max(3, ...lines.map(({ number }) => String(number).length));
  const start = numberWidth + 12 + whoWidth + 2;
  const fitsBeside = ({ what, note }: TraceColumns, width = 0) =>
    note !== "" && start + Math.max(width, what.length) + 2 + note.length <= maxWidth;
  const column = Math.max(0, ...lines.filter((line) => fitsBeside(line)).map(({ what }) => what.length));
  return excerpt.flatMap((line) => {
    if (!line) return ["     …"];
    const { number, ms, who, what, note } = line;
    const head = `${String(number).padStart(numberWidth)}  ${String(ms).padStart(5)} ms  `;
    // A line about the whole run has no participants, so it can use their column.
    if (who === "") return wrapLine(head, what, maxWidth);
    const first = `${head}${who.padEnd(whoWidth)}  `;
    // Align the notes in one column when they fit.
    if (fitsBeside(line, column)) return [`${first}${what.padEnd(column)}  ${note}`];
    if (fitsBeside(line)) return [`${first}${what}  ${note}`];
    const below = note ? wrapLine(" ".repeat(start), noteMark + note, maxWidth) : [];
    return [...wrapLine(first, what, maxWidth), ...below];
  });
}

/** Wraps text after a prefix, with a hanging indent. */
function wrapLine(head: string, text: string, maxWidth: number): string[] {
  const lines: string[] = [];
  let line = head;
  // Never break inside "term = 3", or next to a bracket.
  for (const [i, word] of text.split(/(?<![=:{[]) (?![=}\]])/).entries()) {
    if (i > 0 && line.length + 1 + word.length > maxWidth) {
      lines.push(line);
      line = `${" ".repeat(head.length + 2)}${word}`;
    } else line += i === 0 ? word : ` ${word}`;
  }
  return [...lines, line];
}

/** Parses a trace that exists only as text, such as a chapter's `trace=` block, in order to typeset it. */
export function parseTraceText(text: string): ExcerptLine[] {
  const source = text.trimEnd().split("\n");
  const heads = source.map((line) => /^ *(\d+) +(\d+) ms {2}/.exec(line));
  // The participants column is padded to its longest entry, so that entry tells us where the event column starts.
  const whoWidth = Math.max(
    0,
    ...source.map((line, i) => {
      const [head] = heads[i] ?? [];
      const who =
        head && /^[^✗\s]\S*(?:'s app)?(?: [→⇢] \S+(?:'s app)?)?(?= {2,})/.exec(line.slice(head.length));
      return who ? who[0].length : 0;
    }),
  );
  const parsed: (TraceColumns | undefined)[] = [];
  for (const [i, line] of source.entries()) {
    const [head = "", number, ms] = heads[i] ?? [];
    const last = parsed.at(-1);
    if (head) {
      const rest = line.slice(head.length);
      const isGlobal = rest.startsWith("✗");
      const who = isGlobal ? "" : rest.slice(0, whoWidth).trim();
      const [what = "", ...notes] = (isGlobal ? rest : rest.slice(whoWidth + 2)).split(/ {2,}/);
      parsed.push({ number: Number(number), ms: Number(ms), who, what, note: notes.join("  ") });
    } else if (/^ *…( \d+ of \d+ lines omitted)?$/.test(line)) parsed.push(undefined);
    else if (last) {
      const continuation = line.trim();
      const isNote = continuation.startsWith(noteMark);
      const note = isNote ? continuation.slice(noteMark.length) : last.note && `${last.note} ${continuation}`;
      parsed[parsed.length - 1] = {
        ...last,
        what: isNote || last.note ? last.what : `${last.what} ${continuation}`,
        note,
      };
    }
  }
  // A run ends at its violation, which either has a line of its own or is marked on the event that caused it.
  const isViolation = ({ who, note }: TraceColumns, i: number) =>
    (who === "" && i === parsed.length - 1) || note.endsWith(violationMark);
  return parsed.map((line, i) => (line && isViolation(line, i) ? { ...line, isViolation: true } : line));
}
