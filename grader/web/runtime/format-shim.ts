import { formatValue } from "#lib/trace";

/** Stands for Node's `format` in a browser. */
export function format(...values: unknown[]): string {
  return values.map((value) => (typeof value === "string" ? value : formatValue(value))).join(" ");
}
