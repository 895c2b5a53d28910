/**
 * What a column of a row can hold. Numbers are whole numbers, so that a sum is the same in whatever
 * order you add. All cells of a column are texts, or all are numbers, and each may be null.
 */
export type Cell = string | number | null;

export interface Row {
  readonly [column: string]: Cell;
}

/** A part of WHERE. A null in the row is never equal to anything, and never less or more. */
export type Condition =
  | { readonly column: string; readonly is: "=" | "<" | ">="; readonly to: Cell }
  | { readonly column: string; readonly is: "in"; readonly to: readonly Cell[] };

/** `SUM(amount) AS total` is `{ take: "sum", of: "amount", as: "total" }`. Nulls don't count. */
export interface Aggregate {
  readonly take: "count" | "sum" | "min" | "max" | "avg" | "count distinct" | "median";
  /** The column. For COUNT(*), which counts rows, it is null. */
  readonly of: string | null;
  /** The name of the result. */
  readonly as: string;
}

/** A part of ORDER BY. Nulls come last in both directions. */
export interface SortKey {
  readonly column: string;
  readonly descending?: boolean;
}

/** A SELECT on one table. All conditions of `where` must hold. */
export interface Query {
  readonly from: string;
  /** The columns of the answer, beside the aggregates. */
  readonly columns: readonly string[];
  /**
   * If this is there, the rows are grouped by `columns`, and the answer has a row for each
   * group. An empty list is SELECT DISTINCT.
   */
  readonly aggregates?: readonly Aggregate[];
  readonly where?: readonly Condition[];
  readonly orderBy?: readonly SortKey[];
  readonly limit?: number;
  readonly offset?: number;
}
