import { Script } from "node:vm";

/** Evaluates a script in the global scope. Stack traces show `path` as its file name. */
export function evaluate(text: string, path: string): unknown {
  return new Script(text, { filename: path }).runInThisContext();
}
