/**
 * Single-table SQL queries as plain data, for the chapters on cross-shard queries and HTAP.
 *
 * A {@link Query} supports filtering, grouping, aggregation, sorting and paging. {@link select} evaluates one
 * on an in-memory array, which serves as the reference result for distributed implementations. {@link toSql}
 * renders it as SQL for which PostgreSQL returns the same result.
 *
 * There are no joins, subqueries, expressions or `OR` conditions, and there is no parser.
 *
 * @example
 * ```ts example
 * import { type Query, select, toSql } from "#lib/query";
 *
 * const orders = [
 *   { id: 1, city: "Bern", amount: 20 },
 *   { id: 2, city: "Oslo", amount: 70 },
 *   { id: 3, city: "Bern", amount: 30 },
 * ];
 * const query: Query = {
 *   from: "orders",
 *   columns: ["city"],
 *   aggregates: [{ take: "sum", of: "amount", as: "total" }],
 *   orderBy: [{ column: "total" }],
 * };
 * console.log(toSql(query));
 * // → SELECT city, SUM(amount) AS total FROM orders GROUP BY city ORDER BY total
 * console.log(JSON.stringify(select(orders, query)));
 * // → [{"city":"Bern","total":50},{"city":"Oslo","total":70}]
 * ```
 *
 * @module
 */
export type { Aggregate, Cell, Condition, Query, Row, SortKey } from "./query.ts";
export { compareCells, compareRowsBy, select } from "./select.ts";
export { toSql } from "./to-sql.ts";
