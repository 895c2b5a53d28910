import { test } from "vitest";
import type { Exercise, IndexMessage } from "#protocol/06-cross-shard-queries";
import * as work from "#work/06-cross-shard-queries";
import { checkNode, fuzz } from "../../testkit/index.ts";
import { type IndexerFeatures, IndexerModel } from "./model/indexer.ts";
import { scenarios } from "./scenarios.ts";

const exercise: Exercise = work;

function checkIndexer(features: IndexerFeatures, runs: number, steps = 40): void {
  checkNode<IndexMessage>((random, node) => new IndexerModel(exercise, random, node, features), {
    runs,
    steps,
  });
}

const everything = { saves: true, finds: true, rivals: true, faults: true };

test("a Save indexes the new email and deletes the old entry (invariants 5 to 8)", () =>
  checkIndexer({ saves: true }, 12, 20));

test("a Find checks index entries against the rows (invariants 6 to 8)", () =>
  checkIndexer({ finds: true }, 10, 20));

test("two indexers can update one user concurrently (invariants 5 to 8)", () =>
  checkIndexer({ saves: true, finds: true, rivals: true }, 10));

test("a Save survives lost requests and replies to its earlier attempts (invariants 5 to 8)", () =>
  checkIndexer({ saves: true, rivals: true, faults: true }, 50));

test("a Find survives lost and duplicated messages while rows change (invariants 5 to 8)", () =>
  checkIndexer(everything, 50));

test("many users can share an email, and a Save outlasts many conflicts (invariants 5 to 8)", () =>
  checkIndexer({ ...everything, isLarge: true }, 2, 8));

test("Finds are correct under random faults (invariants 5, 6 and 8)", async () => {
  await fuzz(scenarios.index, work, { minCompleted: 25 });
});
