/*
 * The file watcher of the terminal and the book. An event only prompts it to compare a folder with what it saw last, so
 * it doesn't matter if events are merged or dropped. Watchers that report the events themselves, such as Vite's, miss a
 * formatter's write just after a save.
 *
 * It ignores errors, since a file can vanish at any moment, and if the system is out of watchers, polling still works.
 */

import { type FSWatcher, readdirSync, readFileSync, type Stats, statSync, watch } from "node:fs";
import { join } from "node:path";
import { attempt } from "./attempt.ts";

/** The options of a `FolderWatcher`. Each path starts with one of its folders. */
export interface FolderWatcherOptions {
  /** Returns whether to watch a file, or to look inside a subfolder. */
  includes(path: string): boolean;
  /** Receives the files that have been created, saved or deleted, of which there is at least one. */
  onChange(paths: readonly [string, ...string[]]): void;
  /** How often to look without an event, which network drives, containers and WSL don't always send. The default is 500 ms. */
  readonly pollMs?: number;
}

interface SeenFile {
  readonly stamp: string;
  /** The contents, which are kept for as long as another save could get the same timestamp. */
  readonly bytes: Buffer | undefined;
}

interface SeenFolder {
  readonly files: Map<string, SeenFile>;
  /** Tells the folder from a later one with the same name, which needs a new watcher. */
  identity?: string | undefined;
  watcher?: FSWatcher | undefined;
}

/** Editors save in several steps. */
const debounceMs = 30;
/** The coarsest timestamp resolution of common file systems. */
const timestampResolutionMs = 2_000;

/** Reports changes to the files in some folders, which needn't exist yet, until it is stopped. */
export class FolderWatcher {
  readonly #options: FolderWatcherOptions;
  readonly #folders = new Map<string, SeenFolder>();
  readonly #foldersToScan = new Set<string>();
  readonly #pollTimer: NodeJS.Timeout;
  #debounceTimer: NodeJS.Timeout | undefined;

  constructor(folders: readonly string[], options: FolderWatcherOptions) {
    this.#options = options;
    for (const folder of folders) this.#findChanges(folder);
    this.#pollTimer = setInterval(() => this.scan(), options.pollMs ?? 500);
  }

  /** Reports any change at once, without waiting for its event or the next poll. */
  scan(): void {
    this.#report([...this.#folders.keys()]);
  }

  stop(): void {
    clearInterval(this.#pollTimer);
    clearTimeout(this.#debounceTimer);
    for (const { watcher } of this.#folders.values()) watcher?.close();
    this.#folders.clear();
  }

  #report(folders: readonly string[]): void {
    this.#foldersToScan.clear();
    const [first, ...others] = folders.flatMap((folder) => this.#findChanges(folder));
    if (first !== undefined) this.#options.onChange([first, ...others]);
  }

  #scheduleScan(folder: string): void {
    this.#foldersToScan.add(folder);
    clearTimeout(this.#debounceTimer);
    this.#debounceTimer = setTimeout(() => this.#report([...this.#foldersToScan]), debounceMs);
  }

  /** Returns the files of a folder, and of its new subfolders, that have changed since the last call. */
  #findChanges(folder: string): string[] {
    const { files } = this.#watch(folder);
    const listed = (attempt(() => readdirSync(folder)) ?? []).map((name) => join(folder, name));
    const paths = new Set([...listed.filter(this.#options.includes), ...files.keys()]);
    return [...paths].flatMap((path) => {
      const stats = attempt(() => statSync(path));
      if (stats?.isFile()) return recordFile(files, path, stats) ? [path] : [];
      const isNewFolder = stats?.isDirectory() && this.#folders.get(path)?.identity !== identify(stats);
      return [...(files.delete(path) ? [path] : []), ...(isNewFolder ? this.#findChanges(path) : [])];
    });
  }

  #watch(folder: string): SeenFolder {
    const seen = this.#folders.getOrInsert(folder, { files: new Map() });
    const identity = attempt(() => identify(statSync(folder)));
    if (identity === seen.identity) return seen;
    seen.identity = identity;
    seen.watcher?.close();
    seen.watcher = attempt(() => watch(folder, () => this.#scheduleScan(folder)).on("error", () => {}));
    return seen;
  }
}

const identify = ({ ino, birthtimeMs }: Stats) => `${ino} ${birthtimeMs}`;

/** Updates what is known about a file, and returns whether it has changed. */
function recordFile(files: Map<string, SeenFile>, path: string, { mtimeMs, size }: Stats): boolean {
  const isRecent = Math.abs(Date.now() - mtimeMs) < timestampResolutionMs;
  const before = files.get(path);
  const bytes = isRecent || before?.bytes ? attempt(() => readFileSync(path)) : undefined;
  // Many editors truncate a file before writing it, so an empty file counts only once it has stayed empty.
  if (isRecent && !bytes?.length) return false;
  const stamp = `${mtimeMs} ${size}`;
  files.set(path, { stamp, bytes: isRecent ? bytes : undefined });
  return stamp !== before?.stamp || (bytes !== undefined && before.bytes?.equals(bytes) === false);
}
