import { onSaved } from "../client/local-api.ts";

export type Texts = { readonly [file: string]: string };

/** Where the files that a reader has changed are kept. */
export interface FileStorage {
  readonly texts: Texts;
  /** Keeps a file as it is now, or no longer if it is the stub again. */
  keep(file: string, text: string, isStub: boolean): void;
  /** Calls back when another program has written a file. */
  onOutside(heard: (file: string, text: string) => void): void;
}

/** For work that somebody sent: it is gone with the page. */
export function noShelf(texts: Texts): FileStorage {
  return { texts, keep: () => {}, onOutside: () => {} };
}

/** This browser, for a book on any web server. */
export function browserShelf(slug: string): FileStorage {
  const key = `work/${slug}`;
  const texts: { [file: string]: string } = JSON.parse(localStorage.getItem(key) ?? "{}");
  return {
    texts: { ...texts },
    keep: (file, text, isStub) => {
      if (isStub) delete texts[file];
      else texts[file] = text;
      localStorage.setItem(key, JSON.stringify(texts));
    },
    onOutside: () => {},
  };
}

/** A pause in writing, in ms, after which a file is saved: each time, the figures on the page run the new code. */
const pauseMs = 400;

/** The folder exercises/ itself, where `npm start` serves the book: the page and the reader's editor write the same files. */
export async function folderShelf(slug: string): Promise<FileStorage> {
  const read = async () => (await (await fetch(`./exercises/${slug}.json`)).json()) as Texts;
  const waiting = new Map<string, string>();
  let timer: ReturnType<typeof setTimeout> | undefined;
  const save = () => {
    for (const [file, body] of waiting)
      fetch(`./exercises/${slug}/${file}`, { method: "PUT", body, keepalive: true });
    waiting.clear();
  };
  addEventListener("pagehide", save);
  return {
    texts: await read(),
    keep: (file, text) => {
      waiting.set(file, text);
      clearTimeout(timer);
      timer = setTimeout(save, pauseMs);
    },
    onOutside: (heard) =>
      void onSaved(async (file) => {
        const name = file.replace(`exercises/${slug}/`, "");
        const text = (await read())[name];
        // What is being written here is newer than what was saved.
        if (text !== undefined && !waiting.has(name)) heard(name, text);
      }),
  };
}
