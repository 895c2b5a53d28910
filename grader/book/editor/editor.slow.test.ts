import type { BrowserContextOptions, Page } from "playwright-core";
import { expect, inject, onTestFinished, test } from "vitest";
import { listSeriousViolations } from "#support/test-accessibility.ts";
import { browser } from "#support/test-browser.ts";
import {
  book,
  chooseFromMenu,
  describeBook,
  editorWorkersUrl,
  gradePart,
  languageWorkerUrl,
  stallWorkers,
  turnToPage,
} from "../test-server.ts";

const otherWorkersUrl = /\/assets\/worker-[\w-]{8}\.js/;

const poll = <Value>(read: () => Promise<Value>) => expect.poll(read, { timeout: 120_000 });
const getButton = (page: Page, name: string | RegExp) => page.getByRole("button", { name });
const readActiveLine = (page: Page) => page.locator(".cm-activeLine").innerText();

/** Opens a blank page. By default, it blocks the service worker, which would download the whole book. */
async function openPage(options: BrowserContextOptions = { serviceWorkers: "block" }): Promise<Page> {
  const page = await browser.newPage({ viewport: { width: 1280, height: 900 }, ...options });
  const errors: string[] = [];
  // CodeMirror catches the exceptions of its extensions, and logs them.
  page.on(
    "console",
    (message) => /CodeMirror|update listener/.test(message.text()) && errors.push(message.text()),
  );
  onTestFinished(async () => {
    await page.close();
    expect(errors).toEqual([]);
  });
  return page;
}

async function openFile(page: Page, file: string): Promise<void> {
  await page.goto(`${book.base}01-first-node.html`);
  await turnToPage(page, "01.1");
  await page.getByRole("link", { name: file }).first().click();
  await page.locator(".cm-content:focus").waitFor();
}

/** Selects the first occurrence of a text in the open file. */
async function select(page: Page, text: string): Promise<void> {
  await page.keyboard.press("Control+Home");
  await page.keyboard.press("Control+f");
  await page.getByRole("textbox", { name: "Find" }).fill(text);
  await page.keyboard.press("End");
  await page.keyboard.press("Enter");
  await page.keyboard.press("Escape");
}

async function checkTypeErrors(page: Page): Promise<void> {
  await select(page, 'return todo("01.1");');
  await page.keyboard.insertText('if (message.type === "Add") message.ammount;');
  await poll(() => page.locator(".cm-lintRange-error").allInnerTexts()).toEqual(["ammount"]);
  await page.keyboard.press("Control+Home");
  await page.keyboard.press("Control+Enter");
  await poll(() => page.locator("#outcome").innerText()).toMatch(
    /Did you mean 'amount'\?.*Missing reply: A client read/s,
  );
  await expect.poll(() => listSeriousViolations(page, "#workspace")).toEqual([]);
  await page.getByRole("region", { name: "Type errors" }).getByRole("button").click();
  await poll(() => readActiveLine(page)).toContain("ammount");

  await chooseFromMenu(page, "Find and replace");
  await page.getByRole("textbox", { name: "Find" }).fill("ammount");
  await page.getByRole("textbox", { name: "Replace" }).pressSequentially("amount");
  await getButton(page, "replace all").click();
  await page.getByText("No type errors").waitFor();
  await page.keyboard.press("Escape");
}

