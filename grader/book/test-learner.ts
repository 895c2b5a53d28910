/* What a learner does in chapter 01, for the tests of progress. `base` is the book's address. */
import type { Page } from "playwright-core";
import { loadRubric } from "#engine/course/chapters.ts";
import { projectRoot } from "#engine/course/paths.ts";
import { type ChapterSteps, getOurFiles } from "#engine/way-on/chapter-steps.ts";
import { readChapterSteps } from "#engine/way-on/read-steps.ts";
import { readRepairs } from "#puzzles/puzzle-files.ts";

export const slug = "01-first-node";
const steps = readChapterSteps(projectRoot, await loadRubric(projectRoot, slug)) as ChapterSteps;

export const solvedServer = getOurFiles(steps, "01.1", "whole")["server.ts"] as string;
/** Returns the client as it is after a step of 01.2. */
export const getClient = (step: number) => getOurFiles(steps, "01.2", step)["client.ts"] as string;

/** A repair that holds. Its comment would break a page that embedded it carelessly. */
export const repair = `${readRepairs(projectRoot, slug, "one-seat-two-charges").get("intended")}// Mine </script> $' $&`;

/** Wins the cover's puzzle, and opens the editor for its repair. */
export async function winPuzzle(page: Page, base: string): Promise<void> {
  await page.goto(base);
  for (const name of [/retry/, "Play 2 forced moves", /^Switch sides/])
    await page.locator(".is-live").getByRole("button", { name }).click();
}

/** Replaces the open puzzle's code. */
export async function typeRepair(page: Page, text: string): Promise<void> {
  await page.locator(".cm-content").press("ControlOrMeta+a");
  await page.keyboard.insertText(text);
}

/** Checks the open puzzle's code, and waits until it holds. */
export async function checkRepair(page: Page): Promise<void> {
  await page.getByRole("button", { name: "Check my repair" }).click();
  await page.getByText("No attack within these limits").waitFor();
}

/** Answers the first Predict box that has choices, and a question of the quiz. */
export async function answerQuestions(page: Page, base: string): Promise<void> {
  await page.goto(`${base}${slug}.html#quiz`);
  await page.locator(".predict .answer-choices button").first().dispatchEvent("click");
  await page.locator(".quiz .answer-choices button").first().click();
}
