/* Stands for "rolldown/parseAst" in a browser: the same parser, as WebAssembly without threads, so that no server has to send headers for it. */
import { parseSync } from "@oxc-parser/binding-wasm32-wasip1";

export function parseAst(text: string, { lang }: { lang: "ts" }): unknown {
  const { program, errors } = parseSync("file.ts", text, { lang, preserveParens: false, astType: "ts" });
  const [first] = errors;
  if (first) throw Object.assign(new Error(first.message), { pos: first.labels[0]?.start });
  // It comes as text, whatever its type says.
  return JSON.parse(program as unknown as string).node;
}
