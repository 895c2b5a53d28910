import { expect, onTestFinished, test } from "vitest";
import { projectRoot } from "#engine/course/paths.ts";
import { Grader } from "#engine/runner/grader.ts";
import { findPrimaryFailure } from "#engine/runner/score.ts";
import { buildVariantOverlay } from "#engine/variants/variants.ts";

const chapter = "10-two-phase-commit";

// This is the commonest mistake of 10.4. A generated run may show it as a lock that outlived an abort, which misleads.
test("a participant that doesn't inquire after a restart is told just that", async () => {
  const grader = await Grader.open({ root: projectRoot });
  onTestFinished(() => grader.close());
  const overlay = buildVariantOverlay(projectRoot, chapter, "no-inquiry-after-restart");
  const { parts } = await grader.grade({ chapter, overlay, parts: ["10.4"], stopAtFirstFailure: true });
  expect(parts.map((part) => findPrimaryFailure(part)?.outcome.message)).toEqual([
    expect.stringContaining("restarted, and hasn't learned the outcome, but sent its coordinator"),
  ]);
});
