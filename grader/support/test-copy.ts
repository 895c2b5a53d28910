import { cpSync } from "node:fs";
import { basename } from "node:path";

/** Matches the names of installed packages, generated state, and the temporary files of `replaceFile`. */
const volatileName = /^node_modules$|^\.workbook$|\.\d+\.new$/;

/**
 * Copies a folder or file that tests in other processes may be using. It skips the entries that they create and delete,
 * since one that disappears during the copy would make it fail.
 */
export function copySharedFolder(from: string, to: string, filter = (_path: string) => true): void {
  cpSync(from, to, { recursive: true, filter: (path) => !volatileName.test(basename(path)) && filter(path) });
}
