import { readFileSync } from "node:fs";
import { Script } from "node:vm";
import { sealedExtension, unseal } from "../../course/sealed-suites.ts";

type Body = (exports: object, require: (id: string) => unknown) => void;

const scripts = new Map<string, Script>();

/** Brings a built script to life, each time anew, with what it may import. Gives back its exports. */
export function loadBundle(path: string, given: (id: string) => unknown): object {
  const script = scripts.get(path) ?? read(path);
  scripts.set(path, script);
  const exports = {};
  (script.runInThisContext() as Body)(exports, given);
  return exports;
}

function read(path: string): Script {
  const text = path.endsWith(sealedExtension) ? unseal(path) : readFileSync(path, "utf8");
  return new Script(`(function (exports, require) { ${text}\n})`, { filename: path });
}
