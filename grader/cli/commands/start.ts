import { existsSync } from "node:fs";
import { createServer as createProbe } from "node:net";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import type { InlineConfig, ViteDevServer } from "vite";
import { bundleProgram } from "../../build/bundle-cache.mjs";
import { bookArchiveFile } from "../../course/book-archive.ts";
import { UsageError } from "../../course/chapters.ts";
import { projectRoot } from "../../course/paths.ts";
import { getForwardedHost } from "../../web/server/local-api.ts";
import { createArchiveServerConfig } from "../../web/server/serve-archive.ts";
import { parseArguments } from "../args.ts";

const firstPort = 4040;
const most = 20;

/** Serves the book to this machine, until Ctrl+C. */
export async function command(args: string[]): Promise<number> {
  parseArguments("start", args, {}, 0);
  const isHandout = !existsSync(join(projectRoot, "grader/web/vite.config.ts"));
  if (isHandout && !existsSync(join(projectRoot, bookArchiveFile)))
    throw new UsageError("This handout has no book. Ask your instructor whether it is on a web server.");
  const book: InlineConfig = isHandout ? createArchiveServerConfig(projectRoot) : await ownBook();
  const server = await listen(book, firstPort);
  const address = `http://127.0.0.1:${server.config.server.port}`;
  const forwarded = getForwardedHost(server.config.server.port);
  console.log(`The book is at ${forwarded ? `https://${forwarded}` : address} until you press Ctrl+C.`);
  // The first page takes longest, so it is made while the reader opens a browser.
  fetch(address).catch(() => {});
  for (const signal of ["SIGINT", "SIGTERM"] as const) {
    process.once(signal, () => server.close().then(() => process.exit(0)));
  }
  return 0;
}

/** The book of a clone. It is a built program, because what reads TypeScript takes longer to load than the first page to make. */
async function ownBook(): Promise<InlineConfig> {
  const { bookConfig } = await import(pathToFileURL(await bundleProgram("book-server")).href);
  return { ...bookConfig, configFile: false };
}

/** Serves a book at the first port that nothing else listens on, from `port` on. */
async function listen(book: InlineConfig, port: number): Promise<ViteDevServer> {
  if (port === firstPort + most)
    throw new UsageError(
      `The ports ${firstPort} to ${port - 1} are all taken: end a program that uses one of them, such as another book.`,
    );
  if (!(await isFree(port))) return await listen(book, port + 1);
  const { createServer } = await import("vite");
  const forwarded = getForwardedHost(port);
  const server = await createServer({
    ...book,
    // Two books at once must not share what Vite keeps.
    cacheDir: join(projectRoot, `.workbook/vite-${port}`),
    server: { ...book.server, port, strictPort: true, ...(forwarded && { allowedHosts: [forwarded] }) },
    logLevel: "warn",
    clearScreen: false,
  });
  try {
    return await server.listen();
  } catch (error) {
    await server.close();
    // Another book that started at the same moment may have been quicker.
    if (await isFree(port)) throw error;
    return await listen(book, port + 1);
  }
}

function isFree(port: number): Promise<boolean> {
  return new Promise((done) => {
    const probe = createProbe();
    probe.once("error", () => done(false));
    probe.listen(port, "127.0.0.1", () => probe.close(() => done(true)));
  });
}
