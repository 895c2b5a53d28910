import { describe, expect, test } from "vitest";
import { compile } from "#engine/compiler/compile-folder.ts";
import type { Overlay } from "#engine/compiler/overlay.ts";
import { resolveOverlay } from "#engine/compiler/resolve-target.ts";
import { describeMissingGroup } from "#engine/course/optional-packages.ts";
import { projectRoot } from "#engine/course/paths.ts";
import { instantiateSubmission } from "#engine/runner/worker/module-loader.ts";
import { buildVariantOverlay } from "#engine/variants/variants.ts";
import { loadForLab } from "#labs/load-submission.ts";
import type { ScenarioResult } from "#labs/result.ts";
import { expectChapterToShow } from "#labs/test-output.ts";
import type { Exercise } from "#protocol/16-nosql-models";
import { pouchScenarios, runPouchLab } from "./scenarios.ts";

const chapter = "16-nosql-models";
const missing = describeMissingGroup("pouchdb");
if (missing !== undefined) console.log(`Skipping the chapter 16 lab: ${missing}`);

async function runLab(overlay: Overlay, scenarios = pouchScenarios): Promise<ScenarioResult[]> {
  await loadForLab(compile(chapter, overlay));
  const submission = (await instantiateSubmission(chapter)) as unknown as Exercise;
  const results: ScenarioResult[] = [];
  for await (const result of runPouchLab(submission, undefined, scenarios)) results.push(result);
  return results;
}

describe.skipIf(missing !== undefined)("the chapter 16 lab", () => {
  test("the solution passes, with the output that the chapter shows", async () => {
    const results = await runLab(resolveOverlay(projectRoot, chapter, "solutions"));
    expect(results.filter(({ status }) => status !== "passed")).toEqual([]);
    expectChapterToShow(chapter, "Sync with PouchDB", results);
  });

  test.each([
    ["only-the-winner-is-kept", 0],
    ["every-edit-is-a-conflict", 1],
    ["ids-compared-as-strings", 2],
    ["deleted-leaf-wins", 2],
  ])("%s fails scenario %i", async (name, index) => {
    const [result] = await runLab(
      buildVariantOverlay(projectRoot, chapter, name),
      pouchScenarios.slice(index, index + 1),
    );
    expect(result).toMatchObject({ status: "failed", message: expect.stringContaining("(invariant") });
  });
});
