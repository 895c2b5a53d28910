import { cpSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import type { Page } from "playwright-core";
import { createServer, type ViteDevServer } from "vite";
import { afterAll, beforeAll, beforeEach, expect, test } from "vitest";
import { createServerConfig } from "#book/server/pages.ts";
import { chooseFromMenu, describeBook, getBuiltBookFolder } from "#book/test-server.ts";
import { readExercise } from "#engine/course/backups/learner-files.ts";
import { readPristineStubs } from "#engine/course/chapters.ts";
import { exercisePath, projectRoot } from "#engine/course/paths.ts";
import { createTestFolder } from "#support/test-folder.ts";
import { expectCode, openEditor, replaceCode, restoreVersion, slug, useFreshProfile } from "./test-editor.ts";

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
  const expectOnDisk = (text: string) => expect.poll(() => readFileSync(getPath(), "utf8")).toBe(text);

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
    writeFileSync(getPath(), stub);
    // The server backs up the last test's version when it next reads the file, so that must come first.
    readExercise(root, `exercises/${slug}/server.ts`);
    rmSync(join(root, ".workbook/backups"), { recursive: true, force: true });
  });

  const findWarning = (page: Page) => page.getByText("server.ts was changed elsewhere");

  /** Saves the file as another editor would, and waits until the page has judged that. */
  async function saveElsewhere(page: Page, text: string | Buffer): Promise<void> {
    const judged = page.waitForResponse(/conflicts/);
    writeFileSync(getPath(), text);
    await (await judged).finished();
    // That response may belong to the page's own last save.
    await findWarning(page).waitFor();
    await page.evaluate("new Promise((resolve) => requestAnimationFrame(() => setTimeout(resolve, 100)))");
  }

  test("a save from elsewhere ends Undo, and its notice leads to the difference and the version before", async () => {
    const page = await openLocalEditor();
    await appendCode(page, "log('mine')\n");
    await expectOnDisk(`${stub}log('mine')\n`);
    await saveElsewhere(page, `${stub}// log('mine')\n`);
    await page.keyboard.press("ControlOrMeta+z");
    await page.getByRole("button", { name: "See the difference" }).click();
    await expect
      .poll(() => page.locator("#panel :is(del, ins)").allTextContents())
      .toEqual(["log('mine')\n", "// log('mine')\n"]);
    await page.getByRole("button", { name: "Restore the version before" }).click();
    await expectOnDisk(`${stub}log('mine')\n`);
    await findWarning(page).waitFor({ state: "detached" });
  });

  test("a file that isn't valid text can't be edited until it is saved as UTF-8", async () => {
    const page = await openLocalEditor();
    await saveElsewhere(page, Buffer.from(`// déjà\n${stub}`, "latin1"));
    await page.getByText(/can't be edited here.*save it as UTF-8/).waitFor();
    await appendCode(page, "// ignored");
    await expect.poll(() => page.locator(".cm-content").innerText()).not.toContain("ignored");
    await saveElsewhere(page, `// déjà\n${stub}`);
    await appendCode(page, "// typed");
    await expectOnDisk(`// déjà\n${stub}// typed`);
  });

  test("the history tells its versions apart, and shows one's difference before anything changes", async () => {
    const page = await openLocalEditor();
    await appendCode(page, "// first\n");
    await expectOnDisk(`${stub}// first\n`);
    await saveElsewhere(page, `${stub}// first\n// second\n`);
    await chooseFromMenu(page, /^Reset server.ts/);
    await expectOnDisk(stub);
    await chooseFromMenu(page, /^History of server.ts/);
    const versions = page.locator("#history li > button");
    await expect
      .poll(() => versions.allInnerTexts())
      .toEqual([
        expect.stringMatching(/^Before the reset\n.*\d:\d\d:\d\d.*\n\/\/ second$/),
        expect.stringMatching(/^What you typed here, before another editor saved the file\n.*\n\/\/ first$/),
      ]);
    await versions.last().click();
    await expect.poll(() => page.locator("#history ins").allTextContents()).toEqual(["// first\n"]);
    await expectOnDisk(stub);
    await page.getByRole("button", { name: "Restore this version" }).click();
    await expectOnDisk(`${stub}// first\n`);
  });

  test.each([
    ["Windows-1252", Buffer.from(`// déjà vu\r\n${stub.replaceAll("\n", "\r\n")}`, "latin1")],
    ["mixed line endings", Buffer.from(`// one\r\n// two\n// three\r\n${stub}`)],
    ["UTF-16", Buffer.from(`\ufeff// déjà vu\n${stub}`, "utf16le")],
  ])("a file in %s has the same bytes after a reset and a restore", async (_, bytes) => {
    const page = await openLocalEditor();
    await saveElsewhere(page, bytes);
    await chooseFromMenu(page, /^Reset server.ts/);
    await expect.poll(() => readFileSync(getPath()).length).toBeLessThan(bytes.length);
    await restoreVersion(page, /Before the reset/);
    expect(readFileSync(getPath())).toEqual(bytes);
  });

  test("overwritten work is announced on every visit, until the reader dismisses it", async () => {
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
    await page.getByRole("button", { name: "Dismiss" }).click();
    await settled;
    await page.reload();
    await expectCode(page, "// stale");
    await expect.poll(() => notice.count()).toBe(0);
    await restoreVersion(page, /before another editor saved/);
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
    for (const name of ["See the difference", "Restore the version before"])
      await page.getByRole("button", { name }).click();
    await expectOnDisk("// typed first");
    // The server restores the file before the editor shows it, and typing in between would be a conflict.
    await expectCode(page, "// typed first");
    await replaceCode(page, "// typed last");
    await expectOnDisk("// typed last");
    // The next visit may be on another port, which has none of this page's storage.
    await page.goto(new URL("offline.js", page.url()).href);
    await page.evaluate("localStorage.clear()");
    writeFileSync(getPath(), "// stale");
    const later = await openLocalEditor();
    await restoreVersion(later, /before another editor saved/);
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
    for (const name of ["See the difference", "Restore the version before"])
      await page.getByRole("button", { name }).click();
    await expectOnDisk("// from the book");
  });
});
