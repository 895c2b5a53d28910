import { createCssVariablesTheme, createHighlighterCore } from "@shikijs/core";
import { createJavaScriptRegexEngine } from "@shikijs/engine-javascript";
import typescript from "@shikijs/langs/typescript";
import createMarkdown, { type MarkdownIt, type Token } from "markdown-it";
import anchor from "markdown-it-anchor";
import { escapeHtml } from "../../course/escape-html.ts";
import { slugifyHeading } from "../../docgen/markdown.ts";
import { type Term, termLinks } from "./glossary.ts";
import { columns, formulaOf } from "./text-tables.ts";
import { runLinks } from "./trace-links.ts";
import { runTable } from "./trace-table.ts";

export interface Section {
  readonly id: string;
  readonly level: number;
  readonly title: string;
}
export interface Page {
  readonly title: string;
  readonly html: string;
  readonly sections: readonly Section[];
  /** Words of the glossary that it mentions, with what they mean as HTML. */
  readonly terms: { readonly [id: string]: { readonly name: string; readonly meaning: string } };
}

/** Colors are those of style.css, which knows light and dark, and serves the editor as well. */
const theme = createCssVariablesTheme({ name: "book", variablePrefix: "--code-" });
const highlighter = createHighlighterCore({
  engine: createJavaScriptRegexEngine(),
  langs: [typescript],
  themes: [theme],
});

/** Turns chapters into HTML. Each kind of fence has a look of its own. */
export async function renderer(
  terms: readonly Term[],
): Promise<(text: string, isGlossary?: boolean) => Page> {
  const shiki = await highlighter;
  const sections: Section[] = [];
  const md = new createMarkdown({ html: false, linkify: false }).use(anchor, {
    // As on GitHub, so that one link serves both.
    slugify: slugifyHeading,
    permalink: anchor.permalink.headerLink({ safariReaderFix: true }),
    callback: (token, { slug, title }) => {
      sections.push({ id: slug, level: Number(token.tag.slice(1)), title });
    },
  });
  md.use(runLinks).use(termLinks, terms).use(corners);
  const code = (text: string, lang: string) =>
    shiki.codeToHtml(text.trimEnd(), {
      lang,
      theme: "book",
      // By default a line gets half a second, and on a busy machine the page comes out differently.
      tokenizeTimeLimit: 0,
    });

  md.renderer.rules.fence = (tokens, index) => {
    const { info, content } = tokens[index] as Token;
    const [lang = "", ...words] = info.split(/\s+/);
    const given = new Map(words.map((word) => word.split(/=(.*)/s).slice(0, 2) as [string, string]));
    const quote = given.get("quote");
    const live = given.get("live");
    if (live) return liveFigure(live, content);
    if (given.has("trace"))
      return runTable(content, given, String(tokens[index]?.attrGet("aria-label") ?? ""));
    if (given.has("figure")) return columns(content);
    const formula = formulaOf(content);
    if (formula) return formula;
    if (lang === "ts") {
      const [file = "", names] = (quote ?? "").split("#");
      const caption = quote ? `<figcaption><code>${escapeHtml(file)}</code></figcaption>` : "";
      return `<figure class="code" ${names ? `aria-label="${escapeHtml(names)}"` : ""}>${caption}${code(content, "ts")}</figure>\n`;
    }
    const kind = given.has("verdict") ? "terminal" : "plain";
    return `<pre class="${kind}" tabindex="0"><code>${escapeHtml(content)}</code></pre>\n`;
  };
  md.renderer.rules.code_block = (tokens, index) =>
    `<pre class="terminal" tabindex="0"><code>${escapeHtml(tokens[index]?.content ?? "")}</code></pre>\n`;
  md.renderer.rules.table_open = () => '<div class="wide" tabindex="0"><table>\n';
  md.renderer.rules.table_close = () => "</table></div>\n";
  md.renderer.rules.blockquote_open = (tokens, index) =>
    tokens[index + 2]?.content.startsWith("**Predict.**") ? '<blockquote class="predict">' : "<blockquote>";
  const link = md.renderer.rules.link_open;
  md.renderer.rules.link_open = (tokens, index, options, env, self) => {
    const token = tokens[index];
    const href = String(token?.attrGet("href") ?? "");
    if (!/^[a-z]+:/.test(href)) token?.attrSet("href", href.replace(/\.md(?=#|$)/, ".html"));
    return link ? link(tokens, index, options, env, self) : self.renderToken(tokens, index, options);
  };

  return (text, isGlossary = false) => {
    sections.length = 0;
    const env: { isGlossary: boolean; terms?: ReadonlySet<Term> } = { isGlossary };
    const html = md.render(text, env);
    const met = [...(env.terms ?? [])].map(
      ({ id, name, meaning }) =>
        [id, { name, meaning: md.renderInline(meaning, { isGlossary: true }) }] as const,
    );
    return { title: sections[0]?.title ?? "", html, sections: [...sections], terms: Object.fromEntries(met) };
  };
}

/** The corner of a table may have no words: then it is the head of nothing. */
function corners(md: MarkdownIt): void {
  md.core.ruler.push("corners", ({ tokens }) => {
    for (const [i, token] of tokens.entries()) {
      if (token.type !== "th_open" || tokens[i + 1]?.content !== "") continue;
      for (const part of [token, tokens[i + 2]]) if (part) part.tag = "td";
    }
  });
}

/** The place of a figure that is played with, and what it asks: its first sentence stands out. */
function liveFigure(name: string, text: string): string {
  const [, question = "", rest = ""] =
    /^(.*?[.?!])( .*)?$/.exec(
      text
        .replace(/\s+/g, " ")
        .replace(/^.*\(npm start\): /, "")
        .trim(),
    ) ?? [];
  return `<figure data-live="${escapeHtml(name)}"><figcaption><b>${escapeHtml(question)}</b>${escapeHtml(rest)}</figcaption></figure>\n`;
}
