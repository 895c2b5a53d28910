import { existsSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { projectRoot } from "#engine/course/paths.ts";
import { readDurations, splitEvenly } from "./sequencer.ts";

test("each row of durations.tsv has two times and a test file that exists", () => {
  const invalid = readDurations().filter(
    ({ file, ci, full }) => !existsSync(join(projectRoot, file)) || !(ci + full > 0),
  );
  expect(invalid).toEqual([]);
});

test("every item goes to exactly one group, and the costly ones to different groups", () => {
  expect(splitEvenly([1, 9, 2, 7, 3, 5], 3, (cost) => cost)).toEqual([[9], [7, 2], [5, 3, 1]]);
});
