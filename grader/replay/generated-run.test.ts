import { expect, test } from "vitest";
import { commonAnomalies } from "../course/rules.ts";
import { setModuleLoader } from "../runner/worker/chapter-modules.ts";
import { AssertionFailure, checkProperty } from "../testkit/index.ts";
import { minimizeGeneratedRun } from "./generated-run.ts";

test("shrinking keeps to the same anomaly", async () => {
  const run = () =>
    checkProperty((random) => {
      const count = random.int(1_000_000);
      const anomaly = count >= 10 ? commonAnomalies.duplicateReply : commonAnomalies.tooFewOperations;
      throw new AssertionFailure(anomaly, `The count is ${count}`);
    });
  setModuleLoader(async (_id, submission) => (submission ? [{ name: "counts", run }] : {}));
  const messages: string[] = [];
  for await (const { message } of minimizeGeneratedRun({ part: "90.1", index: 0, base: 0, run: 1 }, "90-a"))
    messages.push(message);
  expect(messages.at(-1)).toBe("The count is 10");
});
