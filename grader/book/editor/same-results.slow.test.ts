import { readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import type { Page } from "playwright-core";
import { afterAll, beforeAll, expect, inject, onTestFinished, test } from "vitest";
import { findFile, listOverlayFiles, type Overlay } from "#engine/compiler/overlay.ts";
import { findPart, listCoreChapters, loadRubric, writeSubmission } from "#engine/course/chapters.ts";
import { listLayerSlugs, listLayers, selectLayerFiles, toLayerFiles } from "#engine/course/layers.ts";
import { projectRoot, solutionPath } from "#engine/course/paths.ts";
import { Grader } from "#engine/runner/grader.ts";
import type { ChapterVerdict } from "#engine/runner/score.ts";
import { createSession } from "#engine/session/process-workers.ts";
import { buildVariantOverlay, listVariants } from "#engine/variants/variants.ts";
import { browser } from "#support/test-browser.ts";
import { createTestFolder } from "#support/test-folder.ts";
import { buildStorageScript } from "../sample-progress.ts";
import {
  book,
  chooseFromMenu,
  describeBook,
  gradePart,
  languageWorkerUrl,
  selectFailure,
  stallWorkers,
} from "../test-server.ts";

const coreChapters = await listCoreChapters(projectRoot);
type FileContents = { readonly [file: string]: string };

/** One wrong answer per chapter, each of which first fails in a step whose tests run a node. */
const wrongAnswers: { readonly [chapter: string]: string } = {
  "01": "reply-before-sync",
  "02": "closed-loop",
  "03": "acknowledged-before-sync",
  "04": "acks-before-sync",
  "05": "reply-before-sync",
  "06": "hedges-immediately",
  "07": "acks-before-sync",
  "08": "no-commit-wait",
  "09": "log-not-synced",
  "10": "announced-before-logged",
  "11": "promise-not-synced",
  "12": "votes-for-several",
  "13": "announces-before-syncing",
  "14": "acknowledges-before-commit-point",
  "15": "skips-read-index",
  "16": "stored-before-the-sync",
  "17": "fails-probe-at-ack-timeout",
  "18": "done-before-the-store",
  "19": "snapshot-omits-locks",
  "20": "key-with-worker",
};

/** Further checks that the marks are on the right lines, for each kind of test. */
const exactChecks: { readonly [chapter: string]: (page: Page) => Promise<void> } = {
  "01": checkScriptedFailure,
  "10": checkModelFailure,
  "13": checkClusterFailure,
  "20": checkMisjudgedRun,
};

const poll = <Value>(read: () => Promise<Value>) => expect.poll(read, { timeout: 60_000 });
/** Returns the text of each line that has a kind of mark, followed by the mark's label. */
const readLines = (page: Page, kind: string) =>
  page.evaluate<string[]>(
    `[...document.querySelectorAll(".cm-line.${kind}-line")].map((line) => line.textContent + (line.dataset.label ?? ""))`,
  );

async function checkScriptedFailure(page: Page): Promise<void> {
  await selectFailure(page, /A write is durable before it is acknowledged/);
  await poll(() => readLines(page, "cause")).toEqual([
    expect.stringMatching(/ctx\.send\(from.*Ok is sent before the sync$/),
  ]);
  // The cause is marked even before a run is open, so the other marks may come later.
  await poll(() => readLines(page, "skipped")).toEqual([
    expect.stringMatching(/ctx\.disk\.set\(.*never ran/),
    expect.stringMatching(/ctx\.disk\.sync\(\);.*never ran/),
  ]);
  await expect
    .poll(() => page.locator(".crash-mark").getAttribute("data-crash-after"))
    .toMatch(/^s1 crashed here, after sending Ok/);
}

/** The nodes of this run are ours, so none of its events has a line in the editor. */
async function checkMisjudgedRun(page: Page): Promise<void> {
  await selectFailure(page, /gives one attempt to two workers/);
  await page.locator("#results .run-debugger").waitFor();
  await expect.poll(() => page.locator("#outcome").innerText()).toMatch(/no invariant of yours objected/);
}

async function checkModelFailure(page: Page): Promise<void> {
  await selectFailure(page, /A commit that anyone has learned of/);
  const announcement = [
    expect.stringMatching(/^ *this\.#sendCommits\(ctx, id\);Commit is sent before the sync$/),
  ];
  await poll(() => readLines(page, "cause")).toEqual(announcement);
  await poll(async () => (await readLines(page, "skipped")).join()).toMatch(
    /ctx\.disk\.set\(commitKey.*ctx\.disk\.sync/s,
  );
  // The marks follow their lines through an edit, and disappear if the marked line itself changes.
  await page.locator(".cause-line").click({ position: { x: 100, y: 10 } });
  await page.keyboard.press("Home");
  await page.keyboard.type("// A new line.\n");
  await page.locator(".stale").waitFor();
  await poll(() => readLines(page, "cause")).toEqual(announcement);
  await page.keyboard.type("void ");
  await poll(() =>
    page.locator(".cause-line, .current-line, .ran-line, .skipped-line, .crash-mark").count(),
  ).toBe(0);
}

/** Steps back through a run by keyboard, until it has seen a send, on a line that does just that and is among those that ran. */
async function checkClusterFailure(page: Page): Promise<void> {
  await selectFailure(page, /under random faults/);
  const selected = page.locator("#results").getByRole("option", { selected: true });
  const readStep = async () => Number((await selected.getAttribute("id"))?.slice("event-".length));
  let send: string | undefined;
  for (let step = await readStep(); send === undefined; step--) {
    expect(step, "steps that send").toBeGreaterThan(1);
    await page.getByRole("button", { name: "Previous step" }).press("Enter");
    await poll(readStep).toBe(step - 1);
    send = (await readLines(page, "current-line.ran")).find((text) => /r\d sends /.test(text));
  }
  expect(send).toMatch(/\.send\(/);
}

function readFiles(overlay: Overlay): FileContents {
  const names = listOverlayFiles(overlay).filter((name) => name !== "index.ts" && name !== "protocol.ts");
  return Object.fromEntries(
    names.map((name) => [name, readFileSync(findFile(overlay, name) as string, "utf8")]),
  );
}

/** Returns the solutions of the layers that have no substitute. */
function readPrerequisites(slug: string): FileContents {
  const layers = listLayers(slug).filter(({ substituteExports }) => !substituteExports);
  return Object.assign(
    {},
    ...layers.map((layer) => toLayerFiles(layer.slug, readFiles([solutionPath(projectRoot, layer.slug)]))),
  );
}

/** Returns everything in a verdict except the path of the trace viewer, which only the CLI writes. */
function summarizeVerdict({ points, parts }: ChapterVerdict): unknown[] {
  const tests = parts.flatMap((part) =>
    part.tests.map(({ name, status, outcome: { viewer, ...outcome } }) => [name, status, outcome]),
  );
  return [
    points,
    ...parts.map((part) => [part.rubric.part, part.status, part.points, part.output, part.layers ?? []]),
    ...tests,
  ];
}

describeBook("the browser and the CLI give the same verdict", () => {
  let grader: Grader;
  const tempFolder = createTestFolder();

  beforeAll(async () => {
    grader = await Grader.open({ root: projectRoot });
  });
  afterAll(() => grader.close());

  /** Grades a part in the browser, as if the reader had typed these files into the editor. */
  async function gradeInPage(slug: string, part: string, texts: FileContents): Promise<Page> {
    // Block the service worker, which would save the chapter for offline use.
    const viewport = { width: 1440, height: 900 };
    const page = await browser.newPage({ serviceWorkers: "block", viewport, reducedMotion: "reduce" });
    onTestFinished(() => page.close());
    await stallWorkers(page, languageWorkerUrl);
    const storage = Object.fromEntries(
      [undefined, ...listLayerSlugs(slug)].flatMap((layer) =>
        Object.entries(selectLayerFiles(texts, layer)).map(([file, text]) => [
          `work/${layer ?? slug}/${file}`,
          JSON.stringify({ text }),
        ]),
      ),
    );
    await page.addInitScript(`${buildStorageScript(storage)};
      addEventListener("graded", ({ detail }) => { window.verdict = detail; });`);
    await page.goto(`${book.base}${slug}.html`);
    await gradePart(page, part);
    await page.waitForFunction("window.verdict", undefined, { timeout: 300_000, polling: 100 });
    return page;
  }

  async function gradeInTerminal(slug: string, part: string, texts: FileContents): Promise<unknown[]> {
    rmSync(join(tempFolder, "exercises"), { recursive: true, force: true });
    const overlay = [writeSubmission(projectRoot, slug, texts, tempFolder)];
    const rubric = await loadRubric(projectRoot, slug);
    // With this listener, a failing step is explained first, as it is by `npm run grade` and in the book.
    const session = createSession(grader, { chapter: slug, overlay, onFailingStep() {} });
    const graded = await session.runTests(rubric, [findPart(rubric, part)]);
    const verdict = await session.explain(await session.finalize(graded));
    return JSON.parse(JSON.stringify(summarizeVerdict(verdict)).replaceAll(`${tempFolder}/`, ""));
  }

  const expectSameVerdict = async (slug: string, part: string, texts: FileContents) => {
    const [page, expected] = await Promise.all([
      gradeInPage(slug, part, texts),
      gradeInTerminal(slug, part, texts),
    ]);
    const summary = summarizeVerdict(await page.evaluate("window.verdict"));
    expect(summary).toEqual(expected);
    return { page, text: JSON.stringify(summary) };
  };

  test.runIf(inject("tier") === "full")("a broken database on a broken Raft, which is replaced", async () => {
    const slug = "19-your-database";
    const { page } = await expectSameVerdict(slug, "19.1", {
      ...readFiles(buildVariantOverlay(projectRoot, slug, "snapshot-omits-locks")),
      ...readPrerequisites(slug),
      ...toLayerFiles(
        "12-raft",
        readFiles(buildVariantOverlay(projectRoot, "12-raft", "applies-only-the-last")),
      ),
    });
    await page.getByRole("button", { name: "See the run" }).click();
    const notices = page.locator("#workspace .layer-notice");
    await expect
      .poll(async () => (await notices.allInnerTexts()).join())
      .toMatch(/chapter 05.*12\.2, so we graded 19\.1 on the built-in/);
    await page.locator("#results .run-debugger").waitFor();
  });

  const sample = ["01-first-node", "12-raft"];
  test.each(inject("tier") === "full" ? coreChapters : sample)(
    "%s: a wrong answer, whose run marks a line of its code",
    async (slug) => {
      const name = wrongAnswers[slug.slice(0, 2)] ?? expect.fail(`Choose a wrong answer of ${slug}.`);
      const part =
        listVariants(projectRoot, slug).find((variant) => variant.name === name)?.expect?.part ?? "";
      const texts = {
        ...readFiles(buildVariantOverlay(projectRoot, slug, name)),
        ...readPrerequisites(slug),
      };
      const { page, text } = await expectSameVerdict(slug, part, texts);
      expect(text).toContain('"failed"');
      const checkExactly = exactChecks[slug.slice(0, 2)];
      if (checkExactly) return await checkExactly(page);
      // The first failure may be that of a pure function.
      await chooseFromMenu(page, "All tests");
      for (const item of await page.locator(".checklist .failed > button").all()) {
        await item.click();
        await page.locator("#results :is(.run-debugger, .call-list)").waitFor();
        if (await page.locator("#results .run-debugger").isVisible()) break;
        await chooseFromMenu(page, "All tests");
      }
      await poll(() =>
        page.locator(".cm-line:is(.current-line, .rejected-line, .cause-line)").count(),
      ).toBeGreaterThan(0);
      const file = await page.getByRole("tab", { selected: true }).innerText();
      expect(Object.keys(texts)).toContain(file);
    },
  );

  const syncedWrites = [
    ["01-first-node", "01.1", "server.ts", /ctx\.disk\.set\(counter, value\);/],
    ["10-two-phase-commit", "10.3", "coordinator.ts", /ctx\.disk\.set\(commitKey\(id\), participants\);/],
  ] as const;
  test.each(inject("tier") === "full" ? syncedWrites : [syncedWrites[0]])(
    "%s: a missing sync opens on the crash, with the lost write marked",
    async (slug, part, file, write) => {
      const texts = readFiles([solutionPath(projectRoot, slug)]);
      const edited =
        texts[file]?.replace(new RegExp(`(${write.source}.*?)ctx\\.disk\\.sync\\(\\);`, "s"), "$1") ?? "";
      const { page } = await expectSameVerdict(slug, part, { ...texts, [file]: edited });
      await poll(() => readLines(page, "cause")).toEqual([expect.stringMatching(write)]);
      const marksAtOpening = await readLines(page, "current");
      expect(marksAtOpening).toEqual([]);
      await page.getByRole("button", { name: "See the run" }).click();
      await expect.poll(() => page.locator("#results .run-debugger").innerText()).toMatch(/crashes/);
      await expect
        .poll(() => page.locator("#results .cause").innerText())
        .toContain("With a sync after it, the run passes.");
    },
  );

  test.each([
    ["a syntax error", "export function hashKey(key: string { return 1; }\n", "does not parse"],
    ["an endless loop", "export function hashKey(key: string): number { for (;;); }\n", "hash.ts:1"],
    ["a crash", 'export function hashKey() { throw new Error("oh"); }\n', "oh"],
  ])("%s", async (_, text, message) => {
    const verdict = await expectSameVerdict("05-partitioning", "05.1", { "hash.ts": text });
    expect(verdict.text).toContain(message);
  });

  test.runIf(inject("tier") === "full")(
    "a regular expression that backtracks forever is stopped and located",
    async () => {
      const texts = readFiles([solutionPath(projectRoot, "02-why-distribute")]);
      const hang = '/^(a+)+$/.test("a".repeat(60) + "b"); $&';
      const queueing = texts["queueing.ts"]?.replace("return (requestsPerS * serviceMs)", hang) ?? "";
      const page = await gradeInPage("02-why-distribute", "02.2", { "queueing.ts": queueing });
      const { parts } = await page.evaluate<ChapterVerdict>("window.verdict");
      expect(parts[0]?.tests.filter(({ status }) => status !== "passed")).toMatchObject([
        {
          outcome: {
            kind: "Died",
            message: expect.stringMatching(/did not finish within 8 s.*queueing\.ts:\d+/),
          },
        },
      ]);
    },
  );

  test.runIf(inject("tier") === "full")("a design of keys has the same hot partition", async () => {
    const slug = "16-nosql-models";
    const texts = readFiles(buildVariantOverlay(projectRoot, slug, "two-suffixes"));
    const { text } = await expectSameVerdict(slug, "16.1", texts);
    expect(text).toContain("Hot partition");
  });

  test("a cost test counts the same steps, including those of built-ins", async () => {
    // The checker has to be correct, or the verdict would stop at an earlier step.
    const wasteSteps = `
      const numbers = Array.from({ length: operations.length === 11 ? 2000 : 0 }, (_, i) => (i * 7919) % 2003);
      for (const number of [...numbers].sort((a, b) => a - b)) numbers.indexOf(-number);
      $&`;
    const texts = readFiles([solutionPath(projectRoot, "09-consistency-models")]);
    const checker = texts["checker.ts"]?.replace("return search(operations", wasteSteps) ?? "";
    const { text } = await expectSameVerdict("09-consistency-models", "09.4", { "checker.ts": checker });
    expect(text).toMatch(/Search too slow.*got 1\d{6}\./);
  });
});
