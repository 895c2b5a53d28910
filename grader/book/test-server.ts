import { existsSync, mkdirSync, readFileSync, renameSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import type { BrowserContext, Page } from "playwright-core";
import { beforeAll, inject, vi } from "vitest";
import { projectRoot, statePath } from "#engine/course/paths.ts";
import { writeFileAtomic } from "#support/files.ts";
import { readOutput } from "#support/subprocess.ts";
import { describeInBrowser } from "#support/test-browser.ts";
import { getContentType } from "./server/pages.ts";

/** Returns the folder that `buildBook` writes. All test files share it, so none may change it. */
export const getBuiltBookFolder = () => join(inject("sharedFolder"), "book");

/** Matches the URL of the language worker. */
export const languageWorkerUrl = /\/assets\/language-worker-/;

/** Also matches the workers that grade code and run figures, which the editor starts before it needs them. */
export const editorWorkersUrl = /\/assets\/(language-)?worker-/;

/** A request with this header may get an asset that the browser can cache. Tests of offline use must not send it. */
const cachingHeader = "x-allow-caching";

/**
 * Saves seconds per page, for the pages that open from now on. Workers whose URL matches never finish loading, and the
 * others share their downloads, as they would on a real host. This avoids `route`, which turns off the browser's cache.
 */
export async function stallWorkers(target: Page | BrowserContext, url: RegExp): Promise<void> {
  await target.setExtraHTTPHeaders({ [cachingHeader]: "1" });
  await target.addInitScript(`
    Worker = new Proxy(Worker, {
      construct: (worker, args) => ${url}.test(args[0]) ? { postMessage() {}, terminate() {} } : new worker(...args),
    });
    fetch = new Proxy(fetch, { apply: (load, _, args) => ${url}.test(args[0]) ? new Promise(() => {}) : load(...args) });`);
}

/** A running HTTP server for a built book. */
export interface BookServer {
  /** The base URL, such as "http://127.0.0.1:45678/course/". */
  readonly base: string;
  /** The path of each file that has been served, in order. Tests may empty it. */
  readonly served: string[];
  /** The path and query of each request, whether or not it was served. */
  readonly requested: string[];
  /** While this is set, every request fails, including those of workers. */
  isDown: boolean;
  close(): void;
}

/** GitHub Pages serves a repository's site under a path like this one. */
const basePath = "/course/";

/** Serves a built book from a plain static file server, which verifies that the book needs nothing more. */
export async function serveBook(folder: string): Promise<BookServer> {
  const server = createServer(({ url = "/", headers }, response) => {
    site.requested.push(url);
    if (site.isDown) return void response.destroy();
    const path = join(
      folder,
      decodeURIComponent(url.split("?")[0] ?? "")
        .replace(/\/$/, "/index.html")
        .slice(basePath.length),
    );
    const exists = url.startsWith(basePath) && existsSync(path);
    const type = getContentType(path);
    if (exists) site.served.push(path);
    if (exists && headers[cachingHeader] && url.includes("/assets/"))
      response.setHeader("cache-control", "max-age=600");
    response.writeHead(exists ? 200 : 404, { "content-type": type });
    response.end(exists ? readFileSync(path) : undefined);
  }).listen(0, "127.0.0.1");
  await new Promise((resolve) => server.once("listening", resolve));
  const site: BookServer = {
    base: `http://127.0.0.1:${(server.address() as AddressInfo).port}${basePath}`,
    served: [],
    requested: [],
    isDown: false,
    close: () => {
      server.close();
      server.closeAllConnections();
    },
  };
  return site;
}

/**
 * Runs `npm run class book`, and returns what it printed. A first build takes minutes, so the first test file to ask
 * runs it, and the others wait for its result.
 */
export async function buildBook(): Promise<string> {
  const resultFile = join(inject("sharedFolder"), "book.json");
  const isFirst = mkdirSync(join(inject("sharedFolder"), "book.lock"), { recursive: true }) !== undefined;
  if (isFirst) {
    // If this file times out during the build, the state folder will be that of the next file in this process.
    const output = statePath(projectRoot, "book");
    const result = await readOutput(
      process.execPath,
      ["grader/cli.mjs", "class", "book", "--url=https://example.com/course"],
      { cwd: projectRoot },
    ).then(
      (stdout) => ({ stdout }),
      (error) => ({ error: String(error) }),
    );
    if (existsSync(output)) renameSync(output, getBuiltBookFolder());
    writeFileAtomic(resultFile, JSON.stringify(result));
  }
  const { stdout, error } = await vi.waitFor(() => JSON.parse(readFileSync(resultFile, "utf8")), {
    timeout: 590_000,
    interval: 250,
  });
  if (error) throw new Error(error);
  return stdout;
}

/** Builds the book, unless another test file has, and serves it. */
export async function buildAndServeBook(): Promise<BookServer> {
  await buildBook();
  return await serveBook(getBuiltBookFolder());
}

/** The server of the `describeBook` block that is running. */
export let book: BookServer;

/** Declares tests that share a browser and a server of the built book. */
export function describeBook(title: string, declareTests: () => void): void {
  describeInBrowser(title, () => {
    beforeAll(async () => {
      book = await buildAndServeBook();
      return () => book.close();
    });
    declareTests();
  });
}

/** Turns to a page of the open chapter, given its part's number or some of its title. */
export async function turnToPage(page: Page, title: string): Promise<void> {
  await page.locator("#contents .page-list a", { hasText: title }).first().dispatchEvent("click");
}

/** Opens the editor at a part's last step, where no earlier step's pass hides a failure, and starts grading. */
export async function gradePart(page: Page, part: string): Promise<void> {
  // The link is clicked by script, because its page may be hidden.
  await page.locator(`.your-turn[data-editor="${part}"]`).dispatchEvent("click");
  await page.locator("body.writing #page-title", { hasText: part }).waitFor();
  const lastStep = page.locator(`[data-step-of="${part}"] h3`).last();
  if (await lastStep.count()) await page.evaluate(`location.hash = "${await lastStep.getAttribute("id")}"`);
}

/** Waits until the verdict is complete, and its failures have been explained. */
export async function waitForVerdict(page: Page): Promise<void> {
  await page.locator('#outcome[data-stage="done"]').waitFor();
}

/** Runs a command of the workbench's menu. */
export async function chooseFromMenu(page: Page, name: string | RegExp): Promise<void> {
  await page.locator("#code .menu summary").click();
  await page.locator("#code .menu").getByRole("button", { name }).click();
}

/** Opens the run of one of the current step's failed tests. */
export async function selectFailure(page: Page, name: RegExp): Promise<void> {
  await chooseFromMenu(page, "All tests");
  await page.locator(".checklist").getByRole("button", { name }).first().click();
  await page.locator("#results .run-debugger").waitFor();
}

/** Calls the listener with each uncaught error, apart from those that a test's own scripts cause in a worker's sandboxed frame. */
export function onPageError(page: Page, listener: (message: string) => void): void {
  page.on("pageerror", ({ message }) => {
    if (!message.includes("is sandboxed and lacks the 'allow-same-origin' flag")) listener(message);
  });
}
