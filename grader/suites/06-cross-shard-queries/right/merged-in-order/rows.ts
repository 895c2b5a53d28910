import { compareRowsBy, type Query, type Row } from "#lib/query";

export function partOfRows(query: Query): Query {
  const { offset, limit, ...part } = query;
  const ordered = (query.orderBy ?? [])
    .map(({ column }) => column)
    .filter((it) => !query.columns.includes(it));
  const asked: Query = { ...part, columns: [...query.columns, ...new Set(ordered)] };
  return limit === undefined ? asked : { ...asked, limit: limit + (offset ?? 0) };
}

/** Each part is sorted already. So the next row is always the first one of some part. */
export function gatherRows(query: Query, parts: readonly (readonly Row[])[]): Row[] {
  const { columns, orderBy = [], offset = 0, limit = Number.POSITIVE_INFINITY } = query;
  const before = compareRowsBy(orderBy);
  const places = parts.map(() => 0);
  const answer: Row[] = [];
  for (let skipped = 0; answer.length < limit; ) {
    let next: number | undefined;
    for (const [i, part] of parts.entries()) {
      const row = part[places[i] as number];
      const best = next === undefined ? undefined : parts[next]?.[places[next] as number];
      if (row && (!best || before(row, best) < 0)) next = i;
    }
    if (next === undefined) return answer;
    const row = parts[next]?.[places[next] as number] as Row;
    places[next] = (places[next] as number) + 1;
    if (skipped < offset) skipped++;
    else answer.push(Object.fromEntries(columns.map((column) => [column, row[column] as Row[string]])));
  }
  return answer;
}
