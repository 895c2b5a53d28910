import { readdirSync, readFileSync, statSync } from "node:fs";
import { chapterPath } from "../../course/paths.ts";
import { type CourseChapter, courseOf, openingOf } from "./course.ts";
import { coverHtml } from "./cover.ts";
import { termsIn } from "./glossary.ts";
import { type Page, renderer } from "./markdown.ts";
import { pageHtml } from "./page.ts";

const chapterFile = /^[a-z0-9-]+\.md$/;

/** The chapter whose first run the cover shows: it answers the question that the README opens with. */
const onCover = "04-quorum-store";

type Known = { readonly mtimeMs: number; readonly page: Page };

/** The pages of the book, each made of its chapter's Markdown as it is now. */
export class Pages {
  readonly #root: string;
  #known = new Map<string, Known>();
  #render: { readonly mtimeMs: number; readonly make: ReturnType<typeof renderer> } | undefined;

  constructor(root: string) {
    this.#root = root;
  }

  /** "index", then "05-partitioning" and the like, in the order of the chapters. */
  names(): string[] {
    return ["index", ...this.#chapters()];
  }

  async html(name: string): Promise<string> {
    const course = await this.#course();
    if (name !== "index") return pageHtml(name, await this.#page(name), course);
    const render = await this.#renderer();
    // A handout may not have this chapter.
    const text = this.names().includes(onCover) ? readFileSync(this.#path(onCover), "utf8") : "";
    const [beginning = ""] = /^.*?^```text trace=.*?^```$/ms.exec(text) ?? [];
    const [run] = /<figure class="run.*?<\/figure>/s.exec(render(beginning).html) ?? [];
    return coverHtml(render(openingOf(this.#root)), run, course);
  }

  /** What the search looks through, as JSON: one entry a section. */
  async search(): Promise<string> {
    const entries: object[] = [];
    for (const name of this.#chapters()) {
      const { title, html } = await this.#page(name);
      for (const section of html.split(/(?=<h[1-3] )/)) {
        const [, id = "", heading = ""] = /^<h\d id="([^"]*)"[^>]*>(.*?)<\/h\d>/s.exec(section) ?? [];
        entries.push({
          id: `${name}.html#${id}`,
          chapter: title,
          title: plain(heading),
          text: plain(section.replace(/^<h\d.*?<\/h\d>/s, "")),
        });
      }
    }
    return JSON.stringify(entries);
  }

  #chapters(): string[] {
    return readdirSync(chapterPath(this.#root))
      .filter((name) => chapterFile.test(name))
      .map((name) => name.slice(0, -".md".length))
      .sort((a, b) => Number(a === "glossary") - Number(b === "glossary") || (a < b ? -1 : 1));
  }

  #course(): Promise<CourseChapter[]> {
    return courseOf(this.#root, this.#chapters());
  }

  async #page(name: string): Promise<Page> {
    const render = await this.#renderer();
    const path = this.#path(name);
    const { mtimeMs } = statSync(path);
    const known = this.#known.get(name);
    if (known?.mtimeMs === mtimeMs) return known.page;
    const page = render(readFileSync(path, "utf8"), name === "glossary");
    this.#known.set(name, { mtimeMs, page });
    return page;
  }

  /** All pages explain words, so a new glossary makes them all anew. */
  async #renderer(): ReturnType<typeof renderer> {
    const path = this.#path("glossary");
    const { mtimeMs } = statSync(path);
    if (this.#render?.mtimeMs !== mtimeMs) {
      this.#render = { mtimeMs, make: renderer(termsIn(readFileSync(path, "utf8"))) };
      this.#known = new Map();
    }
    return await this.#render.make;
  }

  #path(name: string): string {
    return chapterPath(this.#root, `${name}.md`);
  }
}

/** The words of a piece of HTML. Runs are drawings: of them only prose is looked through. */
function plain(html: string): string {
  return html
    .replace(/<figure class="run".*?<\/figure>|<svg.*?<\/svg>/gs, " ")
    .replace(/<[^>]+>/g, "")
    .replace(
      /&(lt|gt|amp|quot|#39);/g,
      (_, name: string) => ({ lt: "<", gt: ">", amp: "&", "#39": "'" })[name] ?? '"',
    )
    .replace(/\s+/g, " ")
    .trim();
}
