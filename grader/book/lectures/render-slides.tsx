/* Renders slides with Marpit, which splits the slides, applies their directives and collects the notes. */
import { existsSync } from "node:fs";
import { Element, Marpit } from "@marp-team/marpit";
import createMarkdown, { type MarkdownIt, type Token } from "markdown-it";
import { renderToString } from "preact-render-to-string";
import { chapterPath, lecturePath } from "#engine/course/paths.ts";
import { createAuthoringError, mapCollectingErrors } from "#engine/variants/authoring-error.ts";
import { pluralize } from "#lib/text";
import { displayPath } from "#support/files.ts";
import { readTextFile } from "#support/text-file.ts";
import type { CourseChapter } from "../pages/course.ts";
import { inlineDiagrams } from "../pages/diagrams.tsx";
import { type DocumentOptions, formatChapterTitle, renderDocument } from "../pages/document.tsx";
import { getSlidesPage } from "../pages/generated-pages.ts";
import { RawHtml } from "../pages/html.ts";
import { findTopics, type PlannedLecture } from "../syllabus/lectures.ts";
import { listExhibits } from "./exhibits.tsx";
import { renderSequenceBlock } from "./sequence-block.tsx";
import { formatTopics, type LectureTopic, readTopics, sumMinutes } from "./topics.ts";

/** The slides of a chapter, a topic or a lecture. */
export interface SlideDeck {
  /** The HTML of each slide, which is a `section`. */
  readonly slides: readonly string[];
  /** The speaker's notes on each slide, as plain text. */
  readonly notes: readonly string[];
  /** Marpit's rules, with those of the file's own `style` elements. */
  readonly css: string;
}

const isTitle = ({ type, tag }: Token) => type === "heading_open" && tag === "h1";

/** Marpit shows the tokens of its slides only to a subclass. */
class DeckRenderer extends Marpit {
  /** Returns the indexes of the title slides in the deck that was rendered last. */
  listTopicStarts(): number[] {
    return (this.lastSlideTokens ?? []).flatMap((tokens: Token[], i) => (tokens.some(isTitle) ? [i] : []));
  }
}

/**
 * Renders a chapter's file in chapters/lectures/, or the given text in its place.
 *
 * @throws AuthoringError with the line of each image that names nothing, or that can't be laid out.
 */
export function renderDeck(
  root: string,
  slug: string,
  text = readTextFile(lecturePath(root, slug)),
): SlideDeck & { readonly topicStarts: readonly number[] } {
  const markdown = new createMarkdown({ typographer: true }).disable("replacements");
  // These have to run before Marpit collects the tokens of each slide.
  markdown.use(embedExhibits, root, slug).use(inlineDiagrams).use(markChoices);
  const marpit = new DeckRenderer({
    markdown,
    container: new Element("main"),
    printable: false,
    anchor: false,
  });
  const { html, comments, css } = marpit.render(text, { htmlAsArray: true });
  return {
    slides: html,
    notes: comments.map((paragraphs) => paragraphs.join("\n\n")),
    css,
    topicStarts: marpit.listTopicStarts(),
  };
}

/** Marks the items such as "- (a) None", whose letter takes the place of a bullet. */
function markChoices(markdown: MarkdownIt): void {
  markdown.core.ruler.push("choices", ({ tokens }) => {
    for (const [i, token] of tokens.entries())
      if (token.type === "list_item_open" && /^\([a-z]\) /.test(tokens[i + 2]?.content ?? ""))
        token.attrJoin("class", "vote-choice");
  });
}

/** Renders the complete HTML document of a chapter's slides, which deck.ts presents. */
export function renderSlidesPage(
  root: string,
  chapter: CourseChapter,
  course: readonly CourseChapter[],
): string {
  const title = formatChapterTitle(chapter);
  const description = `The slides of chapter ${title}, with speaker’s notes.`;
  const name = getSlidesPage(chapter.name);
  return renderPage(renderDeck(root, chapter.name), title, {
    title: `Slides: ${title}`,
    description,
    name,
    course,
  });
}

