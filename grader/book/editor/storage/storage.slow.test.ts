import { readFileSync } from "node:fs";
import { join } from "node:path";
import { unzipSync, zipSync } from "fflate";
import type { Page } from "playwright-core";
import { expect, test } from "vitest";
import { book, chooseFromMenu, describeBook, waitForVerdict } from "#book/test-server.ts";
import { readPristineStubs } from "#engine/course/chapters.ts";
import { exercisePath, projectRoot } from "#engine/course/paths.ts";
import { packWork, unpackWork } from "#engine/course/work-archive.ts";
import { noProgressNote } from "#engine/progress/transfer.ts";
import { writeFileAtomic } from "#support/files.ts";
import { createTestFolder } from "#support/test-folder.ts";
import {
  context,
  expectCode,
  openEditor,
  replaceCode,
  restoreVersion,
  selectFile,
  slug,
  useFreshProfile,
} from "./test-editor.ts";

const stubs = readPristineStubs(projectRoot, slug);
const stub = stubs["server.ts"] as string;

/** Answers every dialog with the current value of `accepts`, and collects the messages of those that have closed. */
function answerDialogs(page: Page) {
  const dialogs = { accepts: true, messages: [] as string[], importFile };
  page.on("dialog", async (dialog) => {
    await (dialogs.accepts ? dialog.accept() : dialog.dismiss());
    dialogs.messages.push(dialog.message());
  });
  /** Waits for the import's last dialog, because the browser drops clicks and keys while one is open. */
  async function importFile(name: string, content: string | Uint8Array): Promise<void> {
    const start = dialogs.messages.length;
    const isLast = (message: string) => !dialogs.accepts || /^(Imported|Nothing was imported)/.test(message);
    await page
      .locator("input[type=file]")
      .setInputFiles({ name, mimeType: "text/plain", buffer: Buffer.from(content) });
    await expect.poll(() => dialogs.messages.slice(start).some(isLast)).toBe(true);
  }
  return dialogs;
}

const readSolution = (chapter: string, file: string) =>
  readFileSync(join(projectRoot, "solutions", chapter, file), "utf8");
const findTick = (page: Page) => page.locator('#contents [href^="#011"][data-state="full"]');
const readStorage = (page: Page) => page.evaluate<{ [key: string]: string }>("({ ...localStorage })");

async function seedStorage(entries: object): Promise<void> {
  const seeder = await context.newPage();
  await seeder.goto(`${book.base}search.json`);
  await seeder.evaluate(`Object.assign(localStorage, ${JSON.stringify(entries)}) && 0`);
}

/** Serves the same book under a second path of the host, and returns its address. */
async function hostSecondBook(): Promise<string> {
  await context.route("**/next-term/**", async (route) =>
    route.fulfill({
      response: await route.fetch({ url: route.request().url().replace("/next-term/", "/course/") }),
    }),
  );
  return book.base.replace("/course/", "/next-term/");
}

function readTexts(archive: Buffer): Map<string, string> {
  const { files } = unpackWork("work.zip", archive, [slug, "12-raft"]);
  return new Map([...files].map(([path, bytes]) => [path, Buffer.from(bytes).toString()]));
}

/** Fills localStorage until not even a short entry fits. */
const fillStorage = `for (let size = 1 << 22, i = 0; size >= 1; )
  try { localStorage.setItem("filler" + i++, "x".repeat(size)); } catch { size >>= 1; }`;

