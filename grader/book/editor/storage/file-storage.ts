import { onFileSaved } from "#book/client/local-api.ts";
import {
  isStorageNewer,
  listStoredKeys,
  newerStorageNotice,
  onStoredChange,
  readStored,
  readStoredJson,
  readUnprefixed,
  removeStored,
  writeDurable,
  writeStored,
} from "#book/client/storage.ts";
import type { FileBackup, PassBackup } from "#engine/course/backups/backup-store.ts";
import { type CodePass, formatPassName } from "#engine/course/backups/passed-code.ts";
import { parseJsonOrNull } from "#engine/progress/record.ts";
import { addBackup, addPass, listBackups, listPasses } from "./backups.ts";

/** The text of each file, keyed by file name. */
export type FileContents = { readonly [file: string]: string };

/** A store for a chapter's files. Other tabs and programs may write to it at any time. */
export interface FileStorage {
  /** The time to wait for further keystrokes before saving. If it is 0, every edit is saved at once. */
  readonly saveDelayMs: number;
  /** `invalid` has the files that aren't valid text once more, as `decodeLosslessly` reads them. */
  read(): Promise<{ readonly texts: FileContents; readonly invalid?: FileContents }>;
  /**
   * Performs a compare-and-set: it saves `text` only if the store still holds `expected`, and returns the text that the
   * store holds afterward. If the store can't be written, it rejects with a message for the reader.
   *
   * @param reason With one, the stored text first becomes a backup with this label, or else nothing is saved.
   */
  write(file: string, text: string, expected: string, reason?: string): Promise<string>;
  /** Returns the record of each version that was replaced from elsewhere, until the reader dismisses it. */
  readConflicts(): Promise<FileContents>;
  /** Writes such a record or, without a text, removes it. */
  writeConflict(file: string, text: string | undefined): Promise<unknown>;
  /** Keeps a version of a file, and returns whether it will outlive the page. */
  addBackup(file: string, text: string, reason: string): Promise<boolean>;
  /** Like `addBackup`, for all the files of a pass. */
  addPass(texts: FileContents, pass: CodePass): Promise<boolean>;
  /** Returns a file's backups, in no particular order. */
  listBackups(file: string): Promise<FileBackup[]>;
  /** Returns the chapter's passes, in no particular order. */
  listPasses(): Promise<PassBackup[]>;
  /** Puts back the bytes of a backup that has a checksum. `reason` is as for `write`. */
  restore?(file: string, checksum: number, reason: string): Promise<unknown>;
  /** Calls the listener when another tab or program may have changed a file. */
  onChange(listener: () => void): void;
  /** Returns the stub that the saved file started from, if the store knows it. */
  getOriginalStub?(file: string): string | undefined;
  /** Records that the saved file is now based on this edition's stub. */
  adoptStub?(file: string): void;
}

/** The localStorage entry of an edited file. It includes the stub, because a later edition may have a different one. */
interface SavedFile {
  readonly text: string;
  readonly stub: string | undefined;
}

/** Creates a store backed by localStorage, for a book on a static web server. Each file has its own key. */
export function createBrowserStorage(slug: string, stubs: FileContents): FileStorage {
  const prefix = `work/${slug}/`;
  const readFile = (file: string) => readStoredJson<SavedFile>(prefix + file);
  const readText = (file: string) => readFile(file)?.text ?? stubs[file] ?? "";
  let hasRequestedPersistence = false;
  return {
    saveDelayMs: 0,
    read: async () => {
      const saved = listStoredKeys(prefix).map((key) => key.slice(prefix.length));
      const files = [...Object.keys(stubs), ...saved];
      return { texts: Object.fromEntries(files.map((file) => [file, readText(file)])) };
    },
    write: async (file, text, expected, reason) => {
      if (isStorageNewer()) throw new Error(newerStorageNotice);
      if (readText(file) !== expected) return readText(file);
      if (reason && readFile(file) && !addBackup(slug, file, expected, reason))
        throw new Error("Your browser's storage for this site is full.");
      if (text === (stubs[file] ?? "")) removeStored(prefix + file);
      else saveFile(prefix + file, { text, stub: readFile(file)?.stub ?? stubs[file] });
      // Browsers may evict a site's storage unless it is marked as persistent.
      if (!hasRequestedPersistence) navigator.storage?.persist?.().catch(() => {});
      hasRequestedPersistence = true;
      return text;
    },
    readConflicts: async () => readBrowserConflicts(slug),
    writeConflict: async (file, text) => writeBrowserConflict(slug, file, text),
    addBackup: async (file, text, reason) => addBackup(slug, file, text, reason),
    addPass: async (texts, pass) => addPass(slug, texts, pass),
    listBackups: async (file) => {
      const { text } = Object(parseJsonOrNull(readUnprefixed(prefix + file)));
      const isOther = typeof text === "string" && text !== readText(file);
      return [
        ...listBackups(slug, file),
        ...(isOther ? [{ text, time: 0, reason: "from an earlier edition of the book" }] : []),
      ];
    },
    listPasses: async () => listPasses(slug),
    onChange: (listener) => onStoredChange(new RegExp(`^(work|conflict)/${slug}/`), listener),
    getOriginalStub: (file) => readFile(file)?.stub,
    adoptStub: (file) => {
      if (readFile(file)) saveFile(prefix + file, { text: readText(file), stub: stubs[file] });
    },
  };
}

