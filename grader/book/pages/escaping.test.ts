import { createHash } from "node:crypto";
import { expect, test } from "vitest";
import { readPathDefinition } from "#engine/course/chapters.ts";
import { projectRoot } from "#engine/course/paths.ts";
import type { CourseChapter } from "./course.ts";
import { renderCover } from "./cover.tsx";
import { renderLectureList } from "./lecture-list.tsx";
import { createParser } from "./markdown.tsx";
import { renderChapterPage } from "./page.tsx";

const mark = (field: string) => `${field} Map<K, V> & "x"`;

/** Expects a page to show exactly these marked fields, and each to be escaped once wherever it appears. */
function expectEscaped(html: string, fields: readonly string[]): void {
  expect(html.match(/\w+ Map</g)).toBeNull();
  // Unlike Preact, markdown-it escapes ">" and curls quotes.
  const normalized = html
    .replace(/<script.*?<\/script>/gs, "")
    .replaceAll("&gt;", ">")
    .replace(/[“”]/g, "&quot;");
  const expected = fields.map((field) => `${field} Map&lt;K, V> &amp; &quot;x&quot;`);
  expect(new Set(normalized.match(/\w+ Map.*?x(&quot;)?/g))).toEqual(new Set(expected));
}

const chapter: CourseChapter = {
  name: "01-sample",
  title: mark("title"),
  manifest: { summary: mark("summary"), section: mark("section"), invitation: mark("invitation") },
  hasQuiz: true,
  parts: [
    { part: "01.1", title: mark("part"), file: mark("file"), anchor: "011", points: 1, isStretch: false },
  ],
  path: {
    ...readPathDefinition(projectRoot)!,
    deadlines: [{ parts: ["01.1"], due: "2027-02-01", text: mark("deadline") }],
  },
};
const course = [chapter, { name: "guide", title: mark("guide"), manifest: {}, hasQuiz: false, parts: [] }];
const contentsFields = ["title", "section", "guide"];

test("the cover shows authors' text literally", () => {
  expectEscaped(renderCover(course, "", ""), [...contentsFields, "summary", "part", "invitation"]);
});

test("a chapter shows authors' text literally", () => {
  const blocks = {
    heading: `# 01 ${mark("heading")}`,
    subtitle: mark("subtitle"),
    part: `## 01.1 ${mark("part")}`,
    step: `### Step 1: ${mark("step")}`,
    definition: "A [**log**](glossary.md#log).",
    cell: `~~~text figure=sizes\nName  Size\n${mark("cell")}  1\n~~~`,
    output: `~~~text\n${mark("output")}\n~~~`,
    command: `    ${mark("command")}`,
    puzzle: `## Puzzle: ${mark("puzzle")}`,
    caption: `~~~text live=01/sample\n${mark("caption")}\n~~~`,
  };
  const parse = createParser([{ name: mark("term"), id: "log", definition: mark("definition") }]);
  const html = renderChapterPage(chapter, parse(Object.values(blocks).join("\n\n")), course);
  expectEscaped(html, [...contentsFields, ...Object.keys(blocks), "term", "file", "deadline"]);
});

test("the list of lectures shows authors' text literally", () => {
  const html = renderLectureList(course.map((each) => ({ ...each, name: `50-${each.name}`, topics: [] })));
  expectEscaped(html, contentsFields);
});

test("a title and a description keep text that looks like a tag", () => {
  const page = createParser([])("# 01 A Set<K>\n\nIt returns\na *new* Promise<T>.");
  expect(page).toMatchObject({ title: "01 A Set<K>", description: "It returns a new Promise<T>." });
});

test("the content security policy has the hash of the inline script as it is rendered", () => {
  const html = renderCover(course, "", "");
  const [, script = ""] = /<script>(.*?)<\/script>/.exec(html) ?? [];
  expect(html).toContain(`'sha256-${createHash("sha256").update(script).digest("base64")}'`);
});
