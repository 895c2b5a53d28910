import type { Aggregate, Cell, Condition, Query, SortKey } from "./query.ts";

/** The query as SQL. */
export function toSql(query: Query): string {
  const { from, columns, aggregates, where = [], orderBy = [], limit, offset } = query;
  const isDistinct = aggregates?.length === 0;
  const isGrouped = aggregates && !isDistinct && columns.length > 0;
  return [
    `SELECT ${isDistinct ? "DISTINCT " : ""}${[...columns, ...(aggregates ?? []).map(aggregateText)].join(", ")}`,
    `FROM ${from}`,
    where.length > 0 && `WHERE ${where.map(conditionText).join(" AND ")}`,
    isGrouped && `GROUP BY ${columns.join(", ")}`,
    orderBy.length > 0 && `ORDER BY ${orderBy.map(orderText).join(", ")}`,
    limit !== undefined && `LIMIT ${limit}`,
    offset && `OFFSET ${offset}`,
  ]
    .filter(Boolean)
    .join(" ");
}

function aggregateText({ take, of, as }: Aggregate): string {
  if (of === null) return `COUNT(*) AS ${as}`;
  if (take === "count distinct") return `COUNT(DISTINCT ${of}) AS ${as}`;
  if (take === "median") return `PERCENTILE_DISC(0.5) WITHIN GROUP (ORDER BY ${of}) AS ${as}`;
  return `${take.toUpperCase()}(${of}) AS ${as}`;
}

function conditionText({ column, is, to }: Condition): string {
  if (is === "in") return `${column} IN (${to.map(literal).join(", ")})`;
  return `${column} ${is} ${literal(to)}`;
}

function literal(cell: Cell): string {
  return typeof cell === "string" ? `'${cell.replaceAll("'", "''")}'` : String(cell);
}

/** Going down, PostgreSQL would put nulls first. */
function orderText({ column, descending }: SortKey): string {
  return descending ? `${column} DESC NULLS LAST` : column;
}
