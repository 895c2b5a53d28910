import { readdirSync, readFileSync } from "node:fs";
import { dirname, join, relative } from "node:path";
import type { Plugin } from "vite";
import { exercisePath, suitePath } from "../../course/paths.ts";

/** What Node has and a browser has not, and what stands for it there. */
const standIns: { readonly [id: string]: string } = {
  vitest: "vitest-shim.ts",
  "rolldown/parseAst": "parser-shim.ts",
  "node:util": "format-shim.ts",
  "runner/worker/evaluate.ts": "evaluate.ts",
  "runner/worker/chapter-modules.ts": "chapter-modules.ts",
  "runner/worker/last-location.ts": "last-location.ts",
};

/** Lets the suites and what runs them be bundled for a browser's worker. */
export function browserRuntimePlugin(root: string): Plugin {
  const grader = join(root, "grader");
  const here = join(grader, "web", "runtime");
  return {
    name: "workbook:tab",
    enforce: "pre",
    resolveId(id, importer = "") {
      if (id === "virtual:picture") return "\0picture";
      if (!importer.startsWith(grader) || importer.startsWith(here)) return undefined;
      const name = id.startsWith(".") ? relative(grader, join(dirname(importer), id)) : id;
      const standIn = standIns[name.replaceAll("\\", "/")];
      if (standIn !== undefined) return join(here, standIn);
      return id.startsWith("#work/") ? `\0tab:${id.slice(6)}` : undefined;
    },
    async load(id) {
      if (id === "\0picture") {
        const { loadViewerAssets } = await import("../../replay/viewer/assets.ts");
        return `export const parts = ${JSON.stringify(await loadViewerAssets())};`;
      }
      if (!id.startsWith("\0tab:")) return undefined;
      // The names that a chapter's work has are those of its index.
      const index = readFileSync(exercisePath(root, id.slice(5), "index.ts"), "utf8");
      const names = [...index.matchAll(/^export \{([^}]*)\} from/gm)]
        .flatMap(([, list = ""]) => list.split(","))
        .map((name) => name.trim())
        .filter((name) => name !== "" && !name.startsWith("type "));
      const lines = [...new Set(names)].map((name) => `export const ${name} = work.${name};`);
      return [
        `import { workOf } from ${JSON.stringify(join(here, "submission.ts"))};`,
        "const work = workOf();",
        ...lines,
      ].join("\n");
    },
  };
}

/** The chapters that have suites: "05-partitioning". */
export function chaptersOf(root: string): string[] {
  return readdirSync(suitePath(root)).filter((name) => /^\d\d-/.test(name));
}
