import { readFileSync } from "node:fs";
import { join } from "node:path";
import { stripVTControlCharacters } from "node:util";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import type { Exercise } from "#protocol/15-htap";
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
import { chooseRowStore, type Servers } from "../servers.ts";
import { bindWork } from "../two-phase-commit/load-coordinator.ts";
import { changeOf } from "./change-stream.ts";
import { columnScenes, playColumns } from "./scenarios.ts";

const chapter = "15-htap";
const missing = whyNoServer();
if (missing !== undefined) console.log(`Chapter 15 on a real database was skipped: ${missing}`);

test("a line of the change stream becomes a change", () => {
  const line = "table public.accounts: UPDATE: id[text]:'Z''rich' city[text]:null balance[integer]:-5";
  expect(changeOf(line)).toEqual({ id: "Z'rich", row: { id: "Z'rich", city: null, balance: -5 } });
  expect(changeOf("table public.accounts: DELETE: id[text]:''")).toEqual({ id: "", row: null });
});

describe.skipIf(missing !== undefined)("chapter 15 on a real database", () => {
  let servers: Servers;
  beforeAll(async () => {
    servers = chooseRowStore(undefined);
    await servers.open();
  });
  afterAll(async () => await servers.close());

  async function played(layers: Overlay, scenes = columnScenes): Promise<SceneResult[]> {
    await bindWork(compile(chapter, layers));
    const work = (await instantiateSubmission(chapter)) as unknown as Exercise;
    const results: SceneResult[] = [];
    for await (const result of playColumns(servers, work, undefined, scenes)) results.push(result);
    return results;
  }

  test("PostgreSQL and the columns that follow it give the same answers, as the chapter shows", async () => {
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
    ["never-asks", 0, "PostgreSQL is at position"],
    ["confirms-without-a-sync", 1, "r1 hasn't answered"],
    ["takes-entries-again", 2, "PostgreSQL is at position"],
  ])("%s fails in scene %i", async (name, number, sentence) => {
    const [result] = await played(
      buildVariantOverlay(projectRoot, chapter, name),
      columnScenes.slice(number, number + 1),
    );
    expect(result).toMatchObject({ status: "failed", sentence: expect.stringContaining(sentence) });
  });
});
