import { expect, test } from "vitest";
import { suitePath } from "#engine/course/paths.ts";
import { withTempFolder } from "#engine/course/temp-folder.ts";
import { writeFileAtomic } from "#support/files.ts";
import {
  assertNoLeaks,
  assertNoLeaksInBook,
  assertNoLeaksInHints,
  classifySuiteFile,
  findLeaksInHistory,
  findRewrappedLines,
  listNoteSentences,
  SecretLines,
} from "./leak-scan.ts";

test("finds a secret line on its own, inside another line and in UTF-16, unless it is also public", () => {
  const line = "const median = keys[Math.floor(keys.length / 2)];";
  const publicLine = "export function resetStepBudget(): void {";
  const secrets = new SecretLines(
    new Map([
      [line, "solutions/a.ts"],
      [publicLine, "solutions/b.ts"],
    ]),
    [`  ${publicLine}\n`],
  );
  expect(secrets.origins.size).toBe(1);
  const scan = (content: Buffer) => () => assertNoLeaks(new Map([["chapters/a.md", content]]), secrets);
  for (const text of [line, `> \`${line}\``, `\n\n    ${line}\n`])
    expect(scan(Buffer.from(text))).toThrow("would leak a line of solutions/a.ts in chapters/a.md");
  expect(scan(Buffer.from(line, "utf16le"))).toThrow("solutions/a.ts");
  expect(scan(Buffer.concat([Buffer.from("\0"), Buffer.from(line, "utf16le")]))).toThrow("solutions/a.ts");
  expect(scan(Buffer.from(`${publicLine}\n${line.slice(1)}`))).not.toThrow();
});

test("an unrecognized file in a suite folder is treated as part of the solution", () => {
  expect(classifySuiteFile("notes.md")).toBe("solution");
});

test("solution notes are scanned by sentence, without headings, list markers or short sentences", () => {
  const first = "The controller decides, because it performs the cutover.";
  const second = "A delayed message finds a higher version, and is ignored.";
  const notes = `# 05 A title that is long enough to be mistaken for a secret\n\n- ${first} It syncs.\n1. ${second}\n`;
  expect(listNoteSentences(notes)).toEqual([first, second]);
});

test("a line that the stubs contain in another layout is no secret", () => {
  const stub =
    "/**\n * Returns the shard that owns\n * a key, or throws.\n */\nfunction findOwner(\n  ring: Ring,\n  key: string,\n): Shard {";
  const wrapped = [
    "/** Returns the shard that owns a key, or throws. */",
    "function findOwner(ring: Ring, key: string): Shard {",
  ];
  const own = "function findOwner(ring: Ring, hash: number): Shard {";
  expect(findRewrappedLines([...wrapped, own], [stub])).toEqual(wrapped);
});

const stepLine = 'ctx.send(from, { type: "Sum", value: a + b });';
const hint = "What happens to the carry after the last digit?";
const stepSecrets = new SecretLines(
  new Map([
    [stepLine, "grader/suites/90-counter/steps/1-add.md"],
    [hint, "grader/suites/90-counter/hints.md"],
  ]),
);

test("a book may have the hints, but not a step's code, even in JSON", () => {
  const scan = (text: string) => () =>
    assertNoLeaksInBook(new Map([["a.json", Buffer.from(JSON.stringify(text))]]), stepSecrets);
  expect(scan(hint)).not.toThrow();
  expect(scan(stepLine)).toThrow("steps/1-add.md in the book's a.json");
});

test("a hint must not quote a step's code, even across lines", () =>
  withTempFolder(async (root) => {
    const scan = (text: string) => () => {
      writeFileAtomic(suitePath(root, "90-counter", "hints.md"), text);
      assertNoLeaksInHints(root, ["90-counter"], stepSecrets);
    };
    expect(scan(hint)).not.toThrow();
    expect(scan(stepLine.replace(" ", "\n"))).toThrow("steps/1-add.md in grader/suites/90-counter/hints.md");
  }));

const oldLine = "const sample = describeSample(key);";
const solutionFile = "solutions/01-a/a.ts";
const suiteFile = "grader/suites/01-a/model/a.ts";
const fenceLine = (info: string) => `\`\`\`${info}\n${oldLine}\n\`\`\`\n`;

test.each([
  ["a solution in a listing", 1, solutionFile, "chapters/01-a.md", fenceLine("ts")],
  ["a line of the library", 0, solutionFile, "lib/sim/a.ts", oldLine],
  ["the grader's boilerplate", 0, suiteFile, "grader/cluster/a.ts", oldLine],
  ["a solution in the grader", 1, solutionFile, "grader/cluster/a.ts", oldLine],
  ["a step in the grader", 1, "grader/suites/01-a/steps/1-a.md", "grader/cluster/a.ts", oldLine],
  ["an unsealed suite", 1, suiteFile, suiteFile, oldLine],
  ["a suite in a chapter", 1, suiteFile, "chapters/01-a.md", oldLine],
  ["text that is now a hint", 0, "grader/suites/01-a/hints.md", "chapters/01-a.md", oldLine],
])("an earlier handout with %s has %i leaks", (_, count, origin, path, text) => {
  const objects = new Map([[`1f2e ${path}`, Buffer.from(text)]]);
  expect(findLeaksInHistory(objects, new SecretLines(new Map([[oldLine, origin]])))).toHaveLength(count);
});

test("an earlier handout may share an import with a solution", () => {
  const line = 'import type { Alpha, Beta } from "#lib/sim";';
  const objects = new Map([["1f2e grader/cluster/a.ts", Buffer.from(line)]]);
  expect(findLeaksInHistory(objects, new SecretLines(new Map([[line, solutionFile]])))).toEqual([]);
});
