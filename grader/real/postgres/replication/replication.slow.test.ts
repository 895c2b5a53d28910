import { readFileSync } from "node:fs";
import { join } from "node:path";
import { stripVTControlCharacters } from "node:util";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import type { Exercise } from "#protocol/03-leader-follower";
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
import { chooseReplicas, type Servers } from "../servers.ts";
import { bindWork } from "../two-phase-commit/load-coordinator.ts";
import { playReplicas, replicaScenes } from "./scenarios.ts";

const chapter = "03-leader-follower";
const missing = whyNoServer();
if (missing !== undefined) console.log(`Chapter 03 on real servers was skipped: ${missing}`);

describe.skipIf(missing !== undefined)("chapter 03 on real servers", () => {
  let servers: Servers;
  beforeAll(async () => {
    servers = chooseReplicas(undefined);
    await servers.open();
  });
  afterAll(async () => await servers.close());

  async function played(layers: Overlay, scenes = replicaScenes): Promise<SceneResult[]> {
    await servers.killer?.renew();
    await bindWork(compile(chapter, layers));
    const decisions = (await instantiateSubmission(chapter)) as unknown as Exercise;
    const results: SceneResult[] = [];
    for await (const result of playReplicas(servers, decisions, undefined, scenes)) results.push(result);
    return results;
  }

  test("orders are lost without a synchronous follower, and none with one, as the chapter shows", async () => {
    const results = await played(resolveOverlay(projectRoot, chapter, "solutions"));
    expect(results.filter(({ status }) => status !== "passed")).toEqual([]);
    expect(results.map(({ sentence }) => sentence)).toEqual([
      expect.stringMatching(/acknowledged 300 orders.* 200 orders are lost/),
      expect.stringMatching(/acknowledged 300 orders.* no order is lost/),
      expect.stringMatching(/has all 100 acknowledged orders/),
    ]);
    const text = readFileSync(join(projectRoot, "chapters", `${chapter}.md`), "utf8");
    const { fences } = parseMarkdown(
      text.slice(text.indexOf("## On real servers"), text.indexOf("## Break it")),
    );
    // Which of two equal followers leads is up to the learner's function.
    const plain = (line: string) =>
      stripVTControlCharacters(line)
        .replace(/\bn[23] leads/, "a follower leads")
        .trim();
    const shown = fences.flatMap((fence) => fence.text.trimEnd().split("\n")).map(plain);
    expect(shown).toEqual(results.flatMap((result) => sceneLines(result, false)).map(plain));
  });

  test.each([
    ["shortest-log-wins", 1, "200 of 300 acknowledged orders are lost: your furthest chose n2"],
    ["absent-ones-not-needed", 2, "Your isSafe says that n1 may acknowledge the order"],
  ])("%s fails in scene %i", async (name, number, sentence) => {
    const [result] = await played(
      buildVariantOverlay(projectRoot, chapter, name),
      replicaScenes.slice(number, number + 1),
    );
    expect(result).toMatchObject({ status: "failed", sentence: expect.stringContaining(sentence) });
  });
});
