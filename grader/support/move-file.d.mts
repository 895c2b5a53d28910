/**
 * Renames a file, replacing any file at the destination. Windows refuses to do that while another program, such as a
 * virus scanner or a second grader, has either file open, so there it retries for up to two seconds.
 */
export function moveFile(from: string, to: string): void;

/**
 * Writes a file through a temporary file and a rename, so that a reader never sees partial contents. If that fails, as on
 * a full disk, the old file is intact and nothing else is left behind.
 *
 * @param options.flush Whether to sync the contents before the rename, which a cache can do without.
 */
export function replaceFile(path: string, content: string | Uint8Array, options?: { flush?: boolean }): void;

/**
 * Deletes a file, a link, or a folder with all that it holds. A missing path is no error, and one that is in use is tried
 * again for up to two seconds.
 */
export function removePath(path: string): void;
