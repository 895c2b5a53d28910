import { renameSync, rmSync, writeFileSync } from "node:fs";

const maxAttempts = 40;
const retryMs = 50;
const pause = () => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, retryMs);
/** Windows reports a file that is open elsewhere in these ways. */
const isInUse = ({ code }) => process.platform === "win32" && ["EPERM", "EACCES", "EBUSY"].includes(code);

/** Renames a file, replacing any file at the destination. See move-file.d.mts. */
export function moveFile(from, to) {
  for (let attempt = 1; ; attempt++) {
    try {
      return renameSync(from, to);
    } catch (error) {
      if (!isInUse(error) || attempt === maxAttempts) throw error;
      pause();
    }
  }
}

/** Writes a file through a temporary file and a rename. See move-file.d.mts. */
export function replaceFile(path, content, { flush = false } = {}) {
  const tempPath = `${path}.${process.pid}.new`;
  try {
    writeFileSync(tempPath, content, { flush });
    moveFile(tempPath, path);
  } catch (error) {
    try {
      removePath(tempPath);
    } catch {
      // The first error is the one that explains what went wrong.
    }
    // The error names the temporary file, or no file at all.
    error.path = path;
    throw error;
  }
}

/** Deletes a file or a folder. See move-file.d.mts. */
export function removePath(path) {
  for (let attempt = 1; ; attempt++) {
    try {
      return rmSync(path, { recursive: true, force: true });
    } catch (error) {
      // A process that was just killed may still add a file to a folder.
      if (!(isInUse(error) || error.code === "ENOTEMPTY") || attempt === maxAttempts) throw error;
      pause();
    }
  }
}
