/* One pass through the book in each of the other two engines, using Debian's builds. */

import { once } from "node:events";
import { existsSync, mkdtempSync, readFileSync, writeFileSync } from "node:fs";
import { connect } from "node:net";
import { join } from "node:path";
import { expect, inject, onTestFinished, type TestContext, test, vi } from "vitest";
import { projectRoot } from "#engine/course/paths.ts";
import { findFreePort } from "#support/free-port.ts";
import { Subprocess } from "#support/subprocess.ts";
import { escapeCompiler, prepareAttack } from "./isolation/test-attack.ts";
import { buildAndServeBook } from "./test-server.ts";

interface BrowserTab {
  goto(url: string): Promise<unknown>;
  evaluate(expression: string): Promise<unknown>;
}

/** Skips the test if one of the programs is missing, except in CI, which installs them. */
function requirePrograms({ skip }: TestContext, packages: string, ...paths: string[]): void {
  const missing = paths.find((path) => !existsSync(path));
  if (missing === undefined) return;
  const reason = `there is no ${missing}: run apt-get install ${packages}`;
  if (process.env.CI) throw new Error(reason);
  console.log(`skipped: ${reason}`);
  skip(reason);
}

async function checkBook({ goto, evaluate }: BrowserTab): Promise<void> {
  const book = await buildAndServeBook();
  onTestFinished(() => book.close());
  const poll = (expression: string) =>
    expect.poll(() => evaluate(expression), { timeout: 180_000, interval: 500 });
  const readText = (selector: string) => poll(`document.querySelector("${selector}")?.textContent ?? ""`);
  const grade = async (text: string) => {
    await goto(`${book.base}glossary.html`);
    await evaluate(
      `localStorage.setItem("/course/#work/01-first-node/server.ts", ${JSON.stringify(JSON.stringify({ text }))})`,
    );
    await goto(`${book.base}01-first-node.html#step-4-crashes-and-durability`);
    // WebKit's driver returns before the page's scripts have run.
    await poll("document.readyState").toBe("complete");
    await evaluate(`addEventListener("graded", () => document.body.classList.add("graded"))`);
    await evaluate(`[...document.querySelectorAll('.grade-step[data-editor="01.1"]')].at(-1).click()`);
  };
  const openRun = async () => {
    await readText(".graded [data-opens=run]").toBe("See the run");
    await evaluate(`document.querySelector("[data-opens=run]").click()`);
  };
  const solution = readFileSync(join(projectRoot, "solutions/01-first-node/server.ts"), "utf8");
  await grade(solution.replace("ctx.disk.sync();", ""));
  await openRun();
  await readText("#results .cause").toContain("With a sync after it, the run passes.");
  await grade(solution);
  await openRun();
  await readText(".passing-run h4").toBe("The run that failed now passes");
  await readText(".type-status").toBe("No type errors");

  // A server's role is a span within its name, and the two must be level.
  await readText(".passing-run .server-name tspan").toBe("server");
  const offset = await evaluate(`(() => {
    const label = document.querySelector(".passing-run .server-name");
    const [first, last] = [0, label.getNumberOfChars() - 1].map((i) => label.getExtentOfChar(i));
    return first.y + first.height / 2 - last.y - last.height / 2;
  })()`);
  expect(Math.abs(offset as number)).toBeLessThan(1.5);

  await goto(`${book.base}index.html`);
  await readText("#exercise").toMatch(/^Work on 01\.2/);
  await poll(`document.querySelectorAll(".hero .drawing .server-name").length`).toBeGreaterThan(0);

  const attack = await prepareAttack(book.base);
  await grade(solution + escapeCompiler(attack.script));
  await readText("#outcome").toContain("Attack over, reached: nothing");
  await expect.poll(() => evaluate("caches.keys()")).toEqual([`workbook ${book.base}`]);
  expect(attack.countConnections()).toBe(0);
  expect(book.requested.filter((url) => url.includes("stolen"))).toEqual([]);
}

