/*
 * The browser's replacement for "rolldown/parseAst". It is a single-threaded WebAssembly build of the same parser, so
 * the web server doesn't have to send cross-origin isolation headers.
 */
import { parseSync } from "@oxc-parser/binding-wasm32-wasip1";

/** Parses TypeScript source into an AST, and throws on the first syntax error. */
export function parseAst(
  source: string,
  options: { lang: "ts" | "tsx" | "js"; showSemanticErrors: boolean },
): unknown {
  const { program, errors } = parseSync("file.ts", source, {
    ...options,
    preserveParens: false,
    astType: "ts",
  });
  const [first] = errors;
  if (first) throw Object.assign(new Error(first.message), { pos: first.labels[0]?.start });
  // Despite its declared type, `program` is a JSON string.
  return JSON.parse(program as unknown as string).node;
}
