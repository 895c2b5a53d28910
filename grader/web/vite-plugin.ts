import { createHash } from "node:crypto";
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join, relative } from "node:path";
import type { Plugin } from "vite";
import { listChapters } from "../course/chapters.ts";
import { chapterPath } from "../course/paths.ts";
import { createPropertiesEndpoint } from "../practice/properties/endpoint.ts";
import { questionsForWeb } from "../practice/quiz/for-web.ts";
import { Pages } from "./pages/pages.ts";
import { served } from "./server/pages.ts";

/** Serves and builds the book: a page for each chapter, and what the pages ask for. */
export function book(root: string): Plugin {
  const chapters = chapterPath(root);
  const site = join(root, "grader", "web");
  const pages = new Pages(root);
  const isPage = (id: string) => id.startsWith(site) && id.endsWith(".html");

  return {
    name: "workbook:book",
    config(_, { command }) {
      // Whatever the reader's shell says: Vite would write a book for developers.
      if (command === "build") process.env.NODE_ENV = "production";
      const input = Object.fromEntries(pages.names().map((name) => [name, join(site, `${name}.html`)]));
      return command === "build" ? { build: { rollupOptions: { input } } } : {};
    },
    resolveId: (id) => (isPage(id) ? id : undefined),
    async load(id) {
      if (isPage(id)) return await pages.html(id.slice(site.length + 1, -".html".length));
      return undefined;
    },
    async generateBundle() {
      const emit = (fileName: string, source: string | Uint8Array) =>
        this.emitFile({ type: "asset", fileName, source });
      emit("search.json", await pages.search());
      for (const slug of listChapters(root))
        emit(`questions/${slug}.json`, JSON.stringify(await questionsForWeb(root, slug)));
      // Only the chapters' images. The others are the README's, and one of them shows lines of a solution.
      for (const image of readdirSync(join(chapters, "images")).filter((name) => /^\d\d-/.test(name)))
        emit(`images/${image}`, readFileSync(join(chapters, "images", image)));
    },
    configureServer(server) {
      server.watcher.add(["chapters", "lib", "solutions", "README.md"].map((name) => join(root, name)));
      server.middlewares.use(createPropertiesEndpoint(root));
      server.middlewares.use(served(server, pages, root));
    },
    /** A text is shown anew; a reader's code, or what it stands on, starts the figures anew and leaves the page alone. */
    hotUpdate({ file, server, modules, timestamp }) {
      if (this.environment.name !== "client") return undefined;
      if (file.endsWith(".md")) {
        server.ws.send({ type: "full-reload" });
        return [];
      }
      const sources = ["exercises", "lib", "solutions", "grader"].map((folder) => join(root, folder));
      if (!sources.some((folder) => file.startsWith(folder))) return undefined;
      for (const module of modules)
        this.environment.moduleGraph.invalidateModule(module, new Set(), timestamp, true);
      return [];
    },
  };
}

/** Writes the service worker that keeps a built book for times without a network: see ./offline.ts. */
export function offline(): Plugin {
  const fileName = "offline.js";
  return {
    name: "workbook:offline",
    apply: "build",
    buildStart() {
      this.emitFile({ type: "chunk", id: join(import.meta.dirname, "client/service-worker.ts"), fileName });
    },
    writeBundle({ dir = "" }) {
      const files = filesIn(dir).filter((name) => name !== fileName);
      const hash = createHash("sha256");
      for (const name of files) hash.update(name).update(readFileSync(join(dir, name)));
      const version = hash.digest("hex").slice(0, 12);
      const worker = readFileSync(join(dir, fileName), "utf8");
      const known = JSON.stringify({ version, files: ["./", ...files] });
      writeFileSync(join(dir, fileName), worker.replaceAll("__BOOK__", known));
    },
  };
}

function filesIn(folder: string): string[] {
  return readdirSync(folder, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map((entry) => relative(folder, join(entry.parentPath, entry.name)).replaceAll("\\", "/"))
    .sort();
}

/** Ends the building of a book that would show a solution or an answer: whoever opens the developer's tools could read it. */
export function withoutAnswers(root: string): Plugin {
  return {
    name: "workbook:without-answers",
    apply: "build",
    enforce: "pre",
    load(id) {
      const path = id.startsWith(root) ? id.slice(root.length + 1) : "";
      if (/^solutions\/|^grader\/suites\/\d\d-[^/]+\/(wrong|right)\//.test(path))
        this.error(`The book would show ${path}: what imports it?`);
      return undefined;
    },
  };
}