async function checkCompletion(page: Page): Promise<void> {
  await select(page, "message.amount;");
  await page.keyboard.type("ctx.");
  await page.getByRole("option", { name: "disk" }).waitFor();
  await page.keyboard.type("sen");
  await page.locator(".cm-completionInfo", { hasText: /\.send\(.*Sends/s }).waitFor();
  await page.keyboard.type("d(from, ");
  await page.locator("[data-kind=active]", { hasText: "message: ServerMessage" }).waitFor();
  await page.keyboard.type("app");
  await page.getByRole("option", { name: /^app ?import from #lib\/sim/ }).click();
  await page.locator(".cm-line", { hasText: /^import \{ app, .*"#lib\/sim";$/ }).waitFor();
  await expect.poll(() => readActiveLine(page)).toContain("ctx.send(from, app");
}

async function checkDefinitions(page: Page): Promise<void> {
  const openTab = () => page.getByRole("tab", { selected: true }).innerText();
  const heading = page.locator(".cm-line", { hasText: "export class Server" });
  await heading.getByText("Node", { exact: true }).hover();
  await page.locator(".cm-tooltip-hover", { hasText: "Its fields are volatile" }).waitFor();
  await getButton(page, "Go to definition").click();
  await poll(() => readActiveLine(page)).toContain("export interface Node<");
  await expect.poll(openTab).toBe("lib/sim/node.ts");
  await page.keyboard.type("typed");
  await expect.poll(() => readActiveLine(page)).not.toContain("typed");
  await getButton(page, "Back to server.ts").click();
  await poll(openTab).toBe("server.ts");
  await expect.poll(() => page.getByRole("tab", { name: "lib/" }).count()).toBe(0);

  await heading.getByText("ServerMessage").click({ modifiers: ["Control"] });
  await poll(() => readActiveLine(page)).toContain("export type ServerMessage");
  await expect.poll(openTab).toBe("protocol.ts");
  await page.keyboard.press("Alt+ArrowLeft");
  await poll(() => readActiveLine(page)).toContain("export class Server");
  await page.keyboard.press("F12");
  await getButton(page, "Back to server.ts").waitFor();
  await page.getByTitle("Grade 01.1").waitFor();
}

describeBook("the editor in a browser", () => {
  test("the editor finds type errors, completes names and jumps to definitions", async () => {
    const page = await openPage();
    await page.route(languageWorkerUrl, (route) => route.abort(), { times: 1 });
    await openFile(page, "server.ts");
    const notice = page.getByRole("alert").filter({ hasText: "Type checking is unavailable" });
    await notice.getByText("couldn't be downloaded").waitFor();
    await page.keyboard.press("Control+Enter");
    await page.getByText("Next: write onMessage, at server.ts").first().waitFor();
    await notice.getByRole("button", { name: "Retry" }).click();
    await page.getByText("No type errors").waitFor();
    await checkTypeErrors(page);
    await checkCompletion(page);
    await checkDefinitions(page);
    await getButton(page, "Back to server.ts").click();
    await page.locator('.cm-content[aria-label="server.ts"]').press("Control+End");
    await page.keyboard.insertText("if (");
    await getButton(page, /syntax error/).waitFor();

    const worker = page.workers().find((candidate) => languageWorkerUrl.test(candidate.url()));
    await worker?.evaluate("void setTimeout(() => { throw new Error('out of luck'); })");
    await notice.getByText("It crashed: Error: out of luck.").waitFor();
  });

  test("the cover leads to a screen that has everything for the first passing test", async () => {
    const page = await openPage({ serviceWorkers: "block", viewport: { width: 1280, height: 720 } });
    await page.route(languageWorkerUrl, () => {});
    await page.goto(book.base);
    await page.getByRole("link", { name: "Write your first server" }).click();
    await page.locator(".cm-content:focus .cm-activeLine", { hasText: 'todo("01.1")' }).waitFor();
    const snippet = page.locator(".page:not([hidden]) pre").first();
    await page.keyboard.insertText(await snippet.innerText());
    await page.getByTitle("Grade 01.1").click();
    await page.getByText("Step 1 passes.").waitFor();
    const others = [".cm-activeLine", ".brief.passed", "em:text('Grade')"];
    for (const element of [snippet, ...others.map((selector) => page.locator(selector))]) {
      await element.waitFor();
      const { y, height } = (await element.boundingBox()) ?? expect.fail();
      expect(y > 0 && y + height <= 720, String(element)).toBe(true);
    }
  });

  test("a part starts on its todo, even if work on another part has moved it", async () => {
    const page = await openPage();
    await stallWorkers(page, editorWorkersUrl);
    await page.goto(`${book.base}10-two-phase-commit.html?editor`);
    await page.locator(".cm-content:focus").waitFor();
    for (const part of ["10.2", "10.4"]) {
      await turnToPage(page, part);
      await poll(() => readActiveLine(page)).toContain(`todo("${part}")`);
      await page.locator(".cm-content").press("Control+Home");
      await page.keyboard.insertText("// One\n// Two\n");
    }
  });

  test("a grader that fails to load says so, and can be retried", async () => {
    const page = await openPage();
    // The download of the language service never ends, which must not hold up grading.
    await page.route(languageWorkerUrl, () => {});
    await page.route(otherWorkersUrl, (route) => route.abort());
    await openFile(page, "server.ts");
    const notice = page.locator("#outcome").getByRole("alert");
    await page.keyboard.press("Control+Enter");
    await notice.getByText(/The grader didn't finish.*couldn't be downloaded/).waitFor();
    await expect.poll(() => page.locator(".actions").innerText()).not.toContain("Running");

    // A worker can also fail after its script has arrived, while it loads WebAssembly.
    await page.unroute(otherWorkersUrl);
    await page.route(/\.wasm$/, (route) => route.fulfill({ body: "corrupt" }));
    await notice.getByRole("button", { name: "Retry" }).click();
    await notice.getByText("It crashed").waitFor();
    await page.unroute(/\.wasm$/);
    await notice.getByRole("button", { name: "Retry" }).click();
    await page.getByText("Next: write onMessage, at server.ts").first().waitFor();
    await expect.poll(() => notice.count()).toBe(0);
  });

  test("a figure that fails to load says so, and can be retried", async () => {
    const page = await openPage();
    await page.route(otherWorkersUrl, (route) => route.abort());
    await page.goto(`${book.base}01-first-node.html`);
    const figure = page.locator("[data-live]").first();
    await figure.scrollIntoViewIfNeeded();
    await figure.getByText("The figure didn't run. It couldn't be downloaded.").waitFor();
    await page.unroute(otherWorkersUrl);
    await figure.getByRole("button", { name: "Retry" }).click();
    await figure.locator(".figure-card:not(:has(.waiting)) .drawing").first().waitFor();
  });

  test.runIf(inject("tier") === "full")(
    "reading never downloads the language service, and the editor works offline once it has been used",
    async () => {
      const page = await openPage({});
      const listUnsaved = `fetch("offline.json").then((response) => response.json()).then(async ({ shared, chapters }) => {
      const files = [...shared, ...chapters["01-first-node"]];
      const saved = await Promise.all(files.map((file) => caches.match(file)));
      return files.filter((_, i) => !saved[i]).map((file) => "/" + file).join();
    })`;
      const requests: string[] = [];
      page.context().on("request", (request) => requests.push(request.url()));
      await page.goto(`${book.base}01-first-node.html`);
      await page.locator(".opening .is-live .figure-card:not(:has(.waiting))").waitFor();
      await page.evaluate("navigator.serviceWorker.ready.then(() => undefined)");
      expect(requests.filter((request) => languageWorkerUrl.test(request))).toEqual([]);
      await expect.poll(() => page.evaluate(listUnsaved)).toMatch(languageWorkerUrl);
      await page.keyboard.press("e");
      await page.locator(".cm-content:focus").waitFor();
      await poll(() => page.evaluate(listUnsaved)).toBe("");
      book.isDown = true;
      onTestFinished(() => {
        book.isDown = false;
      });
      await page.reload();
      await page.locator(".cm-content").click();
      await page.getByText("No type errors").waitFor();
      await gradePart(page, "01.2");
      await page
        .getByText(/Next: write \w+, at client\.ts/)
        .first()
        .waitFor();
    },
  );
});
