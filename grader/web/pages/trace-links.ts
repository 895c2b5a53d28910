import type { MarkdownIt, Token } from "markdown-it";
import { parseTraceText } from "../../replay/trace-text.ts";
import { type Found, linkPieces } from "./inline-links.ts";

const lineNumbers = /\b[Ll]ines?\s\d+(?:(?:,\s|\sand\s|,\sand\s|\sto\s|\sor\s|–|-)\d+)*/g;

/** A picture right above a run draws that run for other readers. The page does so itself, and keeps what the picture says it shows. */
function withoutPictures(tokens: readonly Token[]): Token[] {
  const kept: Token[] = [];
  for (const token of tokens) {
    const [image, ...others] = kept.at(-2)?.children ?? [];
    if (isRun(token) && image?.type === "image" && others.length === 0) {
      kept.splice(-3);
      token.attrSet("aria-label", image.content);
    }
    kept.push(token);
  }
  return kept;
}

interface Run {
  readonly id: string;
  /** Of its lines, as text. */
  readonly numbers: ReadonlySet<string>;
}

const isRun = ({ type, info }: Token) => type === "fence" && /\strace=/.test(info);

/** Gives each run an id, and makes "line 24" in the text around it a link to that line. */
export function runLinks(md: MarkdownIt): void {
  md.core.ruler.push("run-links", (state) => {
    state.tokens = withoutPictures(state.tokens);
    const none: Run = { id: "", numbers: new Set() };
    const runs = new Map<Token, Run>();
    for (const token of state.tokens.filter(isRun)) {
      const numbers = parseTraceText(token.content).flatMap((line) => (line ? [String(line.number)] : []));
      const id = `run${runs.size + 1}`;
      runs.set(token, { id, numbers: new Set(numbers) });
      token.info += ` id=${id}`;
    }
    let last = none;
    for (const [i, token] of state.tokens.entries()) {
      if (token.type === "heading_open" && token.tag === "h2") last = none;
      last = runs.get(token) ?? last;
      // "Look at line 35:" speaks of the run that follows.
      const next = state.tokens[i + 2];
      const run = (next && runs.get(next)) ?? last;
      if (token.type !== "inline" || run.id === "") continue;
      linkPieces(state, token, (text) =>
        [...text.matchAll(lineNumbers)].flatMap((match) =>
          [...match[0].matchAll(/\d+/g)].flatMap((number): Found[] => {
            if (!run.numbers.has(number[0])) return [];
            const from = match.index + number.index;
            const attributes: [string, string][] = [
              ["class", "line"],
              ["href", `#${run.id}-${number[0]}`],
            ];
            return [{ from, to: from + number[0].length, attributes }];
          }),
        ),
      );
    }
  });
}
