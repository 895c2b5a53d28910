/** A message in words: `Put key = x, value = 7`. */
export function formatMessage(message: unknown): string {
  if (typeof message !== "object" || message === null || Array.isArray(message)) return formatValue(message);
  const { type, ...fields } = message as { type?: unknown };
  const text = formatFields(fields);
  return typeof type === "string" ? `${type} ${text}`.trim() : `{ ${text} }`;
}

/** The fields of an object, by name. A text may be what a person wrote, such as a transaction in SQL, so more of it stays. */
export function formatFields(fields: object): string {
  return Object.entries(fields)
    .map(([name, value]) => `${name} = ${formatValue(value, typeof value === "string" ? 240 : 80)}`)
    .join(", ");
}

/** A value on one line, cut short when it is long. */
export function formatValue(value: unknown, longest = 80): string {
  const text = plain(value);
  return text.length <= longest ? text : `${text.slice(0, longest - 1)}…`;
}

function plain(value: unknown): string {
  if (typeof value === "string") return isPlain(value) ? value : JSON.stringify(value);
  if (typeof value === "function") return "(a function)";
  if (typeof value !== "object" || value === null) return String(value);
  if (Array.isArray(value)) return `[${value.map(plain).join(", ")}]`;
  const fields = Object.entries(value).map(([name, item]) => `${name}: ${plain(item)}`);
  return fields.length === 0 ? "{}" : `{ ${fields.join(", ")} }`;
}

/** A text needs no quotation marks if it is one word, and not to be taken for another value: "10", "null" and "" need them. */
function isPlain(text: string): boolean {
  return /^[\w.:@/+-]+$/.test(text) && !/^([-+]?\d+(\.\d+)?|null|true|false|undefined|NaN)$/.test(text);
}

/** "1 run", "2,400 runs". */
export function pluralize(count: number, singular: string, plural = `${singular}s`): string {
  // Not `toLocaleString`: its first call takes 15 to 70 ms in every fork, and a locale is the machine's.
  const digits = String(count).replace(/\B(?=(\d{3})+$)/g, ",");
  return `${digits} ${count === 1 ? singular : plural}`;
}

/**
 * Returns the headline for a violated invariant. A trailing "(invariant N)" in the description moves to the front.
 *
 * @example
 * formatViolation("an acknowledged write is never lost (invariant 7)");
 * // "Invariant 7 violated: an acknowledged write is never lost."
 */
export function formatViolation(description: string): string {
  const [, text = description, rest = ""] = /^(.*) \(invariant(s? \d[^)]*)\)$/s.exec(description) ?? [];
  return `Invariant${rest} violated: ${text}.`;
}
