import { expect, onTestFinished, test } from "vitest";
import { projectRoot } from "#engine/course/paths.ts";
import { Grader } from "#engine/runner/grader.ts";
import { buildVariantOverlay } from "#engine/variants/variants.ts";

const chapter = "12-raft";

test("a PreVote may follow an election whose requests were dropped before they left", async () => {
  const grader = await Grader.open({ root: projectRoot });
  onTestFinished(() => grader.close());
  const onlyTest =
    "a leader that has stepped down keeps its vote, and can win again like any follower (thesis §6.2)";
  const overlay = buildVariantOverlay(projectRoot, chapter, "drops-held-requests");
  const { parts } = await grader.grade({ chapter, overlay, parts: ["12.7"], onlyTest, seed: 2300 });
  expect(parts[0]?.tests.find(({ name }) => name === onlyTest)?.outcome).toMatchObject({ status: "passed" });
});
