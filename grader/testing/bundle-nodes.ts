// A reader who imports this checks it with the exercises' tsconfig.json, which lacks the types for `await using`.
/// <reference lib="esnext.disposable" />
import { existsSync } from "node:fs";
import { isBuiltin, SourceMap } from "node:module";
import { dirname, resolve } from "node:path";
import { pathToFileURL } from "node:url";
import { stripVTControlCharacters } from "node:util";
import { Script } from "node:vm";
import { type OutputChunk, type Plugin, rolldown } from "rolldown";
import { parseSync } from "rolldown/utils";
import { MisuseError } from "#lib/sim";
import { libraryNames } from "./library-names.ts";

/** A module and all that it imports, compiled once and ready to run in any number of realms. */
export interface NodeBundle {
  readonly path: string;
  /** Evaluates to an async function of `require`, a callback for the exports, `__filename` and `__dirname`. */
  readonly script: Script;
  /** Replaces the bundle's positions in a stack trace with those of the source files. */
  mapStack(stack: string): string;
}

const entryId = "\0entry";
const hostPrefix = "\0host:";
const scriptName = "node-bundle.js";

/**
 * Bundles the module at an absolute path. Built-in modules and this library stay outside, as calls of `require`.
 *
 * @throws `MisuseError` if a file is missing or doesn't compile.
 */
export async function bundleNodes(path: string): Promise<NodeBundle> {
  if (!existsSync(path))
    throw new MisuseError(
      `There is no file ${path}. Pass loadNodes its URL, as in new URL("./worker.ts", import.meta.url).`,
    );
  const sloppyFiles: string[] = [];
  const chunk = await generateChunk(path, sloppyFiles);
  const [missing] = chunk.imports.filter(
    (name) => chunk.code.includes(`from "${name}"`) || chunk.code.includes(`import "${name}"`),
  );
  if (missing !== undefined)
    throw new MisuseError(
      `${path} needs "${missing}", which can't be found. Install that package, or correct its name.`,
    );
  // The whole bundle has one mode, and an old CommonJS package may not survive the strict one.
  const directive = sloppyFiles.length === 0 ? '"use strict";' : "";
  // The wrapper adds no line, so the source map stays valid.
  const body = chunk.code.replace(/export \{\s*\};?\s*$/, "");
  const source = `(async function (require, __setExports, __filename, __dirname) {${directive}${body}\n})`;
  const sourceMap = new SourceMap(JSON.parse(String(chunk.map)));
  const mapPosition = (position: string, line: string, column: string) => {
    const entry = sourceMap.findEntry(Number(line) - 1, Number(column) - 1);
    if (!("originalSource" in entry)) return position;
    return `${resolve(dirname(path), entry.originalSource)}:${entry.originalLine + 1}:${entry.originalColumn + 1}`;
  };
  return {
    path,
    script: new Script(source, { filename: scriptName }),
    mapStack: (stack) => stack.replace(new RegExp(`${scriptName}:(\\d+):(\\d+)`, "g"), mapPosition),
  };
}

async function generateChunk(path: string, sloppyFiles: string[]): Promise<OutputChunk> {
  const meta = { url: pathToFileURL(path).href, filename: path, dirname: dirname(path) };
  await using build = await rolldown({
    input: entryId,
    cwd: dirname(path),
    // For Node, the bundler would add an import of its own, which a script can't have.
    platform: "neutral",
    resolve: { conditionNames: ["node"], mainFields: ["main", "module"] },
    // A package may import an optional one that isn't installed. That is an error only if it matters.
    logLevel: "silent",
    // Node would run every module, even one that its package declares free of side effects.
    treeshake: false,
    transform: { target: `node${process.versions.node}`, define: { "import.meta": JSON.stringify(meta) } },
    plugins: [createPlugin(path, sloppyFiles)],
  });
  try {
    const { output } = await build.generate({
      dir: dirname(path),
      format: "esm",
      codeSplitting: false,
      polyfillRequire: false,
      keepNames: true,
      sourcemap: "hidden",
      sourcemapExcludeSources: true,
    });
    return output[0];
  } catch (cause) {
    throw new MisuseError(`${path} can't be loaded. ${stripVTControlCharacters((cause as Error).message)}`);
  }
}

function hasStrictDirective(path: string, code: string): boolean {
  const { body } = parseSync(path, code, { sourceType: "commonjs" }).program;
  return body.some((node) => node.type === "ExpressionStatement" && node.directive === "use strict");
}

/** Supplies the entry module and the modules that come from the host, and collects the files that aren't in strict mode. */
function createPlugin(path: string, sloppyFiles: string[]): Plugin {
  return {
    name: "workbook:nodes",
    async resolveId(id, importer, { kind }) {
      if (id === entryId) return id;
      if (importer?.startsWith(hostPrefix)) return { id, external: true };
      const fromHost = `${hostPrefix}${id}.cjs`;
      if (isBuiltin(id) || libraryNames.includes(id) || id.endsWith(".node")) return fromHost;
      // In Node, a `require` of a missing file fails only when it is called, and the package may catch that.
      return kind === "require-call" ? ((await this.resolve(id, importer, { kind })) ?? fromHost) : null;
    },
    load(id) {
      if (id === entryId) return `import * as nodes from ${JSON.stringify(path)}; __setExports(nodes);`;
      if (!id.startsWith(hostPrefix)) return null;
      return `module.exports = require(${JSON.stringify(id.slice(hostPrefix.length, -".cjs".length))});`;
    },
    moduleParsed({ id, code, inputFormat }) {
      if (inputFormat !== "cjs" || id.startsWith(hostPrefix) || id.endsWith(".json")) return;
      if (!hasStrictDirective(id, code ?? "")) sloppyFiles.push(id);
    },
  };
}
