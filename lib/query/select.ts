import type { Aggregate, Cell, Condition, Query, Row, SortKey } from "./query.ts";

/** Answers a query on these rows. Rows that the order leaves open stay as they were. */
export function select(rows: readonly Row[], query: Query): Row[] {
  const {
    columns,
    aggregates,
    where = [],
    orderBy = [],
    limit = Number.POSITIVE_INFINITY,
    offset = 0,
  } = query;
  const found = rows.filter((row) => where.every((condition) => holds(row, condition)));
  const answer = aggregates ? grouped(found, columns, aggregates) : found;
  const names = [...columns, ...(aggregates ?? []).map((it) => it.as)];
  // The order may be by a column that isn't selected. So the columns are chosen last.
  const sorted = answer.sort(compareRowsBy(orderBy)).slice(offset, offset + limit);
  return sorted.map((row) => chosen(row, names));
}

/** Less than 0 if `a` comes first. Texts are compared by their code units, and null comes last. */
export function compareCells(a: Cell, b: Cell): number {
  if (a === b) return 0;
  if (a === null || b === null) return a === null ? 1 : -1;
  return a < b ? -1 : 1;
}

/** Compares two rows, for `sort`. */
export function compareRowsBy(orderBy: readonly SortKey[]): (a: Row, b: Row) => number {
  return (a, b) => {
    for (const { column, descending } of orderBy) {
      const [left, right] = [cellOf(a, column), cellOf(b, column)];
      const order = compareCells(left, right);
      if (order !== 0) return descending && left !== null && right !== null ? -order : order;
    }
    return 0;
  };
}

/** A database refuses a query for a column that isn't there, and so does this one. */
function cellOf(row: Row, column: string): Cell {
  if (Object.hasOwn(row, column)) return row[column] as Cell;
  throw new Error(`There is no column ${column}: the row has ${Object.keys(row).join(", ") || "none"}.`);
}

function chosen(row: Row, columns: readonly string[]): Row {
  return Object.fromEntries(columns.map((column) => [column, cellOf(row, column)]));
}

function holds(row: Row, { column, is, to }: Condition): boolean {
  const cell = cellOf(row, column);
  if (cell === null || to === null) return false;
  if (is === "in") return to.includes(cell);
  if (is === "=") return cell === to;
  return is === "<" ? cell < to : cell >= to;
}

function grouped(rows: readonly Row[], columns: readonly string[], aggregates: readonly Aggregate[]): Row[] {
  const groups = new Map<string, Row[]>();
  // Without columns, all rows are one group, even if there are none: COUNT(*) of nothing is 0.
  if (columns.length === 0) groups.set("[]", []);
  for (const row of rows) {
    const key = JSON.stringify(columns.map((column) => cellOf(row, column)));
    const group = groups.get(key);
    if (group) group.push(row);
    else groups.set(key, [row]);
  }
  return [...groups.values()].map((group) => ({
    ...(group[0] && chosen(group[0], columns)),
    ...Object.fromEntries(aggregates.map((aggregate) => [aggregate.as, taken(group, aggregate)])),
  }));
}

function taken(rows: readonly Row[], { take, of }: Aggregate): Cell {
  if (of === null) return rows.length;
  const cells = rows.map((row) => cellOf(row, of)).filter((cell) => cell !== null);
  if (take === "count") return cells.length;
  if (take === "count distinct") return new Set(cells).size;
  if (cells.length === 0) return null;
  if (take === "sum" || take === "avg") {
    const sum = (cells as number[]).reduce((a, b) => a + b);
    return take === "sum" ? sum : sum / cells.length;
  }
  cells.sort(compareCells);
  const last = cells.length - 1;
  // Of two values in the middle, the lower one: a median is a value that is there, also for texts.
  return cells[take === "min" ? 0 : take === "max" ? last : last >> 1] as Cell;
}