/** Renders the complete HTML document of a lecture: a title slide of its own, and then the slides of its topics. */
export function renderLecturePage(
  root: string,
  lecture: PlannedLecture,
  course: readonly CourseChapter[],
): string {
  const topics = findTopics(
    lecture,
    course.flatMap((chapter) => chapter.topics ?? []),
  );
  const times = topics.map(({ title, minutes }) => `${title}: ${pluralize(minutes, "minute")}.`);
  const opening = (
    <section>
      <h1>{lecture.name}</h1>
      <ul>
        {topics.map(({ title }) => (
          <li>{title}</li>
        ))}
      </ul>
    </section>
  );
  const note = [`This lecture takes about ${sumMinutes(topics)} minutes.`, ...times].join("\n\n");
  const decks = topics.map((topic) => renderTopic(root, topic));
  const deck = {
    slides: [renderToString(opening), ...decks.flatMap(({ slides }) => slides)],
    notes: [note, ...decks.flatMap(({ notes }) => notes)],
    css: [...new Set(decks.map(({ css }) => css))].join("\n"),
  };
  const description = `A lecture of the ${lecture.weekCount}-week course, with speaker’s notes.`;
  const title = `${lecture.name}: ${formatTopics(topics)}`;
  return renderPage(deck, lecture.name, { title, description, name: lecture.page, course });
}

function renderTopic(root: string, { slug, title }: LectureTopic): SlideDeck {
  const { slides, notes, css, topicStarts } = renderDeck(root, slug);
  const index = readTopics(root, slug).findIndex((topic) => topic.title === title);
  const [start, end] = topicStarts.slice(index);
  return { slides: slides.slice(start, end), notes: notes.slice(start, end), css };
}

function renderPage(
  { slides, notes, css }: SlideDeck,
  footer: string,
  page: Omit<DocumentOptions, "body">,
): string {
  const body = (
    <main id="text" tabindex={-1} data-deck={footer}>
      <RawHtml html={slides.join("")} />
      <style dangerouslySetInnerHTML={{ __html: css }} />
    </main>
  );
  return renderDocument({ ...page, body, data: { "speaker-notes": notes } });
}

/**
 * Replaces each image that names a figure or a puzzle, draws each sequence diagram, and makes other images' paths relative
 * to the book.
 */
function embedExhibits(md: MarkdownIt, root: string, slug: string): void {
  const exhibits = listExhibits(root, slug);
  const imagePrefix = `../images/${slug}-`;
  md.core.ruler.push("exhibits", ({ tokens }) => {
    let line = 0;
    let hasImage = false;
    let hasTitle = false;
    const reject = (message: string, offset = 0) =>
      createAuthoringError(`${displayPath(lecturePath(root, slug))}:${line + offset + 1}`, message);
    mapCollectingErrors(tokens, (token, i) => {
      line = token.map?.[0] ?? line;
      if (token.type === "hr") hasImage = false;
      // Topics are found by these headings, so a slide can't have two.
      if (isTitle(token) && hasTitle)
        throw reject('A slide can have one "#" heading. Put "---" before this one, or use "##".');
      hasTitle = token.type !== "hr" && (hasTitle || isTitle(token));
      if (token.type === "fence" && token.info === "mermaid") {
        if (hasImage) throw reject("A slide can have one image or diagram. Split the slide.");
        hasImage = true;
        Object.assign(token, { type: "html_block", content: renderSequenceBlock(token.content, reject) });
      }
      const image = token.children?.find(({ type }) => type === "image");
      if (!image) return;
      if (hasImage || token.children?.length !== 1 || tokens[i - 1]?.type !== "paragraph_open")
        throw reject("A slide can have one image, in a paragraph of its own. Move it, or split the slide.");
      if (/^bg\b/.test(image.content)) throw reject('Background images aren\'t supported. Remove "bg".');
      hasImage = true;
      const name = decodeURI(String(image.attrGet("src")));
      const render = exhibits.get(name);
      const path = name.slice("../".length);
      if (render) Object.assign(token, { type: "html_block", content: render(), children: null });
      else if (name.startsWith(imagePrefix) && existsSync(chapterPath(root, path)))
        image.attrSet("src", path);
      else
        throw reject(
          `The chapter has no "${name}". Use ${[...exhibits.keys(), `or a file named ${imagePrefix}…`].join(", ")}`,
        );
      for (const tag of [tokens[i - 1], tokens[i + 1]] as Token[]) tag.hidden = true;
    });
  });
}
