import type { MarkdownIt } from "markdown-it";
import { slugifyHeading } from "../../docgen/markdown.ts";
import { type Found, linkPieces } from "./inline-links.ts";

/** A word of the glossary. */
export interface Term {
  readonly name: string;
  readonly id: string;
  /** What it means, as Markdown. */
  readonly meaning: string;
}

/** Words that texts use in their everyday sense as well, where a card would mislead. A link of the author's own still has one. */
const everyday = new Set(
  (
    "application chosen commit configuration conflict context effect eventually fresh hint history index level lock log message " +
    "no-op operation outcome part phase position reply request restart safe schedule scenario seed session solution term token " +
    "trace version vote winner"
  ).split(" "),
);

/** The words of chapters/glossary.md: each is a heading of the third level, with what it means below. */
export function termsIn(glossary: string): Term[] {
  return glossary
    .split(/^### /m)
    .slice(1)
    .map((entry) => {
      const [name = "", ...lines] = entry.split("\n");
      // The meaning is read on other pages as well.
      const meaning = lines.join("\n").trim().replaceAll("](#", "](glossary.md#");
      return { name: name.trim(), id: slugifyHeading(name), meaning };
    });
}

/** Leads from the first mention of each word to the glossary. */
export function termLinks(md: MarkdownIt, terms: readonly Term[]): void {
  const byName = new Map(terms.map((term) => [term.name.toLowerCase(), term]));
  const names = [...byName.keys()].filter((name) => !everyday.has(name)).sort((a, b) => b.length - a.length);
  const pattern = names
    .map((name) => name.replace(/[.*+?^${}()|[\]\\]/g, "\\$&").replaceAll(" ", "\\s"))
    .join("|");
  const mention = new RegExp(`(?<![\\p{L}\\p{N}-])(${pattern})s?(?![\\p{L}\\p{N}-])`, "giu");
  md.core.ruler.push("terms", (state) => {
    if (terms.length === 0 || state.env.isGlossary) return;
    const met = new Set<Term>();
    let heading = "";
    for (const token of state.tokens) {
      if (token.type === "heading_open") heading = token.tag;
      if (token.type === "heading_close") heading = "";
      if (token.type !== "inline" || heading !== "") continue;
      for (const child of token.children ?? []) {
        const [, id] = /^glossary\.md#(.*)$/.exec(String(child.attrGet("href") ?? "")) ?? [];
        const term = terms.find((one) => one.id === id);
        if (!term) continue;
        child.attrSet("class", "term");
        met.add(term);
      }
      linkPieces(state, token, (text) =>
        [...text.matchAll(mention)].flatMap((match): Found[] => {
          const term = byName.get((match[1] ?? "").toLowerCase().replace(/\s/g, " "));
          if (!term || met.has(term)) return [];
          met.add(term);
          const attributes: [string, string][] = [
            ["class", "term"],
            ["href", `glossary.md#${term.id}`],
          ];
          return [{ from: match.index, to: match.index + match[0].length, attributes }];
        }),
      );
    }
    state.env.terms = met;
  });
}
