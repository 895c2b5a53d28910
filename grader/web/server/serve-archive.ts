import { createHash } from "node:crypto";
import { existsSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import type { InlineConfig, Plugin } from "vite";
import { bookArchiveFile, extractArchive } from "../../course/book-archive.ts";
import { statePath } from "../../course/paths.ts";
import { localApiPlugin } from "./local-api.ts";

/**
 * Returns the Vite configuration for serving a handout's prebuilt book together with the local API. Extracts the
 * archive on first use.
 */
export function createArchiveServerConfig(root: string): InlineConfig {
  const archive = readFileSync(join(root, bookArchiveFile));
  const books = statePath(root, "books");
  const folder = join(books, createHash("sha256").update(archive).digest("hex").slice(0, 12));
  if (!existsSync(folder)) {
    rmSync(books, { recursive: true, force: true });
    extractArchive(archive, folder);
  }
  return createBuiltBookConfig(root, folder);
}

/** Returns the Vite configuration for serving the built book in `folder`, with the local API for the checkout at `root`. */
export function createBuiltBookConfig(root: string, folder: string): InlineConfig {
  return {
    configFile: false,
    root: folder,
    publicDir: folder,
    appType: "custom",
    plugins: [localApiPlugin(root), archivePagesPlugin(folder)],
    optimizeDeps: { noDiscovery: true },
    server: { host: "127.0.0.1", cors: false, fs: { allow: [join(root, "node_modules/vite")] } },
  };
}

/** Passes pages through Vite's HTML transforms, which add the local API's script. Other files are served unchanged. */
function archivePagesPlugin(folder: string): Plugin {
  return {
    name: "workbook:pages",
    configureServer(server) {
      server.middlewares.use(async (request, response, next) => {
        const [, name = "index"] = /^\/(?:([\w-]+)\.html)?(?:[?#]|$)/.exec(request.url ?? "") ?? [
          undefined,
          "",
        ];
        const path = join(folder, `${name}.html`);
        if (name === "" || !existsSync(path)) return next();
        try {
          const html = await server.transformIndexHtml(`/${name}.html`, readFileSync(path, "utf8"));
          response.setHeader("content-type", "text/html; charset=utf-8");
          response.end(html);
        } catch (error) {
          next(error);
        }
      });
    },
  };
}
