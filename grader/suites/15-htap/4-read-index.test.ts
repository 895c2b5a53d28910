import { test } from "vitest";
import type { Exercise, ReaderMessage } from "#protocol/15-htap";
import * as work from "#work/15-htap";
import { checkNode, fuzz } from "../../testkit/index.ts";
import { type ReaderFeatures, ReaderModel } from "./model/reader.ts";
import { scenarios } from "./scenarios.ts";

const exercise: Exercise = work;

function checkReader(features: ReaderFeatures, runs: number, steps = 40): void {
  checkNode<ReaderMessage>((random, node) => new ReaderModel(exercise, random, node, features), {
    runs,
    steps,
  });
}

test("a query for the row store needs no ReadIndex (invariants 4 and 7)", () =>
  checkReader({ engines: ["rows"] }, 10));

test("a query for a column store gets a read index of its own (invariants 4, 6 and 7)", () =>
  checkReader({ engines: ["columns"] }, 40, 50));

test("each query gets exactly one result, despite late replies and crashes (invariants 4, 6 and 7)", () =>
  checkReader({ engines: ["columns", "rows"], crashes: true }, 40, 50));

test("the reader keeps retrying through a long outage (invariant 7)", () =>
  checkReader({ engines: ["columns", "rows"], longOutage: true }, 1));

test("reads from either engine are never stale, despite crashes and network faults (invariants 4 to 7)", async () => {
  await fuzz(scenarios.fresh, work, { minCompleted: 18 });
});
