import MarkdownIt, { type Token } from "markdown-it";

/** A fence of a document: what it says after the backticks, and the text between them. */
export interface MarkdownFence {
  /** The language: the first word after the backticks. */
  readonly lang: string;
  /** What follows the language: `quote=lib/sim/node.ts#Context` has the value "lib/sim/node.ts#Context", and a bare word "". */
  readonly attributes: ReadonlyMap<string, string>;
  /** The line of the opening backticks, counted from 1. */
  readonly line: number;
  readonly text: string;
  /** The lines between the backticks, counted from 0: the first, and the one after the last. */
  readonly from: number;
  readonly to: number;
  /** What stands before the backticks in a list or a quotation. */
  readonly indent: string;
}

export interface MarkdownHeading {
  readonly level: number;
  readonly text: string;
  readonly line: number;
  /** The paragraphs, lists and quotations up to the next heading of any level, as text without marks. */
  readonly blocks: readonly string[];
  /** How many items of numbered lists there are up to the next heading. */
  readonly numberedCount: number;
}

export interface MarkdownLink {
  readonly href: string;
  readonly line: number;
}

/** A paragraph, an item of a list or a cell of a table, as text without marks. */
export interface MarkdownParagraph {
  readonly text: string;
  readonly line: number;
  /** The words in bold that something stands before. Bold words at the beginning are a heading of their own kind. */
  readonly terms: readonly { readonly text: string; readonly href: string | undefined }[];
}

/** What a document is made of, as the reader's own Markdown sees it. */
export interface MarkdownDocument {
  readonly fences: readonly MarkdownFence[];
  readonly headings: readonly MarkdownHeading[];
  readonly links: readonly MarkdownLink[];
  readonly paragraphs: readonly MarkdownParagraph[];
  /** Words outside of fences. */
  readonly wordCount: number;
}

const markdown = new MarkdownIt({ html: true });

export function parseMarkdown(text: string): MarkdownDocument {
  const lines = text.split("\n");
  const fences: MarkdownFence[] = [];
  const headings: (MarkdownHeading & { blocks: string[]; numberedCount: number })[] = [];
  const links: MarkdownLink[] = [];
  const paragraphs: MarkdownParagraph[] = [];
  let wordCount = 0;
  let heading = "";
  let line = 1;
  for (const token of markdown.parse(text, {})) {
    // What stands in a cell of a table has no line of its own; its row has.
    if (token.map) line = token.map[0] + 1;
    if (token.type === "heading_open") heading = token.tag;
    if (token.type === "fence" && token.map)
      fences.push(fenceOf(token.info, token.content, token.map, lines));
    const last = headings.at(-1);
    // markdown-it keeps the number of an item of a numbered list there.
    if (token.type === "list_item_open" && token.info !== "" && last) last.numberedCount++;
    if (token.type !== "inline") continue;
    const words = (token.children ?? []).map(({ type, content }) =>
      type === "softbreak" ? " " : type === "image" ? "" : content,
    );
    const content = words.join("");
    wordCount += content.split(/\s+/).filter((word) => /[\p{L}\p{N}]/u.test(word)).length;
    if (heading !== "") {
      headings.push({ level: Number(heading.slice(1)), text: content, line, blocks: [], numberedCount: 0 });
      heading = "";
    } else {
      last?.blocks.push(content);
      paragraphs.push({ text: content, line, terms: termsIn(token.children ?? []) });
    }
    for (const child of token.children ?? []) {
      const href = child.attrGet("href") ?? (child.type === "image" ? child.attrGet("src") : null);
      if (href !== null) links.push({ href: String(href), line });
    }
  }
  return { fences, headings, links, paragraphs, wordCount };
}

function termsIn(children: readonly Token[]): MarkdownParagraph["terms"] {
  const terms: { text: string; href: string | undefined }[] = [];
  let href: string | undefined;
  let before = "";
  let term: string | undefined;
  for (const child of children) {
    if (child.type === "link_open") href = String(child.attrGet("href"));
    if (child.type === "strong_open") term = "";
    if (child.type === "strong_close" && before.trim() !== "") terms.push({ text: term ?? "", href });
    if (child.type === "strong_close") {
      before += term;
      term = undefined;
    }
    if (child.type === "link_close") href = undefined;
    if (term === undefined) before += child.content;
    else term += child.content;
  }
  return terms;
}

function fenceOf(
  info: string,
  text: string,
  [first, after]: [number, number],
  lines: string[],
): MarkdownFence {
  const [lang = "", ...rest] = info.trim().split(/\s+/);
  const words = rest.map((word): [string, string] => {
    const at = word.indexOf("=");
    return at < 0 ? [word, ""] : [word.slice(0, at), word.slice(at + 1)];
  });
  const opening = lines[first] ?? "";
  const margin = opening.slice(0, opening.search(/[`~]/));
  return {
    lang,
    attributes: new Map(words),
    line: first + 1,
    text,
    from: first + 1,
    to: after - 1,
    indent: margin,
  };
}

/** The anchor that readers of Markdown give a heading: "05.2 Ring" is `#052-ring`. */
export function slugifyHeading(heading: string): string {
  return heading
    .toLowerCase()
    .replace(/[^\p{L}\p{N}\s_-]/gu, "")
    .trim()
    .replace(/\s/g, "-");
}
