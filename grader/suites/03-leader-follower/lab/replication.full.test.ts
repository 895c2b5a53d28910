import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { compile } from "#engine/compiler/compile-folder.ts";
import type { Overlay } from "#engine/compiler/overlay.ts";
import { resolveOverlay } from "#engine/compiler/resolve-target.ts";
import { projectRoot } from "#engine/course/paths.ts";
import { instantiateSubmission } from "#engine/runner/worker/module-loader.ts";
import { buildVariantOverlay } from "#engine/variants/variants.ts";
import { loadForLab } from "#labs/load-submission.ts";
import { explainMissingPostgres } from "#labs/postgres/binaries.ts";
import type { LabServers } from "#labs/postgres/servers.ts";
import type { ScenarioResult } from "#labs/result.ts";
import { expectChapterToShow } from "#labs/test-output.ts";
import type { Exercise } from "#protocol/03-leader-follower";
import { replicationScenarios, runReplicationLab } from "./scenarios.ts";
import { createReplicaServers } from "./servers.ts";

const chapter = "03-leader-follower";
const missing = explainMissingPostgres();
if (missing !== undefined) console.log(`Skipping the chapter 03 lab: ${missing}`);

describe.skipIf(missing !== undefined)("the chapter 03 lab", () => {
  let servers: LabServers;
  beforeAll(async () => {
    servers = createReplicaServers(undefined);
    await servers.open();
  });
  afterAll(async () => await servers.close());

  async function runLab(overlay: Overlay, scenarios = replicationScenarios): Promise<ScenarioResult[]> {
    await servers.controller?.recreate();
    await loadForLab(compile(chapter, overlay));
    const policy = (await instantiateSubmission(chapter)) as unknown as Exercise;
    const results: ScenarioResult[] = [];
    for await (const result of runReplicationLab(servers, policy, undefined, scenarios)) results.push(result);
    return results;
  }

  test("the solution passes, with the output that the chapter shows", async () => {
    const results = await runLab(resolveOverlay(projectRoot, chapter, "solutions"));
    expect(results.filter(({ status }) => status !== "passed")).toEqual([]);
    expect(results.map(({ message }) => message)).toEqual([
      expect.stringMatching(/acknowledged 300 orders.* 200 orders were lost/),
      expect.stringMatching(/acknowledged 300 orders.* no orders were lost/),
      expect.stringMatching(/has all 100 acknowledged orders/),
    ]);
    // When both followers have the same log, `findMostUpToDate` may pick either.
    expectChapterToShow(chapter, "Try it on PostgreSQL", results, (line) =>
      line.replace(/\bn[23] was promoted/, "a follower was promoted"),
    );
  });

  test.each([
    ["shortest-log-wins", 1, "200 of 300 acknowledged orders were lost: your findMostUpToDate chose n2"],
    ["disconnected-followers-not-needed", 2, "Expected canAcknowledge to return false, got true"],
  ])("%s fails scenario %i", async (name, index, message) => {
    const [result] = await runLab(
      buildVariantOverlay(projectRoot, chapter, name),
      replicationScenarios.slice(index, index + 1),
    );
    expect(result).toMatchObject({ status: "failed", message: expect.stringContaining(message) });
  });
});
