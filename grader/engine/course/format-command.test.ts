import { expect, test } from "vitest";
import { formatCommand } from "./format-command.ts";

test.each([
  [["05"], "npm run grade 05"],
  [["--watch", "05", "--seed=3"], "npm run grade 05 -- --watch --seed=3"],
  [["my file.ts", "--against=C:/My Code (1)"], 'npm run grade "my file.ts" -- --against="C:/My Code (1)"'],
  [["--chapters=01,05"], 'npm run grade -- --chapters="01,05"'],
  [["--json=a.json"], 'npm run grade "--" --json=a.json'],
])("%j", (args, expected) => {
  expect(formatCommand("grade", args)).toBe(expected);
});
