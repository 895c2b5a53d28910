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
import type { Exercise } from "#protocol/15-htap";
import { parseChange } from "./change-stream.ts";
import { htapScenarios, runHtapLab } from "./scenarios.ts";
import { createRowStoreServer } from "./servers.ts";

const chapter = "15-htap";
const missing = explainMissingPostgres();
if (missing !== undefined) console.log(`Skipping the chapter 15 lab: ${missing}`);

test("parses a line of logical decoding output", () => {
  const line = "table public.accounts: UPDATE: id[text]:'Z''rich' city[text]:null balance[integer]:-5";
  expect(parseChange(line)).toEqual({ id: "Z'rich", row: { id: "Z'rich", city: null, balance: -5 } });
  expect(parseChange("table public.accounts: DELETE: id[text]:''")).toEqual({ id: "", row: null });
});

describe.skipIf(missing !== undefined)("the chapter 15 lab", () => {
  let servers: LabServers;
  beforeAll(async () => {
    servers = createRowStoreServer(undefined);
    await servers.open();
  });
  afterAll(async () => await servers.close());

  async function runLab(overlay: Overlay, scenarios = htapScenarios): Promise<ScenarioResult[]> {
    await loadForLab(compile(chapter, overlay));
    const submission = (await instantiateSubmission(chapter)) as unknown as Exercise;
    const results: ScenarioResult[] = [];
    for await (const result of runHtapLab(servers, submission, undefined, scenarios)) results.push(result);
    return results;
  }

  test("the solution passes, with the output that the chapter shows", async () => {
    const results = await runLab(resolveOverlay(projectRoot, chapter, "solutions"));
    expect(results.filter(({ status }) => status !== "passed")).toEqual([]);
    expectChapterToShow(chapter, "Try it on PostgreSQL", results);
  });

  test.each([
    ["skips-read-index", 0, "PostgreSQL is at position"],
    ["acks-without-sync", 1, "r1 didn't respond"],
    ["applies-duplicates", 2, "PostgreSQL is at position"],
  ])("%s fails scenario %i", async (name, index, message) => {
    const [result] = await runLab(
      buildVariantOverlay(projectRoot, chapter, name),
      htapScenarios.slice(index, index + 1),
    );
    expect(result).toMatchObject({ status: "failed", message: expect.stringContaining(message) });
  });
});
