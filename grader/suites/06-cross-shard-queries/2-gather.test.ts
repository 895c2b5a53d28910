import { test } from "vitest";
import type { Exercise } from "#protocol/06-cross-shard-queries";
import * as work from "#work/06-cross-shard-queries";
import { fuzz } from "../../testkit/index.ts";
import { scenarios } from "./scenarios.ts";
import * as router from "./unit/2-router.ts";
import * as rows from "./unit/2-rows.ts";

const exercise: Exercise = work;

test("the rows of several shards come in one order (invariant 2)", () => rows.keepsTheOrder(exercise));

test("an answer can be ordered by a column that it doesn't have (invariant 2)", () =>
  rows.ordersByOtherColumns(exercise));

test("a page has the rows that belong to it (invariant 2)", () => rows.findsTheRightPage(exercise));

test("a shard sends no more rows than the page may need (invariant 3)", () =>
  rows.sendsNoMoreThanNeeded(exercise));

test("any query on rows has the answer of a single table (invariant 2)", () =>
  rows.answersAnyQueryOnRows(exercise));

test("a router answers when each shard has replied (invariants 2 and 4)", () =>
  router.waitsForEachShard(exercise));

test("each reply belongs to one query (invariant 2)", () => router.tellsQueriesApart(exercise));

test("a silent shard is asked again (invariant 4)", () => router.asksAgain(exercise));

test("if a shard stays silent, the query fails in time (invariants 2 and 4)", () =>
  router.failsAsAWhole(exercise));

test("answers are whole, whatever goes wrong (invariants 2 and 4)", async () => {
  await fuzz(scenarios.scatter, work, { minCompleted: 15 });
});
