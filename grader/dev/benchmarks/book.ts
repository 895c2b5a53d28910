import { spawn, spawnSync } from "node:child_process";
import { cpSync, existsSync, readdirSync, readFileSync, realpathSync, rmSync, symlinkSync } from "node:fs";
import { extname, join } from "node:path";
import { createInterface } from "node:readline";
import type { Browser } from "playwright-core";
import { projectRoot, statePath } from "../../course/paths.ts";
import { missingBrowserReason, openBrowser } from "../../replay/viewer/chromium.ts";
import { withTempFolder } from "../../runner/load-in-process.ts";
import type { Row } from "./result.ts";

const book = statePath(projectRoot, "book");
const base = "http://book.test/";
const types: { readonly [ending: string]: string } = {
  ".css": "text/css",
  ".html": "text/html",
  ".js": "text/javascript",
  ".json": "application/json",
};

const mostBytes = 400_000;
const mostPaintMs = 1_000;
const mostStartMs = 2_000;
/** A second has 50 of them, at least. */
const mostFrameMs = 20;

const figure = "12/cut-leader";
const crowd = { nodes: ["n1", "n2", "n3", "n4", "n5", "n6", "n7"], onTheWay: 200, flightMs: 100 };

/** How many frames there are in a second. */
const countFrames = `new Promise((done) => {
  const endMs = performance.now() + 1000;
  let count = 0;
  const next = () => (count++, performance.now() < endMs ? requestAnimationFrame(next) : done(count));
  requestAnimationFrame(next);
})`;

/** A page of the book, which comes from the disk. `bytes` counts what it loads, without images. */
async function open(browser: Browser, name: string, given: { readonly [path: string]: string } = {}) {
  const page = await browser.newPage({ viewport: { width: 1280, height: 900 } });
  const session = await page.context().newCDPSession(page);
  await session.send("Performance.enable", { timeDomain: "threadTicks" });
  const loaded = {
    page,
    bytes: 0,
    /** The processor time of the page's main thread so far: scripts, styles, layout and painting. */
    async busyMs(): Promise<number> {
      const { metrics } = await session.send("Performance.getMetrics");
      return (metrics.find(({ name }) => name === "TaskDuration")?.value ?? 0) * 1_000;
    },
  };
  await page.route(`${base}**`, async (route) => {
    const path = decodeURIComponent(new URL(route.request().url()).pathname.slice(1));
    const file = join(book, path);
    if (!(path in given) && !existsSync(file)) return await route.fulfill({ status: 404 });
    const body = given[path] ?? readFileSync(file);
    const contentType = types[extname(path)];
    if (contentType) loaded.bytes += body.length;
    await route.fulfill({ body, contentType: contentType ?? "application/octet-stream" });
  });
  await page.goto(base + name, { waitUntil: "load" });
  return loaded;
}

type Loaded = Awaited<ReturnType<typeof open>>;

/** The recorded runs of a figure, with so many more messages, and two more nodes. */
function crowded(): string {
  const answers = JSON.parse(readFileSync(join(book, `figures/${figure}.json`), "utf8"));
  const { nodes, flightMs, onTheWay } = crowd;
  for (const run of Object.values(answers) as { nodes: unknown; flights: unknown; endMs: number }[]) {
    run.nodes = nodes;
    run.flights = Array.from({ length: (run.endMs * onTheWay) / flightMs }, (_, i) => {
      const sentMs = (i * flightMs) / onTheWay;
      const [from, to] = [nodes[i % 7], nodes[(i + 1 + (i % 6)) % 7]];
      const message = { type: i % 2 === 0 ? "AppendEntries" : "AppendEntriesReply" };
      return { from, to, message, count: i, sentMs, endMs: sentMs + flightMs, isLost: false, sentBy: [0, 0] };
    });
  }
  return JSON.stringify(answers);
}

