import { canonical, type Json } from "#lib/sim";

/** The fields of one entry of a log. */
export type EntryFields = { readonly [name: string]: Json | undefined };

/**
 * Rewrites a string or number token so that parsing it loses nothing. The checkers compare JSON values, in which numbers
 * are doubles, so an integer beyond 2^53 becomes a string such as "9007199254740993n". A string that already looks like
 * that gets another "n", which keeps the two apart.
 */
export function protectToken(token: string): string {
  if (token.startsWith('"')) return /^"-?\d{16,}n+"$/.test(token) ? `${token.slice(0, -1)}n"` : token;
  const [, digits] = /^\+?(-?[1-9]\d*)(?:\.0+)?[NM]?$/.exec(token) ?? [];
  if (digits === undefined) return token;
  return Number.isSafeInteger(Number(digits)) ? digits : `"${digits}n"`;
}

/** Returns the integer that a value stands for, if `protectToken` produced it. */
function toBigInteger(value: unknown): bigint | undefined {
  return typeof value === "string" && /^-?\d{16,}n$/.test(value) ? BigInt(value.slice(0, -1)) : undefined;
}

/** Undoes `protectToken` in a message. */
export function restoreIntegers(text: string): string {
  return text.replace(/"(-?\d{16,})n"|(\d{16}n*)n\b/g, "$1$2");
}

/** Parses JSON without rounding large integers. */
export function parseJson(text: string): Json {
  const hasLongNumber = /(?<![.\d])\d{16}/.test(text);
  return JSON.parse(
    hasLongNumber ? text.replace(/"[^"\\]*(?:\\.[^"\\]*)*"|-?\d[\d.eE+-]*/g, protectToken) : text,
  );
}

/** Compares two values deeply. A missing value equals null. */
export function isSameValue(a: Json | undefined = null, b: Json | undefined = null): boolean {
  return a === b || (typeof a === "object" && typeof b === "object" && canonical(a) === canonical(b));
}

/** Formats a value for an error message, abbreviating it if it is long. */
export function quote(value: unknown): string {
  const text = restoreIntegers(JSON.stringify(value) ?? "nothing").replace(/"(:[\w?!./-]+)"/g, "$1");
  return text.length > 70 ? `${text.slice(0, 69)}…` : text;
}

/** Spells a field's name without the characters that a shell or `--ignore-fields` would interpret. */
const toFlagName = (field: string) => field.replace(/[^\p{L}\p{N}_./-]|^$/gu, "_");

/** Returns the names of the fields that aren't `allowed`, whether as they are or as `formatIgnoreFlag` spells them. */
export function findUnknownFields(fields: EntryFields, allowed: ReadonlySet<string>): string[] {
  return Object.keys(fields).filter((name) => !allowed.has(name) && !allowed.has(toFlagName(name)));
}

/** Returns the flag that ignores some more fields. It repeats the ones that are ignored already, since it replaces them. */
export function formatIgnoreFlag(ignored: readonly string[], more: readonly string[]): string {
  return `--ignore-fields=${[...ignored, ...more].map(toFlagName).join(",")}`;
}

/** Returns the error for an entry that has fields besides the `known` and the `ignored` ones. */
export function describeUnknownFields(
  unknown: readonly string[],
  known: readonly string[],
  ignored: readonly string[],
): string {
  return (
    `Unknown field ${quote(unknown[0])}. Expected ${known.join(", ")}. ` +
    `If the field can't affect the verdict, pass ${formatIgnoreFlag(ignored, unknown)}.`
  );
}

/** Converts timestamps to numbers. Those beyond 2^53, such as nanoseconds since 1970, become offsets from the first. */
export class TimestampReader {
  #origin: bigint | undefined;

  /** Returns undefined if the value isn't a time, or is too far from the first one to be ordered exactly. */
  read(value: Json | undefined): number | undefined {
    const big = toBigInteger(value);
    if (big === undefined && !Number.isFinite(value)) return undefined;
    this.#origin ??= big ?? 0n;
    const time = big === undefined ? (value as number) - Number(this.#origin) : Number(big - this.#origin);
    return Math.abs(time) <= Number.MAX_SAFE_INTEGER ? time : undefined;
  }
}
