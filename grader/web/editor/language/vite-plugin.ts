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
    resolveId: (id) => (id === compilerId || id === filesId ? `\0${id}` : undefined),
    load(id) {
      if (id !== `\0${compilerId}` && id !== `\0${filesId}`) return undefined;
      const code =
        id === `\0${compilerId}`
          ? readCompilerAsModule()
          : `export const projectFiles = ${JSON.stringify(readProjectFiles(root))};`;
      // Without a source map, the development server would spend seconds on generating one.
      return { code, map: { mappings: "" } };
    },
  };
}

/**
 * Converts the compiler, a script that declares `ts`, to an ES module. Vite's pre-bundling could do that too, but it
 * would delay `npm start` even for readers who never open the editor.
 */
function readCompilerAsModule(): string {
  const script = readFileSync(compilerPath, "utf8").replace(/^\/\/# sourceMappingURL=.*/m, "");
  // Shadowing these names keeps the bundler from following the compiler's optional imports of Node's modules.
  return `let require, module;\n${script}\nexport default ts;`;
}
