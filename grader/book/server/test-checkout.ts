/* Helpers for the tests and benchmarks of `npm start`. */

import { once } from "node:events";
import { cpSync, existsSync, readdirSync, realpathSync, symlinkSync } from "node:fs";
import { basename, join } from "node:path";
import { createInterface } from "node:readline";
import type { Page } from "playwright-core";
import { cachePath, folders, projectRoot } from "#engine/course/paths.ts";
import { findFreePort } from "#support/free-port.ts";
import { Subprocess } from "#support/subprocess.ts";

/** Copies the project's sources to a folder in which they may be changed, and links its packages. */
export function copyProject(folder: string): void {
  const filter = (path: string) => ![".git", "node_modules", folders.state].includes(basename(path));
  for (const name of readdirSync(projectRoot).filter(filter))
    cpSync(join(projectRoot, name), join(folder, name), { recursive: true, filter });
  symlinkSync(realpathSync(join(projectRoot, "node_modules")), join(folder, "node_modules"), "junction");
}

/** Gives a copy of the project what other tests have built, except for the temporary files that they are writing. */
export function copyBookCache(folder: string): void {
  const cache = cachePath(projectRoot, "book-cache");
  const filter = (path: string) => !path.endsWith(".new");
  if (existsSync(cache)) cpSync(cache, cachePath(folder, "book-cache"), { recursive: true, filter });
}

/** Runs `npm start` in a folder. `address` is what it printed, `base` is that without its key, and `pid` is the server's process ID. */
export async function startBook(cwd: string) {
  const server = new Subprocess(process.execPath, ["grader/cli.mjs", "start"], {
    cwd,
    // The server releases its port while it restarts, and another test's server would take a default port.
    env: { ...process.env, PORT: String(await findFreePort()) },
    stdio: ["ignore", "pipe", "inherit"],
  });
  const exited = server.ended.then(({ summary }) => [summary]);
  const [line] = await Promise.race([once(createInterface(server.stdout!), "line"), exited]);
  const [address] = /http:\S+/.exec(line) ?? [];
  if (!address) throw new Error(`npm start printed no address: ${line}`);
  const stop = () => server.kill("SIGTERM");
  return {
    address,
    base: new URL("/", address).href,
    pid: server.pid as number,
    stop,
    [Symbol.asyncDispose]: async () => void (await stop()),
  };
}

/** Gives a page's browser profile the cookie that comes with the printed address, without opening the cover. */
export async function logIn(page: Page, address: string): Promise<void> {
  await page.request.get(address, { maxRedirects: 0, timeout: 0 });
}

/** Opens a page of the book, and waits until its first figure has run. */
export async function openUntilLive(page: Page, url: string): Promise<void> {
  await page.goto(url);
  await page.locator("[data-live].is-live").first().waitFor();
}

/** Replaces the code in the open editor, grades it, and waits for the verdict. */
export async function gradeCode(page: Page, code: string): Promise<void> {
  await page.locator(".cm-content").press("ControlOrMeta+a");
  await page.keyboard.insertText(code);
  await page.evaluate(
    `window.isGraded = false; addEventListener("graded", () => { window.isGraded = true; })`,
  );
  await page.keyboard.press("ControlOrMeta+Enter");
  await page.waitForFunction("window.isGraded", undefined, { polling: 100 });
}
