import type { StateCore, Token } from "markdown-it";

/** A range of characters to turn into a link, with the link's attributes. */
export interface LinkRange {
  readonly from: number;
  readonly to: number;
  readonly attributes: readonly [string, string][];
}

/**
 * Inserts links into an inline token. `find` returns the ranges to link in each stretch of text outside existing links.
 */
export function insertLinks(
  state: StateCore,
  inline: Token,
  find: (text: string) => readonly LinkRange[],
): void {
  let depth = 0;
  inline.children = mergeTextTokens(inline.children ?? []).flatMap((token) => {
    if (token.type === "link_open") depth++;
    if (token.type === "link_close") depth--;
    if (token.type !== "text" || depth > 0) return [token];
    const pieces: Token[] = [];
    let offset = 0;
    const pushText = (content: string) => {
      if (content === "") return;
      pieces.push(Object.assign(new state.Token("text", "", 0), { content }));
    };
    for (const { from, to, attributes } of find(token.content)) {
      pushText(token.content.slice(offset, from));
      pieces.push(
        Object.assign(new state.Token("link_open", "a", 1), {
          attrs: attributes.map((attribute) => [...attribute]),
        }),
      );
      pushText(token.content.slice(from, to));
      pieces.push(new state.Token("link_close", "a", -1));
      offset = to;
    }
    pushText(token.content.slice(offset));
    return pieces;
  });
}

/** Merges text across soft line breaks, so that a phrase such as "line 12" matches even when it is wrapped. */
function mergeTextTokens(tokens: readonly Token[]): Token[] {
  const merged: Token[] = [];
  for (const token of tokens) {
    const last = merged.at(-1);
    if (token.type === "softbreak") token.content = "\n";
    const isText = token.type === "text" || token.type === "softbreak";
    if (isText && last?.type === "text") last.content += token.content;
    else merged.push(token);
  }
  return merged;
}
