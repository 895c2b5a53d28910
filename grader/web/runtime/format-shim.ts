import { formatValue } from "#lib/trace";

/** Formats console arguments. This is the browser's replacement for `format` from node:util. */
export function format(...values: unknown[]): string {
  return values.map((value) => (typeof value === "string" ? value : formatValue(value))).join(" ");
}
