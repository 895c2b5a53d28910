/* Compares what other documents say about the experiments with the chapters, which experiments.slow.test.ts plays. */

import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { projectRoot } from "#engine/course/paths.ts";
import { parseExperiment, readExperiment } from "./test-experiment.ts";

test("the README shows chapter 01's experiment as the chapter prints it", () => {
  const readme = readFileSync(join(projectRoot, "README.md"), "utf8").replaceAll("\r", "");
  const chapter = readExperiment("01-first-node")!;
  const { args, transcript } = parseExperiment(readme);
  expect(args).toEqual(chapter.args);
  // It leaves out the read that goes unanswered, which changes nothing.
  expect(transcript).toBe(chapter.transcript.replace(/> sold\n(.*unknown\n)+/, ""));
});
