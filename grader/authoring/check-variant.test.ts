import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { Grader } from "#engine/runner/grader.ts";
import { listVariants } from "#engine/variants/variants.ts";
import { checkVariant } from "./check-variant.ts";

const root = join(import.meta.dirname, "../engine/runner/fixture");
let grader: Grader;

beforeAll(async () => {
  grader = await Grader.open({ root });
});
afterAll(() => grader.close());

test("checkVariant reports the first failure, and whether it was the expected one", async () => {
  const variants = listVariants(root, "90-counter");
  expect(variants.map(({ kind, name }) => `${kind}/${name}`)).toEqual([
    "wrong/harmless",
    "wrong/off-by-one",
    "right/by-hand",
  ]);
  const results = [];
  for (const variant of variants) results.push(await checkVariant(grader, variant, 1));
  expect(
    results.map(({ isAsExpected, problem: complaint, failedTest: lostTest }) => [
      isAsExpected,
      complaint,
      lostTest,
    ]),
  ).toEqual([
    [false, "expected part 90.1 to fail, but it passed", ""],
    [true, "", "two and two are four"],
    [true, "", ""],
  ]);
  expect(results[1]?.message).toContain("2 + 2: expected 4, got 5");
});
