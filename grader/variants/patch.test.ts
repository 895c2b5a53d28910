import { expect, test } from "vitest";
import { diceSimilarity, suggestNames } from "../compiler/did-you-mean.ts";
import { applyPatch, parsePatches } from "./patch.ts";
import { formatSection, insertSection, pickExpectedMessage } from "./write-patch.ts";

const solution = `function add(a: number, b: number): number {
  return a + b;
}

function twice(a: number): number {
  return add(a, a);
}

function first(all: number[]): number | undefined {
  if (all.length === 0) return undefined;
  return all[0];
}
`;

const good = `# 90.1 Add: wrong answers

## off-by-one
> expected 4, got 5
\`\`\`diff add.ts
-  return a + b;
+  return a + b + 1;
\`\`\`
`;

/** The solution after the only edit of a section with these lines in its fence. */
function after(...lines: string[]): string {
  const text = ["## name", "> message", "```diff add.ts", ...lines, "```"].join("\n");
  return applyPatch(solution, parsePatches(text, "1-add.md")[0]!.edits[0]!, "solutions/add.ts");
}

function complaint(use: () => unknown): string {
  try {
    use();
  } catch (error) {
    return (error as Error).message;
  }
  return "";
}

test("a section has a name, a message, and edits", () => {
  const [mistake, ...others] = parsePatches(good, "1-add.md");
  expect(others).toEqual([]);
  expect(mistake).toMatchObject({ name: "off-by-one", at: "1-add.md:3", message: "expected 4, got 5" });
  expect(applyPatch(solution, mistake!.edits[0]!, "add.ts")).toBe(solution.replace("a + b", "a + b + 1"));
});

test("line ends do not matter, neither in an edit nor in a solution", () => {
  const dos = (text: string) => text.replaceAll("\n", "\r\n");
  const [mistake] = parsePatches(dos(good), "1-add.md");
  expect(applyPatch(dos(solution), mistake!.edits[0]!, "add.ts")).toBe(
    solution.replace("a + b", "a + b + 1"),
  );
});

test("an edit may have several places, and add to the end", () => {
  expect(after("-  return a + b;", "+  return sum(a, b);", "@@", "+const sum = Math.max;")).toBe(
    `${solution.replace("a + b", "sum(a, b)")}const sum = Math.max;\n`,
  );
});

test.each([
  [
    "## off-by-one",
    "## Off by one",
    ':3: "## Off by one" is no heading of a mistake: write "## small-letters',
  ],
  ["## off-by-one", "##off-by-one", ':3: "##off-by-one" is no heading'],
  ["## off-by-one", "### off-by-one", ':3: "### off-by-one" is no heading'],
  [
    "## off-by-one",
    "off-by-one",
    ':4: This line belongs to no mistake: write "## name-of-the-mistake" above it.',
  ],
  ["## off-by-one", "## off-by-one on other", ':3: "## off-by-one on other" is no heading'],
  ["> expected 4, got 5\n", "", ':3: off-by-one has no message: write "> a piece'],
  ["> expected 4, got 5", ">", ":3: off-by-one has no message"],
  ["> expected", "> twice\n> expected", ":5: off-by-one has a second message here"],
  ["diff add.ts", "ts", ':5: "```ts" does not say which file is changed'],
  ["+  return a + b + 1;", "+  return a + b;", ":6: This edit changes nothing"],
  ["-  return a + b;\n+  return a + b + 1;\n", "", ":5: This edit changes nothing"],
  ["-  return a + b;", "return a + b;", ':6: "return a + b;" is no line of an edit'],
  ["1;\n```\n", "1;\n", ":5: This fence is never closed"],
  ["1;\n```\n", "1;\n```\n```diff add.ts\n-}\n```\n", ":9: off-by-one has a second fence for add.ts"],
])("%j written as %j gets a sentence with its place", (right, typo, sentence) => {
  const text = good.replace(right, typo);
  expect(text).not.toBe(good);
  const said = complaint(() => parsePatches(text, "1-add.md"));
  expect(said).toContain(`1-add.md${sentence}`);
  expect(said.split("\n")).toHaveLength(1);
});

