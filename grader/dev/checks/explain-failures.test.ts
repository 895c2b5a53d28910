import { readFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { formatViolation } from "#lib/trace";
import type { Overlay } from "../../compiler/overlay.ts";
import { projectRoot } from "../../course/paths.ts";
import { explainFailures } from "../../replay/explain-failures.ts";
import { replay as replayLine } from "../../replay/replay.ts";
import { Grader } from "../../runner/grader.ts";
import { resolveWorkAttribute } from "../../runner/load-in-process.ts";
import type { ChapterVerdict } from "../../runner/score.ts";

const slug = "05-partitioning";
const layers = resolveWorkAttribute(slug, `grader/suites/${slug}/wrong/done-before-safe`);
let grader: Grader;
let verdict: ChapterVerdict;

beforeAll(async () => {
  grader = await Grader.open();
  verdict = await retold(slug, "05.5", layers);
});
afterAll(async () => await grader.close());

async function retold(chapter: string, part: string, work: Overlay): Promise<ChapterVerdict> {
  return await explainFailures(grader, await grader.grade({ chapter, overlay: work, parts: [part] }), work);
}

const campaign = "a shard moves while clients write to it, whatever goes wrong";
const outcomeOf = (name: string) => verdict.parts[0]?.tests.find((test) => test.name === name)?.outcome;

test("a run that failed is told by few deviations, with its story and its picture", () => {
  const {
    invariant: claim = "",
    faults: deviations,
    trace: story = [],
    viewer: picture = "",
  } = outcomeOf(campaign) ?? {};
  expect(claim).toBe("an acknowledged write is never lost (invariant 7)");
  expect(deviations?.length).toBeGreaterThan(0);
  expect(deviations?.length).toBeLessThanOrEqual(3);
  expect(story.length).toBeGreaterThan(3);
  expect(story.length).toBeLessThanOrEqual(25);
  const page = readFileSync(join(projectRoot, picture), "utf8");
  expect(page.startsWith("<!doctype html>")).toBe(true);
  expect(page).toContain(claim);
});

test("its replay string breaks the same claim in another process", async () => {
  const { invariant: claim, message: sentence, replay: line = "" } = outcomeOf(campaign) ?? {};
  const told = await replayLine(grader, layers, line, slug);
  expect(told.isViolated).toBe(true);
  expect(told.lines).toContain(formatViolation(claim ?? ""));
  expect(told.lines).toContain(`  ${sentence}`);
});

test("a rule that was broken on a bench has no run to tell", () => {
  const rule = outcomeOf("an acknowledged change survives a crash at any moment");
  expect(rule).toMatchObject({ status: "failed" });
  expect(rule?.trace).toBeUndefined();
  expect(rule?.viewer).toBeUndefined();
});

test("where an exploration finds a shorter way to the same end, that is told", async () => {
  const chapter = "01-first-node";
  const work = resolveWorkAttribute(chapter, `grader/suites/${chapter}/wrong/memory-in-a-field`);
  const { parts } = await retold(chapter, "01.4", work);
  const outcome = parts[0]?.tests.at(-1)?.outcome;
  expect(outcome).toMatchObject({
    invariant: "an Add counts at most once (invariant 6)",
    replay: "01/adds-once:explored",
  });
  expect(outcome?.trace?.length).toBeLessThanOrEqual(7);
});