describeBook("the editor never loses work", () => {
  useFreshProfile();

  test("two tabs follow each other, and typing in one keeps what the other saved", async () => {
    const first = await openEditor();
    const second = await openEditor();
    await replaceCode(first, "// my server");
    await expectCode(second, "// my server");
    await selectFile(second, "client");
    await replaceCode(second, "// my client");
    await first.reload();
    await selectFile(first, "server");
    await expectCode(first, "// my server");
    await selectFile(first, "client");
    await expectCode(first, "// my client");
  });

  test("a tab that missed a change doesn't overwrite it, and either version can be restored", async () => {
    const page = await openEditor();
    // A page gets no storage event for its own writes, so this acts like a change that arrived while it was suspended.
    await page.evaluate(`localStorage.setItem("/course/#work/${slug}/server.ts", '{"text":"// theirs"}')`);
    await replaceCode(page, "// ours");
    await page.getByText("server.ts was changed elsewhere").waitFor();
    await page.reload();
    await expectCode(page, "// theirs");
    for (const name of ["See the difference", "Restore the version before"])
      await page.getByRole("button", { name }).click();
    await expectCode(page, "// ours");
    await page.reload();
    await restoreVersion(page, /took back a change from elsewhere/);
    await expectCode(page, "// theirs");
  });

  test("the history brings back what a reset and an import replaced, and an import can add a file", async () => {
    const page = await openEditor();
    await replaceCode(page, "// before the reset");
    await chooseFromMenu(page, /^Reset server.ts/);
    await expectCode(page, "import");
    await restoreVersion(page, /Before the reset/);
    await expectCode(page, "// before the reset");
    const alerts: string[] = [];
    page.on("dialog", (dialog) => dialog.accept().then(() => alerts.push(dialog.message())));
    const upload = (name: string) => ({ name, mimeType: "text/plain", buffer: Buffer.from("// imported") });
    await page.locator("input[type=file]").setInputFiles([upload("server.ts"), upload("helpers.ts")]);
    await expectCode(page, "// imported");
    await expect
      .poll(() => alerts.join())
      .toMatch(/can't be told.*Replace your work in 1 file.*Imported 2 changed files/s);
    await page.getByText("Open helpers.ts").waitFor({ state: "attached" });
    await restoreVersion(page, /Before the import/);
    await expectCode(page, "// before the reset");
  });

  test("a file of the reader's own has its history after a reset", async () => {
    const page = await openEditor();
    await answerDialogs(page).importFile("helper.ts", "// my helper");
    await selectFile(page, "helper");
    await chooseFromMenu(page, /^Reset helper.ts/);
    await page.getByText("Read-only").waitFor();
    await restoreVersion(page, /Before the reset/);
    await expectCode(page, "// my helper");
  });

  test("a file with invalid bytes is refused, but not one that really has U+FFFD", async () => {
    const page = await openEditor();
    const { messages, importFile } = answerDialogs(page);
    await importFile("server.ts", Buffer.from(`// déjà vu\n${stub}`, "latin1"));
    expect(messages.at(-1)).toMatch(/^Nothing was imported.*server\.ts.*as UTF-8/);
    await importFile("server.ts", `// d\ufffdj\n${stub}`);
    expect(messages.at(-1)).toMatch(/^Imported 1 changed file/);
  });

  test("Undo changes nothing after a reset or an import", async () => {
    const page = await openEditor();
    const { importFile } = answerDialogs(page);
    const readSaved = () =>
      page.evaluate(`JSON.parse(localStorage["/course/#work/${slug}/server.ts"] ?? "{}").text`);
    const undoAndType = async (text: string) => {
      for (const key of ["z", "End"]) await page.locator(".cm-content").press(`ControlOrMeta+${key}`);
      await page.keyboard.insertText(text);
    };
    for (const key of ["ControlOrMeta+a", "Delete"]) await page.locator(".cm-content").press(key);
    await chooseFromMenu(page, /^Reset server.ts/);
    await expectCode(page, "import");
    await undoAndType("// one");
    await expect.poll(readSaved).toBe(`${stub}// one`);
    await importFile("server.ts", `// imported\n${stub}// one`);
    await undoAndType(" two");
    await expect.poll(readSaved).toBe(`// imported\n${stub}// one two`);
  });

  test("an archive carries the work of every chapter and its ticks to another browser", async () => {
    const upload = async (page: Page, buffer: Buffer) => {
      const dialog = page.waitForEvent("dialog").then((shown) => shown.accept().then(() => shown.message()));
      await page
        .locator("input[type=file]")
        .setInputFiles({ name: "work.zip", mimeType: "application/zip", buffer });
      return await dialog;
    };
    const files = new Map([
      [
        `exercises/${slug}/server.ts`,
        readFileSync(join(projectRoot, "solutions", slug, "server.ts"), "utf8"),
      ],
      [`exercises/${slug}/mine.test.ts`, 'import "vitest";'],
      ["exercises/12-raft/helpers.ts", "// helpers"],
      ["exercises/notes.md", "# Notes"],
    ]);
    const first = await openEditor({ canGrade: true });
    await upload(first, Buffer.from(packWork({ files })));
    await first.keyboard.press("ControlOrMeta+Enter");
    const tick = '#contents [href^="#011"][data-state="full"]';
    await first.locator(tick).waitFor({ state: "attached" });
    const download = first.waitForEvent("download");
    await first.getByRole("button", { name: "Contents" }).click();
    await first.locator("#contents").getByRole("button", { name: "Export your work" }).click();
    await first.keyboard.press("Escape");
    const archive = readFileSync(await (await download).path());
    expect(readTexts(archive)).toEqual(files);

    await first.evaluate(`for (let time = Date.now(), i = 0; i < 25; i++)
      localStorage["/course/#backup/${slug}/server.ts/" + (time + i)] = JSON.stringify({ text: "// " + i, time: time + i, reason: "" })`);
    await replaceCode(first, "// a slip");
    await chooseFromMenu(first, /^Reset server.ts/);
    await first.reload();
    await restoreVersion(first, /✓ Passed 01.1/);
    await expect
      .poll(() => first.evaluate(`JSON.parse(localStorage["/course/#work/${slug}/server.ts"] ?? "{}").text`))
      .toBe(files.get(`exercises/${slug}/server.ts`));

    await first.goto(`${book.base}offline.js`);
    await first.evaluate("localStorage.clear()");
    const second = await openEditor();
    await selectFile(second, "client");
    await replaceCode(second, "// only in this browser");
    const huge = packWork({ files: new Map([["exercises/huge.md", " ".repeat(5_100_000)]]) });
    const hugeReply = await upload(second, Buffer.from(huge));
    expect(hugeReply).toMatch(/^Nothing was imported.*no room/);
    const many = new Map(Array.from({ length: 1999 }, (_, i) => [`exercises/${i}.md`, "x"]));
    const manyReply = await upload(second, Buffer.from(packWork({ files: many })));
    expect(manyReply).toContain("at most 1000 files");
    const miscased = packWork({ files: new Map([[`exercises/${slug}/Client.ts`, "x"]]) });
    const miscasedReply = await upload(second, Buffer.from(miscased));
    expect(miscasedReply).toContain(`differs from exercises/${slug}/client.ts only in case`);
    const reply = await upload(second, archive);
    expect(reply).toContain("Imported 4 changed files and the progress");
    await second.locator(tick).waitFor({ state: "attached" });
    await expectCode(second, "// only in this browser");
  });

  test("with full storage, the editor warns, guards the tab, and saves as soon as there is room", async () => {
    const page = await openEditor();
    await page.evaluate(fillStorage);
    await replaceCode(page, "// no room");
    await page.getByText("storage for this site is full").waitFor();
    const isUnloadBlocked = "!dispatchEvent(new Event('beforeunload', { cancelable: true }))";
    await expect.poll(() => page.evaluate(isUnloadBlocked)).toBe(true);
    await page.evaluate("localStorage.removeItem('filler0')");
    await page.getByText("Not saved.").waitFor({ state: "hidden" });
    await expect.poll(() => page.evaluate(isUnloadBlocked)).toBe(false);
    await expectCode(await openEditor(), "// no room");
  });

  test("with storage blocked, the book still grades, and the work can be downloaded", async () => {
    await context.addInitScript(`Object.defineProperty(window, "localStorage", {
      get() { throw new DOMException("Access is denied", "SecurityError"); } })`);
    const page = await openEditor({ canGrade: true });
    const solution = readFileSync(join(projectRoot, "solutions", slug, "server.ts"), "utf8");
    await replaceCode(page, solution);
    await page.getByText("settings don't let this site store data").waitFor();
    await page.keyboard.press("ControlOrMeta+Enter");
    await page.locator(".brief").getByText("9 of 9 points").waitFor({ timeout: 300_000 });
    const download = page.waitForEvent("download");
    await page.getByRole("button", { name: "Download" }).click();
    const files = readTexts(readFileSync(await (await download).path()));
    expect([...files]).toEqual([[`exercises/${slug}/server.ts`, solution]]);
  });

  test("a new edition keeps old work, offers its changes to the stubs, and survives corrupt entries", async () => {
    const oldStub = `// An instruction that was removed.\n${stub}`;
    const entries = {
      [`work/${slug}`]: JSON.stringify({ "client.ts": "// in the old format" }),
      [`work/${slug}/server.ts`]: JSON.stringify({ text: `${oldStub}// mine\n`, stub: oldStub }),
      [`work/${slug}/renamed.ts`]: JSON.stringify({ text: "// in a file that is gone", stub: "// stub" }),
      "part-numbering-2": "[]",
      "points/page": "{",
      reading: "null",
    };
    await seedStorage(entries);
    const page = await openEditor();
    await page.getByText("changes the stub of server.ts").click();
    await page.locator("#progress-notice").getByRole("button", { name: "Dismiss" }).click();
    await page.getByText("- // An instruction that was removed.").waitFor();
    await page.getByRole("button", { name: "Apply the changes" }).click();
    const readSaved = () => page.evaluate(`JSON.parse(localStorage["/course/#work/${slug}/server.ts"])`);
    await expect.poll(readSaved).toEqual({ text: `${stub}// mine\n`, stub });
    await page.getByText("has no renamed.ts").waitFor();
    await selectFile(page, "renamed");
    await expectCode(page, "// in a file that is gone");
    await page.reload();
    await page.getByText("Some of your work is in an old format").click();
    await page.getByText("// in the old format").waitFor();
    await expect
      .poll(() => page.evaluate(`localStorage["/course/#work/${slug}"]`))
      .toBe(entries[`work/${slug}`]);
  });

  test("another tab's typing ends this tab's Undo", async () => {
    const page = await openEditor();
    const other = await openEditor();
    await page.locator(".cm-content").press("ControlOrMeta+End");
    await page.keyboard.insertText("// mine");
    await expectCode(other, "// mine");
    await other.locator(".cm-content").press("ControlOrMeta+Home");
    await other.keyboard.insertText("// theirs\n");
    await expectCode(page, "// theirs");
    await page.keyboard.press("ControlOrMeta+z");
    await page.keyboard.insertText("!");
    await expect
      .poll(() => page.evaluate(`JSON.parse(localStorage["/course/#work/${slug}/server.ts"]).text`))
      .toBe(`// theirs\n${stub}// mine!`);
  });

  test("the history still says that a version passed a step once the whole part has", async () => {
    const text = `${stub}// Passed step 1.`;
    const entry = (reason: string, time: number) => JSON.stringify({ text, time, reason });
    await seedStorage({
      [`/course/#work/${slug}/server.ts`]: JSON.stringify({ text }),
      [`/course/#passed/${slug}/server.ts/passed-01.1-step-1`]: entry("passed step 1 of 01.1", 1),
      "/course/#version": "2",
    });
    const page = await openEditor();
    await replaceCode(page, "// later");
    await page.waitForFunction(`localStorage["/course/#work/${slug}/server.ts"].includes("later")`);
    await page.evaluate(`localStorage.removeItem("/course/#passed/${slug}/server.ts/passed-01.1-step-1")`);
    await restoreVersion(page, /code that passed step 1 of 01.1/);
    await page.waitForFunction(`localStorage["/course/#work/${slug}/server.ts"].includes("Passed step 1")`);
  });

  test("a pass is announced before it is replaced, and comes back with its code", async () => {
    const page = await openEditor({ canGrade: true });
    const dialogs = answerDialogs(page);
    await replaceCode(page, readSolution(slug, "server.ts"));
    await page.keyboard.press("ControlOrMeta+Enter");
    await waitForVerdict(page);
    await findTick(page).waitFor({ state: "attached" });
    await page.locator("#outcome .cost-line button").waitFor();
    const code = { files: ["server.ts"], fingerprint: 1, unwritten: [] };
    const archive = packWork({
      files: new Map([[`exercises/${slug}/server.ts`, "export class Server {} // older"]]),
      progress: { results: { "01.1": { status: "failed", points: 0, code, timeMs: 1 } } },
    });
    // The checks are only a cache.
    const { "/course/#progress-checks": _, ...before } = await readStorage(page);
    dialogs.accepts = false;
    await dialogs.importFile("work.zip", archive);
    await chooseFromMenu(page, /^Reset server.ts/);
    await expect
      .poll(() => dialogs.messages)
      .toEqual(Array(2).fill(expect.stringContaining("You have passed 01.1")));
    await expect
      .poll(() => readStorage(page))
      .toEqual({ ...before, "/course/#progress-checks": expect.any(String) });
    dialogs.accepts = true;
    await dialogs.importFile("work.zip", archive);
    await expectCode(page, "// older");
    await findTick(page).waitFor({ state: "detached" });
    await page.locator(".cm-content").press("ControlOrMeta+Enter");
    await page.waitForFunction(`localStorage["/course/#progress/results/01.1"].includes("failed")`);
    await restoreVersion(page, /✓ Passed 01.1/);
    await findTick(page).waitFor({ state: "attached" });
    await page.reload();
    await findTick(page).waitFor({ state: "attached" });
  });

  test("a single file goes to its own chapter, and a folder or a rezipped archive is taken, noting the missing progress", async () => {
    const page = await openEditor();
    const { messages, importFile } = answerDialogs(page);
    const expectImport = (path: string) =>
      expect
        .poll(() => messages.at(-1))
        .toBe(`Imported 1 changed file.\n${noProgressNote}\nexercises/${path}`);
    for (const [chapter, file] of [
      ["04-quorum-store", "replica.ts"],
      ["05-partitioning", "server.ts"],
    ] as const) {
      await importFile(file, readSolution(chapter, file));
      await expectImport(`${chapter}/${file}`);
    }
    await importFile(
      "again.zip",
      zipSync({ [`my work/exercises/${slug}/client.ts`]: Buffer.from("// zipped") }),
    );
    await expectImport(`${slug}/client.ts`);
    const folder = createTestFolder();
    writeFileAtomic(exercisePath(folder, slug, "server.ts"), Buffer.from("\ufeff// déjà vu", "utf16le"));
    const chooser = page.waitForEvent("filechooser");
    await chooseFromMenu(page, /^Import a folder/);
    await (await chooser).setFiles(folder);
    await expectImport(`${slug}/server.ts`);
    await expectCode(page, "// déjà vu");
  });

  test.each(["2.0", "2.2.1"])(
    "each book on a host gets what release %s stored, and then keeps its own work",
    async (release) => {
      const sample = unzipSync(
        readFileSync(join(projectRoot, `grader/engine/progress/samples/release-${release}.zip`)),
      );
      const entries = JSON.parse(Buffer.from(sample["local-storage.json"] ?? []).toString());
      await seedStorage(entries);
      const first = await openEditor();
      await findTick(first).waitFor({ state: "attached" });
      await expect.poll(() => first.locator(".predict .explanation:not(:empty)").count()).toBe(1);
      answerDialogs(first);
      await restoreVersion(first, /Before the reset/);
      await expectCode(first, "// Before the reset.");
      const second = await openEditor({ base: await hostSecondBook() });
      await findTick(second).waitFor({ state: "attached" });
      await replaceCode(second, "// next term");
      await first.reload();
      // The editor may have opened on 01.2, if the tick of 01.1 was confirmed by then.
      await selectFile(first, "server");
      await expectCode(first, "// Before the reset.");
      await expect.poll(() => readStorage(first)).toMatchObject(entries);
      await seedStorage({ [`work/${slug}/server.ts`]: '{"text":"// from a tab that stayed open"}' });
      await restoreVersion(first, /From an earlier edition/);
      await expectCode(first, "// from a tab that stayed open");
    },
  );

  test.for(["2.3.0", "2.4.0"])(
    "the pass, the prediction and the backups that release %s stored are all there",
    async (release) => {
      const sample = unzipSync(
        readFileSync(join(projectRoot, `grader/engine/progress/samples/release-${release}.zip`)),
      );
      await seedStorage(JSON.parse(Buffer.from(sample["local-storage.json"] ?? []).toString()));
      const page = await openEditor();
      await findTick(page).waitFor({ state: "attached" });
      await expect.poll(() => page.locator(".predict .explanation:not(:empty)").count()).toBe(1);
      answerDialogs(page);
      await restoreVersion(page, /Before the reset/);
      await expectCode(page, "// Before the reset.");
      await restoreVersion(page, /✓ Passed 01.1/);
      await findTick(page).waitFor({ state: "attached" });
    },
  );

  test("what an earlier release stored is all there even if a copy doesn't fit", async () => {
    const backups = Array.from({ length: 45 }, (_, i) => [
      `backup/${slug}/server.ts/${i + 10}`,
      JSON.stringify({ text: `// old ${i} ${"x".repeat(100_000)}`, time: i + 1, reason: `number ${i}.` }),
    ]);
    await seedStorage({ ...Object.fromEntries(backups), [`work/${slug}/server.ts`]: '{"text":"// mine"}' });
    const page = await openEditor();
    await expectCode(page, "// mine");
    await restoreVersion(page, /Number 0\./);
    await expectCode(page, "// old 0");
    await page.reload();
    await restoreVersion(page, /Before you restored/);
    await expectCode(page, "// mine");
  });

  test("the storage of a newer release is refused, and stays as it is", async () => {
    const entries = {
      "/course/#version": "99",
      "/course/#progress/badges/a": "1",
      [`/course/#work/${slug}/server.ts`]: "new",
    };
    await seedStorage(entries);
    const page = await openEditor();
    await page.locator("#progress-notice", { hasText: "A newer release" }).waitFor();
    await replaceCode(page, "// typed");
    await page.locator(".notices", { hasText: "Not saved. A newer release" }).waitFor();
    await expect.poll(() => readStorage(page)).toEqual(entries);
  });
});
