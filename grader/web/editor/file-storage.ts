import { onFileSaved } from "../client/local-api.ts";

/** The text of each file, keyed by file name. */
export type FileContents = { readonly [file: string]: string };

/** A store for the files that the reader has edited. */
export interface FileStorage {
  readonly texts: FileContents;
  /** Saves a file. If it is identical to the stub, the store may delete it instead. */
  save(file: string, text: string, isStub: boolean): void;
  /** Calls the listener when another program changes a file. */
  onExternalChange(listener: (file: string, text: string) => void): void;
}

/** Creates a store that never persists anything, for code that arrived in a shared link. */
export function createMemoryStorage(texts: FileContents): FileStorage {
  return { texts, save: () => {}, onExternalChange: () => {} };
}

/** Creates a store backed by localStorage, for a book on a static web server. */
export function createBrowserStorage(slug: string): FileStorage {
  const key = `work/${slug}`;
  const texts: { [file: string]: string } = JSON.parse(localStorage.getItem(key) ?? "{}");
  return {
    texts: { ...texts },
    save: (file, text, isStub) => {
      if (isStub) delete texts[file];
      else texts[file] = text;
      localStorage.setItem(key, JSON.stringify(texts));
    },
    onExternalChange: () => {},
  };
}

/**
 * The debounce delay for saving. Every save reruns the page's figures, so saving on each keystroke would be wasteful.
 */
const saveDelayMs = 400;

/** Creates a store backed by exercises/ through the local server, so the page and an external editor share files. */
export async function createFolderStorage(slug: string): Promise<FileStorage> {
  const read = async () => (await (await fetch(`./exercises/${slug}.json`)).json()) as FileContents;
  const pending = new Map<string, string>();
  let timer: ReturnType<typeof setTimeout> | undefined;
  const flush = () => {
    for (const [file, body] of pending)
      fetch(`./exercises/${slug}/${file}`, { method: "PUT", body, keepalive: true });
    pending.clear();
  };
  addEventListener("pagehide", flush);
  return {
    texts: await read(),
    save: (file, text) => {
      pending.set(file, text);
      clearTimeout(timer);
      timer = setTimeout(flush, saveDelayMs);
    },
    onExternalChange: (listener) =>
      void onFileSaved(async (file) => {
        const name = file.replace(`exercises/${slug}/`, "");
        const text = (await read())[name];
        // An unsaved edit in the page is newer than the file on disk.
        if (text !== undefined && !pending.has(name)) listener(name, text);
      }),
  };
}
