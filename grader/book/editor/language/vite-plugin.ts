import { readFileSync } from "node:fs";
import type { Plugin } from "vite";
import { compilerPath, readProjectFiles } from "./project-files.ts";

const compilerId = "typescript-js";
const filesId = "virtual:project-files";

/** Creates the plugin that provides the language worker with the compiler and with the files that it reads. */
export function languageServicePlugin(root: string): Plugin {
  return {
    name: "workbook:language-service",
    enforce: "pre",
    resolveId: { filter: { id: new RegExp(`^(${compilerId}|${filesId})$`) }, handler: (id) => `\0${id}` },
    load(id) {
      if (id === `\0${compilerId}`) return readCompilerAsModule();
      return id === `\0${filesId}`
        ? `export const projectFiles = ${JSON.stringify(readProjectFiles(root))};`
        : undefined;
    },
  };
}

/** Converts the compiler, a script that declares `ts`, to an ES module. */
function readCompilerAsModule(): string {
  const script = readFileSync(compilerPath, "utf8").replace(/^\/\/# sourceMappingURL=.*/m, "");
  // Shadowing these names keeps the bundler from following the compiler's optional imports of Node's modules.
  return `let require, module;\n${script}\nexport default ts;`;
}
