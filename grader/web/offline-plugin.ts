import { createHash } from "node:crypto";
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join, relative } from "node:path";
import type { Plugin } from "vite";
import { listChapters } from "../course/chapters.ts";
import { listLayerSlugs } from "../course/layers.ts";
import { toProjectPath } from "./module-paths.ts";

/** The content of offline.json, which tells client/offline.ts what to save. Paths are relative to the book. */
export interface OfflineManifest {
  readonly version: string;
  /** The size in bytes of every file of the book. */
  readonly sizes: { readonly [file: string]: number };
  /** The files that the editor needs in any chapter. */
  readonly shared: readonly string[];
  /** The other files that each chapter needs, by slug. */
  readonly chapters: { readonly [slug: string]: readonly string[] };
}

interface ChunkInfo {
  /** The project path of the module that the chunk is loaded for. It is undefined if only other chunks import it. */
  readonly entry: string | undefined;
  readonly imports: readonly string[];
}

/**
 * Creates the plugins that emit the service worker and the manifest. Vite bundles Web Workers separately, so their
 * builds need `recordChunks` as well.
 */
export function createOfflinePlugins(root: string): { recordChunks(): Plugin; writeManifest: Plugin } {
  const chunks = new Map<string, ChunkInfo>();
  const recordChunks = (): Plugin => ({
    name: "workbook:record-chunks",
    apply: "build",
    generateBundle(_, bundle) {
      for (const chunk of Object.values(bundle)) {
        if (chunk.type !== "chunk") continue;
        const id = chunk.facadeModuleId ?? "";
        const entry = chunk.isEntry || chunk.isDynamicEntry ? (toProjectPath(root, id) ?? id) : undefined;
        chunks.set(chunk.fileName, { entry, imports: chunk.imports });
      }
    },
  });
  const writeManifest: Plugin = {
    name: "workbook:offline",
    apply: "build",
    buildStart() {
      const id = join(import.meta.dirname, "client/service-worker.ts");
      this.emitFile({ type: "chunk", id, fileName: "offline.js" });
    },
    writeBundle({ dir = "" }) {
      writeFileSync(
        join(dir, "offline.json"),
        JSON.stringify(buildManifest(dir, chunks, listChapters(root))),
      );
    },
  };
  return { recordChunks, writeManifest };
}

function buildManifest(
  folder: string,
  chunks: ReadonlyMap<string, ChunkInfo>,
  slugs: readonly string[],
): OfflineManifest {
  const files = listFiles(folder).filter((file) => file !== "offline.js");
  const hash = createHash("sha256");
  const sizes: { [file: string]: number } = {};
  for (const file of files) {
    const content = readFileSync(join(folder, file));
    hash.update(file).update(content);
    sizes[file] = content.length;
  }
  // A file belongs to a chapter if its path, or that of the module that it was built from, has the chapter's number.
  const findOwner = (file: string) => {
    if (chunks.has(file) && chunks.get(file)?.entry === undefined) return undefined;
    const path = chunks.get(file)?.entry ?? file;
    return /(?:^|[/:])(\d\d)[-/]/.exec(path)?.[1] ?? (file.startsWith("assets/") ? "shared" : undefined);
  };
  const listNeeded = (owner: string) => {
    const needed = new Set(files.filter((file) => findOwner(file) === owner));
    // Iterating over a set also visits what is added meanwhile.
    for (const file of needed) for (const imported of chunks.get(file)?.imports ?? []) needed.add(imported);
    return [...needed].filter((file) => file in sizes);
  };
  const shared = listNeeded("shared");
  const listOwn = (slug: string) => {
    // A chapter also needs the stubs, substitutes and suites of its layers, but not their pages.
    const ofLayers = listLayerSlugs(slug)
      .flatMap((layer) => listNeeded(layer.slice(0, 2)))
      .filter((file) => chunks.has(file));
    return [...new Set([...listNeeded(slug.slice(0, 2)), ...ofLayers])].filter(
      (file) => !shared.includes(file),
    );
  };
  const chapters = Object.fromEntries(slugs.map((slug) => [slug, listOwn(slug)]));
  return { version: hash.digest("hex").slice(0, 12), sizes, shared, chapters };
}

function listFiles(folder: string): string[] {
  return readdirSync(folder, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map((entry) => relative(folder, join(entry.parentPath, entry.name)).replaceAll("\\", "/"))
    .sort();
}
