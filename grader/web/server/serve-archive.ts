import { createHash } from "node:crypto";
import { existsSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import type { InlineConfig, Plugin } from "vite";
import { bookArchiveFile, extractArchive } from "../../course/book-archive.ts";
import { statePath } from "../../course/paths.ts";
import { localApiPlugin } from "./local-api.ts";

/** How Vite serves the book of a handout: its files as they were built, and beside them what the reader writes. */
export function createArchiveServerConfig(root: string): InlineConfig {
  const packed = readFileSync(join(root, bookArchiveFile));
  const books = statePath(root, "books");
  const folder = join(books, createHash("sha256").update(packed).digest("hex").slice(0, 12));
  if (!existsSync(folder)) {
    rmSync(books, { recursive: true, force: true });
    extractArchive(packed, folder);
  }
  return {
    configFile: false,
    root: folder,
    publicDir: folder,
    appType: "custom",
    plugins: [localApiPlugin(root), pages(folder)],
    optimizeDeps: { noDiscovery: true },
    server: { host: "127.0.0.1", cors: false, fs: { allow: [join(root, "node_modules/vite")] } },
  };
}

/** Vite gives each page the script that knows of saved files. It serves everything else unchanged. */
function pages(folder: string): Plugin {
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
