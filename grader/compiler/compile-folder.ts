import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { projectRoot } from "../course/paths.ts";
import {
  type CompiledFile,
  type CompiledSubmission,
  compileFiles,
  type SubmissionSource,
} from "./compile-files.ts";
import { displayPath, findFile, listOverlayFiles, type Overlay } from "./overlay.ts";

export type { CompiledFile, CompiledSubmission } from "./compile-files.ts";

/** Wrong answers differ from the solution in a file or two. */
const known = new Map<string, CompiledFile>();
const mostKnown = 500;

/** Reads a chapter's files through the layers. A file that cannot be used keeps its refusal, and the others are untouched. */
export function compile(slug: string, layers: Overlay): CompiledSubmission {
  if (known.size > mostKnown) known.clear();
  return compileFiles(readSubmissionSource(slug, layers), known);
}

/** What the layers have of a chapter, as it was written. */
export function readSubmissionSource(slug: string, layers: Overlay): SubmissionSource {
  const files = listOverlayFiles(layers)
    .filter((name) => name !== "index.ts")
    .map((file) => {
      const path = findFile(layers, file) as string;
      return { file, path: displayPath(path), text: readFileSync(path, "utf8") };
    });
  const indexes = [...layers].reverse().map((layer) => join(layer, "index.ts"));
  const library = join(projectRoot, "lib");
  return {
    slug,
    files,
    indexes: indexes.filter((path) => existsSync(path)).map((path) => readFileSync(path, "utf8")),
    libraries: readdirSync(library).filter((name) => existsSync(join(library, name, "index.ts"))),
  };
}
