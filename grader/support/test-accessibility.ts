import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import type { Page } from "playwright-core";

/** Audits a page, or one element, with axe-core, and lists each violation whose impact is one of these. */
async function audit(page: Page, impacts: readonly string[], selector?: string): Promise<string[]> {
  await page.evaluate(readFileSync(createRequire(import.meta.url).resolve("axe-core/axe.min.js"), "utf8"));
  const root = selector ? JSON.stringify(selector) : "document";
  // Otherwise, axe also works out a selector for each element that passes.
  return await page.evaluate(`axe.run(${root}, { resultTypes: ["violations"] }).then(({ violations }) => violations
    .filter(({ impact }) => ${JSON.stringify(impacts)}.includes(impact))
    .flatMap(({ id, nodes }) => nodes.map(({ target }) => id + ": " + target)))`);
}

/** Lists each serious or critical violation that axe-core finds in a page, or in one element. */
export function listSeriousViolations(page: Page, selector?: string): Promise<string[]> {
  return audit(page, ["serious", "critical"], selector);
}

/** Lists every violation that axe-core finds in a page. */
export function listViolations(page: Page): Promise<string[]> {
  return audit(page, ["minor", "moderate", "serious", "critical"]);
}
