import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { readChapterText } from "#engine/course/chapter-text.ts";
import { listChapters, listCoreChapters, loadRubric } from "#engine/course/chapters.ts";
import { experimentHeading, listCoreSections } from "#engine/course/core.ts";
import { parseMarkdown } from "#engine/course/parse-markdown.ts";
import { chapterPath, projectRoot } from "#engine/course/paths.ts";
import { slugifyHeading } from "#engine/course/slugify-heading.ts";
import { writeFileAtomic } from "#support/files.ts";
import { createTestFolder } from "#support/test-folder.ts";
import { loadCourse } from "./course.ts";
import { readPuzzles } from "./course-puzzles.ts";
import { linkDatabaseMap } from "./diagrams.tsx";
import { listGeneratedPages } from "./generated-pages.ts";
import { parseGlossary } from "./glossary.tsx";
import { createParser } from "./markdown.tsx";
import { BookPages } from "./pages.ts";
import { splitChapter } from "./split-pages.tsx";

const coreChapters = await listCoreChapters(projectRoot);
const pages = new BookPages(projectRoot);
const html = new Map<string, string>();
for (const name of pages.listNames()) html.set(name, await pages.renderHtml(name));
const parse = createParser([]);
const listIds = (text: string) => new Set([...text.matchAll(/ id="([^"]+)"/g)].map(([, id]) => id));

test("following Next from chapter 01 visits every part and reading of the cores, and ends at the summary", () => {
  const visited: string[] = [];
  let name = coreChapters[0] as string;
  for (let id = ""; name !== "summary" && visited.length < 1000;) {
    const articles = html.get(name)?.split("<article ").slice(1) ?? [];
    const article = articles.find((each) => id === "" || each.includes(`<h2 id="${id}"`)) ?? "";
    expect(article, `${name}#${id}`).not.toContain("· Optional");
    visited.push(article.includes('class="part-facts"') ? `${name}#${id}` : "");
    const link = /class="forward"[^>]*href="(?:\.\/(.*?)\.html|#(.*?))"/.exec(article);
    if (link?.[1]) expect(article).toContain('class="further" href="#going-further">');
    name = link?.[1] ?? name;
    id = link?.[2] ?? "";
  }
  const sections = coreChapters.flatMap((slug) =>
    listCoreSections(readChapterText(projectRoot, slug)).map(({ anchor }) => `${slug}#${anchor}`),
  );
  expect([...visited.filter(Boolean), name]).toEqual([...sections, "summary"]);
});

test("a step's explanation is folded, with its figure, and has its own search result", () => {
  const id = "step-5-surviving-a-crash-explained";
  const [folded] =
    new RegExp(`<details id="${id}".*?</details>`, "s").exec(html.get("10-two-phase-commit") ?? "") ?? [];
  expect(folded).toContain('data-live="10/log-first"');
  expect(pages.buildSearchIndex(["10-two-phase-commit"])).toContain(`#${id}"`);
  for (const [name, text] of html) expect(text.match(/&lt;\/?details/), name).toBeNull();
});

test("the quiz comes before the problems, or last in a chapter that has none", () => {
  const listLabels = (end: string) =>
    splitChapter("20-queues", parse(`# Queues\n\n${end}`).tokens, true).map(({ label }) => label);
  expect(listLabels("## Problems")).toEqual(["Intro", "Quiz", "Problems"]);
  expect(listLabels("")).toEqual(["Intro", "Quiz"]);
});

test("the book has no broken links", async () => {
  const ids = new Map([...html].map(([name, text]) => [name, listIds(text)]));
  for (const name of listGeneratedPages(await pages.loadCourse())) ids.set(name, ids.get(name) ?? new Set());
  const dead = [...html].flatMap(([name, text]) =>
    [...text.matchAll(/ href="([^"]+)"/g)].flatMap(([, href = ""]) => {
      const link = href.replace(/\?(editor|console|print)/, "");
      const [path = "", id] = link.split("#");
      if (/^[a-z]+:/.test(href) || path.startsWith("./client/")) return [];
      const target = ids.get(path === "" ? name : path.replace(/^\.\/|\.html$/g, ""));
      const exists = target !== undefined && (!id || target.has(decodeURIComponent(id)));
      return exists ? [] : [`${name}.html: ${href}`];
    }),
  );
  expect(dead).toEqual([]);
});

