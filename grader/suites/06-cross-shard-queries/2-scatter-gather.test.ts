import { test } from "vitest";
import type { Exercise, RouterMessage } from "#protocol/06-cross-shard-queries";
import * as work from "#work/06-cross-shard-queries";
import { checkNode, checkProperty, fuzz } from "../../testkit/index.ts";
import { drawQuery, drawTable, type QueryFeatures } from "./model/queries.ts";
import { assertCorrectResult, assertPushedDown } from "./model/results.ts";
import { RouterModel } from "./model/router.ts";
import { scenarios } from "./scenarios.ts";

const exercise: Exercise = work;

function checkResults(features: QueryFeatures, runs: number): void {
  checkProperty(
    (random) => {
      const data = drawTable(random, 0, 24);
      assertCorrectResult(exercise, random, data, drawQuery(random, data, features));
    },
    { runs },
  );
}

test("rows from several shards are merged in sort order (invariant 2)", () => checkResults({}, 60));

test("LIMIT and OFFSET select the right page (invariant 2)", () => checkResults({ maxPage: 6 }, 200));

test("a page without ORDER BY has the right number of matching rows (invariant 2)", () =>
  checkResults({ maxPage: 6, isUnordered: true }, 60));

test("a shard ships no more rows than the page could need (invariant 3)", () =>
  checkProperty((random) => {
    const data = drawTable(random, 0, 24);
    assertPushedDown(exercise, data, drawQuery(random, data, { maxPage: 4 }));
  }));

test("deep pages of a large table are correct (invariants 2 and 3)", () =>
  checkProperty(
    (random) => {
      const data = drawTable(random, 1_100, 1_600);
      const depth = random.between(1_001, data.rows.length - 50);
      for (const page of [{}, { limit: depth }, { limit: random.between(1, 50), offset: depth }]) {
        const query = { ...drawQuery(random, data, {}), ...page, where: [] };
        assertCorrectResult(exercise, random, data, query);
        assertPushedDown(exercise, data, query);
      }
    },
    { runs: 1 },
  ));

test("the router replies once every shard has replied (invariants 2 and 4)", () =>
  checkNode<RouterMessage>((random, node) => new RouterModel(exercise, random, node, { maxPage: 4 }), {
    runs: 10,
    steps: 25,
  }));

test("the router retries silent shards, and fails a query at its deadline (invariants 2 and 4)", () =>
  checkNode<RouterMessage>(
    (random, node) => new RouterModel(exercise, random, node, { maxPage: 4, faults: true }),
    { runs: 70 },
  ));

test("results are never partial under random faults (invariants 2 and 4)", async () => {
  await fuzz(scenarios.scatter, work, { minCompleted: 15 });
});
