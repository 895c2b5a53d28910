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
import * as helpers from "#protocol/06-cross-shard-queries";
import { runShardingLab, shardingScenarios } from "./scenarios.ts";
import { createShardServers } from "./servers.ts";

const chapter = "06-cross-shard-queries";
const missing = explainMissingPostgres();
if (missing !== undefined) console.log(`Skipping the chapter 06 lab: ${missing}`);

describe.skipIf(missing !== undefined)("the chapter 06 lab", () => {
  let servers: LabServers;
  beforeAll(async () => {
    servers = createShardServers(undefined);
    await servers.open();
  });
  afterAll(async () => await servers.close());

  async function runLab(overlay: Overlay, scenarios = shardingScenarios): Promise<ScenarioResult[]> {
    await loadForLab(compile(chapter, overlay));
    const submission = (await instantiateSubmission(chapter)) as unknown as helpers.Exercise;
    const results: ScenarioResult[] = [];
    for await (const result of runShardingLab(servers, submission, helpers, undefined, scenarios))
      results.push(result);
    return results;
  }

  test("the solution passes, with the output that the chapter shows", async () => {
    const results = await runLab(resolveOverlay(projectRoot, chapter, "solutions"));
    expect(results.filter(({ status }) => status !== "passed")).toEqual([]);
    expectChapterToShow(chapter, "Try it on PostgreSQL", results);
  });

  test.each([
    ["limit-before-merge", 0, "differs from the unsharded table"],
    ["partial-result", 1, "s2 is down: expected QueryFailed with s2 missing"],
    ["broadcasts-both", 2, "Wrong join result: expected 4000 rows"],
  ])("%s fails scenario %i", async (name, index, message) => {
    const [result] = await runLab(
      buildVariantOverlay(projectRoot, chapter, name),
      shardingScenarios.slice(index, index + 1),
    );
    expect(result).toMatchObject({ status: "failed", message: expect.stringContaining(message) });
  });
});
