import { readFileSync } from "node:fs";
import { join } from "node:path";
import { stripVTControlCharacters } from "node:util";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import * as given from "#protocol/06-cross-shard-queries";
import { compile } from "../../../compiler/compile-folder.ts";
import type { Overlay } from "../../../compiler/overlay.ts";
import { resolveOverlay } from "../../../compiler/resolve-target.ts";
import { projectRoot } from "../../../course/paths.ts";
import { parseMarkdown } from "../../../docgen/markdown.ts";
import { instantiateSubmission } from "../../../runner/worker/module-loader.ts";
import { buildVariantOverlay } from "../../../variants/variants.ts";
import { sceneLines } from "../../suite/report.ts";
import type { SceneResult } from "../../suite/result.ts";
import { whyNoServer } from "../binaries.ts";
import { chooseShards, type Servers } from "../servers.ts";
import { bindWork } from "../two-phase-commit/load-coordinator.ts";
import { playShards, shardScenes } from "./scenarios.ts";

const chapter = "06-cross-shard-queries";
const missing = whyNoServer();
if (missing !== undefined) console.log(`Chapter 06 on real databases was skipped: ${missing}`);

describe.skipIf(missing !== undefined)("chapter 06 on real databases", () => {
  let servers: Servers;
  beforeAll(async () => {
    servers = chooseShards(undefined);
    await servers.open();
  });
  afterAll(async () => await servers.close());

  async function played(layers: Overlay, scenes = shardScenes): Promise<SceneResult[]> {
    await bindWork(compile(chapter, layers));
    const work = (await instantiateSubmission(chapter)) as unknown as given.Exercise;
    const results: SceneResult[] = [];
    for await (const result of playShards(servers, work, given, undefined, scenes)) results.push(result);
    return results;
  }

  test("PostgreSQL answers as lib/query says, and four databases as one, as the chapter shows", async () => {
    const results = await played(resolveOverlay(projectRoot, chapter, "solutions"));
    expect(results.filter(({ status }) => status !== "passed")).toEqual([]);
    const text = readFileSync(join(projectRoot, "chapters", `${chapter}.md`), "utf8");
    const { fences } = parseMarkdown(
      text.slice(text.indexOf("## On four real databases"), text.indexOf("## Break it")),
    );
    const plain = (line: string) => stripVTControlCharacters(line).trim();
    const shown = fences.flatMap((fence) => fence.text.trimEnd().split("\n")).map(plain);
    expect(shown).toEqual(results.flatMap((result) => sceneLines(result, false)).map(plain));
  });

  test.each([
    ["limit-under-groups", 0, "but one table with all the orders gives"],
    ["half-an-answer", 1, "s2 is down, and the router has answered"],
    ["both-tables-to-all", 2, "PostgreSQL finds 4000"],
  ])("%s fails in scene %i", async (name, number, sentence) => {
    const [result] = await played(
      buildVariantOverlay(projectRoot, chapter, name),
      shardScenes.slice(number, number + 1),
    );
    expect(result).toMatchObject({ status: "failed", sentence: expect.stringContaining(sentence) });
  });
});
