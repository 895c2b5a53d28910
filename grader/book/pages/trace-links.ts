import type { MarkdownIt, Token } from "markdown-it";
import { parseTraceText } from "#engine/replay/trace-text.ts";
import { insertLinks, type LinkRange } from "./inline-links.ts";

const lineNumbers = /\b[Ll]ines?\s\d+(?:(?:,\s|\sand\s|,\sand\s|\sto\s|\sor\s|–|-)\d+)*/g;

interface LinkableTrace {
  readonly id: string;
  /** The line numbers that appear in the trace. */
  readonly numbers: ReadonlySet<string>;
}

const isTraceFence = ({ type, info }: Token) => type === "fence" && /\strace=/.test(info);

/**
 * Adds a markdown-it rule that gives each trace an ID and links phrases such as "line 24" to that line of the trace.
 */
export function linkTraceLines(md: MarkdownIt): void {
  md.core.ruler.push("run-links", (state) => {
    const none: LinkableTrace = { id: "", numbers: new Set() };
    const traces = new Map<Token, LinkableTrace>();
    for (const token of state.tokens.filter(isTraceFence)) {
      const numbers = parseTraceText(token.content).flatMap((line) => (line ? [String(line.number)] : []));
      const id = `run${traces.size + 1}`;
      traces.set(token, { id, numbers: new Set(numbers) });
      token.info += ` id=${id}`;
    }
    let last = none;
    for (const [i, token] of state.tokens.entries()) {
      if (token.type === "heading_open" && token.tag === "h2") last = none;
      last = traces.get(token) ?? last;
      // A paragraph directly above a trace refers to that trace, as in "Look at line 35:".
      const next = state.tokens[i + 2];
      const trace = (next && traces.get(next)) ?? last;
      if (token.type !== "inline" || trace.id === "") continue;
      insertLinks(state, token, (text) =>
        [...text.matchAll(lineNumbers)].flatMap((match) =>
          [...match[0].matchAll(/\d+/g)].flatMap((number): LinkRange[] => {
            if (!trace.numbers.has(number[0])) return [];
            const from = match.index + number.index;
            const attributes: [string, string][] = [
              ["class", "line"],
              ["href", `#${trace.id}-${number[0]}`],
            ];
            return [{ from, to: from + number[0].length, attributes }];
          }),
        ),
      );
    }
  });
}
