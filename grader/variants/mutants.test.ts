import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, test } from "vitest";
import { type Mutant, readEquivalentMutants } from "./mutants.ts";

const mutation: Mutant = {
  file: "add.ts",
  line: 7,
  sourceLine: "return a < b;",
  before: "a < b",
  after: "a <= b",
  text: "",
};
const name = "`add.ts` in `return a < b;`: `a < b` → `a <= b`";

function harmlessIn(text: string): ReadonlySet<string> {
  const root = mkdtempSync(join(tmpdir(), "mutations-"));
  try {
    mkdirSync(join(root, "grader", "suites", "90-counter"), { recursive: true });
    writeFileSync(join(root, "grader", "suites", "90-counter", "equivalent-mutants.md"), text);
    return readEquivalentMutants(root, "90-counter", [mutation]);
  } finally {
    rmSync(root, { recursive: true });
  }
}

test("a change is harmless if its line stands below a reason", () => {
  expect([...harmlessIn(`# Title\n\nThey are never equal.\n\n- ${name}\n`)]).toEqual([name]);
});

test("a list without a reason, and a line whose change is gone, are refused with their places", () => {
  expect(() => harmlessIn(`# Title\n\n- ${name}\n`)).toThrow(/harmless\.md:3: Write above the list why/);
  expect(() => harmlessIn(`# Title\n\nWhy.\n\n- ${name}\n- \`b\`\n`)).toThrow(
    /harmless\.md:6: The solution has no such change any more/,
  );
});
