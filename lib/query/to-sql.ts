import type { Aggregate, Cell, Condition, Query, SortKey } from "./query.ts";

/** Renders a query in PostgreSQL's dialect. String values are escaped, but table and column names are not. */
export function toSql(query: Query): string {
  const { from, columns, aggregates, where = [], orderBy = [], limit, offset } = query;
  const isDistinct = aggregates?.length === 0;
  const isGrouped = aggregates && !isDistinct && columns.length > 0;
  return [
    `SELECT ${isDistinct ? "DISTINCT " : ""}${[...columns, ...(aggregates ?? []).map(formatAggregate)].join(", ")}`,
    `FROM ${from}`,
    where.length > 0 && `WHERE ${where.map(formatCondition).join(" AND ")}`,
    isGrouped && `GROUP BY ${columns.join(", ")}`,
    orderBy.length > 0 && `ORDER BY ${orderBy.map(formatSortKey).join(", ")}`,
    limit !== undefined && `LIMIT ${limit}`,
    offset && `OFFSET ${offset}`,
  ]
    .filter(Boolean)
    .join(" ");
}

function formatAggregate({ take, of, as }: Aggregate): string {
  if (of === null) return `COUNT(*) AS ${as}`;
  if (take === "count distinct") return `COUNT(DISTINCT ${of}) AS ${as}`;
  if (take === "median") return `PERCENTILE_DISC(0.5) WITHIN GROUP (ORDER BY ${of}) AS ${as}`;
  return `${take.toUpperCase()}(${of}) AS ${as}`;
}

function formatCondition({ column, is, to }: Condition): string {
  if (is === "in") return `${column} IN (${to.map(formatLiteral).join(", ")})`;
  return `${column} ${is} ${formatLiteral(to)}`;
}

function formatLiteral(cell: Cell): string {
  return typeof cell === "string" ? `'${cell.replaceAll("'", "''")}'` : String(cell);
}

function formatSortKey({ column, descending }: SortKey): string {
  // PostgreSQL puts nulls first in a descending sort by default.
  return descending ? `${column} DESC NULLS LAST` : column;
}
