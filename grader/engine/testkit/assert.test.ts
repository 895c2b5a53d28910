import { expect, test } from "vitest";
import { violationOf } from "#lib/sim";
import { assertEqual } from "./assert.ts";

const compare = (actual: unknown, expected: unknown) => () =>
  assertEqual(actual, expected, violationOf("it works"), "The rows");

test("a comparison of long values says where they differ, and one of short values doesn't need to", () => {
  const rows = Array.from({ length: 6 }, (_, id) => ({ id, total: 10 }));
  expect(compare(rows.with(4, { id: 4, total: 11 }), rows)).toThrow(
    "The first difference is at [4].total: expected 10, got 11",
  );
  const text = "x".repeat(400);
  expect(compare(`${text}b`, `${text}a`)).toThrow(
    'The first difference is at offset 400: expected "a", got "b"',
  );
  const counts = Array.from({ length: 200 }, (_, i) => i);
  expect(compare(counts.with(150, 0), counts)).toThrow(
    /expected ….* 149, 150, .*…, got ….* 149, 0, .*…\. The first/,
  );
  expect(compare([1, 2], [1, 3])).toThrow(/got \[1, 2\]$/);
});
