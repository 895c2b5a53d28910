import { realpathSync } from "node:fs";
import { resolve } from "node:path";
import { defineConfig } from "vite";
import { figures } from "./figures/vite-plugin.ts";
import { browserRuntimePlugin } from "./runtime/vite-plugin.ts";
import { localApiPlugin } from "./server/local-api.ts";
import { book, offline, withoutAnswers } from "./vite-plugin.ts";

const root = resolve(import.meta.dirname, "../..");

export const site = defineConfig({
  root: import.meta.dirname,
  base: "./",
  cacheDir: resolve(root, ".workbook/vite"),
  appType: "custom",
  publicDir: false,
  plugins: [
    localApiPlugin(root),
    book(root),
    browserRuntimePlugin(root),
    figures(root),
    withoutAnswers(root),
    offline(),
  ],
  oxc: { jsx: { runtime: "automatic", importSource: "preact" } },
  worker: {
    format: "es",
    plugins: () => [browserRuntimePlugin(root), withoutAnswers(root)],
    // A reader's work is brought to life by `eval`, and asks for the parts of lib that it needs.
    rolldownOptions: { checks: { eval: false, ineffectiveDynamicImport: false } },
  },
  // Packages are served as they are. To bundle them first would take longer than to make the first page, and they are modules anyway.
  optimizeDeps: { noDiscovery: true },
  server: {
    host: "127.0.0.1",
    port: 4040,
    cors: false,
    fs: {
      allow: ["chapters", "lib", "exercises", "grader", "node_modules"].map((it) =>
        realpathSync(resolve(root, it)),
      ),
      // What nobody should read by accident, and what Vite itself keeps back.
      deny: [
        "**/solutions/**",
        "**/wrong/**",
        "**/right/**",
        "**/grader/suites/*/{equivalent-mutants.md,properties.ts}",
        "**/.*",
        "**/.*/**",
        "*.{crt,pem}",
      ],
    },
  },
  build: {
    outDir: resolve(root, ".workbook/book"),
    emptyOutDir: true,
    target: "es2023",
    // In kB: the editor, which loads when a reader writes.
    chunkSizeWarningLimit: 1000,
    rolldownOptions: { checks: { bundlerTimings: false } },
  },
});

export default site;
