import { posix, win32 } from "node:path";

/**
 * Returns the path of a file relative to the project's root, with forward slashes and without a query string. Returns
 * undefined for virtual modules and for files outside the project.
 *
 * Plugins must use this function instead of comparing Vite's module IDs with Node's paths. On Windows, the two differ
 * in their separators, and may differ in case: `C:/Course/lib/a.ts` is a file in `c:\course`.
 */
export function toProjectPath(root: string, id: string): string | undefined {
  // Going by the root instead of the platform lets tests cover Windows paths everywhere.
  const paths = /^([a-z]:|\\\\)/i.test(root) ? win32 : posix;
  if (!paths.isAbsolute(id)) return undefined;
  const path = paths.relative(root, id).replaceAll(paths.sep, "/").replace(/\?.*/s, "");
  return path.split("/")[0] === ".." || paths.isAbsolute(path) ? undefined : path;
}
