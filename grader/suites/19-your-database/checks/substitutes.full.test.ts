import { cpSync } from "node:fs";
import { join } from "node:path";
import { afterAll, expect, test } from "vitest";
import { checkVariant } from "#authoring/check-variant.ts";
import { readFailingTests } from "#authoring/failing-tests.ts";
import { resolveOverlay } from "#engine/compiler/resolve-target.ts";
import { projectRoot, solutionPath } from "#engine/course/paths.ts";
import { withTempFolder } from "#engine/course/temp-folder.ts";
import { Grader } from "#engine/runner/grader.ts";
import { buildVariantOverlay, listVariants } from "#engine/variants/variants.ts";

const chapter = "19-your-database";
const failingTests = readFailingTests(projectRoot, chapter);
const grader = await Grader.open();
afterAll(() => grader.close());

test.each([1, 2, 3])(
  "chapter 19's solution gets full marks on the substitutes under seed %i",
  async (seed) => {
    const { parts, typeErrors } = await withTempFolder((folder) => {
      for (const slug of ["14-distributed-sql", chapter])
        cpSync(solutionPath(projectRoot, slug), join(folder, slug), { recursive: true });
      return grader.grade({
        chapter,
        overlay: resolveOverlay(projectRoot, chapter, folder),
        seed,
        types: true,
      });
    });
    expect(parts[0]?.layers?.map(({ isSubstitute }) => isSubstitute)).toEqual([true, true, false]);
    expect(parts.flatMap(({ tests }) => tests).filter(({ status }) => status !== "passed")).toEqual([]);
    expect([...typeErrors, ...parts.flatMap((part) => part.typeErrors)]).toEqual([]);
  },
);

// Anyone can choose the substitutes, so they must not be an easier course. wrong-answers.ts checks the usual layers.
test.each(listVariants(projectRoot, chapter).filter((variant) => variant.expect))(
  "$name also fails on the substitutes",
  async (variant) => {
    const overlay = buildVariantOverlay(projectRoot, chapter, variant.name);
    const compiled = await grader.compile(chapter, overlay, ["05-partitioning", "12-raft"]);
    const onlyTest = failingTests.get(variant.name);
    const likely = await checkVariant(grader, variant, 0, { compiled, ...(onlyTest && { onlyTest }) });
    const { isCaught, problem } = likely.isCaught
      ? likely
      : await checkVariant(grader, variant, 0, { compiled });
    expect(isCaught, problem).toBe(true);
  },
);
