import { type Aggregate, type Query, type Row, select, toSql } from "#lib/query";
import type { Exercise } from "#protocol/06-cross-shard-queries";
import { assertEqual } from "../../../testkit/index.ts";
import { bestSellers, saleRows } from "../cluster/figure-scenarios.ts";
import { orders } from "../cluster/orders.ts";
import { answersAnyQuery, answersLikeOneTable, manyOrders, type Plan, sendsAtMost } from "./gather-checks.ts";

const planOf = ({ partOfGroups, gatherGroups }: Exercise): Plan => ({
  partOf: (query) => partOfGroups(query, orders),
  gather: (query, parts) => gatherGroups(query, orders, parts),
});

/** s0 has one order in Bern, s1 has three, and s2 has two in Oslo. */
const rows: readonly Row[] = [
  { id: 1, customer: "leo", city: "Bern", amount: 10 },
  { id: 2, customer: "ann", city: "Bern", amount: 20 },
  { id: 3, customer: "ann", city: "Bern", amount: 60 },
  { id: 4, customer: "anna", city: "Bern", amount: null },
  { id: 5, customer: "bob", city: "Oslo", amount: null },
  { id: 6, customer: "bob", city: "Oslo", amount: 20 },
];

function take(take: Aggregate["take"], of: string | null = "amount"): Aggregate {
  return { take, of, as: take === "count distinct" ? "kinds" : take };
}

function grouped(columns: readonly string[], ...aggregates: Aggregate[]): Query {
  return { from: "orders", columns, aggregates, orderBy: columns.map((column) => ({ column })) };
}

/** The same for all rows, for each city, and for each customer. */
function answersEachWay(work: Exercise, ...aggregates: Aggregate[]): void {
  for (const columns of [[], ["city"], ["customer"]]) {
    answersLikeOneTable(planOf(work), grouped(columns, ...aggregates), rows);
  }
}

export function addsUp(work: Exercise): void {
  answersEachWay(work, take("count", null));
  answersEachWay(work, take("count"), take("sum"));
  answersEachWay(work, take("min"), take("max"));
  answersEachWay(work);
  // Not the shard key, though the name begins in the same way.
  const withYears = rows.map((row) => ({ ...row, customer_since: 2020 }));
  answersLikeOneTable(planOf(work), grouped(["customer_since"], take("sum")), withYears);
}

export function averagesRows(work: Exercise): void {
  answersEachWay(work, take("avg"));
  answersEachWay(work, take("avg"), take("sum"), take("count"));
  answersEachWay(work, take("avg"), { take: "avg", of: "id", as: "average_id" });
}

export function usesTheValues(work: Exercise): void {
  answersEachWay(work, take("count distinct"));
  answersEachWay(work, take("median"));
  answersEachWay(work, take("count distinct"), take("sum"), take("avg"), take("count", null));
  // Two orders of one shard with the same amount.
  const again = [...rows, { id: 7, customer: "ann", city: "Bern", amount: 20 }];
  answersLikeOneTable(planOf(work), grouped([], take("count distinct"), take("count")), again);
  answersLikeOneTable(planOf(work), grouped(["city"], take("median"), take("sum")), again);
}

export function countsNothing(work: Exercise): void {
  const all = (["count", "sum", "max", "avg", "count distinct", "median"] as const).map((it) => take(it));
  for (const it of [take("count", null), ...all]) {
    const query = grouped([], it);
    assertEqual(
      work.gatherGroups(query, orders, []),
      select([], query),
      `No shard was asked, because customer = 'ann' AND customer = 'bob' leaves none. The answer to ${toSql(query)} (invariant 2)`,
    );
    const none: Query = { ...query, where: [{ column: "city", is: "=", to: "Rome" }] };
    answersLikeOneTable(planOf(work), none, rows);
    answersLikeOneTable(planOf(work), { ...none, columns: ["city"], orderBy: [{ column: "city" }] }, rows);
  }
}

export function findsTheBestSeller(work: Exercise): void {
  answersLikeOneTable(planOf(work), bestSellers, saleRows);
  answersLikeOneTable(planOf(work), { ...bestSellers, limit: 1, offset: 1 }, saleRows);
}

export function sendsARowForAGroup(work: Exercise): void {
  const plan = planOf(work);
  sendsAtMost(plan, grouped([], take("count", null)), manyOrders, 1);
  sendsAtMost(plan, grouped([], take("avg"), take("max")), manyOrders, 1);
  sendsAtMost(plan, grouped(["city"], take("avg"), take("count", null)), manyOrders, 3);
  // Each shard has 50 orders, with about 25 different amounts.
  const cities = grouped([], take("count distinct", "city"));
  sendsAtMost(plan, cities, manyOrders, 3);
  sendsAtMost(plan, { ...cities, where: [{ column: "amount", is: ">=", to: 1 }] }, manyOrders, 3);
}

export function cutsWholeGroups(work: Exercise): void {
  const best: Query = {
    ...grouped(["customer"], take("sum")),
    orderBy: [{ column: "sum", descending: true }, { column: "customer" }],
    limit: 1,
  };
  sendsAtMost(planOf(work), best, manyOrders, 1);
  answersLikeOneTable(planOf(work), best, manyOrders);
  answersLikeOneTable(planOf(work), { ...best, offset: 1 }, manyOrders);
  const { limit, ...all } = best;
  answersLikeOneTable(planOf(work), { ...all, offset: 1 }, manyOrders);
  sendsAtMost(planOf(work), { ...best, columns: ["city", "customer"] }, manyOrders, 1);
  sendsAtMost(planOf(work), grouped(["customer"], take("count distinct")), manyOrders, 3);
  sendsAtMost(planOf(work), { ...best, limit: 0 }, manyOrders, 0);
}

export function answersAnyQueryOnGroups(work: Exercise): void {
  answersAnyQuery(planOf(work), "groups");
}
