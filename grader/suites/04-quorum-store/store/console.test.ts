import { expect, test } from "vitest";
import { checkQuorumReads } from "./console.ts";

const put = (value: string, from: number, to?: number) => ({
  client: "c1",
  input: { type: "put", key: "x", value },
  from,
  ...(to && { to }),
});
const get = (answer: string | null, from: number) => ({
  client: "c2",
  input: { type: "get", key: "x" },
  from,
  to: from + 1,
  answer,
});

test.each([
  ["a new value and then the old one, during a write", [put("b", 3, 20), get("b", 5), get("a", 8)], true],
  ["either of two overlapping writes", [put("b", 3, 6), put("c", 4, 7), get("b", 9)], true],
  ["a write that timed out long ago", [put("b", 3), put("c", 5, 6), get("b", 9)], true],
  ["an overwritten value", [put("b", 3, 4), get("a", 5)], false],
  ["nothing after an acknowledged write", [get(null, 5)], false],
  ["a value that is written only later", [get("b", 3), put("b", 8, 9)], false],
])("a quorum store without write-back reads %s", (_, operations, isValid) => {
  expect(checkQuorumReads([put("a", 1, 2), ...operations]).isValid).toBe(isValid);
});
