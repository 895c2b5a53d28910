import { compareRowsBy, type Query, type Row } from "#lib/query";

export function toShardQuery(query: Query): Query {
  const { offset, limit, ...part } = query;
  const ordered = (query.orderBy ?? [])
    .map(({ column }) => column)
    .filter((key) => !query.columns.includes(key));
  const shardQuery: Query = { ...part, columns: [...query.columns, ...new Set(ordered)] };
  return limit === undefined ? shardQuery : { ...shardQuery, limit: limit + (offset ?? 0) };
}

/** A k-way merge. Each part is already sorted, so the next row is always at the head of one of them. */
export function mergeRows(query: Query, parts: readonly (readonly Row[])[]): Row[] {
  const { columns, orderBy = [], offset = 0, limit = Number.POSITIVE_INFINITY } = query;
  const compare = compareRowsBy(orderBy);
  const cursors = parts.map(() => 0);
  const merged: Row[] = [];
  for (let skipped = 0; merged.length < limit;) {
    let next: number | undefined;
    for (const [i, part] of parts.entries()) {
      const row = part[cursors[i] as number];
      const best = next === undefined ? undefined : parts[next]?.[cursors[next] as number];
      if (row && (!best || compare(row, best) < 0)) next = i;
    }
    if (next === undefined) return merged;
    const row = parts[next]?.[cursors[next] as number] as Row;
    cursors[next] = (cursors[next] as number) + 1;
    if (skipped < offset) skipped++;
    else merged.push(Object.fromEntries(columns.map((column) => [column, row[column] as Row[string]])));
  }
  return merged;
}