/** A still is a copy of its figure. every-page.slow.test.ts limits the download that includes it. */
const removeStills = (page = "") => page.replace(/<div class="figure-still".*?(?=<figcaption><b>)/gs, "");

test("the cover and every chapter open with a still", () => {
  for (const [name, text] of html)
    if (name === "index" || coreChapters.includes(name))
      expect(/<figure data-live="[^"]+">(<[^>]*>)/.exec(text)?.[1], name).toContain("figure-still");
});

test("every page's text is under 400 KB, and it has unique IDs", () => {
  for (const [name, text] of html) {
    expect(Buffer.byteLength(removeStills(text)), name).toBeLessThan(400_000);
    const ids = [...text.matchAll(/ id="([^"]+)"/g)].map(([, id]) => id);
    expect(
      ids.filter((id, i) => ids.indexOf(id) < i),
      name,
    ).toEqual([]);
  }
});

const sample = `# 01 Sample

\`\`\`text trace=01/twice seed=1
  3     30 ms  c1 → s1  Add amount = -2    s1 writes seats = 8, syncs
  4     30 ms  s1 ⇢ c1  Counted value = 8  ✗ lost by the network
     …
  9    122 ms  ✗ invariant violated
\`\`\`

Lines 4 and
9 tell it, and line 5 is not there. A **quorum** is two of three replicas. Each has a [log](glossary.md#log).
`;

test("line numbers link to the trace, and only linked terms get a popup", () => {
  const terms = [
    { name: "quorum", id: "quorum", definition: "enough *replicas*" },
    { name: "log", id: "log", definition: "a *list*" },
  ];
  const page = createParser(terms)(sample);
  expect(page.render().match(/<li id="run1-\d"/g)).toEqual([
    '<li id="run1-3"',
    '<li id="run1-4"',
    '<li id="run1-9"',
  ]);
  expect(page.render()).toContain(
    'Lines <a class="line" href="#run1-4">4</a> and\n<a class="line" href="#run1-9">9</a>',
  );
  expect(page.render()).toContain("line 5 is");
  expect(page.render()).toContain("<strong>quorum</strong>");
  expect(page.render()).toContain('<a href="glossary.html#log" class="term">log</a>');
  expect(page.terms).toEqual({ log: { name: "log", definition: "a <em>list</em>" } });
});

test("the front matter comes before the chapters, and the cover starts the reader at chapter 01", () => {
  const names = pages.listNames();
  expect(names.slice(0, 8)).toEqual([
    "index",
    "lectures",
    "puzzles",
    "preface",
    "guide",
    "typescript",
    "how-a-node-works",
    "01-first-node",
  ]);
  expect(names.slice(-8)).toEqual([
    "summary",
    "after-the-short-course",
    "debugging",
    "testing",
    "cluster",
    "reference",
    "bibliography",
    "glossary",
  ]);
  expect(html.get("index")).toContain(
    'href="./01-first-node.html?editor#011-a-durable-rpc-server">Write your first server<',
  );
  expect(html.get("index")).toContain('data-live="01/one-seat-two-charges"');
});

test("a chapter embeds the definitions of the glossary terms it links to", () => {
  const text = html.get("04-quorum-store") ?? "";
  const terms = JSON.parse(/id="terms">(.*?)<\/script>/s.exec(text)?.[1] ?? "{}");
  expect(Object.keys(terms).length).toBeGreaterThan(10);
  expect(terms.quorum.name).toBe("quorum");
  expect(text.match(/<a [^>]*class="term"[^>]*>/g)?.length).toBeGreaterThan(10);
});

