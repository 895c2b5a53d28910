import { formatValue } from "#lib/trace";

/** Formats console arguments. This is the browser's replacement for `format` from node:util. */
export function format(...values: unknown[]): string {
  return values.map((value) => (typeof value === "string" ? value : formatValue(value))).join(" ");
}

/** Replaces `formatWithOptions`. Its only caller turns off custom inspectors, which `format` never calls. */
export function formatWithOptions(_options: { readonly customInspect: false }, ...values: unknown[]): string {
  return format(...values);
}