/** The processor time for a frame of a figure that plays. */
async function frameMs({ page, busyMs }: Loaded): Promise<number> {
  const place = page.locator(`[data-live="${figure}"]`);
  await place.scrollIntoViewIfNeeded();
  await place.getByLabel("Time").fill("200");
  await place.getByRole("button", { name: "Play" }).click();
  const times = [];
  for (let i = 0; i < 3; i++) {
    const before = await busyMs();
    const frameCount = (await page.evaluate(countFrames)) as number;
    times.push(((await busyMs()) - before) / frameCount);
  }
  const flying = await place.locator(".flight").count();
  if (flying < crowd.onTheWay * 0.9) throw new Error(`Only ${flying} messages were on their way.`);
  return Math.min(...times);
}

/**
 * What `npm start` uses, in ms of processor time, until it has served its first page. The folder is laid out like a new clone, in which
 * nothing was built yet.
 */
async function firstPageMs(clone: string): Promise<number> {
  rmSync(statePath(clone), { recursive: true, force: true });
  const tellUse = `process.on("exit", () => console.log(JSON.stringify(process.cpuUsage())))`;
  const args = ["--import", `data:text/javascript,${encodeURIComponent(tellUse)}`, "grader/cli.mjs", "start"];
  const server = spawn(process.execPath, args, { cwd: clone, stdio: ["ignore", "pipe", "inherit"] });
  const said = createInterface(server.stdout)[Symbol.asyncIterator]();
  const address = /http:\S+/.exec((await said.next()).value)?.[0] ?? "";
  await (await fetch(address)).text();
  server.kill("SIGINT");
  const { user, system } = JSON.parse((await said.next()).value);
  return (user + system) / 1_000;
}

/** What a reader of the book waits for. */
export async function* bookRows(): AsyncGenerator<Row> {
  yield await withTempFolder(async (clone) => {
    for (const name of readdirSync(projectRoot).filter((it) => !/^(node_modules|\.git|\.workbook)$/.test(it)))
      cpSync(join(projectRoot, name), join(clone, name), { recursive: true });
    symlinkSync(realpathSync(join(projectRoot, "node_modules")), join(clone, "node_modules"), "junction");
    const times = [await firstPageMs(clone), await firstPageMs(clone), await firstPageMs(clone)];
    return {
      name: "book: the first page of `npm start` in a new clone (less is better)",
      value: Math.min(...times),
      unit: "ms of processor time",
      baseline: { value: mostStartMs, source: "the most that a reader should wait" },
    };
  });
  if (missingBrowserReason !== undefined) {
    console.error(`book: no figures: ${missingBrowserReason}`);
    return;
  }
  spawnSync(process.execPath, [join(projectRoot, "grader/cli.mjs"), "build:book"], { cwd: projectRoot });
  const browser = await openBrowser();
  try {
    const chapters = readdirSync(book).filter((name) => /^\d\d-.*\.html$/.test(name));
    const sizes = [];
    const paints = [];
    for (const name of chapters) {
      const { page, bytes, busyMs } = await open(browser, name);
      await page.waitForFunction(`performance.getEntriesByName("first-contentful-paint").length > 0`);
      sizes.push(bytes);
      paints.push(await busyMs());
      await page.close();
    }
    yield {
      name: "book: the largest chapter, without images (less is better)",
      value: Math.max(...sizes) / 1_000,
      unit: "kB",
      baseline: { value: mostBytes / 1_000, source: "the most that a page should load" },
    };
    yield {
      name: "book: the first paint of the slowest chapter (less is better)",
      value: Math.max(...paints),
      unit: "ms of processor time",
      baseline: { value: mostPaintMs, source: "the most that a reader should wait" },
    };
    const loaded = await open(browser, "12-raft.html", { [`figures/${figure}.json`]: crowded() });
    yield {
      name: "book: a frame with 7 nodes and 200 messages on the way (less is better)",
      value: await frameMs(loaded),
      unit: "ms of processor time",
      baseline: { value: mostFrameMs, source: "50 frames a second" },
    };
  } finally {
    await browser.close();
  }
}