test("a file's faults are told together, and an open fence spoils only its own section", () => {
  const text = `${good.replace("1;\n```\n", "1;\n")}\n## second\n\n## third\n> message\n`;
  expect(complaint(() => parsePatches(text, "1-add.md")).match(/^1-add\.md:\d+/gm)).toEqual([
    "1-add.md:5",
    "1-add.md:9",
    "1-add.md:11",
  ]);
});

test.each([
  [
    ["-  return a + c;"],
    "1-add.md:4: solutions/add.ts has no line `return a + c;`. Is it now line 2, `return a + b;`?",
  ],
  [
    [" function add(a: number, b: number): number {", "-  return sum;"],
    "1-add.md:5: solutions/add.ts has no line `return sum;`.",
  ],
  [["-  while (true) yield* everything;"], "has no line `while (true) yield* everything;`."],
  [["-}"], "1-add.md:4: These lines stand in solutions/add.ts more than once, at 3, 7, 12"],
  [
    [" function first(all: number[]): number | undefined {", "-  return all[0];"],
    "1-add.md:4: solutions/add.ts has these lines, but not one right after the other: see 9, 11 there.",
  ],
  [
    ["-  return a + b;", "@@", "   return a + b;", "-}"],
    "This edit and another one change the same lines of solutions/add.ts",
  ],
])("%j has lost its place", (lines, sentence) => {
  expect(complaint(() => after(...lines))).toContain(sentence);
});

test("a section that is written reads as the change that it was made of", () => {
  const lines = solution.split("\n");
  const hunks = [
    { from: 2, to: 3, lines: ["  // Never reached.", "}"] },
    { from: 9, to: 10, lines: [] },
    { from: 10, to: 10, lines: ["  all.sort();"] },
  ];
  const text = formatSection("name", "message", [{ file: "add.ts", before: solution, hunks }]);
  expect(text).toBe(`## name
> message
\`\`\`diff add.ts
   return a + b;
-}
+  // Never reached.
+}
@@
-  if (all.length === 0) return undefined;
+  all.sort();
\`\`\`
`);
  for (const { from, to, lines: added } of hunks.toReversed()) lines.splice(from, to - from, ...added);
  expect(applyPatch(solution, parsePatches(text, "1-add.md")[0]!.edits[0]!, "add.ts")).toBe(lines.join("\n"));
});

test("sections stand in the order of their names", () => {
  const section = (name: string) => `## ${name}\n> message\n`;
  const file = insertSection(insertSection("# Title\n", "b", section("b")), "c", section("c"));
  expect(insertSection(file, "a", section("a"))).toBe(
    `# Title\n\n${["a", "b", "c"].map(section).join("\n")}`,
  );
});

test.each([
  [
    "The members are n1, n2. isQuorum: it should be false, but it is true",
    "isQuorum: it should be false, but it is true",
  ],
  ["2 + 2: expected 4, got 5 (exercises/90-counter/add.ts:2)", "2 + 2: expected 4, got 5"],
  [
    "a write is never lost (invariant 7)\nc1 was told that seats is 6.",
    "a write is never lost (invariant 7)",
  ],
  [
    "Nobody has voted for it in term 8: it should not lead, and it tells its application BecameLeader of term 8",
    "it should not lead, and it tells its application",
  ],
])("of %j the telling piece is kept", (message, piece) => {
  expect(pickExpectedMessage(message)).toBe(piece);
  expect(message).toContain(piece);
});

test("names and lines are compared by what they have in common", () => {
  expect(diceSimilarity("abc", "abc")).toBe(1);
  expect(diceSimilarity("abc", "xyz")).toBe(0);
  expect(suggestNames("half-is-majority", ["no-wrap", "half-is-a-majority"])).toEqual(["half-is-a-majority"]);
});
