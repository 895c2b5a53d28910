/*
 * A failing run should open on a handler that ran the faulty code, or one click on a field away from one. The full tier
 * measures that on every wrong answer of the cores, with the test that is recorded for it. The others try a few.
 */
import { afterAll, beforeAll, describe, expect, inject, test } from "vitest";
import { readFailingTests } from "#authoring/failing-tests.ts";
import { listCoreChapters } from "#engine/course/chapters.ts";
import { projectRoot } from "#engine/course/paths.ts";
import { planDiagnosis } from "#engine/replay/diagnosis/request.ts";
import { Grader } from "#engine/runner/grader.ts";
import { getDefaultLimits } from "#engine/runner/limits.ts";
import { findChapterSlug } from "#engine/runner/load-in-process.ts";
import type { PartVerdict } from "#engine/runner/score.ts";
import { defaultRuns, defaultSeed } from "#engine/testkit/context/settings.ts";
import { buildVariantOverlay } from "#engine/variants/variants.ts";
import { listChangedLines, measureOpening, type OpeningDistance } from "./changed-code.ts";
import { listCoreWrongAnswers } from "./core-wrong-answers.ts";
import { openingTask } from "./opening-task.ts";

const minNearShare = 0.85;
let grader: Grader;

beforeAll(async () => {
  grader = await Grader.open({ root: projectRoot });
});
afterAll(() => grader.close());

/** Returns how far from the changed code a wrong answer's run opens, or undefined if its failure involves no node. */
async function openWrongAnswer(part: string, name: string): Promise<OpeningDistance | undefined> {
  const slug = findChapterSlug(part.slice(0, 2));
  const submission = { chapter: slug, overlay: buildVariantOverlay(projectRoot, slug, name) };
  const onlyTest = readFailingTests(projectRoot, slug).get(name);
  const { parts } = await grader.grade({
    ...submission,
    parts: [part],
    ...(onlyTest && { onlyTest }),
  });
  const request = planDiagnosis(slug, parts[0] as PartVerdict, defaultSeed);
  // A test that hung can't be run again to find out whether it has a node, so it counts against us.
  if (!request) return "elsewhere";
  const { replacedLayers } = request;
  const limits = getDefaultLimits(10 * defaultRuns);
  const [result] = await grader.runTask(openingTask, {
    ...submission,
    replacedLayers,
    inputs: [request],
    limits,
    tracksLines: true,
  });
  if (result?.output?.involvesNode === false) return undefined;
  const run = result?.output?.diagnosis?.report?.viewerData;
  return run ? measureOpening(run, listChangedLines(submission.overlay)) : "elsewhere";
}

test.each([
  ["03.7", "following-ignored", "field"],
  ["04.2", "returns-first-response", "opens"],
  ["10.3", "announced-before-logged", "opens"],
  ["12.1", "denied-vote-counted", "opens"],
  ["12.2", "match-of-an-old-term", "field"],
  ["15.6", "stale-zone-maps", "field"],
])("the run of %s's wrong answer %s opens at the distance %s", async (part, name, distance) => {
  expect(await openWrongAnswer(part, name)).toBe(distance);
});

describe.runIf(inject("tier") === "full")("the first failures of the cores' wrong answers", () => {
  test("mostly open on the changed code, or one field away from it", { timeout: 7_200_000 }, async () => {
    const all: OpeningDistance[] = [];
    for (const slug of await listCoreChapters(projectRoot)) {
      const distances: OpeningDistance[] = [];
      for (const { name, expect } of await listCoreWrongAnswers(projectRoot, slug)) {
        const distance = await openWrongAnswer(expect?.part ?? "", name);
        if (distance) distances.push(distance);
      }
      const count = (wanted: OpeningDistance) => distances.filter((distance) => distance === wanted).length;
      console.log(
        `${slug}: of ${distances.length} runs, ${count("opens")} open on the change, and ${count("field")} one field away`,
      );
      all.push(...distances);
    }
    expect(all.filter((distance) => distance !== "elsewhere").length / all.length).toBeGreaterThanOrEqual(
      minNearShare,
    );
  });
});
