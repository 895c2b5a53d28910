import type { StateCore, Token } from "markdown-it";

export interface Found {
  readonly from: number;
  readonly to: number;
  readonly attributes: readonly [string, string][];
}

/** Makes links of pieces of a paragraph's text: `find` is asked about each text that is not in a link already. */
export function linkPieces(state: StateCore, inline: Token, find: (text: string) => readonly Found[]): void {
  let depth = 0;
  inline.children = withWholeTexts(inline.children ?? []).flatMap((token) => {
    if (token.type === "link_open") depth++;
    if (token.type === "link_close") depth--;
    if (token.type !== "text" || depth > 0) return [token];
    const pieces: Token[] = [];
    let at = 0;
    const text = (content: string) => {
      if (content === "") return;
      pieces.push(Object.assign(new state.Token("text", "", 0), { content }));
    };
    for (const { from, to, attributes } of find(token.content)) {
      text(token.content.slice(at, from));
      pieces.push(
        Object.assign(new state.Token("link_open", "a", 1), { attrs: attributes.map((it) => [...it]) }),
      );
      text(token.content.slice(from, to));
      pieces.push(new state.Token("link_close", "a", -1));
      at = to;
    }
    text(token.content.slice(at));
    return pieces;
  });
}

/** "Line" and "12" may stand in two lines of the source: to a reader that is one text. */
function withWholeTexts(tokens: readonly Token[]): Token[] {
  const whole: Token[] = [];
  for (const token of tokens) {
    const last = whole.at(-1);
    if (token.type === "softbreak") token.content = "\n";
    const isText = token.type === "text" || token.type === "softbreak";
    if (isText && last?.type === "text") last.content += token.content;
    else whole.push(token);
  }
  return whole;
}
