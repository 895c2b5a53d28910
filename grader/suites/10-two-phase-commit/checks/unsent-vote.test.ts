import { expect, test } from "vitest";
import { loadInProcess, resolveWorkAttribute } from "#engine/runner/load-in-process.ts";
import type { Exercise } from "#protocol/10-two-phase-commit";
import { deposit } from "../directed/participant.ts";
import { checkParticipant } from "../model/participant.ts";

const slug = "10-two-phase-commit";

test("a participant may keep a no vote that it recorded just before a crash", async () => {
  const submission = resolveWorkAttribute(slug, `grader/suites/${slug}/right/no-votes-recorded`);
  const work = (await loadInProcess(submission)) as Exercise;
  checkParticipant(work, { faults: "network", asks: "nobody", accountCount: 1 }, 1, (p1, _, node) => {
    const actions = p1.accounts.map((account) => deposit(account, "r"));
    const holder = p1.create(actions);
    const refused = p1.create(actions);
    p1.prepare(holder);
    node.settle();
    node.plannedCrash = { minWrites: 1, position: -1, survivingWrites: -1 };
    p1.prepare(refused);
    node.settle();
    expect(refused.voteCount).toBe(0);

    p1.sendOutcome(holder, "commit");
    node.runHealthy(100);
    p1.prepare(refused);
    node.settle();
    expect(refused).toMatchObject({ voteCount: 1, firstYes: undefined });
  });
});
