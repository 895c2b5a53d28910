/* Reads and creates markdown-it's tokens, which form a flat list. A heading or a paragraph has three, with its text in the middle. */
import MarkdownIt, { type Token } from "markdown-it";
import type { VNode } from "preact";
import { renderBlock } from "./html.ts";

/** What the book's rules note on a token, for the code that later splits, renders or indexes the page. */
export interface TokenNotes {
  /** On the heading of a step, which step it is. */
  readonly step?: { readonly part: string; readonly number: number };
  /** On a heading, "Reading" or "Experiment", if the line of facts under it says so. */
  readonly activity?: string | undefined;
  /** On a heading, the title of the page that the author starts there. */
  readonly pageTitle?: string;
  /** On a block of HTML, what it shows. */
  readonly figure?: "road" | "database-map";
  /** On a block of HTML, what a search can find in it. */
  readonly searchable?: readonly Token[];
  /** On a Predict box, its question, and the answer that a search finds once the reader has revealed it. */
  readonly prediction?: { readonly question: string; readonly answer: readonly Token[] };
}

/** Returns the notes on a token. */
export function getNotes(token: Token | undefined): TokenNotes {
  return token?.meta ?? {};
}

/** Adds to the notes on a token. */
export function addNotes(token: Token, notes: TokenNotes): void {
  token.meta = { ...token.meta, ...notes };
}

/** Creates a token, which by default neither opens nor closes an element. */
export function createToken(type: string, fields: Partial<Token>): Token {
  return Object.assign(new MarkdownIt.Token(type, "", 0), fields);
}

/** Creates a token of plain text. */
export function createText(content: string): Token {
  return createToken("text", { content });
}

/** Creates a token of HTML, which won't be escaped. */
export function createHtml(content: string): Token {
  return createToken("html_block", { content });
}

/** Creates a token that shows an element. */
export function createBlock(element: VNode, notes: TokenNotes = {}): Token {
  return createToken("html_block", { content: renderBlock(element), meta: { ...notes } });
}

/** Creates the tokens of an inline element that contains only text. */
export function createInlineElement(
  tag: string,
  attributes: { [name: string]: string },
  text: string,
): Token[] {
  return [
    createToken(`${tag}_open`, { tag, nesting: 1, attrs: Object.entries(attributes) }),
    createText(text),
    createToken(`${tag}_close`, { tag, nesting: -1 }),
  ];
}

/** Inserts tokens after the one that ends a block, with no newline in between. */
export function insertAfter(tokens: Token[], end: Token, ...inserted: Token[]): void {
  end.block = false;
  tokens.splice(tokens.indexOf(end) + 1, 0, ...inserted);
}

/** Returns the plain text of an inline token. */
export function readPlainText(token: Token | undefined): string {
  if (token?.type === "text" || token?.type === "code_inline") return token.content;
  if (token?.type === "softbreak" || token?.type === "hardbreak") return " ";
  return token?.type === "inline" ? (token.children ?? []).map(readPlainText).join("") : "";
}

/** Returns the language and the attributes of a fence, as in "text trace=01/twice seed=1". Other tokens have neither. */
export function readFence(token: Token | undefined): { lang: string; attributes: Map<string, string> } {
  const [lang = "", ...words] = token?.type === "fence" ? token.info.split(/\s+/) : [];
  return {
    lang,
    attributes: new Map(words.map((word) => word.split(/=(.*)/s).slice(0, 2) as [string, string])),
  };
}

/** Splits tokens before each one that matches and isn't inside a list or a block quote. */
export function splitTokens(tokens: readonly Token[], isStart: (token: Token) => boolean): Token[][] {
  const groups: Token[][] = [];
  for (const token of tokens) {
    if (groups.length === 0 || (token.level === 0 && isStart(token))) groups.push([]);
    groups.at(-1)?.push(token);
  }
  return groups;
}

/** A stretch of a document, with the ID, the plain text and the notes of its first heading. */
export interface TokenSection {
  readonly id: string;
  readonly title: string;
  readonly notes: TokenNotes;
  readonly tokens: Token[];
}

/** Describes some tokens by their first heading. Without one, the ID and the title are "". */
export function readSection(tokens: Token[]): TokenSection {
  const i = tokens.findIndex(({ type }) => type === "heading_open");
  const [heading, text] = i < 0 ? [] : tokens.slice(i, i + 2);
  return {
    id: String(heading?.attrGet("id") ?? ""),
    title: readPlainText(text),
    notes: getNotes(heading),
    tokens,
  };
}

/** Splits tokens at the headings with these tags, such as "h2". Whatever precedes the first is a section too. */
export function splitSections(tokens: readonly Token[], ...tags: string[]): TokenSection[] {
  return splitTokens(tokens, ({ type, tag }) => type === "heading_open" && tags.includes(tag)).map(
    readSection,
  );
}
