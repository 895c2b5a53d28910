import { expect, test } from "vitest";
import { type BenchmarkResult, formatBenchmarkResult, SideBySideResult } from "./result.ts";

const label = { name: "sum", input: "three numbers", unit: "ms" };

test("a side-by-side result measures both implementations on the same data, and has a ratio", async () => {
  const result = await SideBySideResult.measure({
    ...label,
    data: [1, 2, 3],
    ours: 1,
    baseline: { name: "theirs", implementation: 3 },
    measure: (cost, data) => cost * data.length,
  });
  expect(JSON.parse(formatBenchmarkResult(result))).toEqual({
    ...label,
    value: 3,
    baseline: { name: "theirs", value: 9 },
    ratio: 0.3333,
  });
});

test("a reference figure never yields a ratio", () => {
  const result = { ...label, value: 3, reference: { value: 9, source: "a paper", input: "other numbers" } };
  expect(JSON.parse(formatBenchmarkResult(result))).toEqual(result);
  // @ts-expect-error A ratio can only come from `SideBySideResult.measure`.
  ({ ...label, value: 3, ratio: 0.3333 }) satisfies BenchmarkResult;
});