/** Returns every file that this browser has saved, by its path in a clone. It needs no stubs, so it works offline. */
export function readBrowserFiles(): Map<string, string> {
  const files = new Map<string, string>();
  for (const key of listStoredKeys("work/")) {
    const text = readStoredJson<SavedFile>(key)?.text;
    if (typeof text === "string") files.set(key.replace(/^work\/+/, "exercises/"), text);
  }
  return files;
}

/** Writes an entry to localStorage, and throws a message for the reader if that fails. */
function saveFile(key: string, entry: SavedFile): void {
  const problem = writeDurable(key, JSON.stringify(entry));
  if (problem) throw new Error(problem);
}

function readBrowserConflicts(slug: string): FileContents {
  const prefix = `conflict/${slug}/`;
  return Object.fromEntries(
    listStoredKeys(prefix).map((key) => [key.slice(prefix.length), readStored(key) ?? ""]),
  );
}

function writeBrowserConflict(slug: string, file: string, text: string | undefined): void {
  if (text === undefined) removeStored(`conflict/${slug}/${file}`);
  else writeStored(`conflict/${slug}/${file}`, text);
}

/** Browsers refuse `keepalive` requests above 64 KiB, and a character takes up to three bytes. */
const maxKeepaliveLength = 21_000;

/** Creates a store backed by exercises/ through the local server, so the page and an external editor share files. */
export function createFolderStorage(slug: string): FileStorage {
  const request = async <T>(path: string, options?: RequestInit): Promise<T> => {
    const response = await fetch(`./${path}`, options).catch((cause) => {
      throw new Error(
        "The book's server isn't responding. Run npm start again, and if it prints another address, go on there.",
        { cause },
      );
    });
    if (response.ok) return (await response.json()) as T;
    if (response.status === 401)
      throw new Error(
        "The book's server has a new key. In another tab, open the whole address that npm start printed.",
      );
    if (response.status === 507) throw new Error("Your disk is full, so free some space.");
    throw new Error(`The book's server can't access exercises/${slug}. See the terminal for the reason.`);
  };
  const sendKeptAlive = <T>(method: string, path: string, data: object) => {
    const body = JSON.stringify(data);
    // With `keepalive`, the request completes even if the page closes.
    return request<T>(path, { method, body, keepalive: body.length < maxKeepaliveLength });
  };
  const postBackup = (file: string, text: string, reason: string) =>
    request(`backups/${slug}/${file}`, { method: "POST", body: JSON.stringify({ text, reason }) }).then(
      () => true,
    );
  return {
    // Every save reruns the page's figures, so saving on each keystroke would be wasteful.
    saveDelayMs: 400,
    read: () => request(`exercises/${slug}.json`),
    write: (file, text, expected, reason) =>
      sendKeptAlive<string>("PUT", `exercises/${slug}/${file}`, { text, expected, reason }),
    readConflicts: async () => ({
      ...(await request<FileContents>(`conflicts/${slug}.json`)),
      ...readBrowserConflicts(slug),
    }),
    writeConflict: (file, text) => {
      writeBrowserConflict(slug, file, undefined);
      const sent = sendKeptAlive("POST", `conflicts/${slug}.json`, { file, text });
      return sent.catch(() => writeBrowserConflict(slug, file, text));
    },
    addBackup: (file, text, reason) =>
      postBackup(file, text, reason).catch(() => addBackup(slug, file, text, reason)),
    addPass: (texts, pass) =>
      Promise.all(
        Object.entries(texts).map(([file, text]) => postBackup(file, text, formatPassName(pass))),
      ).then(
        () => true,
        () => addPass(slug, texts, pass),
      ),
    listBackups: async (file) => [
      ...(await request<FileBackup[]>(`backups/${slug}/${file}`).catch(() => [])),
      ...listBackups(slug, file),
    ],
    listPasses: async () => [
      ...(await request<PassBackup[]>(`passes/${slug}.json`).catch(() => [])),
      ...listPasses(slug),
    ],
    restore: (file, checksum, reason) =>
      request(`backups/${slug}/${file}`, { method: "PUT", body: JSON.stringify({ checksum, reason }) }),
    onChange: (listener) => void onFileSaved((file) => file.startsWith(`exercises/${slug}/`) && listener()),
  };
}
