import { mkdirSync, mkdtempSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { statePath } from "#engine/course/paths.ts";
import { removeFolder, removeStaleRunFolders } from "#engine/runner/pool.ts";
import { onTerminationSignal } from "#support/on-signal.ts";

/** Calls `use` with a new folder, which is deleted even if the command is stopped. After a kill, the next command does that. */
export async function withScratchFolder<T>(root: string, use: (folder: string) => Promise<T>): Promise<T> {
  const parent = statePath(root, "runs");
  mkdirSync(parent, { recursive: true });
  removeStaleRunFolders(parent);
  const folder = mkdtempSync(join(parent, `${process.pid}-`));
  const remove = () => removeFolder(folder);
  // A signal would otherwise end the process without its exit event.
  const release = onTerminationSignal(() => {});
  process.on("exit", remove);
  try {
    return await use(folder);
  } catch (error) {
    // Ctrl+C also ends the child processes, whose failure can arrive before the signal does. That isn't worth reporting.
    await sleep(50);
    throw error;
  } finally {
    release();
    process.off("exit", remove);
    remove();
  }
}
