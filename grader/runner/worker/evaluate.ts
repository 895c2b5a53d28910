import { Script } from "node:vm";

/** Brings a text to life. Its errors name the path, and the line in it. */
export function evaluate(text: string, path: string): unknown {
  return new Script(text, { filename: path }).runInThisContext();
}
