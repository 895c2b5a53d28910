import type { EventLine } from "./lines.ts";
import { containsWord } from "./truncate.ts";

/** The parts of a trace that a failure message refers to. */
export interface FailureMentions {
  /** The strings that occur in both the message and the trace, such as the key "k1". Truncation must keep them. */
  readonly texts: ReadonlySet<string>;
  /** The lines that the message refers to. */
  readonly lines: ReadonlySet<EventLine>;
  /** The lines that mention the rarest of the message's frequent words, which is usually a key or a transaction. */
  readonly subjectLines: ReadonlySet<EventLine>;
}

/** A word that occurs in more lines than this is too common to single any of them out. */
const maxMatchingLines = 12;

/**
 * Finds the lines that a failure message refers to by time ("at 278 ms"), by string value ("k1"), or by a numeric field
 * ("request 9"). Node and client names are ignored, because every line has one.
 */
export function findMentions(message: string, lines: readonly EventLine[]): FailureMentions {
  const times = new Set(parseTimes(message));
  const actors = new Set(lines.flatMap(({ row }) => [row.actor, row.peer]));
  const found = new Map<string, EventLine[] | undefined>();
  for (const line of lines) {
    const words = new Set<string>();
    for (const { payload } of [line.row, ...line.effects]) collectWords(payload, "", words);
    for (const word of words) {
      if (!found.has(word))
        found.set(word, !actors.has(word) && containsWord(message, word) ? [] : undefined);
      found.get(word)?.push(line);
    }
  }
  const mentioned = [...found].flatMap(([word, matches]) => (matches ? [{ word, matches }] : []));
  const distinctive = mentioned.flatMap(({ matches }) => (matches.length <= maxMatchingLines ? matches : []));
  const frequent = mentioned.map(({ matches }) => matches).filter(({ length }) => length > maxMatchingLines);
  return {
    subjectLines: new Set(frequent.sort((a, b) => a.length - b.length)[0]),
    texts: new Set(mentioned.map(({ word }) => word)),
    lines: new Set([...distinctive, ...lines.filter(({ row }) => times.has(row.ms))]),
  };
}

/** Extracts the times from a message: 278, 78 and 168 from "c1 read null at 278 ms after a write (78 to 168 ms)". */
export function parseTimes(message: string): number[] {
  return [...message.matchAll(/(?:\bat |\bfrom |\bto |\()(\d+)(?= ms\b| to \d+ ms\b)/g)].map(([, ms]) =>
    Number(ms),
  );
}

/** Adds every string in `value` to `words`, and every number prefixed with its field name, as in "request 9". */
function collectWords(value: unknown, name: string, words: Set<string>): void {
  if (typeof value === "string" && /\w/.test(value)) words.add(value);
  if (typeof value === "number" && name !== "") words.add(`${name} ${value}`);
  if (typeof value !== "object" || value === null) return;
  for (const [field, item] of Object.entries(value))
    collectWords(item, Array.isArray(value) ? name : field, words);
}
