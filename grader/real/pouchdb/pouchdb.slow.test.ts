import { readFileSync } from "node:fs";
import { join } from "node:path";
import { stripVTControlCharacters } from "node:util";
import { describe, expect, test } from "vitest";
import type { Exercise } from "#protocol/16-nosql-models";
import { compile } from "../../compiler/compile-folder.ts";
import type { Overlay } from "../../compiler/overlay.ts";
import { resolveOverlay } from "../../compiler/resolve-target.ts";
import { projectRoot } from "../../course/paths.ts";
import { parseMarkdown } from "../../docgen/markdown.ts";
import { instantiateSubmission } from "../../runner/worker/module-loader.ts";
import { buildVariantOverlay } from "../../variants/variants.ts";
import { bindWork } from "../postgres/two-phase-commit/load-coordinator.ts";
import { sceneLines } from "../suite/report.ts";
import type { SceneResult } from "../suite/result.ts";
import { whyNoPouch } from "./optional-packages.ts";
import { playPouch, pouchScenes } from "./scenarios.ts";

const chapter = "16-nosql-models";
const missing = whyNoPouch();
if (missing !== undefined) console.log(`Chapter 16 with PouchDB was skipped: ${missing}`);

async function played(layers: Overlay, scenes = pouchScenes): Promise<SceneResult[]> {
  await bindWork(compile(chapter, layers));
  const work = (await instantiateSubmission(chapter)) as unknown as Exercise;
  const results: SceneResult[] = [];
  for await (const result of playPouch(work, undefined, scenes)) results.push(result);
  return results;
}

describe.skipIf(missing !== undefined)("chapter 16 with PouchDB", () => {
  test("PouchDB chooses the winners of the solution, as the chapter shows", async () => {
    const results = await played(resolveOverlay(projectRoot, chapter, "solutions"));
    expect(results.filter(({ status }) => status !== "passed")).toEqual([]);
    const text = readFileSync(join(projectRoot, "chapters", `${chapter}.md`), "utf8");
    const { fences } = parseMarkdown(
      text.slice(text.indexOf("## With a real database"), text.indexOf("## Break it")),
    );
    const plain = (line: string) => stripVTControlCharacters(line).trim();
    const shown = fences.flatMap((fence) => fence.text.trimEnd().split("\n")).map(plain);
    expect(shown).toEqual(results.flatMap((result) => sceneLines(result, false)).map(plain));
  });

  test.each([
    ["only-the-winner-is-kept", 0],
    ["every-edit-is-a-conflict", 1],
    ["ids-compared-as-texts", 2],
    ["a-long-line-wins-deleted", 2],
  ])("%s fails in scene %i", async (name, number) => {
    const [result] = await played(
      buildVariantOverlay(projectRoot, chapter, name),
      pouchScenes.slice(number, number + 1),
    );
    expect(result).toMatchObject({ status: "failed", sentence: expect.stringContaining("(invariant") });
  });
});
