/* What the cluster's prompt and the book's console borrow from psql: its tables, its reports and two backslash commands. No Node APIs. */

import { shorten } from "#drawing/summarize.ts";
import { pluralize } from "#lib/text";
import { quoteLiteral } from "./wire.ts";

/** The IDs of the integer, floating-point and decimal types. */
export const numericTypes = [20, 21, 23, 700, 701, 1700];
const maxRows = 200;
const maxCellLength = 500;

/** Formats the result of a query as a table. */
export function formatRows(
  columns: readonly { readonly name: string; readonly dataTypeID: number }[],
  rows: readonly (readonly (string | null)[])[],
): string {
  const cells = [columns.map(({ name }) => name), ...rows.slice(0, maxRows)].map((row) =>
    row.map((cell) => shorten(cell ?? "", maxCellLength).replaceAll("\n", "↵")),
  );
  const widths = columns.map((_, i) => Math.max(...cells.map((row) => row[i]!.length)));
  const pad = (cell: string, i: number) =>
    cell[numericTypes.includes(columns[i]!.dataTypeID) ? "padStart" : "padEnd"](widths[i]!);
  const [header, ...lines] = cells.map((row) => ` ${row.map(pad).join(" | ")}`.trimEnd());
  const rule = widths.map((width) => "-".repeat(width + 2)).join("+");
  const omission = rows.length > maxRows ? `, of which the first ${maxRows} are shown` : "";
  return [header, rule, ...lines, `(${pluralize(rows.length, "row")}${omission})`].join("\n");
}

/** Returns whether a table is followed by its command's tag, such as "INSERT 0 1". */
export function needsTag(tag: string): boolean {
  return !/^(SELECT|SHOW|EXPLAIN)/.test(tag);
}

/** Formats an error or a notice. */
export function formatServerReport(
  report: { readonly [field in "severity" | "code" | "message" | "detail" | "hint"]: string | undefined },
  isError: boolean,
): string {
  const { severity, code, message, detail, hint } = report;
  const lines = [
    `${severity}${isError ? ` ${code}` : ""}: ${message}`,
    detail && `DETAIL: ${detail}`,
    hint && `HINT: ${hint}`,
  ];
  return lines.filter(Boolean).join("\n");
}

/** Returns the SQL that a backslash command stands for, or else the input itself. */
export function expandBackslash(text: string): string {
  const [, table] = /^\\d\s+("[^"]+"|[^\s;]+)\s*;?$/.exec(text) ?? [];
  if (table !== undefined)
    return `SELECT attname AS "Column", format_type(atttypid, atttypmod) AS "Type",
      CASE WHEN attnotnull THEN 'not null' END AS "Nullable", pg_get_expr(adbin, adrelid) AS "Default"
      FROM pg_attribute LEFT JOIN pg_attrdef ON adrelid = attrelid AND adnum = attnum
      WHERE attrelid = ${quoteLiteral(table)}::regclass AND attnum > 0 AND NOT attisdropped ORDER BY attnum`;
  if (!/^\\dt?\s*;?$/.test(text)) return text;
  return `SELECT relname AS "Name", CASE relkind WHEN 'r' THEN 'table' ELSE 'view' END AS "Type" FROM pg_class
    WHERE relnamespace = 'public'::regnamespace AND relkind IN ('r'${text.includes("t") ? "" : ", 'v'"}) ORDER BY 1`;
}
