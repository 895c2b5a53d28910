import { expect, test } from "vitest";
import { loadInProcess, resolveWorkAttribute } from "#engine/runner/load-in-process.ts";
import type { Exercise } from "#protocol/10-two-phase-commit";
import { checkParticipantLoad } from "../directed/load.ts";

const slug = "10-two-phase-commit";

test("a participant that acknowledges an unsynced abort is safe under load", async () => {
  const submission = resolveWorkAttribute(slug, `grader/suites/${slug}/wrong/ack-for-abort`);
  const work = (await loadInProcess(submission)) as Exercise;
  expect(() => checkParticipantLoad(work)).not.toThrow();
});
