/* Other checks stop a wrong answer at its first failure. This one runs the whole part, to see what the slip costs. */

import { afterAll, beforeAll, expect, inject, test } from "vitest";
import { listChapters } from "#engine/course/chapters.ts";
import { projectRoot } from "#engine/course/paths.ts";
import { commonAnomalies } from "#engine/course/rules.ts";
import { Grader } from "#engine/runner/grader.ts";
import { buildVariantOverlay, listVariants } from "#engine/variants/variants.ts";

const chapters =
  inject("tier") === "full" ? listChapters(projectRoot) : ["04-quorum-store", "17-failures-and-rebalancing"];
const variants = chapters
  .flatMap((slug) => listVariants(projectRoot, slug))
  .filter((variant) => variant.expect?.anomalyName === commonAnomalies.modifiedInput.name);
let grader: Grader;

beforeAll(async () => {
  grader = await Grader.open({ root: projectRoot });
});
afterAll(() => grader.close());

test.for(variants)(
  "$name of $slug costs between a twentieth and a tenth of the tests' points",
  async (variant) => {
    const { parts } = await grader.grade({
      chapter: variant.slug,
      overlay: buildVariantOverlay(projectRoot, variant.slug, variant.name),
      parts: [variant.expect?.part ?? ""],
      runs: 30,
    });
    // The tests share three quarters of the part.
    const [percentLost] = parts.map(({ points, maxPoints }) =>
      Math.round((100 * (maxPoints - points)) / (0.75 * maxPoints)),
    );
    expect(percentLost).toBeGreaterThanOrEqual(5);
    expect(percentLost).toBeLessThanOrEqual(10);
  },
);
