import { canonical, type Rule } from "#lib/sim";

/** Failure messages quote values, and must not truncate the part that they are about. */
const defaultMaxLength = 300;

/**
 * Formats a message as its `type` followed by its other fields. Other values are formatted by {@link formatValue}.
 *
 * @param maxValueLength The length beyond which a field's value is truncated. Defaults to 300.
 * @example
 * formatMessage({ type: "Put", key: "x", value: 7 }); // "Put key = x, value = 7"
 */
export function formatMessage(message: unknown, maxValueLength = defaultMaxLength): string {
  if (typeof message !== "object" || message === null || Array.isArray(message))
    return formatValue(message, maxValueLength);
  const { type, ...fields } = message as { type?: unknown };
  const text = formatFields(fields, maxValueLength);
  return typeof type === "string" ? `${type} ${text}`.trim() : `{ ${text} }`;
}

/** Formats fields as `a = 1, b = 2`. Strings get a higher length limit, because they may be SQL that a person wrote. */
export function formatFields(fields: object, maxValueLength = 80): string {
  return Object.entries(fields)
    .map(
      ([name, value]) =>
        `${name} = ${formatValue(value, typeof value === "string" ? Math.max(240, maxValueLength) : maxValueLength)}`,
    )
    .join(", ");
}

/**
 * Formats a value on one line. Unlike JSON, it quotes a string only when the string would otherwise be ambiguous.
 *
 * @param maxLength The length in characters beyond which the result is truncated with "…". Defaults to 300.
 * @example
 * formatValue({ key: "x", value: "10" }); // '{ key: x, value: "10" }'
 */
export function formatValue(value: unknown, maxLength = defaultMaxLength): string {
  const text = stringify(value);
  return text.length <= maxLength ? text : `${text.slice(0, maxLength - 1)}…`;
}

function stringify(value: unknown): string {
  if (typeof value === "string") return isSafeUnquoted(value) ? value : JSON.stringify(value);
  if (typeof value === "function") return "(a function)";
  if (typeof value !== "object" || value === null) return String(value);
  if (Array.isArray(value)) return `[${value.map(stringify).join(", ")}]`;
  const fields = Object.entries(value).map(([name, item]) => `${name}: ${stringify(item)}`);
  return fields.length === 0 ? "{}" : `{ ${fields.join(", ")} }`;
}

/** Reports whether a string is a single word that can't be mistaken for another value, as "10" or "null" could. */
function isSafeUnquoted(text: string): boolean {
  return /^[\w.:@/+-]+$/.test(text) && !/^([-+]?\d+(\.\d+)?|null|true|false|undefined|NaN)$/.test(text);
}

/**
 * Formats a rule as a sentence, or returns undefined if the rule goes without saying.
 *
 * @example
 * formatRule(rule); // "An acknowledged write must never be lost (invariant 7, durability)."
 */
export function formatRule(rule: Rule | undefined): string | undefined {
  if (!rule || rule.isImplicit) return undefined;
  const { statement, invariant } = rule;
  // An identifier, such as commitCost, keeps its case.
  const sentence = statement.replace(/^[a-z](?=[a-z]*\b)/, (letter) => letter.toUpperCase());
  return invariant ? `${sentence} (invariant ${invariant.number}, ${invariant.name}).` : `${sentence}.`;
}

/** Formats a failure as plain text: what happened, and then a line with the rule, unless it goes without saying. */
export function formatViolation(message: string, rule: Rule | undefined): string {
  const requirement = formatRule(rule);
  return requirement ? `${message}\nRule: ${requirement}` : message;
}

/** A reader can spot the difference between two values up to this length. */
const maxComparableLength = 70;
/** The length of the text that is kept on each side of a difference. */
const contextLength = 40;

/**
 * Formats two unequal values as "X, got Y", to follow the word "expected". If they are long, it adds a sentence that says where
 * they first differ, without a final period.
 *
 * @example
 * `expected ${formatComparison([1, 3], [1, 2])}`; // "expected [1, 2], got [1, 3]"
 */
export function formatComparison(actual: unknown, expected: unknown): string {
  const texts = formatPair(actual, expected);
  const note = explainDifference(actual, expected, texts);
  return `${texts.expected}, got ${texts.actual}${note && `. ${note}`}`;
}

/** Formats two unequal values. If truncating them would leave the same text, it omits their common start instead. */
export function formatPair(actual: unknown, expected: unknown): { expected: string; actual: string } {
  const texts = { expected: formatValue(expected), actual: formatValue(actual) };
  if (texts.expected !== texts.actual || !texts.actual.endsWith("…")) return texts;
  const wholeExpected = formatValue(expected, Number.POSITIVE_INFINITY);
  const wholeActual = formatValue(actual, Number.POSITIVE_INFINITY);
  let offset = 0;
  while (offset < wholeExpected.length && wholeActual[offset] === wholeExpected[offset]) offset++;
  const cut = (text: string) =>
    `…${text.slice(offset - contextLength, offset + contextLength)}${text.length > offset + contextLength ? "…" : ""}`;
  return { expected: cut(wholeExpected), actual: cut(wholeActual) };
}

/** Returns a sentence that says where two unequal values first differ, or an empty string if their `texts` make that plain. */
export function explainDifference(
  actual: unknown,
  expected: unknown,
  texts: { readonly expected: string; readonly actual: string },
): string {
  const both = Object.values(texts);
  const isHardToCompare =
    texts.expected === texts.actual ||
    both.some((text) => text.startsWith("…") || text.endsWith("…")) ||
    both.every((text) => text.length > maxComparableLength);
  return isHardToCompare ? describeDifference(actual, expected, "") : "";
}

function describeDifference(actual: unknown, expected: unknown, path: string): string {
  if (isContainer(actual) && isContainer(expected) && Array.isArray(actual) === Array.isArray(expected)) {
    const keys = [...Object.keys(expected), ...Object.keys(actual)];
    const key = keys.find((name) => canonical(actual[name]) !== canonical(expected[name]));
    if (key === undefined) return "";
    return describeDifference(
      actual[key],
      expected[key],
      Array.isArray(actual) ? `${path}[${key}]` : `${path}.${key}`,
    );
  }
  if (typeof actual === "string" && typeof expected === "string" && expected.length > maxComparableLength) {
    let offset = 0;
    while (offset < expected.length && actual[offset] === expected[offset]) offset++;
    const quote = (text: string) => JSON.stringify(text.slice(offset, offset + 30));
    return `The first difference is at offset ${offset}${path && ` of ${path}`}: expected ${quote(expected)}, got ${quote(actual)}`;
  }
  if (path === "") return "";
  const format = (value: unknown) => (value === undefined ? "nothing" : formatValue(value));
  return `The first difference is at ${path}: expected ${format(expected)}, got ${format(actual)}`;
}

function isContainer(value: unknown): value is { readonly [key: string]: unknown } {
  return typeof value === "object" && value !== null;
}
