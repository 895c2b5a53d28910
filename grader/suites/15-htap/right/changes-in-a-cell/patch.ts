import type { Cell, Row } from "#lib/query";
import type { Columns } from "#protocol/15-htap";
import { decode, encode } from "./columns.ts";

/** Makes whole rows, and compares the columns in their new form. */
export function patch(columns: Columns, rows: readonly Row[]): Columns {
  const cells = new Map(Object.entries(columns).map(([name, column]) => [name, decode(column)]));
  for (const row of rows) {
    const place = cells.get("id")?.indexOf(row.id as Cell) ?? -1;
    if (place >= 0) for (const [name, own] of cells) own[place] = row[name] as Cell;
  }
  const isOld = (name: string, own: readonly Cell[]) =>
    JSON.stringify(own) === JSON.stringify(decode(columns[name]!));
  return Object.fromEntries(
    [...cells].filter(([name, own]) => !isOld(name, own)).map(([name, own]) => [name, encode(own)]),
  );
}
