import { expect, test } from "vitest";
import { extractCode } from "./extract-code.ts";
import { parseMarkdown } from "./markdown.ts";
import { regenerateSnippets, updateSnippets } from "./snippets.ts";
import { renderTraceSvg } from "./trace-svg.ts";

test("every quotation in the documents is what it quotes (npm run generate snippets makes them anew)", async () => {
  const requoted = await regenerateSnippets();
  expect(requoted.flatMap(({ differences, errors: faults }) => [...faults, ...differences])).toEqual([]);
});

const source = `import { a } from "./a.ts";

/** What it is. */
export interface Ping {
  readonly type: "Ping";
}

export function pong(): void {
  // #region half
  const x = 1;
  // #endregion
}
`;

test("a name stands for the exported declaration with its comment", () => {
  expect(extractCode(source, "Ping")).toBe(
    '/** What it is. */\nexport interface Ping {\n  readonly type: "Ping";\n}',
  );
  expect(extractCode(source, "half,Ping").startsWith("const x = 1;\n\n/** What")).toBe(true);
  expect(() => extractCode(source, "a")).toThrow("there is no exported a");
});

const noGrader = () => Promise.reject(new Error("nothing to grade here"));

test("a fence in a list keeps its margin, and what is before and after it stays", async () => {
  const quote = "ts quote=lib/exercise/todo.ts#clearReachedTodos";
  const before = `1. first\n\n   \`\`\`${quote}\n   old\n   \`\`\`\n\nafter\n`;
  const { text, differences } = await updateSnippets("x.md", before, noGrader);
  expect(differences).toEqual(["x.md:3 is not what lib/exercise/todo.ts#clearReachedTodos says now"]);
  expect(text).toBe(
    `1. first\n\n   \`\`\`${quote}\n   export function clearReachedTodos(): void {\n     reached.clear();\n   }\n   \`\`\`\n\nafter\n`,
  );
  expect((await updateSnippets("x.md", text, noGrader)).differences).toEqual([]);
});

test.each([
  ["ts quote=solutions/05-partitioning/ring.ts#createRing", "solutions and suites are not shown"],
  ["ts quote=lib/../grader/cli.ts#main", "solutions and suites are not shown"],
  ["ts quote=lib/sim/nowhere.ts#Node", "there is no lib/sim/nowhere.ts"],
  ["ts quote=lib/sim/node.ts", "say what of lib/sim/node.ts"],
  ["text trace=05/nowhere seed=1", "there is no scenario 05/nowhere"],
  ["text figure=nowhere", "grader/x/figures.ts makes no figure nowhere"],
  ["text trace=01/retry seed=1 work=grader/suites/01-first-node/wrong/nobody", "write solutions, or"],
])("%s is refused with a sentence", async (info, sentence) => {
  const { errors: faults, text } = await updateSnippets("x.md", `\`\`\`${info}\nold\n\`\`\`\n`, noGrader);
  expect(faults.join()).toContain(sentence);
  expect(text).toContain("old");
});

test("a run is drawn with a lane for each machine, and a lost message has a cross", () => {
  const drawing = renderTraceSvg(
    "  1  0 ms  c1 ⇢ s1  Add by = <2>  ✗ lost by the network\n     …\n  7  9 ms  ✗ the count is wrong\n",
  );
  expect(drawing.match(/class="head"[^>]*>[^<]*/g)?.map((head) => head.split(">")[1])).toEqual(["c1", "s1"]);
  expect(drawing.match(/class="cross"/g)).toHaveLength(1);
  expect(drawing).toContain('<tspan class="value">&#60;2&#62;</tspan>');
  expect(drawing).toContain('<rect class="falls"');
});

test("Markdown is read as its readers see it", () => {
  const text =
    "# One\n\nsee [it](a.md#b) and\nmore\n\n```text trace=05/move seed=4 past\nnot words\n```\n\n## Two\n";
  const { fences, headings, links, wordCount } = parseMarkdown(text);
  expect(headings.map(({ level, text, line, blocks }) => [level, text, line, ...blocks])).toEqual([
    [1, "One", 1, "see it and more"],
    [2, "Two", 10],
  ]);
  expect(links).toEqual([{ href: "a.md#b", line: 3 }]);
  expect(fences[0]?.attributes).toEqual(
    new Map([
      ["trace", "05/move"],
      ["seed", "4"],
      ["past", ""],
    ]),
  );
  expect(wordCount).toBe(6);
});
