import type { Query, Row } from "#lib/query";
import type { Exercise } from "#protocol/06-cross-shard-queries";
import { answersAnyQuery, answersLikeOneTable, manyOrders, type Plan, sendsAtMost } from "./gather-checks.ts";

const planOf = ({ partOfRows, gatherRows }: Exercise): Plan => ({ partOf: partOfRows, gather: gatherRows });

/** One row on s0, two on s1, two on s2 and one on s3. */
const rows: readonly Row[] = [
  { id: 1, customer: "leo", amount: 30 },
  { id: 2, customer: "ann", amount: 10 },
  { id: 3, customer: "anna", amount: 40 },
  { id: 4, customer: "bob", amount: 20 },
  { id: 5, customer: "bob", amount: 9 },
  { id: 6, customer: "kim", amount: null },
];
const byAmount: Query = { from: "orders", columns: ["id", "amount"], orderBy: [{ column: "amount" }] };

export function keepsTheOrder(work: Exercise): void {
  answersLikeOneTable(planOf(work), byAmount, rows);
  answersLikeOneTable(planOf(work), { ...byAmount, orderBy: [{ column: "amount", descending: true }] }, rows);
}

/** Also if the order is by a column that the reader doesn't want to see. */
export function ordersByOtherColumns(work: Exercise): void {
  answersLikeOneTable(planOf(work), { ...byAmount, columns: ["id"] }, rows);
  answersLikeOneTable(planOf(work), { ...byAmount, columns: ["customer"], limit: 3 }, rows);
}

export function findsTheRightPage(work: Exercise): void {
  for (const offset of [0, 1, 2, 5, 6]) {
    answersLikeOneTable(planOf(work), { ...byAmount, limit: 2, offset }, rows);
  }
  // All rows are on one shard, so the second page is, too.
  const own = [7, 5, 8, 6].map((amount, id) => ({ id, customer: "bob", amount }));
  answersLikeOneTable(planOf(work), { ...byAmount, limit: 2, offset: 2 }, own);
  answersLikeOneTable(planOf(work), { ...byAmount, offset: 2 }, rows);
  answersLikeOneTable(planOf(work), { ...byAmount, limit: 0 }, rows);
}

export function sendsNoMoreThanNeeded(work: Exercise): void {
  const query: Query = { ...byAmount, orderBy: [{ column: "amount" }, { column: "id" }] };
  sendsAtMost(planOf(work), { ...query, limit: 3 }, manyOrders, 3);
  sendsAtMost(planOf(work), { ...query, limit: 0 }, manyOrders, 0);
  sendsAtMost(planOf(work), { ...query, limit: 10, offset: 20 }, manyOrders, 30);
  const some: Query = { ...query, where: [{ column: "amount", is: "<", to: 2 }] };
  sendsAtMost(planOf(work), some, manyOrders, 2);
}

export function answersAnyQueryOnRows(work: Exercise): void {
  answersAnyQuery(planOf(work), "rows");
}
