import { cpSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import type { Page } from "playwright-core";
import { createServer, type ViteDevServer } from "vite";
import { afterAll, beforeAll, beforeEach, expect, test } from "vitest";
import { createServerConfig } from "#book/server/pages.ts";
import { chooseFromMenu, describeBook, getBuiltBookFolder } from "#book/test-server.ts";
import { readPristineStubs } from "#engine/course/chapters.ts";
import { exercisePath, projectRoot } from "#engine/course/paths.ts";
import { createTestFolder } from "#support/test-folder.ts";
import { expectCode, openEditor, pollOptions, replaceCode, slug, useFreshProfile } from "./test-editor.ts";

const stub = readPristineStubs(projectRoot, slug)["server.ts"] as string;

async function appendCode(page: Page, text: string): Promise<void> {
  await page.locator(".cm-content").press("ControlOrMeta+End");
  await page.keyboard.insertText(text);
}

describeBook("under npm start, the editor never loses work", () => {
  useFreshProfile();

  let root: string;
  let server: ViteDevServer;
  const openLocalEditor = () => openEditor({ base: server.resolvedUrls?.local[0] });
  const getPath = () => exercisePath(root, slug, "server.ts");
  const expectOnDisk = (text: string) =>
    expect.poll(() => readFileSync(getPath(), "utf8"), pollOptions).toBe(text);

  beforeAll(async () => {
    root = createTestFolder();
    cpSync(exercisePath(projectRoot, slug), exercisePath(root, slug), { recursive: true });
    symlinkSync(join(projectRoot, "node_modules"), join(root, "node_modules"), "junction");
    const config = createServerConfig(root, (path) =>
      readFile(join(getBuiltBookFolder(), path)).catch(() => undefined),
    );
    const options = { server: { ...config.server, port: 0 }, cacheDir: join(root, "cache") };
    server = await (await createServer({ ...config, ...options, logLevel: "silent" })).listen();
  });
  afterAll(() => server.close());
  beforeEach(() => {
    rmSync(join(root, ".workbook/backups"), { recursive: true, force: true });
    writeFileSync(getPath(), stub);
  });

  test("Undo keeps a line that another editor saved", async () => {
    const page = await openLocalEditor();
    writeFileSync(getPath(), `// theirs\n${stub}`);
    await expectCode(page, "// theirs");
    await page.locator(".cm-content").press("ControlOrMeta+z");
    await expectOnDisk(stub);
    await page.reload();
    await chooseFromMenu(page, /before an undo/);
    await expectOnDisk(`// theirs\n${stub}`);
  });

  test("an edit elsewhere that overwrites nothing is no conflict", async () => {
    const page = await openLocalEditor();
    await replaceCode(page, "// ours\n");
    await expectOnDisk("// ours\n");
    writeFileSync(getPath(), "// ours\n// theirs\n");
    await expectCode(page, "// theirs");
    await appendCode(page, "// more");
    await expectOnDisk("// ours\n// theirs\n// more");
    await page.reload();
    await expectCode(page, "// more");
    await expect.poll(() => page.getByText("changed elsewhere").count()).toBe(0);
  });

  test("overwritten work is announced on every visit, until the reader chooses", async () => {
    const page = await openLocalEditor();
    const notice = page.getByText("server.ts was changed elsewhere");
    await replaceCode(page, "// ours");
    await expectOnDisk("// ours");
    await page.reload();
    await expectCode(page, "// ours");
    writeFileSync(getPath(), "// stale");
    await notice.waitFor();
    await page.evaluate("localStorage.clear()");
    await page.goto(`${server.resolvedUrls?.local[0]}${slug}.html?editor`);
    await notice.waitFor();
    const settled = page.waitForResponse(
      (response) => response.request().method() === "POST" && response.url().includes("conflicts"),
    );
    await page.getByRole("button", { name: "Keep this version" }).click();
    await settled;
    await page.reload();
    await expectCode(page, "// stale");
    await expect.poll(() => notice.count()).toBe(0);
    await chooseFromMenu(page, /before another program changed it/);
    await expectOnDisk("// ours");
  });

  test("edits made while the server is down survive closing the tab", async () => {
    const page = await openLocalEditor();
    await page.route("**/exercises/**", (route) => route.abort());
    await replaceCode(page, "// while the server was down");
    await page.getByText("Run npm start again").waitFor();
    await page.close();
    await expectCode(await openLocalEditor(), "// while the server was down");
    await expectOnDisk("// while the server was down");
  });

  test("an edit survives an immediate reload, and a long file is saved", async () => {
    const page = await openLocalEditor();
    const text = `// ${"long ".repeat(15_000)}`;
    await replaceCode(page, text);
    await page.reload();
    await expectOnDisk(text);
  });

  test("what was typed survives another editor's stale buffer, even if the book is closed by then", async () => {
    const page = await openLocalEditor();
    await replaceCode(page, "// typed first");
    await expectOnDisk("// typed first");
    writeFileSync(getPath(), "// stale");
    await page.getByText("server.ts was changed elsewhere").waitFor();
    await page.keyboard.press("ControlOrMeta+z");
    await expectOnDisk("// typed first");
    await replaceCode(page, "// typed last");
    await expectOnDisk("// typed last");
    // The next visit may be on another port, which has none of this page's storage.
    await page.goto(new URL("offline.js", page.url()).href);
    await page.evaluate("localStorage.clear()");
    writeFileSync(getPath(), "// stale");
    const later = await openLocalEditor();
    await later.getByLabel("More").click();
    await later
      .getByRole("button", { name: /before another program changed it/ })
      .first()
      .click();
    await expectOnDisk("// typed last");
  });

  test("a delayed save doesn't overwrite what another editor wrote in the meantime", async () => {
    const page = await openLocalEditor();
    await page.route("**/exercises/*/*.ts", (route) => route.abort());
    await replaceCode(page, "// from the book");
    await page.getByText("Not saved.").waitFor();
    writeFileSync(getPath(), "// from another editor");
    await page.unrouteAll();
    await page.getByText("server.ts was changed elsewhere").waitFor();
    await expectCode(page, "// from another editor");
    await expectOnDisk("// from another editor");
    await page.getByRole("button", { name: "Restore my edit" }).click();
    await expectOnDisk("// from the book");
  });
});
