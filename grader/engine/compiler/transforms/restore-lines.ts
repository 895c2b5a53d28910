import { decode } from "@jridgewell/sourcemap-codec";
import { parse, walk } from "../ast.ts";

/** JavaScript forbids a line break after these keywords, and before these operators. */
const noBreakAfter = /\b(?:return|throw|yield|break|continue|async) *$/;
const noBreakBefore = /^(?:=>|\+\+|--)/;

/**
 * Moves each token of generated code back to the line that its source map names, so that stack traces, breakpoints and
 * step counters need no source map. A token that can't go there, because tokens were reordered or because a line break
 * would change the meaning, stays on the line of the token before it.
 *
 * The code must end every statement explicitly, as SWC's output does, since its own line breaks are removed.
 */
export function restoreLines(code: string, mappings: string): string {
  const outline = maskLiteralsAndComments(code);
  const sourceLines = mapOffsetsToSourceLines(code, mappings);
  let result = "";
  let line = 0;
  for (let i = 0; i < code.length; i++) {
    if (outline[i] === " ") {
      if (outline[i - 1] !== " ") result += " ";
      continue;
    }
    const target = sourceLines.get(i) ?? 0;
    if (target > line && canBreakAt(outline, i)) {
      result += "\n".repeat(target - line);
      line = target;
    }
    result += code[i];
    if (code[i] === "\n") line++;
  }
  return result;
}

function canBreakAt(outline: string, offset: number): boolean {
  // The start of a literal is `"` in the outline, and its other characters are `_`.
  if (outline[offset] === "_" || noBreakBefore.test(outline.slice(offset, offset + 2))) return false;
  let end = offset;
  while (outline[end - 1] === " ") end--;
  return !noBreakAfter.test(outline.slice(Math.max(0, end - 9), end));
}

/** Returns a string as long as the code, in which literals are masked, and comments and whitespace are spaces. */
function maskLiteralsAndComments(code: string): string {
  // Masking uses `_`, so identifiers must not.
  const characters = code.replaceAll("_", "x").split("");
  walk(parse(code, { lang: "js" }), ({ type, start, end }) => {
    if (type === "Literal" || type === "TemplateElement") characters.fill("_", start, end);
    if (type === "Literal") characters[start] = '"';
  });
  return characters.join("").replace(/\/\/.*|\/\*[\s\S]*?\*\/|\s/g, ({ length }) => " ".repeat(length));
}

/** Maps each offset in the code at which a source map segment starts to its 0-based line in the source. */
function mapOffsetsToSourceLines(code: string, mappings: string): Map<number, number> {
  const sourceLines = new Map<number, number>();
  let lineStart = 0;
  for (const segments of decode(mappings)) {
    for (const [column, , sourceLine] of segments)
      if (sourceLine !== undefined) sourceLines.set(lineStart + column, sourceLine);
    lineStart = code.indexOf("\n", lineStart) + 1;
  }
  return sourceLines;
}
