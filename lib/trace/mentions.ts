import type { Line } from "./lines.ts";
import { isPart } from "./truncate.ts";

/** What the message of a failure names. */
export interface Named {
  /** Texts that the run has too, such as the key "k1": they must stay when a line is cut short. */
  readonly texts: ReadonlySet<string>;
  /** The lines to which the message leads. */
  readonly lines: ReadonlySet<Line>;
}

/** What more lines have than this leads to none of them. */
const mostLines = 12;

/**
 * The lines to which a message leads, because it names their moment, a text in them, or a field with its number: "at 278 ms", "k1" or
 * "request 9". The names of nodes and clients lead nowhere, because every line has one.
 */
export function namedIn(message: string, lines: readonly Line[]): Named {
  const moments = new Set(momentsIn(message));
  const actors = new Set(lines.flatMap(({ row }) => [row.actor, row.peer]));
  const found = new Map<string, Line[] | undefined>();
  for (const line of lines) {
    const words = new Set<string>();
    for (const { payload } of [line.row, ...line.done]) addWords(payload, "", words);
    for (const word of words) {
      if (!found.has(word)) found.set(word, !actors.has(word) && isPart(message, word) ? [] : undefined);
      found.get(word)?.push(line);
    }
  }
  const named = [...found].flatMap(([word, those]) => (those ? [{ word, those }] : []));
  const telling = named.flatMap(({ those }) => (those.length <= mostLines ? those : []));
  return {
    texts: new Set(named.map(({ word }) => word)),
    lines: new Set([...telling, ...lines.filter(({ row }) => moments.has(row.ms))]),
  };
}

/** The moments that a message names: 278, 78 and 168 of "c1 read null at 278 ms, and had written 7 before (78 to 168 ms)". */
export function momentsIn(message: string): number[] {
  return [...message.matchAll(/(?:\bat |\bfrom |\bto |\()(\d+)(?= ms\b| to \d+ ms\b)/g)].map(([, ms]) =>
    Number(ms),
  );
}

/** All texts in a value, and its numbers with the names of their fields. */
function addWords(value: unknown, name: string, words: Set<string>): void {
  if (typeof value === "string" && /\w/.test(value)) words.add(value);
  if (typeof value === "number" && name !== "") words.add(`${name} ${value}`);
  if (typeof value !== "object" || value === null) return;
  for (const [field, item] of Object.entries(value))
    addWords(item, Array.isArray(value) ? name : field, words);
}
