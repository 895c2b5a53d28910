import { renameSync, rmSync, writeFileSync } from "node:fs";
import { attempt } from "./attempt.ts";

const maxAttempts = 40;
const retryMs = 50;
const pause = () => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, retryMs);
/** Windows reports a file that is open elsewhere in these ways. */
const isInUse = (error: unknown) =>
  process.platform === "win32" && ["EPERM", "EACCES", "EBUSY"].includes(Object(error).code);

function retry(action: () => void, isTransient: (error: unknown) => boolean): void {
  for (let attempt = 1; ; attempt++) {
    try {
      return action();
    } catch (error) {
      if (!isTransient(error) || attempt === maxAttempts) throw error;
      pause();
    }
  }
}

/**
 * Renames a file, replacing any file at the destination. Windows refuses to do that while another program, such as a
 * virus scanner or a second grader, has either file open, so there it retries for up to two seconds.
 */
export function moveFile(from: string, to: string): void {
  retry(() => renameSync(from, to), isInUse);
}

/**
 * Writes a file through a temporary file and a rename, so that a reader never sees partial contents. If that fails, as on
 * a full disk, the old file is intact and nothing else is left behind. A cache can do without `flush`.
 */
export function replaceFile(path: string, content: string | Uint8Array, { flush = false } = {}): void {
  const tempPath = `${path}.${process.pid}.new`;
  try {
    writeFileSync(tempPath, content, { flush });
    moveFile(tempPath, path);
  } catch (error) {
    tryRemovePath(tempPath);
    // The error names the temporary file, or no file at all.
    throw Object.assign(error as Error, { path });
  }
}

/** Deletes a file, a link or a whole folder, if it exists. One that is in use is tried again for up to two seconds. */
export function removePath(path: string): void {
  // A process that was just killed may still add a file to a folder.
  const isTransient = (error: unknown) => isInUse(error) || Object(error).code === "ENOTEMPTY";
  retry(() => rmSync(path, { recursive: true, force: true }), isTransient);
}

/** Works like `removePath`, for temporary files that are better left behind than reported. */
export function tryRemovePath(path: string): void {
  // A later command clears the folders that it finds abandoned.
  attempt(() => removePath(path));
}
