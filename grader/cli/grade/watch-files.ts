import { type FSWatcher, readdirSync, statSync, watch } from "node:fs";
import { join } from "node:path";
import type { Overlay } from "#engine/compiler/overlay.ts";

/** An event that triggers regrading in watch mode. */
export interface FileChange {
  /** The name of the saved file, such as "hash.ts". It is absent for the initial run and for manual reruns. */
  readonly file?: string;
}

/** Controls the watching that {@link watchFolders} has started. */
export interface FolderWatcher {
  /** Reports a change at once, without waiting for its event or the next poll. */
  scan(): void;
  stop(): void;
}

interface FileStamp {
  readonly mtimeMs: number;
  readonly size: number;
}

const pollMs = 500;
const debounceMs = 30;

/**
 * Calls `onChange` when a TypeScript file in the overlay changes. It also polls twice a second, because network drives,
 * containers and WSL don't always deliver file system events.
 */
export function watchFolders(overlay: Overlay, onChange: (change: FileChange) => void): FolderWatcher {
  let previous = readStamps(overlay);
  let debounceTimer: NodeJS.Timeout | undefined;
  const scan = () => {
    const current = readStamps(overlay);
    const changed = [...new Set([...current.keys(), ...previous.keys()])].find((path) => {
      const before = previous.get(path);
      const after = current.get(path);
      // Many editors truncate a file before writing it. Ignore the empty state, since a later scan will see the
      // content.
      return after?.size !== 0 && (before?.mtimeMs !== after?.mtimeMs || before?.size !== after?.size);
    });
    if (changed === undefined) return;
    previous = current;
    const file = changed.slice(changed.lastIndexOf("/") + 1);
    onChange({ file });
  };
  // Debounce the events, because editors save in several steps.
  const scheduleScan = () => {
    clearTimeout(debounceTimer);
    debounceTimer = setTimeout(scan, debounceMs);
  };
  const watchers = overlay.flatMap((folder) => tryWatch(folder, scheduleScan) ?? []);
  const poll = setInterval(scan, pollMs);
  return {
    scan,
    stop() {
      clearInterval(poll);
      clearTimeout(debounceTimer);
      for (const watcher of watchers) watcher.close();
    },
  };
}

function tryWatch(folder: string, scheduleScan: () => void): FSWatcher | undefined {
  try {
    const watcher = watch(folder, scheduleScan);
    watcher.on("error", () => watcher.close());
    return watcher;
  } catch {
    return undefined;
  }
}

function readStamps(overlay: Overlay): Map<string, FileStamp> {
  const stamps = new Map<string, FileStamp>();
  for (const folder of overlay) {
    const stat = statSync(folder, { throwIfNoEntry: false });
    if (!stat?.isDirectory()) continue;
    for (const name of readdirSync(folder)) {
      const file = name.endsWith(".ts") && statSync(join(folder, name), { throwIfNoEntry: false });
      if (file) stamps.set(`${folder}/${name}`, { mtimeMs: file.mtimeMs, size: file.size });
    }
  }
  return stamps;
}
