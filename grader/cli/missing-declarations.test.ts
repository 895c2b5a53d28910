import { expect, test } from "vitest";
import { exercisePath, suitePath } from "#engine/course/paths.ts";
import type { PartRubric } from "#engine/course/rubric.ts";
import { formatStubFile } from "#engine/course/stub-file.ts";
import { withTempFolder } from "#engine/course/temp-folder.ts";
import { writeFileAtomic } from "#support/files.ts";
import { createTestFolder, writeFiles } from "#support/test-folder.ts";
import { revealNextHint } from "./commands/hint.ts";
import { describeMissingDeclarations } from "./missing-declarations.ts";

const stub = "export class Adder {\n  add() {}\n  #carry() {}\n  #borrow() {}\n}\n";
const stepHints = { 1: { anomalies: [], question: "In `add`, call `#carry` with the `sum`.", recipe: "" } };
const part = { part: "90.1", title: "Add", points: 1, file: "add.ts", tests: [], stepHints };

test("a hint says what to do if it names a helper that only the stub has", () =>
  withTempFolder(async (root) => {
    const readHint = async (text: string, onlyRepeats: boolean) => {
      writeFileAtomic(exercisePath(root, "90-counter", "add.ts"), text);
      return (await revealNextHint(root, part, onlyRepeats)).join(" ").replace(/\s+/g, " ");
    };
    writeFileAtomic(suitePath(root, "90-counter", "stubs.json"), formatStubFile({ "add.ts": stub }));
    expect(await readHint(stub, false)).not.toContain("stub");
    expect(await readHint("export class Adder { add() {} }", true)).toMatch(
      /stub has \S*#carry\S*, but your add\.ts doesn't.*npm run reset 90-counter\/add\.ts/,
    );
  }));

test.each([
  ["// Call route here.", 1],
  ['const label = "route";', 1],
  ["route();", 1],
  ["const route = () => 1;", 0],
  ['import { route } from "./helpers.ts";', 0],
  ["class Router { route() { if (", 0],
])("a file with %j gets %i notes about the stub's function", (text, count) => {
  const root = writeFiles(createTestFolder(), {
    "grader/suites/90-router/stubs.json": JSON.stringify({ "router.ts": ["function route() {}"] }),
    "exercises/90-router/router.ts": text,
  });
  const rubric = { part: "90.1", file: "router.ts" } as PartRubric;
  expect(describeMissingDeclarations(root, rubric, "Call `route`.")).toHaveLength(count);
});
