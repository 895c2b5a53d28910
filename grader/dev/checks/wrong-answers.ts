/*
 * What makes a grader worth trusting, the other half: each wrong answer loses the part it is named for, with the words that it
 * should get. One warm grader, one base seed, only the named part, and that only up to its first loss.
 */

import { afterAll, beforeAll, expect, test } from "vitest";
import { listChapters } from "../../course/chapters.ts";
import { projectRoot } from "../../course/paths.ts";
import { Grader } from "../../runner/grader.ts";
import { defaultSeed } from "../../runner/worker/settings.ts";
import { listVariants } from "../../variants/variants.ts";
import { checkVariant } from "../check-variant.ts";

const chapters = listChapters(projectRoot);
const all = chapters
  .flatMap((slug) => listVariants(projectRoot, slug))
  .filter(({ kind }) => kind === "wrong");

/** Tries every second answer, from the first or from the second on: two test files keep two cores at work. */
export function tryEverySecond(first: 0 | 1): void {
  let grader: Grader;
  beforeAll(async () => {
    grader = await Grader.open({ root: projectRoot });
  });
  afterAll(() => grader.close());

  test.each(all.filter((_, i) => i % 2 === first))("$slug/wrong/$name loses $expect.part", async (answer) => {
    const { isAsExpected, complaint, lostTest, message } = await checkVariant(grader, answer, defaultSeed);
    if (!isAsExpected) expect.fail(`${complaint}\n\n${lostTest}\n${message}`);
  });
}

/** Whether there is enough to try. */
export function countAnswers(): void {
  test.each(chapters)("%s has eight wrong answers at least, and a second right one", (slug) => {
    const kinds = listVariants(projectRoot, slug).map(({ kind }) => kind);
    expect(kinds.filter((kind) => kind === "wrong").length).toBeGreaterThanOrEqual(8);
    expect(kinds).toContain("right");
  });
}
