import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { parseMarkdown } from "#engine/course/parse-markdown.ts";
import { projectRoot } from "#engine/course/paths.ts";
import { formatTraceText, parseTraceText } from "#engine/replay/trace-text.ts";
import type { TraceColumns } from "#lib/trace";
import { listDocuments } from "./snippets.ts";
import { renderTraceSnippet } from "./trace-snippets.ts";

const lines: TraceColumns[] = [
  { number: 3, ms: 10, who: "c1's app → c1", what: "Put value = 7", note: "" },
  { number: 4, ms: 20, who: "c1 → n1", what: "Put value = 7", note: "n1 writes x = 7, syncs" },
  { number: 5, ms: 20, who: "n1 ⇢ n2", what: "Store value = 7", note: "✗ lost by the network" },
  {
    number: 8,
    ms: 1200,
    who: "n1",
    what: "timer Retry",
    note: "n1 writes row/x = { key: x, version: 3, value: 7 }, row/y = { key: y, version: 3, value: 8 }",
  },
  { number: 9, ms: 1200, who: "n1", what: "✗ crashes", note: "" },
  {
    number: 12,
    ms: 1300,
    who: "",
    what: "✗ n1 acknowledged put x = 7 at 20 ms, and a get that c1 sent 5 s later was answered with nothing at all",
    note: "",
    isViolation: true,
  },
];

const excerpt = [...lines.slice(0, 3), undefined, ...lines.slice(3, 5), undefined, ...lines.slice(5)];

test("fits a trace to the page by moving notes and wrapping long lines", () => {
  expect(formatTraceText(excerpt)).toEqual([
    "  3     10 ms  c1's app → c1  Put value = 7",
    "  4     20 ms  c1 → n1        Put value = 7    n1 writes x = 7, syncs",
    "  5     20 ms  n1 ⇢ n2        Store value = 7  ✗ lost by the network",
    "     …",
    "  8   1200 ms  n1             timer Retry",
    "                              └ n1 writes row/x = { key: x, version: 3, value: 7 },",
    "                                row/y = { key: y, version: 3, value: 8 }",
    "  9   1200 ms  n1             ✗ crashes",
    "     …",
    " 12   1300 ms  ✗ n1 acknowledged put x = 7 at 20 ms, and a get that c1 sent 5 s later was",
    "                 answered with nothing at all",
  ]);
});

test("right-aligns line numbers in a long trace", () => {
  const [first, last] = [lines[4], lines[5]].map((line, i) => ({
    ...(line as TraceColumns),
    number: i ? 1234 : 9,
  }));
  const formatted = formatTraceText([first, last] as TraceColumns[]);
  expect(formatted[0]).toBe("   9   1200 ms  n1  ✗ crashes");
  expect(formatted[1]).toMatch(/^1234 {3}1300 ms {2}✗ n1 acknowledged/);
  expect(parseTraceText(formatted.join("\n"))).toEqual([first, last]);
});

test("parsing a formatted trace returns the original lines", () => {
  expect(parseTraceText(formatTraceText(excerpt).join("\n"))).toEqual(excerpt);
});

test("`show=` keeps the named fields, and rejects a field that no message has", async () => {
  const render = (info: string) => {
    const [fence] = parseMarkdown(`\`\`\`text ${info}\n\`\`\`\n`).fences;
    return renderTraceSnippet(fence as NonNullable<typeof fence>);
  };
  const run = "trace=01/twice seed=1 lines=3-4";
  expect(await render(`${run} show=amount,seats`)).toBe(
    "  3     30 ms  c1 → s1  Add amount = -2  s1 writes seats = 8, syncs\n" +
      "  4     30 ms  s1 ⇢ c1  Ok               ✗ lost by the network",
  );
  await expect(render(`${run} show=amont`)).rejects.toThrow('cannot show "amont"');
});

test("every trace in the documents survives a parse and format round trip", () => {
  const problems = listDocuments().flatMap((path) => {
    const { fences } = parseMarkdown(readFileSync(join(projectRoot, path), "utf8"));
    return fences
      .filter(({ attributes }) => attributes.has("trace"))
      .filter(({ text }) => formatTraceText(parseTraceText(text)).join("\n") !== text.trimEnd())
      .map(({ line }) => `${path}:${line} changes in a round trip`);
  });
  expect(problems).toEqual([]);
});
