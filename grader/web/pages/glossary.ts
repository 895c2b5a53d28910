import type { MarkdownIt } from "markdown-it";
import { slugifyHeading } from "../../docgen/parse-markdown.ts";
import { insertLinks, type LinkRange } from "./inline-links.ts";

/** An entry in the glossary. */
export interface GlossaryTerm {
  readonly name: string;
  readonly id: string;
  /** The definition, in Markdown. */
  readonly definition: string;
}

/**
 * Terms that are also everyday words, where an automatic link could mislead. Explicit links to them still get a popup.
 */
const ambiguousTerms = new Set(
  (
    "application chosen commit configuration conflict context effect eventually fresh hint history index level lock log message " +
    "no-op operation outcome part phase position reply request restart safe schedule scenario seed session solution term token " +
    "trace version vote winner"
  ).split(" "),
);

/** Parses chapters/glossary.md, in which each term is a level-3 heading followed by its definition. */
export function parseGlossary(glossary: string): GlossaryTerm[] {
  return glossary
    .split(/^### /m)
    .slice(1)
    .map((entry) => {
      const [name = "", ...lines] = entry.split("\n");
      // Definitions appear in popups on other pages, so links within the glossary need its file name.
      const definition = lines.join("\n").trim().replaceAll("](#", "](glossary.md#");
      return { name: name.trim(), id: slugifyHeading(name), definition };
    });
}

/** Adds a markdown-it rule that links the first mention of each term to the glossary. */
export function linkGlossaryTerms(md: MarkdownIt, terms: readonly GlossaryTerm[]): void {
  const byName = new Map(terms.map((term) => [term.name.toLowerCase(), term]));
  const names = [...byName.keys()]
    .filter((name) => !ambiguousTerms.has(name))
    .sort((a, b) => b.length - a.length);
  const pattern = names
    .map((name) => name.replace(/[.*+?^${}()|[\]\\]/g, "\\$&").replaceAll(" ", "\\s"))
    .join("|");
  const mention = new RegExp(`(?<![\\p{L}\\p{N}-])(${pattern})s?(?![\\p{L}\\p{N}-])`, "giu");
  md.core.ruler.push("terms", (state) => {
    if (terms.length === 0 || state.env.isGlossary) return;
    const linked = new Set<GlossaryTerm>();
    let heading = "";
    for (const token of state.tokens) {
      if (token.type === "heading_open") heading = token.tag;
      if (token.type === "heading_close") heading = "";
      if (token.type !== "inline" || heading !== "") continue;
      for (const child of token.children ?? []) {
        const [, id] = /^glossary\.md#(.*)$/.exec(String(child.attrGet("href") ?? "")) ?? [];
        const term = terms.find((candidate) => candidate.id === id);
        if (!term) continue;
        child.attrSet("class", "term");
        linked.add(term);
      }
      insertLinks(state, token, (text) =>
        [...text.matchAll(mention)].flatMap((match): LinkRange[] => {
          const term = byName.get((match[1] ?? "").toLowerCase().replace(/\s/g, " "));
          if (!term || linked.has(term)) return [];
          linked.add(term);
          const attributes: [string, string][] = [
            ["class", "term"],
            ["href", `glossary.md#${term.id}`],
          ];
          return [{ from: match.index, to: match.index + match[0].length, attributes }];
        }),
      );
    }
    state.env.terms = linked;
  });
}
