import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Browser } from "playwright-core";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { findFile, listOverlayFiles, type Overlay } from "../../compiler/overlay.ts";
import { listChapters } from "../../course/chapters.ts";
import { projectRoot } from "../../course/paths.ts";
import { explainFailures } from "../../replay/explain-failures.ts";
import { missingBrowserReason, openBrowser } from "../../replay/viewer/chromium.ts";
import { Grader } from "../../runner/grader.ts";
import type { ChapterVerdict } from "../../runner/score.ts";
import { buildVariantOverlay, listVariants } from "../../variants/variants.ts";
import { type BookServer, buildAndServeBook } from "../test-server.ts";

type Texts = { readonly [file: string]: string };

const slugs = listChapters(projectRoot);
const solutionOf = (slug: string) => textsIn([join(projectRoot, "solutions", slug)]);

function textsIn(layers: Overlay): Texts {
  const names = listOverlayFiles(layers).filter((name) => name !== "index.ts" && name !== "protocol.ts");
  return Object.fromEntries(
    names.map((name) => [name, readFileSync(findFile(layers, name) as string, "utf8")]),
  );
}

/** All that a verdict says, but for the path of the picture that only the command writes. */
function said({ points, parts }: ChapterVerdict): unknown[] {
  const tests = parts.flatMap((part) =>
    part.tests.map(({ name, status, outcome: { viewer: picture, ...outcome } }) => [name, status, outcome]),
  );
  return [
    points,
    ...parts.map((part) => [part.rubric.part, part.status, part.points, part.output]),
    ...tests,
  ];
}

// In CI, ../book.slow.test.ts fails without a browser.
if (missingBrowserReason !== undefined) console.log(`skipped: ${missingBrowserReason}`);

describe.skipIf(missingBrowserReason !== undefined)("the page's verdict is the terminal's", () => {
  let browser: Browser;
  let book: BookServer;
  let grader: Grader;
  const shelf = mkdtempSync(join(tmpdir(), "workbook-"));

  beforeAll(async () => {
    [browser, book, grader] = await Promise.all([
      openBrowser(),
      buildAndServeBook(),
      Grader.open({ root: projectRoot }),
    ]);
  });
  afterAll(async () => {
    await Promise.all([browser.close(), grader.close()]);
    book.close();
    rmSync(shelf, { recursive: true });
  });

  /** Grades a part of some work in a page, as a reader does who has written it there. */
  async function inPage(slug: string, part: string, texts: Texts): Promise<unknown[]> {
    // Otherwise each of these pages would fetch the whole book.
    const page = await browser.newPage({ serviceWorkers: "block" });
    const kept = { [`work/${slug}`]: JSON.stringify(texts) };
    await page.addInitScript(`Object.assign(localStorage, ${JSON.stringify(kept)});
      addEventListener("graded", ({ detail }) => { window.verdict = detail; });`);
    await page.goto(`${book.base}${slug}.html`);
    await page
      .getByRole("button", { name: `npm run grade ${part}` })
      .first()
      .click();
    const verdict = await page.waitForFunction("window.verdict", undefined, { timeout: 300_000 });
    const found = said((await verdict.jsonValue()) as ChapterVerdict);
    await page.close();
    return found;
  }

  async function inTerminal(slug: string, part: string, texts: Texts): Promise<unknown[]> {
    const folder = join(shelf, "exercises", slug);
    rmSync(folder, { recursive: true, force: true });
    mkdirSync(folder, { recursive: true });
    for (const [name, text] of Object.entries(texts)) writeFileSync(join(folder, name), text);
    const layers = [folder, join(projectRoot, "exercises", slug)];
    const verdict = await explainFailures(
      grader,
      await grader.grade({ chapter: slug, overlay: layers, parts: [part] }),
      layers,
    );
    return JSON.parse(JSON.stringify(said(verdict)).replaceAll(`${shelf}/`, ""));
  }

  const same = async (slug: string, part: string, texts: Texts) => {
    const found = await inPage(slug, part, texts);
    expect(found).toEqual(await inTerminal(slug, part, texts));
    return JSON.stringify(found);
  };

  test.each(slugs)("%s: the solution, and a wrong answer with its story", async (slug) => {
    expect(await same(slug, `${slug.slice(0, 2)}.1`, solutionOf(slug))).not.toContain('"failed"');
    const answer = listVariants(projectRoot, slug).findLast(({ expect: wanted }) => wanted !== undefined);
    const texts = textsIn(buildVariantOverlay(projectRoot, slug, answer?.name ?? ""));
    expect(await same(slug, answer?.expect?.part ?? "", texts)).toContain('"failed"');
  });

  test.each([
    ["a syntax error", "export function hashKey(key: string { return 1; }\n", "does not parse"],
    ["an endless loop", "export function hashKey(key: string): number { for (;;); }\n", "hash.ts:1"],
    ["a crash", 'export function hashKey() { throw new Error("oh"); }\n', "oh"],
  ])("%s", async (_, text, message) => {
    expect(await same("05-partitioning", "05.1", { "hash.ts": text })).toContain(message);
  });

  test("a failing run is a link that others can look at, and keep their own work", async () => {
    const slug = "05-partitioning";
    const texts = textsIn(buildVariantOverlay(projectRoot, slug, "done-before-safe"));
    const context = await browser.newContext({ permissions: ["clipboard-read", "clipboard-write"] });
    const page = await context.newPage();
    const kept = { [`work/${slug}`]: JSON.stringify(texts), [`file/${slug}`]: "server.ts", bench: "open" };
    await page.addInitScript(`Object.assign(localStorage, ${JSON.stringify(kept)})`);
    await page.goto(`${book.base}${slug}.html`);
    await page.getByRole("button", { name: /^Grade 05\.5/ }).click();
    await page.getByRole("button", { name: "Copy a link" }).first().click({ timeout: 300_000 });
    await page.getByRole("button", { name: "Copied" }).waitFor();
    const link = (await page.evaluate("navigator.clipboard.readText()")) as string;
    await context.close();

    const other = await browser.newPage();
    await other.addInitScript(`localStorage.setItem("work/${slug}", '{"hash.ts":"// mine"}')`);
    await other.goto(link);
    await other.getByRole("button", { name: "Look at the run" }).click();
    await other.frameLocator("iframe").getByText("is never lost").first().waitFor();
    expect(await other.evaluate(`localStorage.getItem("work/${slug}")`)).toBe('{"hash.ts":"// mine"}');
    await other.close();
  });
});
