/* The import prefixes of grader/, for the tools that follow imports themselves. package.json defines them for Node. */
import { posix } from "node:path";

/** Maps a specifier such as "#engine/course/paths.ts" to a path from the project's root, and any other to undefined. */
export function expandGraderPrefix(specifier) {
  return /^#(?!lib\/|protocol\/|work\/)[a-z]+\//.test(specifier) ? `grader/${specifier.slice(1)}` : undefined;
}

/**
 * Returns the file that a relative or prefixed specifier in `importer` refers to. Both are paths from the project's
 * root, with forward slashes. Returns undefined for packages, `#lib`, `#protocol` and `#work`.
 */
export function resolveFileImport(importer, specifier) {
  return specifier.startsWith(".")
    ? posix.join(posix.dirname(importer), specifier)
    : expandGraderPrefix(specifier);
}
