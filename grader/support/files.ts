import { existsSync, mkdirSync, mkdtempSync, readdirSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, isAbsolute, join, relative, sep } from "node:path";
import { removePath, replaceFile } from "./move-file.ts";

/**
 * Formats a path for a message: relative if it is inside the working directory, and absolute otherwise. It has forward
 * slashes on Windows too, where every shell and editor accepts them.
 */
export function displayPath(path: string): string {
  const relativePath = relative(process.cwd(), path);
  const isOutside = relativePath.startsWith("..") || isAbsolute(relativePath);
  return (isOutside ? path : relativePath).replaceAll(sep, "/");
}

/** Returns whether `path` exists and is a directory. */
export function isFolder(path: string): boolean {
  return statSync(path, { throwIfNoEntry: false })?.isDirectory() ?? false;
}

/** Returns the sorted names of a folder's subfolders. A folder that doesn't exist has none. */
export function listFolders(path: string): string[] {
  const entries = existsSync(path) ? readdirSync(path, { withFileTypes: true }) : [];
  return entries.flatMap((entry) => (entry.isDirectory() ? [entry.name] : [])).sort();
}

/** Creates a folder for `using`. Unlike `mkdtempDisposableSync`, it waits for Windows to let go of the files. */
export function openTempFolder(parent = tmpdir()): Disposable & { readonly path: string } {
  const path = mkdtempSync(join(parent, "workbook-"));
  return { path, [Symbol.dispose]: () => removePath(path) };
}

/** Creates the folder of a file, and replaces the file atomically and durably. */
export function writeFileAtomic(path: string, text: string | Uint8Array): void {
  mkdirSync(dirname(path), { recursive: true });
  replaceFile(path, text, { flush: true });
}
