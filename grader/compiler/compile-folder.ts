import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { project } from "../course/chapters.ts";
import { filesOf, findFile, type Layers, shown } from "./overlay.ts";
import { type CompiledFile, type CompiledWork, prepare, type Written } from "./compile-files.ts";

export type { CompiledFile, CompiledWork } from "./compile-files.ts";

/** Wrong answers differ from the solution in a file or two. */
const known = new Map<string, CompiledFile>();
const mostKnown = 500;

/** Reads a chapter's files through the layers. A file that cannot be used keeps its refusal, and the others are untouched. */
export function compile(slug: string, layers: Layers): CompiledWork {
  if (known.size > mostKnown) known.clear();
  return prepare(written(slug, layers), known);
}

/** What the layers have of a chapter, as it was written. */
export function written(slug: string, layers: Layers): Written {
  const files = filesOf(layers)
    .filter((name) => name !== "index.ts")
    .map((file) => {
      const path = findFile(layers, file) as string;
      return { file, path: shown(path), text: readFileSync(path, "utf8") };
    });
  const indexes = [...layers].reverse().map((layer) => join(layer, "index.ts"));
  const library = join(project, "lib");
  return {
    slug,
    files,
    indexes: indexes.filter((path) => existsSync(path)).map((path) => readFileSync(path, "utf8")),
    libraries: readdirSync(library).filter((name) => existsSync(join(library, name, "index.ts"))),
  };
}
