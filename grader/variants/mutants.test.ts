import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, test } from "vitest";
import { type Mutant, readEquivalentMutants } from "./mutants.ts";

const mutant: Mutant = {
  file: "add.ts",
  line: 7,
  sourceLine: "return a < b;",
  before: "a < b",
  after: "a <= b",
  text: "",
};
const name = "`add.ts` in `return a < b;`: `a < b` → `a <= b`";

function parseEquivalents(text: string): ReadonlySet<string> {
  const root = mkdtempSync(join(tmpdir(), "mutations-"));
  try {
    mkdirSync(join(root, "grader", "suites", "90-counter"), { recursive: true });
    writeFileSync(join(root, "grader", "suites", "90-counter", "equivalent-mutants.md"), text);
    return readEquivalentMutants(root, "90-counter", [mutant]);
  } finally {
    rmSync(root, { recursive: true });
  }
}

test("a mutant is equivalent if it is listed below a justification", () => {
  expect([...parseEquivalents(`# Title\n\nThey are never equal.\n\n- ${name}\n`)]).toEqual([name]);
});

test("rejects a list without a justification and a stale entry, and reports their locations", () => {
  expect(() => parseEquivalents(`# Title\n\n- ${name}\n`)).toThrow(
    /equivalent-mutants\.md:3: Missing justification/,
  );
  expect(() => parseEquivalents(`# Title\n\nWhy.\n\n- ${name}\n- \`b\`\n`)).toThrow(
    /equivalent-mutants\.md:6: This mutant no longer exists/,
  );
});
