import type { MarkdownIt, StateCore, Token } from "markdown-it";
import type { VNode } from "preact";
import { slugifyHeading } from "#engine/course/slugify-heading.ts";
import { RawHtml } from "./html.ts";
import { createBlock } from "./tokens.ts";

/** An entry in the glossary. */
export interface GlossaryTerm {
  readonly name: string;
  readonly id: string;
  /** The definition, in Markdown. */
  readonly definition: string;
}

/** Parses chapters/glossary.md, in which each term is a level-3 heading followed by its definition. */
export function parseGlossary(glossary: string): GlossaryTerm[] {
  return glossary
    .split(/^(?=#)/m)
    .filter((section) => section.startsWith("### "))
    .map((entry) => {
      const [name = "", ...lines] = entry.slice("### ".length).split("\n");
      // Definitions appear in popups on other pages, so links within the glossary need its file name.
      const definition = lines.join("\n").trim().replaceAll("](#", "](glossary.md#");
      return { name: name.trim(), id: slugifyHeading(name), definition };
    });
}

/**
 * Links the chapter numbers that end the glossary's entries, such as "(05, 18)". Each leads to the section that has the
 * term in bold, or else to the first that links to it, or else to the chapter.
 *
 * @param chapters Each chapter's Markdown, by slug. A number stays as it is if a handout omits its chapter.
 */
export function linkDefiningSections(glossary: string, chapters: ReadonlyMap<string, string>): string {
  const findLastHeading = (text: string, end: number) =>
    slugifyHeading(
      text
        .slice(0, end)
        .match(/^##+ .*/gm)
        ?.at(-1)
        ?.replace(/^#+ /, "") ?? "",
    );
  const link = (number: string, id: string) => {
    const [slug, text] = [...chapters].find(([name]) => name.startsWith(number)) ?? [];
    if (text === undefined) return number;
    const mentions = ["**", ""].map((bold) => text.indexOf(`${bold}](glossary.md#${id})`));
    const section = findLastHeading(text, mentions.find((index) => index >= 0) ?? 0);
    return `[${number}](${slug}.md${section && `#${section}`})`;
  };
  const linkEntry = (entry: string) =>
    entry.replace(/\(\d\d(,\s\d\d)*\)\s*$/, (numbers) =>
      numbers.replace(/\d\d/g, (number) => link(number, findLastHeading(entry, entry.length))),
    );
  return glossary
    .split(/^(?=#)/m)
    .map(linkEntry)
    .join("");
}

/**
 * Adds a markdown-it rule that gives a popup to each link to the glossary, and collects the linked terms in `env.terms`.
 * A term in bold is being introduced, so its definition also appears in the margin.
 * Terms are never linked automatically, because words such as "index" and "snapshot" have several senses.
 */
export function markGlossaryLinks(md: MarkdownIt, terms: readonly GlossaryTerm[]): void {
  const byHref = new Map(terms.map((term) => [`glossary.md#${term.id}`, term]));
  md.core.ruler.push("terms", (state) => {
    if (state.env.isGlossary) return;
    const linked = new Set<GlossaryTerm>();
    for (const token of state.tokens.flatMap(({ children }) => children ?? [])) {
      const term = byHref.get(String(token.attrGet("href")));
      if (!term) continue;
      token.attrSet("class", "term");
      linked.add(term);
    }
    state.env.terms = linked;
    addMarginNotes(state, byHref);
  });
}

/** Inserts the definitions of the terms that a top-level block introduces before that block, where they float in the margin. */
function addMarginNotes(state: StateCore, byHref: ReadonlyMap<string, GlossaryTerm>): void {
  const defined = new Set<GlossaryTerm>();
  const notes = new Map<Token, VNode[]>();
  let block: Token | undefined;
  for (const token of state.tokens) {
    if (token.level === 0 && token.nesting === 1) block = token;
    // A table can be as wide as the page, which leaves no margin.
    if (!block || block.type === "table_open") continue;
    for (const [i, child] of (token.children ?? []).entries()) {
      const term = byHref.get(String(child.attrGet("href")));
      const content = token.children?.slice(i + 1).find(({ type, content }) => type !== "text" || content);
      if (!term || content?.type !== "strong_open" || defined.has(term)) continue;
      defined.add(term);
      notes.set(block, [...(notes.get(block) ?? []), renderNote(state.md, term)]);
    }
  }
  state.tokens = state.tokens.flatMap((token) => {
    if (!notes.has(token)) return [token];
    const margin = createBlock(
      <div class="margin-notes" role="note">
        {notes.get(token)}
      </div>,
    );
    return [margin, token];
  });
}

/** Renders the first sentence of a definition, without its links and its source. The popup has the rest. */
function renderNote(md: MarkdownIt, { name, definition }: GlossaryTerm): VNode {
  const text = definition
    .replace(/\[([^\]]*)\]\([^)]*\)/g, "$1")
    .replace(/\s+/g, " ")
    .replace(/ \(\d\d(, \d\d)*\)$/, "");
  const [sentence = ""] = text.replace(/ \([^()]*\d{4}\)(?=\.)/g, "").split(/(?<=[^A-Z]\.) (?=[A-Z*(])/);
  const render = (markdown: string) => <RawHtml html={md.renderInline(markdown, { isGlossary: true })} />;
  return (
    <p>
      <b>{render(name)}</b> {render(sentence)}
    </p>
  );
}
