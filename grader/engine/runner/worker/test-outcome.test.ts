import { expect, test } from "vitest";
import { defineRules } from "#engine/course/rules.ts";
import { checkDirectedRuns, checkProperty, fail } from "#engine/testkit/index.ts";
import { todo } from "#lib/exercise";
import { runTest } from "./test-outcome.ts";

const { anomalies } = defineRules({
  durability: { class: "safety", statement: "a write must last", anomalies: { lostWrite: "Lost write" } },
  liveness: {
    class: "progress",
    statement: "a request must be answered",
    anomalies: { noReply: "No reply", missingRetry: "Missing retry" },
  },
});

const stall = () => checkDirectedRuns([() => fail(anomalies.noReply, "n1 is silent")]);
const lose = () => fail(anomalies.lostWrite, "x is gone");

test.each([
  ["a generated safety violation", "Lost write", () => checkProperty(lose)],
  ["a scripted safety violation", "Lost write", lose],
  ["a check that passes", "No reply", () => checkProperty(() => {})],
  ["another lesser failure", "No reply", () => fail(anomalies.missingRetry, "n1 gave up")],
  ["unfinished code", "No reply", () => todo("01.1")],
])("a stall that is followed by %s is reported as %s", async (_, name, next) => {
  const outcome = await runTest(() => {
    stall();
    next();
  });
  expect(outcome).toMatchObject({ status: "failed", anomaly: { name } });
});

test("a deferred failure stays within its test, and a check outside any test throws", async () => {
  await runTest(stall);
  expect((await runTest(() => {})).status).toBe("passed");
  expect(stall).toThrow("No reply");
});
