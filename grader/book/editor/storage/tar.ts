import { createTar, parseTar } from "nanotar";
import type { FileContents } from "./file-storage.ts";

/** Packs text files, keyed by path, into a tar archive. */
export function packTar(files: FileContents): Uint8Array {
  const entries = Object.entries(files).map(([name, data]) => ({ name, data }));
  return createTar(entries, { attrs: { mode: "644" } });
}

/** Returns the text of each file in a tar archive, keyed by path. */
export function unpackTar(archive: Uint8Array): FileContents {
  return Object.fromEntries(parseTar(archive).map(({ name, text }) => [name, text]));
}
