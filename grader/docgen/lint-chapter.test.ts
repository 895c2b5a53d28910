import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { listChapters, loadRubric, readPristineStubs } from "../course/chapters.ts";
import { projectRoot } from "../course/paths.ts";
import type { Rubric } from "../course/rubric.ts";
import { findBrokenLinks, lintChapterLayout, lintChapterStructure } from "./lint-chapter.ts";
import { lintPhrase, lintProse } from "./lint-prose.ts";
import { listDocuments } from "./snippets.ts";

test.each(listChapters(projectRoot))(
  "the text of %s has what a chapter has, in the order of its rubric",
  async (slug) => {
    const path = `chapters/${slug}.md`;
    const text = readFileSync(join(projectRoot, path), "utf8");
    expect(lintChapterStructure(path, text, await loadRubric(projectRoot, slug))).toEqual([]);
  },
);

test.each(listChapters(projectRoot))("README's map of the chapters has %s under its title", async (slug) => {
  const { title } = await loadRubric(projectRoot, slug);
  const readme = readFileSync(join(projectRoot, "README.md"), "utf8");
  expect(readme).toContain(`| ${slug.slice(0, 2)} | [${title}](chapters/${slug}.md) |`);
});

test.each(listDocuments())("every link of %s that stays in the project leads somewhere", (path) => {
  expect(findBrokenLinks(projectRoot, path, readFileSync(join(projectRoot, path), "utf8"))).toEqual([]);
});

test.each(listDocuments())("%s names who acts, and writes each word in one way", (path) => {
  expect(lintProse(path, readFileSync(join(projectRoot, path), "utf8"))).toEqual([]);
});

test.each(listChapters(projectRoot))("the titles, hints and stubs of %s name who acts", async (slug) => {
  const { parts } = await loadRubric(projectRoot, slug);
  const phrases = parts.flatMap(({ tests, hints }) => [...tests, ...hints]);
  const lines = Object.values(readPristineStubs(projectRoot, slug)).flatMap((text) => text.split("\n"));
  expect([...phrases, ...lines].flatMap(lintPhrase)).toEqual([]);
});

test.each(listDocuments().filter((path) => path.startsWith("chapters/")))(
  "%s fits a page, and links its terms to the glossary",
  (path) => {
    expect(lintChapterLayout(path, readFileSync(join(projectRoot, path), "utf8"))).toEqual([]);
  },
);

const hints = ["Why?", "See there.", "Do so."] as const;
const rubric: Rubric = {
  chapter: "90-counter",
  title: "Counter",
  parts: [
    { part: "90.1", title: "Add", points: 3, file: "add.ts", tests: ["it adds (invariant 2)"], hints },
    { part: "90.2", title: "Count", points: 5, file: "count.ts", tests: ["it counts"], hints, stretch: true },
  ],
};
const good = [
  "# 90 Counter",
  "word ".repeat(1500),
  "## Invariants",
  "1. One.\n2. Two.",
  "## 90.1 Add",
  "`exercises/90-counter/add.ts`, 3 points.",
  "## 90.2 Count",
  "`exercises/90-counter/count.ts`, stretch, 5 points.",
].join("\n\n");

test("a text that has everything gets no complaint", () => {
  expect(lintChapterStructure("x.md", good, rubric)).toEqual([]);
});

test.each([
  ["# 90 Counter", "# Counter", 'x.md:1 has the title "Counter": it should be "90 Counter"'],
  [
    "## 90.2 Count",
    "## 90.2 Counting",
    '"90.2 Counting", and the parts of the rubric are "90.1 Add", "90.2 Count"',
  ],
  ["3 points", "3 marks", 'x.md:10 begins without "3 points"'],
  ["count.ts`, stretch", "count.ts`, more", 'x.md:14 begins without "stretch"'],
  ["\n2. Two.", "", "lists 1 invariants, and the rubric speaks of invariant 2"],
  ["word ".repeat(700), "", "words, and a chapter has 1,500 at least"],
])("a fault of a text is told (%#)", (from, to, complaint) => {
  expect(lintChapterStructure("x.md", good.replace(from, to), rubric).join("\n")).toContain(complaint);
});

test("a link that leads nowhere is a complaint", () => {
  const text =
    "# A b\n\n[1](#a-b) [2](#c) [3](lib/sim/node.ts) [4](lib/sim/nod.ts) [5](https://example.org)\n";
  expect(findBrokenLinks(projectRoot, "x.md", text)).toEqual([
    "x.md:3 links to #c, and x.md has no such heading",
    "x.md:3 links to lib/sim/nod.ts, and there is no lib/sim/nod.ts",
  ]);
});

test("a line that runs off the page is a complaint, and so is a term without its entry", () => {
  const text = [
    "**Once.** The **quorum** counts **W** nodes,",
    "each a [**replica**](glossary.md#replica), in a [**term**](glossary.md).",
    "```text",
    "─".repeat(96),
    "─".repeat(97),
    "```",
  ].join("\n");
  expect(lintChapterLayout("x.md", text)).toEqual([
    "x.md:5 is wider than 96 columns",
    'x.md:1 has "quorum" in bold: link the term to its entry in the glossary, as in [**quorum**](glossary.md#quorum)',
    'x.md:1 has "term" in bold: link the term to its entry in the glossary, as in [**quorum**](glossary.md#quorum)',
  ]);
});

test("a statement that begins with Who is a complaint, and so are two spellings and too many hidden actors", () => {
  const text = "Who waits, gains. Who waits?\n\nA time-out is `for ever`: `nobody` answers.\n";
  expect(lintProse("x.md", text)).toEqual([
    'x.md:1 begins a statement with "Who": name the actor in "Who waits, gains."',
    'x.md:3 says "for ever": write forever',
    'x.md:3 says "time-out": write timeout',
  ]);
  expect(lintPhrase("whoever waits is asked")).toEqual([
    '"whoever waits is asked" says "whoever": name the server, the client or the reader',
  ]);
  expect(lintProse("x.md", "Nobody knows whoever it was.\n")).toEqual([
    'x.md:1 says "Nobody": name the server, the client or the reader',
    'x.md:1 says "whoever": name the server, the client or the reader',
  ]);
});
