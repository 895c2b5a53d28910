/* Runs that are so rare that grading the solution under a few seeds would seldom meet them. */

import { expect, test } from "vitest";
import { run } from "#lib/nemesis";
import * as solution from "#work/14-distributed-sql";
import { scenarios } from "../scenarios/index.ts";

test("a large transaction that is merely unlucky isn't called starved", () => {
  // Under this seed, it needs more than eight attempts.
  expect(run(scenarios.starved, solution, { seed: 7_128_000_002 }).failure?.message).toBeUndefined();
});
