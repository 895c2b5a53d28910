import { expect, onTestFinished, test } from "vitest";
import { projectRoot } from "#engine/course/paths.ts";
import { Grader } from "#engine/runner/grader.ts";
import { buildVariantOverlay } from "#engine/variants/variants.ts";

const chapter = "12-raft";

async function runTest(variant: string, onlyTest: string, seed: number) {
  const grader = await Grader.open({ root: projectRoot });
  onTestFinished(() => grader.close());
  const overlay = buildVariantOverlay(projectRoot, chapter, variant);
  const { parts } = await grader.grade({ chapter, overlay, parts: ["12.7"], onlyTest, seed });
  return parts[0]?.tests.find(({ name }) => name === onlyTest)?.outcome;
}

test.each([
  {
    rule: "a PreVote may follow an election whose requests were dropped before they left",
    variant: "drops-held-requests",
    onlyTest:
      "a leader that has stepped down keeps its vote, and can win again like any follower (thesis §6.2)",
    seed: 2300,
  },
  {
    rule: "a sole member's reply may be the first sign of its election",
    variant: "group-commit",
    onlyTest: "in every role, a server handles PreVote, its replies and higher terms (thesis §9.6)",
    seed: 2303,
  },
  {
    rule: "a delayed pre-vote may count in a round whose requests haven't left yet",
    variant: "ready-loop",
    onlyTest: "in every role, a server handles PreVote, its replies and higher terms (thesis §9.6)",
    seed: 27000,
  },
  {
    rule: "a delayed pre-vote from an interrupted round may count in such a round too",
    variant: "ready-loop",
    onlyTest:
      "hearing from a leader cancels a round of PreVote, however late the grants arrive (thesis §9.6)",
    seed: 27002,
  },
  {
    rule: "a round of PreVote may reset the election timer, and be ended by a higher term before its requests leave",
    variant: "drops-held-pre-votes",
    onlyTest: "in every role, a server handles PreVote, its replies and higher terms (thesis §9.6)",
    seed: 2,
  },
])("$rule", async ({ variant, onlyTest, seed }) => {
  expect(await runTest(variant, onlyTest, seed)).toMatchObject({ status: "passed" });
});

test("a missed quorum names the servers that granted, even if another round has begun since", async () => {
  const title =
    "a pre-vote is never a vote, and a vote outlasts PreVote, CheckQuorum and crashes (thesis §9.6)";
  const outcome = await runTest("majority-starts-another-round", title, 0);
  expect(outcome?.message).toContain("from [n1, n2, n3], which are a majority");
});
