import { type FSWatcher, readdirSync, statSync, watch } from "node:fs";
import { join } from "node:path";
import type { Overlay } from "../../compiler/overlay.ts";

export interface FileChange {
  /** "hash.ts", if it is known which file was saved. */
  readonly file?: string;
}

interface Saved {
  readonly atMs: number;
  readonly size: number;
}

const pollMs = 500;
const settleMs = 30;

/**
 * Calls back when a file of the work has new contents. Events come at once where the system sends them; where it does not (network
 * folders, containers, WSL), the times of the files are looked at twice a second.
 */
export function watchFolders(layers: Overlay, onChange: (change: FileChange) => void): () => void {
  let known = savesOf(layers);
  let settling: NodeJS.Timeout | undefined;
  const look = () => {
    const now = savesOf(layers);
    const changed = [...new Set([...now.keys(), ...known.keys()])].find((path) => {
      const [before, after] = [known.get(path), now.get(path)];
      // Many programs empty a file before they write it, and on a busy machine that takes a while. The next look sees the contents.
      return after?.size !== 0 && (before?.atMs !== after?.atMs || before?.size !== after?.size);
    });
    if (changed === undefined) return;
    known = now;
    const file = changed.slice(changed.lastIndexOf("/") + 1);
    onChange({ file });
  };
  // Editors save in several steps: look when they have settled.
  const soon = () => {
    clearTimeout(settling);
    settling = setTimeout(look, settleMs);
  };
  const watchers = layers.flatMap((layer) => watcherOf(layer, soon) ?? []);
  const poll = setInterval(look, pollMs);
  return () => {
    clearInterval(poll);
    clearTimeout(settling);
    for (const watcher of watchers) watcher.close();
  };
}

function watcherOf(folder: string, soon: () => void): FSWatcher | undefined {
  try {
    const watcher = watch(folder, soon);
    watcher.on("error", () => watcher.close());
    return watcher;
  } catch {
    return undefined;
  }
}

function savesOf(layers: Overlay): Map<string, Saved> {
  const saves = new Map<string, Saved>();
  for (const layer of layers) {
    const stat = statSync(layer, { throwIfNoEntry: false });
    if (!stat?.isDirectory()) continue;
    for (const name of readdirSync(layer)) {
      const file = name.endsWith(".ts") && statSync(join(layer, name), { throwIfNoEntry: false });
      if (file) saves.set(`${layer}/${name}`, { atMs: file.mtimeMs, size: file.size });
    }
  }
  return saves;
}
