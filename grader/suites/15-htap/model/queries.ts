import { type Choices, drawKeys, vary, varyNumber } from "#engine/testkit/index.ts";
import { type Aggregate, type Cell, type Condition, type Query, select } from "#lib/query";
import type { RowGroup, ZoneMap } from "#protocol/15-htap";

/** The non-null values that each column of a table can hold, in ascending order. */
export type Domains = { readonly [column: string]: readonly Cell[] };

/** Draws a table's columns. IDs and cities are strings, and the others are numbers. */
export function drawDomains(random: Choices, idCount = 4): Domains {
  const large = varyNumber(100, 101, 2 ** 31);
  return {
    id: drawKeys(random, idCount, { allowUnusual: true }).sort(),
    [vary("city")]: ["", "10", "9", vary("Bern"), vary("Oslo"), vary("bern")].sort(),
    [vary("amount")]: [-large, -5, 0, 9, 10, large],
    [vary("day")]: [0, 1, 2, 3],
  };
}

export function drawCell(random: Choices, domain: readonly Cell[] = []): Cell {
  return random.chance(0.2) ? null : random.pick(domain);
}

export function drawCondition(random: Choices, domains: Domains): Condition {
  const column = random.pick(Object.keys(domains));
  const is = random.pick(["=", "<", ">=", "in"] as const);
  const drawOperand = () => (random.chance(0.1) ? null : random.pick(domains[column] ?? []));
  return is === "in" ? { column, is, to: random.list(0, 4, drawOperand) } : { column, is, to: drawOperand() };
}

/** Draws a query of any shape. It may sort on any column, so its result can depend on the order of the rows. */
export function drawQuery(random: Choices, domains: Domains): Query {
  const names = Object.keys(domains);
  const drawn = random.chance(0.5) && random.list(0, 2, (i) => drawAggregate(random, domains, `result${i}`));
  const minColumns = drawn && drawn.length > 0 ? 0 : 1;
  const columns = [...new Set(random.list(minColumns, minColumns + 2, () => random.pick(names)))];
  const aggregates = drawn && shadowColumns(random, drawn, names, columns);
  const sortable = aggregates ? [...columns, ...aggregates.map(({ as }) => as)] : names;
  const drawSortKey = () => ({ column: random.pick(sortable), descending: random.chance(0.5) });
  return {
    from: vary("orders"),
    columns,
    ...(aggregates && { aggregates }),
    ...(random.chance(0.7) && {
      where: random.list(0, 3, () => drawCondition(random, domains), "logarithmic"),
    }),
    ...(random.chance(0.5) && { orderBy: random.list(0, 2, drawSortKey) }),
    ...(random.chance(0.2) && { limit: random.int(4) }),
    ...(random.chance(0.1) && { offset: random.int(3) }),
  };
}

function drawAggregate(random: Choices, domains: Domains, as: string): Aggregate {
  if (!random.chance(0.7)) return { take: "count", of: null, as };
  const of = random.pick(Object.keys(domains));
  const arithmetic = typeof domains[of]?.[0] === "number" ? (["sum", "avg"] as const) : [];
  return {
    take: random.pick([...arithmetic, "count", "min", "max", "count distinct", "median"] as const),
    of,
    as,
  };
}

/** Names some aggregates after table columns, as in `SUM(amount) AS amount`. The result's names stay distinct. */
function shadowColumns(
  random: Choices,
  aggregates: readonly Aggregate[],
  names: readonly string[],
  selected: readonly string[],
): Aggregate[] {
  const taken = new Set(selected);
  return aggregates.map((aggregate) => {
    const as = random.pick([aggregate.as, aggregate.of ?? aggregate.as, random.pick(names)]);
    if (taken.has(as)) return aggregate;
    taken.add(as);
    return { ...aggregate, as };
  });
}

/** Breaks ties by the selected columns, which leaves the query only one correct result. */
export function breakTies(query: Query): Query {
  return { ...query, orderBy: [...(query.orderBy ?? []), ...query.columns.map((column) => ({ column }))] };
}

/** Returns the columns without which `select` can't run the query. */
export function findUsedColumns(query: Query, domains: Domains): string[] {
  const mentioned = [
    query.columns,
    query.where?.map((condition) => condition.column),
    query.aggregates?.map((aggregate) => aggregate.of) ?? query.orderBy?.map((key) => key.column),
  ].flat();
  return Object.keys(domains).filter((name) => mentioned.includes(name));
}

export function drawRowGroup(random: Choices, domains: Domains): RowGroup {
  const drawZoneMap = (name: string, domain: readonly Cell[]): ZoneMap => {
    if (name !== "id" && random.chance(0.1)) return { min: null, max: null };
    const low = random.int(domain.length);
    return { min: domain[low] as Cell, max: domain[random.between(low, domain.length - 1)] as Cell };
  };
  const zoneMaps = Object.entries(domains).map(([name, domain]) => [name, drawZoneMap(name, domain)]);
  // It takes three rows to have a cell between the minimum and the maximum.
  return { rowCount: random.size(3, 200), zoneMaps: Object.fromEntries(zoneMaps) };
}

/** Searches each zone map for a value that satisfies the condition. If one does, so does an endpoint or an operand. */
export function mustScan(where: readonly Condition[], rowGroup: RowGroup): boolean {
  return where.every(({ column, ...comparison }) => {
    const { min, max } = rowGroup.zoneMaps[column] as ZoneMap;
    if (min === null || max === null) return false;
    const candidates = [min, max, comparison.to].flat().filter((value) => value !== null);
    const rows = candidates.filter((value) => value >= min && value <= max).map((value) => ({ value }));
    return (
      select(rows, { from: "range", columns: [], where: [{ ...comparison, column: "value" }] }).length > 0
    );
  });
}
