import { readFileSync } from "node:fs";
import { Script } from "node:vm";
import { sealedExtension, unseal } from "#engine/course/sealed-suites.ts";

type Require = (id: string) => unknown;

const compiledBundles = new Map<string, Script>();

/**
 * Runs the CommonJS bundle at `path`, which may be sealed, and returns its exports. The bundle is compiled once, but
 * every call creates fresh module state.
 */
export function loadBundle(path: string, require: Require): object {
  const script =
    compiledBundles.get(path) ??
    compile(path.endsWith(sealedExtension) ? unseal(path) : readFileSync(path, "utf8"), path);
  compiledBundles.set(path, script);
  return run(script, require);
}

/** Runs a CommonJS bundle that isn't stored in a file, and returns its exports. */
export function loadBundleText(code: string, require: Require): object {
  return run(compile(code, "script.cjs"), require);
}

function compile(code: string, filename: string): Script {
  return new Script(`(function (exports, require) { ${code}\n})`, { filename });
}

function run(script: Script, require: Require): object {
  const exports = {};
  script.runInThisContext()(exports, require);
  return exports;
}