test("a diagram is inlined in both of its layouts, without the styles of its file", () => {
  const html = parse("# 01 Sample\n\n![A <ring>](images/05-partitioning-ring.svg)\n").render();
  expect(html.match(/<svg role="img" aria-label="A &lt;ring&gt;" class="[^"]*"/g)).toHaveLength(2);
  expect(html).toContain(">user:7</text>");
  expect(html).not.toMatch(/<img|<style|display:none|<p>/);
});

test.each(["index", "preface"])("the road on the %s page links to every experiment, in order", (name) => {
  const stops = (html.get(name) ?? "").matchAll(/data-stop="(\d+)".*?href="(.*?)"/g);
  const expected = coreChapters.flatMap((slug) =>
    listCoreSections(readChapterText(projectRoot, slug))
      .filter(({ heading }) => heading === experimentHeading)
      .map(({ anchor }) => [slug.slice(0, 2), `${slug}.html#${anchor}`]),
  );
  expect(expected).toHaveLength(8);
  expect([...stops].map((stop) => stop.slice(1))).toEqual(expected);
});

test("every experiment links to the page that opens with its chapter's live figure", () => {
  const experiments = [...html].filter(([, text]) => text.includes('<h2 id="run-it-for-real"'));
  expect(experiments).toHaveLength(8);
  for (const [name, text] of experiments) {
    const [, id, question] = /class="figure-link">.*?<a href="#(.*?)">(.*?)</.exec(text) ?? [];
    const target = text.split("<article ").find((article) => article.includes(`<h1 id="${id}"`));
    expect(target, name).toContain(`<figcaption><b>${question}</b>`);
  }
});

test("chapter 19's map links to every chapter", () => {
  const links = (html.get("19-your-database") ?? "").matchAll(
    /<a data-target="[\d.]+"(?: href="\.\/([\w-]+))?/g,
  );
  expect(new Set([...links].map(([, slug]) => slug))).toEqual(new Set(coreChapters));
});

test("the map doesn't link to a chapter that a handout leaves out", async () => {
  const course = await loadCourse(projectRoot, ["05-partitioning"]);
  const { tokens, render } = parse("![The map](images/19-your-database-map.svg)");
  const map = render(linkDatabaseMap(tokens, course));
  expect(map).toMatch(/<a data-target="05\.\d" href="\.\/05-partitioning\.html#05\d-/);
  expect(map).toContain('<a data-target="12.1" class=');
});

test("the puzzles are listed by par, and a handout lists only those of its chapters", async () => {
  const pars =
    html
      .get("puzzles")
      ?.match(/(?<=· par )\d+/g)
      ?.map(Number) ?? [];
  expect(pars.length).toBeGreaterThan(30);
  expect(pars).toEqual(pars.toSorted((a, b) => a - b));
  const handout = new BookPages(projectRoot, await loadCourse(projectRoot, ["05-partitioning"]));
  const links = (await handout.renderHtml("puzzles")).match(/[\w-]+\.html#puzzle-[\w-]+/g);
  expect(new Set(links)).toEqual(new Set(["05-partitioning.html#puzzle-back-to-level-seven"]));
});

test("a puzzle's par comes from its definition, whatever its printed answer says", () => {
  const text = readChapterText(projectRoot, "04-quorum-store").replaceAll("Par: ", "Par: 1");
  const puzzles = readPuzzles(projectRoot, "04-quorum-store", text);
  expect(puzzles.find(({ id }) => id === "04/time-runs-backward")?.par).toBe(9);
});

test("the search index has the plain text of each section", () => {
  const entries = JSON.parse(pages.buildSearchIndex()) as { id: string; title: string; text: string }[];
  const ring = entries.find(({ title }) => title.startsWith("05.2 "));
  expect(ring?.id).toMatch(/^05-partitioning\.html#052-/);
  const typeArgument = /<[\w-]+(\[\]|<typeof \w+>)?>/g;
  expect(entries.some(({ text }) => /<\w|&(lt|gt|amp);/.test(text.replace(typeArgument, "")))).toBe(false);
});

test("a Predict box's answer is required, and is indexed only under its question", () => {
  const root = createTestFolder();
  const search = (ending: string) => {
    writeFileAtomic(chapterPath(root, "glossary.md"), "# Glossary");
    writeFileAtomic(chapterPath(root, "90-sums.md"), `# 90 Sums\n\n> **Predict.** How many?\n${ending}`);
    return new BookPages(root).buildSearchIndex(["90-sums"]);
  };
  const index = search(
    ">\n> <details>\n> <summary>Answer</summary>\n>\n> Seven.\n>\n> ```text\n> Seven\n> ```\n>\n> </details>",
  );
  expect(index).toContain("How many?");
  const answers = JSON.parse(index).filter((entry: object) => JSON.stringify(entry).includes("Seven"));
  expect(answers).toMatchObject([{ question: "How many?" }]);
  expect(() => search("\n## Answers\n\n- *Opening.* Seven.")).toThrow(
    /90-sums.md:3 .*under "Answers", move it/,
  );
});

test.each([
  [
    ["Puzzle: the queue", "What you'll build", "20.1 Queues"],
    ["Intro", "Puzzle", "Overview", "20.1"],
  ],
  [
    ["What you'll build", "20.1 Queues", "Puzzle: the queue"],
    ["Intro", "Overview", "20.1", "Puzzle"],
  ],
])("the objectives have a page of their own, wherever the puzzle is: %j", (headings, labels) => {
  const { tokens } = parse(["# Queues", ...headings].join("\n\n## "));
  expect(splitChapter("20-queues", tokens, false).map(({ label }) => label)).toEqual(labels);
});

const listPages = (name: string) =>
  (html.get(name) ?? "").match(/<article class="page".*?<\/article>/gs) ?? [];

test.each(listChapters(projectRoot))(
  "%s has a page for each part, and every heading is on one page",
  async (slug) => {
    const { parts, isLocal } = await loadRubric(projectRoot, slug);
    const articles = listPages(slug);
    const pageIds = articles.map((article) => /<h\d id="(.*?)"/.exec(article)?.[1] ?? "").slice(1);
    // So has each puzzle, overview, reading and end of a core, any section that follows a puzzle, and the rest of a long lesson.
    const isExtra = (id: string, i: number) =>
      /^(puzzle-|what-you-just-built|what-youll-build$|recap$|going-further$)|-continued$/.test(id) ||
      /"part-facts">(Reading|Experiment) · /.test(articles[i + 1] ?? "") ||
      (pageIds[i - 1]?.startsWith("puzzle-") && !/^(\d|invariants$)/.test(id));
    expect(pageIds.filter((id, i) => (isLocal ? /^\d/.test(id) : !isExtra(id, i)))).toEqual([
      ...parts.map(({ part, title }) => slugifyHeading(`${part} ${title}`)),
      ...(isLocal ? [] : ["invariants", "quiz", "problems"]),
    ]);
    expect(articles.filter((article) => !/^<[^>]* hidden=/.test(article))).toEqual([articles[0]]);
    // These are the anchors of GitHub, of the search index, of hints, and of links from before there were pages.
    const { headings } = parseMarkdown(readChapterText(projectRoot, slug));
    const ids = listIds(articles.join(""));
    expect(headings.map(({ text }) => slugifyHeading(text)).filter((id) => !ids.has(id))).toEqual([]);
  },
);

test("splitting the glossary into pages loses no term", () => {
  const terms = parseGlossary(readFileSync(chapterPath(projectRoot, "glossary.md"), "utf8"));
  const articles = listPages("glossary");
  expect(articles.length).toBeGreaterThan(5);
  expect(articles.join("").match(/(?<=<h3 id=")[^"]+/g)).toEqual(terms.map(({ id }) => id));
});

test("the glossary's chapter numbers link to the sections that define the terms", () => {
  const text = listPages("glossary").join("");
  expect(/id="jitter".*?<\/p>/s.exec(text)?.[0]).toContain(
    '(<a href="01-first-node.html#step-8-jitter">01</a>)',
  );
  expect(text.match(/\(\d\d(, \d\d)*\)<\/p>/g)).toBeNull();
});

test("the preface shows its generated main path without the markers", () => {
  expect(html.get("preface")).toMatch(/The main path has \d+ parts/);
  expect(html.get("preface")).not.toContain("&lt;!--");
});

test("the chapters and the preface never send the book's reader to a terminal to grade", () => {
  for (const name of ["preface", ...coreChapters])
    expect(
      removeStills(html.get(name)).match(/npm (run (grade|hint|replay|reset)|start).{0,30}|data-book/gs),
      name,
    ).toBeNull();
});

test("a passage can have one wording for the book and another for GitHub", () => {
  const text =
    '# 01 Sample\n\nNow run `npm run grade 01.1`, and <span data-book="press *Hint*">type\n`hint`</span>.\n';
  expect(parse(text).render()).toContain(
    '<p>Now <a href="#workspace" data-editor="01.1">grade 01.1 in the editor</a>, and press <em>Hint</em>.</p>',
  );
});

test("whole paragraphs can be for the book alone, or for GitHub alone", () => {
  const book = '<!-- in the book:\n\nPress "Go".\n\n1. Watch.\n\n-->';
  const page = parse(`# 01 Sample\n\n${book}\n\n<div data-book="">\n\nType it.\n\n</div>\n`).render();
  expect(page).toMatch(/<p>Press .*Go.*<\/p>\s*<ol>\s*<li>Watch/);
  expect(page).not.toMatch(/Type it|in the book|--&gt;/);
});

test("each step has a link that grades it, whether or not its text asks for a run", () => {
  const text = [
    "# 01 Sample",
    "## 01.1 Serve",
    "*3 points · 1 hour, easy · 2 steps*",
    "### Step 1: Count",
    "Add it, and run `npm run\ngrade 01.1`. Then run `npm run grade 01.2`.",
    "### Step 2: Reply",
    "Now run `npm run grade 01.1`.",
    "### Step 3: Sync",
    "**Your turn.** Sync it.",
    "### Step 4: Recover",
    "**Your turn.** Do both:",
    "- Read it.\n- Use it.",
    "### Step 5: Check",
    "**Your turn.** Make this work:",
    "```ts\ncheck();\n```",
    "An afterthought.",
    "## 01.2 Retry",
  ];
  const html = parse(text.join("\n\n")).render();
  expect(html).toContain('<p class="part-facts">3 points · 1 hour, easy · 2 steps</p>');
  expect(html.match(/(?<=class="grade-step">)[^<]*/g)).toEqual([
    "grade your code",
    "grade step 2",
    "Grade step 3",
    "Grade step 4",
    "Grade step 5",
  ]);
  expect(html).toMatch(/Use it.*Grade step 4.*Grade step 5.*An afterthought/s);
  expect(html).toContain('data-editor="01.2">grade 01.2 in the editor');
});

test("a long lesson continues on a second page", () => {
  const split = (count: number) => {
    const steps = Array.from({ length: count }, (_, i) => `### Step ${i + 1}: Work`);
    const text = ["# 01 Sample", "## 01.1 Serve", ...steps, "### What you just built"].join("\n\n");
    return splitChapter("01-sample", parse(text).tokens, false).slice(2);
  };
  expect(split(7)).toEqual([]);
  expect(split(8)).toMatchObject([{ id: "what-you-just-built", continues: "011-serve" }]);
  expect(split(9)).toMatchObject([{ title: "01.1 Serve, continued", continues: "011-serve" }]);
  expect(
    parse("")
      .render(split(9)[0]?.tokens)
      .match(/Step \d|What you just built/g),
  ).toEqual(["Step 6", "Step 7", "Step 8", "Step 9", "What you just built"]);
});

test("a term in bold gets the first sentence of its definition in the margin, once", () => {
  const definition = "A [list](#list) of entries (Gray, 1978). It only grows. (03)";
  const parse = createParser([{ name: "log", id: "log", definition }]);
  const page = parse(
    "A [log](glossary.md#log).\n\nA [**log**](glossary.md#log).\n\nA [**log**](glossary.md#log).",
  );
  expect(page.render().match(/<div.*/g)).toEqual([
    '<div class="margin-notes" role="note"><p><b>log</b> A list of entries.</p></div>',
  ]);
  expect(page.render()).toMatch(/<\/div>\n<p>A <a [^>]*><strong>/);
});
