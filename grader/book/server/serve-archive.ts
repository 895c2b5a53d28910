import { readFileSync } from "node:fs";
import { join } from "node:path";
import type { InlineConfig } from "vite";
import { bookArchiveFile, readArchive } from "#engine/course/book-archive.ts";
import { createServerConfig } from "./pages.ts";

/** Returns the Vite configuration for serving a handout's prebuilt book together with the local API. */
export function createArchiveServerConfig(root: string): InlineConfig {
  const files = readArchive(readFileSync(join(root, bookArchiveFile)));
  return createServerConfig(root, (path) => files.get(path));
}
