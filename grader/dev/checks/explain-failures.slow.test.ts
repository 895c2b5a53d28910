import { readFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { formatViolation } from "#lib/trace";
import { findFile, type Overlay } from "../../compiler/overlay.ts";
import { projectRoot } from "../../course/paths.ts";
import { explainFailures } from "../../replay/explain-failures.ts";
import { replay } from "../../replay/replay.ts";
import { Grader } from "../../runner/grader.ts";
import { resolveWorkAttribute } from "../../runner/load-in-process.ts";
import type { ChapterVerdict } from "../../runner/score.ts";

const slug = "05-partitioning";
const wrongAnswer = resolveWorkAttribute(slug, `grader/suites/${slug}/wrong/done-before-sync`);
let grader: Grader;
let verdict: ChapterVerdict;

beforeAll(async () => {
  grader = await Grader.open();
  verdict = await gradeAndExplain(slug, "05.5", wrongAnswer);
}, 60_000);
afterAll(async () => await grader.close());

async function gradeAndExplain(chapter: string, part: string, overlay: Overlay): Promise<ChapterVerdict> {
  return await explainFailures(grader, await grader.grade({ chapter, overlay, parts: [part] }), overlay);
}

const fuzzTest = "a shard migrates under concurrent writes and random faults";
const findOutcome = (name: string) => verdict.parts[0]?.tests.find((test) => test.name === name)?.outcome;

test("a failed run is explained with a few faults, a short trace and a viewer page", () => {
  const { anomaly, faults, trace = [], viewer = "" } = findOutcome(fuzzTest) ?? {};
  expect(anomaly?.rule.id).toBe("durability");
  expect(faults?.length).toBeGreaterThan(0);
  expect(faults?.length).toBeLessThanOrEqual(3);
  expect(trace.length).toBeGreaterThan(3);
  expect(trace.length).toBeLessThanOrEqual(25);
  expect(trace.join("\n")).toMatch(/ \(server\.ts:\d+\)/);
  const page = readFileSync(join(projectRoot, viewer), "utf8");
  expect(page.startsWith("<!doctype html>")).toBe(true);
  expect(page).toContain(anomaly?.rule.statement);
});

test("the replay string violates the same invariant in another process", async () => {
  const { anomaly, message, replay: replayString = "" } = findOutcome(fuzzTest) ?? {};
  const request = { root: projectRoot, slug, overlay: wrongAnswer, seed: 0, runs: 200 };
  const { hasFailed, lines } = await replay({ ...request, target: replayString });
  expect(hasFailed).toBe(true);
  expect(lines.join(" ").replace(/ +/g, " ")).toContain(`${formatViolation(anomaly?.rule)} ${message}`);
});

test("a scripted test that fails first is recorded, up to the crash point at which it fails", () => {
  const outcome = findOutcome("an acknowledged write survives a crash at any point");
  const trace = outcome?.trace?.join("\n") ?? "";
  expect(outcome?.viewer).toBeDefined();
  expect(trace.match(/crashes/g)).toHaveLength(1);
  const [, line] = /never applied: .*server\.ts:(\d+)$/m.exec(trace) ?? [];
  const text = readFileSync(findFile(wrongAnswer, "server.ts") as string, "utf8");
  expect(text.split("\n")[Number(line) - 1]).toContain("ctx.disk.");
});

test("the model checker's counterexample is shown if it is shorter", async () => {
  const chapter = "01-first-node";
  const overlay = resolveWorkAttribute(chapter, `grader/suites/${chapter}/wrong/table-in-memory`);
  const { parts } = await gradeAndExplain(chapter, "01.4", overlay);
  const outcome = parts[0]?.tests.at(-2)?.outcome;
  expect(outcome).toMatchObject({
    anomaly: { name: "Duplicate execution" },
    replay: "01/adds-once:explored",
  });
  expect(outcome?.trace?.length).toBeLessThanOrEqual(7);
});
