/* Runs that are so rare that grading the solution under a few seeds would seldom meet them. */

import { expect, test } from "vitest";
import { run } from "#lib/nemesis";
import * as solution from "#work/19-your-database";
import { scenarios } from "../scenarios/index.ts";

test("clients find a leader that is elected after the script has stopped waiting for it", () => {
  // Under this seed, the isolated leader's followers split their votes twice.
  const scenario = { ...scenarios.shardWindow, healMs: 10_000 };
  expect(run(scenario, solution, { seed: 5_067_768_102_718_511 }).failure?.message).toBeUndefined();
});
