import { execFile } from "node:child_process";
import { existsSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { extname, join } from "node:path";
import { promisify } from "node:util";

const types: { readonly [ending: string]: string } = {
  ".html": "text/html",
  ".js": "text/javascript",
  ".css": "text/css",
  ".json": "application/json",
  ".svg": "image/svg+xml",
  ".wasm": "application/wasm",
};

export interface BookServer {
  /** "http://127.0.0.1:45678/" */
  readonly base: string;
  close(): void;
}

/** For tests: a book that was built, behind a server that knows nothing but files. Any web server will do. */
export async function serveBook(folder: string): Promise<BookServer> {
  const server = createServer(({ url = "/" }, response) => {
    const path = join(folder, decodeURIComponent(url.split("?")[0] ?? "").replace(/\/$/, "/index.html"));
    const isThere = existsSync(path);
    const type = types[extname(path)] ?? "application/octet-stream";
    response.writeHead(isThere ? 200 : 404, { "content-type": type });
    response.end(isThere ? readFileSync(path) : undefined);
  }).listen(0, "127.0.0.1");
  await new Promise((done) => server.once("listening", done));
  return {
    base: `http://127.0.0.1:${(server.address() as AddressInfo).port}/`,
    close: () => {
      server.close();
      server.closeAllConnections();
    },
  };
}

/** For tests: the book as it is now, built into a folder of its own and served. */
export async function buildAndServeBook(): Promise<BookServer> {
  const folder = mkdtempSync(join(tmpdir(), "workbook-book-"));
  const options = {
    configFile: join(import.meta.dirname, "vite.config.ts"),
    configLoader: "native",
    logLevel: "error",
    build: { outDir: folder },
  };
  // In a process of its own, as `npm run build:book` has it: the questions come from modules that vitest would load in its way.
  const script = `import { build } from "vite"; await build(${JSON.stringify(options)});`;
  const args = ["--import", "tsx", "--input-type=module", "--eval", script];
  await promisify(execFile)(process.execPath, args, { cwd: join(import.meta.dirname, "../..") });
  const { base, close } = await serveBook(folder);
  return {
    base,
    close: () => {
      close();
      rmSync(folder, { recursive: true });
    },
  };
}
