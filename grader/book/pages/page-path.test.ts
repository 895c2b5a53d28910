import { expect, test } from "vitest";
import { readChapterText } from "#engine/course/chapter-text.ts";
import { LearningPath, type PathDefinition } from "#engine/course/learning-path.ts";
import { projectRoot } from "#engine/course/paths.ts";
import { shortCourseParts } from "#engine/course/short-course.ts";
import { createParser } from "./markdown.tsx";
import { type DocumentOutline, formatChapterNote, includesPuzzle, PagePath } from "./page-path.ts";
import { BookPages } from "./pages.ts";
import { splitChapter } from "./split-pages.tsx";

const course = await new BookPages(projectRoot).loadCourse();
const parts = course.flatMap((chapter) => chapter.parts);
const mainPath = course[0]?.path as PathDefinition;
const book: DocumentOutline["book"] = course.map(({ name, title }) => [name, title]);
const parse = createParser([]);
const { render } = parse("");
const chapters = new Map(
  course
    .filter(({ name }) => /^(01|04|05|08|10|12)/.test(name))
    .map(({ name }) => [name, splitChapter(name, parse(readChapterText(projectRoot, name)).tokens, true)]),
);

/** Follows the arrows from a chapter's first page, and returns the pages that they visit, and the address that ends the walk. */
function followNext(start: string, definition: PathDefinition, choice?: string) {
  const path = new LearningPath(parts, definition, choice);
  const visited = [];
  let name = start;
  for (let id = ""; ;) {
    const pages = chapters.get(name) ?? [];
    const page = pages.find((each) => id === "" || each.id === id);
    if (!page) return { visited, end: name };
    visited.push({ ...page, name: `${name.slice(0, 2)} ${page.part ?? page.title}` });
    const href = new PagePath(path, { name, pages, book }).findLink(page, 1)?.href ?? "./.html";
    id = href.split("#")[1] ?? "";
    name = /^\.\/(.*)\.html/.exec(href)?.[1] ?? name;
  }
}

const module: PathDefinition = {
  ...mainPath,
  kind: "assignment",
  chapters: shortCourseParts,
  shortCourse: true,
};

test.each([
  ["a learner", mainPath],
  ["a class", module],
])("Next leads %s through exactly the short course, and on to its last page", (_, definition) => {
  const { visited, end } = followNext("01-first-node", definition, "short");
  expect(visited.flatMap(({ part }) => part ?? [])).toEqual(shortCourseParts.flat());
  expect(visited.filter(({ isAfterCore }) => isAfterCore)).toEqual([]);
  expect(visited.filter(({ label }) => label === "Experiment")).toHaveLength(5);
  const names = visited.map(({ name }) => name).join("; ");
  expect(names).toContain("01 Puzzle: who left the oven on?; 01 01.4");
  expect(names).toContain("04 Quorums and linearizability; 04 Run it for real; 04 Recap; 05 Introduction");
  expect(names).toContain("05 05.3; 05 Run it for real");
  expect(end).toBe("after-the-short-course");
});

test("the short course never mentions a chapter or a part of a core that it leaves out", () => {
  const skipped = mainPath.chapters.flat().filter((part) => !shortCourseParts.flat().includes(part));
  const mentions = followNext("01-first-node", mainPath, "short").visited.flatMap(({ name, tokens }) => {
    const text = render(tokens).replace(
      /<div class="full-course">.*|<(tr|li|p|span) class="full-course">.*?<\/\1>|<svg.*?<\/svg>/gs,
      "",
    );
    const others = text.match(/chapters?\s(?!(1|4|5|8|10|12)\b)\d+/gi) ?? [];
    return [...others, ...skipped.filter((part) => text.includes(part))].map((found) => `${name}: ${found}`);
  });
  expect(mentions, 'See "The text" in docs/writing-a-chapter.md').toEqual([]);
});

test("Next follows chosen chapters and parts, and on the whole course it skips nothing", () => {
  const listNames = (start: string, choice: string) => {
    const { visited, end } = followNext(start, mainPath, choice);
    return [...visited.map(({ name }) => name), end].join("; ");
  };
  expect(listNames("05-partitioning", "05 12.1")).toMatch(
    /05 Moving a shard.*05 Recap; 12 Introduction.*12\.1.*; 12 Recap; summary$/,
  );
  expect(listNames("12-raft", "12.1")).not.toMatch(/12\.2|Run it for real/);
  expect(listNames("12-raft", "whole")).toMatch(/12 Recap; 12 Going further.*12\.7.*; 13-replicated-kv$/);
});

test("the contents say which chapters and parts are on the path", () => {
  const path = new LearningPath(parts, mainPath, "short");
  const notes = course
    .filter(({ name }) => /^0[138]/.test(name))
    .map((each) => formatChapterNote(path, each.name, each.parts));
  expect(notes).toEqual(["(01.1–01.2, 01.4)", "optional", "(08.1–08.2)"]);
});

test("wording for one course gets a class, and a note loses its label and its quotation marks", () => {
  const full = (text: string) => `<span data-course="full">${text}</span>`;
  const html = parse(
    `> **Short course.** One.\n>\n> Two.\n\n- ${full("Three.")}\n\nFour${full(", *five*")}.`,
  ).render();
  expect(html).toMatch(
    /^\s*<p class="short-course">One\.<\/p>\s*<p class="short-course">Two\.<\/p>\s*<ul>\s*<li class="full-course">/,
  );
  expect(html).toContain('<p>Four<span class="full-course">, <em>five</em></span>.</p>');
});

test("in the book, a command that chooses a path becomes a link", () => {
  expect(parse("Run `npm run path 10 12.1`.").render()).toContain(
    '<a href="./index.html" data-path="10 12.1">Choose this path</a>',
  );
});

test.each(["short", "main", "whole", "04.1 12"])(
  "on the path %s, no Next leads off it, to a page or a puzzle",
  (choice) => {
    const path = new LearningPath(parts, mainPath, choice);
    for (const { name, puzzles = [] } of course.filter((chapter) => chapter.parts.length > 0)) {
      const pages =
        chapters.get(name) ?? splitChapter(name, parse(readChapterText(projectRoot, name)).tokens, true);
      const pagePath = new PagePath(path, { name, pages, book });
      const offPath = pages.filter((page) => pagePath.isOffPath(page)).map(({ id }) => `#${id}`);
      for (const puzzle of puzzles)
        expect(includesPuzzle(path, puzzle), puzzle.id).toBe(
          !offPath.some((hash) => puzzle.href.endsWith(hash)),
        );
      const links = pages.flatMap((page) => pagePath.findLink(page, 1) ?? []);
      for (const { href } of links.filter(({ label }) => label === "Next")) {
        expect(offPath).not.toContain(href);
        expect([...path.chapters, undefined]).toContain(/^\.\/(\d\d)/.exec(href)?.[1]);
      }
    }
  },
);
