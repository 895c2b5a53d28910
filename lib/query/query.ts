/**
 * The value of one column in one row. A column holds either strings or numbers, and is
 * nullable. Stored numbers are integers, so sums don't depend on the order of addition.
 */
export type Cell = string | number | null;

/** A table row or result row, mapping column names to values. */
export interface Row {
  readonly [column: string]: Cell;
}

/**
 * One predicate of a `WHERE` clause. For example, `amount < 10` is
 * `{ column: "amount", is: "<", to: 10 }`. As in SQL, a comparison with null never matches.
 */
export type Condition =
  | { readonly column: string; readonly is: "=" | "<" | ">="; readonly to: Cell }
  | { readonly column: string; readonly is: "in"; readonly to: readonly Cell[] };

/**
 * An aggregate in the select list. For example, `SUM(amount) AS total` is
 * `{ take: "sum", of: "amount", as: "total" }`. Null values are ignored.
 */
export interface Aggregate {
  /** The aggregate function. The median of an even number of values is the lower middle one. */
  readonly take: "count" | "sum" | "min" | "max" | "avg" | "count distinct" | "median";
  /** The column to aggregate, or `null` for `COUNT(*)`. */
  readonly of: string | null;
  /** The name of the result column. */
  readonly as: string;
}

/** One key of an `ORDER BY` clause. Nulls sort last in both directions. */
export interface SortKey {
  /** The column or aggregate to sort by. */
  readonly column: string;
  /**
   * Whether to sort in descending order.
   *
   * @default false
   */
  readonly descending?: boolean;
}

/** A `SELECT` statement on a single table. */
export interface Query {
  /** The name of the table. */
  readonly from: string;
  /** The columns to return, in addition to any aggregates. */
  readonly columns: readonly string[];
  /**
   * The aggregates to compute. If present, rows are grouped by `columns`, and the result has
   * one row per group. An empty array therefore means `SELECT DISTINCT`.
   */
  readonly aggregates?: readonly Aggregate[];
  /** The conditions that a row must satisfy, combined with `AND`. */
  readonly where?: readonly Condition[];
  /** The sort keys, most significant first. */
  readonly orderBy?: readonly SortKey[];
  /** The maximum number of rows to return. By default, there is no limit. */
  readonly limit?: number;
  /** The number of rows to skip after sorting. The default is 0. */
  readonly offset?: number;
}
