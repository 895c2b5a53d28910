/*
 * Each right answer that is designed differently from the solution keeps every part: a suite that refuses one is too narrow. After a
 * change to a suite, `npm run test:variants NN` tries the answers of its chapter at once.
 */

import { afterAll, beforeAll, expect, test } from "vitest";
import { compile } from "../../compiler/compile-folder.ts";
import { listChapters, loadRubric } from "../../course/chapters.ts";
import { projectRoot } from "../../course/paths.ts";
import { Grader } from "../../runner/grader.ts";
import { WorkerPool } from "../../runner/worker-pool.ts";
import { buildVariantOverlay, listVariants } from "../../variants/variants.ts";
import { firstFailure } from "../check-variant.ts";
import { CachingPool } from "./caching-pool.ts";

const answers = listChapters(projectRoot).flatMap((slug) => listVariants(projectRoot, slug));
let host: CachingPool;
let grader: Grader;

beforeAll(async () => {
  host = new CachingPool(await WorkerPool.open(projectRoot));
  grader = await Grader.open({ root: projectRoot, pool: host });
});
afterAll(() => grader.close());

test.each(answers.filter(({ kind }) => kind === "right"))(
  "$slug/right/$name keeps every part",
  async ({ slug, name }) => {
    const layers = buildVariantOverlay(projectRoot, slug, name);
    const work = compile(slug, layers);
    const all = (await loadRubric(projectRoot, slug)).parts.map(({ part }) => part);
    // Most answers change a single file, and share all others with the answer before them.
    const parts = all.filter((part) => !host.hasPassed(part, work));
    expect(parts, "the parts that reach what is new in this answer").not.toEqual([]);
    const lost = firstFailure(await grader.grade({ chapter: slug, overlay: layers, parts }));
    if (lost) expect.fail(`it lost "${lost.lostTest}"\n\n${lost.message}`);
  },
);