test("the book works in Firefox", async (context) => {
  const executablePath = "/usr/bin/firefox-esr";
  requirePrograms(context, "firefox-esr", executablePath);
  const profile = mkdtempSync(join(inject("sharedFolder"), "firefox-"));
  const port = await findFreePort();
  writeFileSync(join(profile, "user.js"), `user_pref("marionette.port", ${port});`);
  const args = ["--headless", "--marionette", "--profile", profile, "--window-size=1280,900"];
  stopAfterTest(new Subprocess(executablePath, args, { stdio: "ignore", killsDescendants: true }));
  const send = await vi.waitFor(() => connectToMarionette(port), { timeout: 120_000, interval: 500 });
  await send("NewSession", {});
  await checkBook({
    goto: (url) => send("Navigate", { url }),
    evaluate: (expression) => send("ExecuteScript", { script: `return ${expression}`, args: [] }),
  });
});

/**
 * Returns a function that sends one WebDriver command at a time over Marionette, Firefox's own protocol. Playwright
 * needs commands that Firefox ESR lacks, and Debian has no geckodriver.
 */
async function connectToMarionette(port: number) {
  const socket = connect(port, "127.0.0.1").setEncoding("latin1");
  await once(socket, "connect");
  const chunks = socket[Symbol.asyncIterator]();
  // A packet is its length in bytes, a colon, and JSON.
  const receive = async () => {
    for (let text = ""; ;) {
      const { value, done } = await chunks.next();
      if (done) throw new Error("Firefox closed the connection");
      text += value;
      const body = text.slice(text.indexOf(":") + 1);
      if (body.length === Number.parseInt(text, 10))
        return JSON.parse(Buffer.from(body, "latin1").toString());
    }
  };
  await receive();
  return async (command: string, parameters: object): Promise<unknown> => {
    const packet = JSON.stringify([0, 1, `WebDriver:${command}`, parameters]);
    socket.write(`${Buffer.byteLength(packet)}:${packet}`, "utf8");
    const [, , error, result] = await receive();
    if (error) throw new Error(`Firefox answered ${command} with ${JSON.stringify(error)}`);
    return result?.value;
  };
}

test("the book works in WebKit", async (context) => {
  const driver = "/usr/bin/WebKitWebDriver";
  const xvfb = "/usr/bin/Xvfb";
  requirePrograms(context, "webkit2gtk-driver xvfb", driver, xvfb);
  // WebKitGTK has no headless mode.
  const screen = new Subprocess(xvfb, ["-displayfd", "1", "-screen", "0", "1280x900x24"], {
    stdio: ["ignore", "pipe", "ignore"],
    killsDescendants: true,
  });
  stopAfterTest(screen);
  const display = String(await once(screen.stdout!, "data")).trim();
  const port = await findFreePort();
  const env = { ...process.env, DISPLAY: `:${display}`, WEBKIT_DISABLE_COMPOSITING_MODE: "1" };
  stopAfterTest(new Subprocess(driver, [`--port=${port}`], { env, stdio: "ignore", killsDescendants: true }));

  // Playwright can't drive this WebKit, and the test needs only three commands of WebDriver.
  const post = async (path: string, body: object) => {
    const url = `http://127.0.0.1:${port}/session${path}`;
    const response = await fetch(url, { method: "POST", body: JSON.stringify(body) });
    const { value } = await response.json();
    if (!response.ok) throw new Error(`WebKit's driver answered ${url} with ${JSON.stringify(value)}`);
    return value;
  };
  await vi.waitFor(() => fetch(`http://127.0.0.1:${port}/status`), { timeout: 60_000 });
  const { sessionId } = await post("", { capabilities: {} });
  await checkBook({
    goto: (url) => post(`/${sessionId}/url`, { url }),
    evaluate: (expression) =>
      post(`/${sessionId}/execute/sync`, { script: `return ${expression}`, args: [] }),
  });
});

/** Stops a process when the test ends, along with the processes that it has started. */
function stopAfterTest(child: Subprocess): void {
  onTestFinished(() => void child.kill("SIGTERM"));
}
