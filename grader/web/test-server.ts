import { execFile } from "node:child_process";
import { existsSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { extname, join } from "node:path";
import { promisify } from "node:util";
import { projectRoot } from "../course/paths.ts";

const contentTypes: { readonly [extension: string]: string } = {
  ".html": "text/html",
  ".js": "text/javascript",
  ".css": "text/css",
  ".json": "application/json",
  ".svg": "image/svg+xml",
  ".wasm": "application/wasm",
};

/** A running HTTP server for a built book. */
export interface BookServer {
  /** The base URL, such as "http://127.0.0.1:45678/". */
  readonly base: string;
  close(): void;
}

/** Serves a built book from a plain static file server, which verifies that the book needs nothing more. */
export async function serveBook(folder: string): Promise<BookServer> {
  const server = createServer(({ url = "/" }, response) => {
    const path = join(folder, decodeURIComponent(url.split("?")[0] ?? "").replace(/\/$/, "/index.html"));
    const exists = existsSync(path);
    const type = contentTypes[extname(path)] ?? "application/octet-stream";
    response.writeHead(exists ? 200 : 404, { "content-type": type });
    response.end(exists ? readFileSync(path) : undefined);
  }).listen(0, "127.0.0.1");
  await new Promise((resolve) => server.once("listening", resolve));
  return {
    base: `http://127.0.0.1:${(server.address() as AddressInfo).port}/`,
    close: () => {
      server.close();
      server.closeAllConnections();
    },
  };
}

/** Builds the book into a temporary folder and serves it. Closing the server deletes the folder. */
export async function buildAndServeBook(): Promise<BookServer> {
  const folder = mkdtempSync(join(tmpdir(), "workbook-book-"));
  const options = {
    configFile: join(import.meta.dirname, "vite.config.ts"),
    configLoader: "native",
    logLevel: "error",
    build: { outDir: folder },
  };
  // Build in a subprocess, like `npm run build:book`. Otherwise vitest's loader would load the question modules.
  const script = `import { build } from "vite"; await build(${JSON.stringify(options)});`;
  const args = ["--import", "tsx", "--input-type=module", "--eval", script];
  await promisify(execFile)(process.execPath, args, { cwd: projectRoot });
  const { base, close } = await serveBook(folder);
  return {
    base,
    close: () => {
      close();
      rmSync(folder, { recursive: true });
    },
  };
}
