import { rmSync } from "node:fs";
import { beforeEach, expect, test, vi } from "vitest";
import { fingerprintPart } from "#engine/compiler/part-code.ts";
import { findTarget } from "#engine/compiler/targets.ts";
import { readPathDefinition } from "#engine/course/chapters.ts";
import { isQuizzedPart } from "#engine/course/learning-path.ts";
import { projectRoot } from "#engine/course/paths.ts";
import { shortCourseParts } from "#engine/course/short-course.ts";
import { readLearnerCode } from "#engine/progress/learner-progress.ts";
import { getProgressPath, readProgress, updateProgress } from "#engine/progress/progress-file.ts";
import { command } from "./path.ts";

// Each test file has a state folder of its own, so this isn't the developer's progress.
beforeEach(() => rmSync(getProgressPath(projectRoot), { force: true }));

async function pass(part: string): Promise<void> {
  const code = fingerprintPart(readLearnerCode(projectRoot, findTarget(projectRoot, part).slug), part, []);
  await updateProgress(projectRoot, {
    type: "graded",
    timeMs: Date.now(),
    summaries: [{ part, status: "passed", points: 1, code }],
  });
}

/** Returns the output as one line, because it wraps anywhere. */
async function run(...args: string[]): Promise<string> {
  const log = vi.spyOn(console, "log").mockImplementation(() => {});
  await command(args);
  const text = log.mock.calls.join(" ").replace(/\s+/g, " ");
  log.mockRestore();
  return text;
}

test("following only Next visits exactly the short course, and ends by saying that it is finished", async () => {
  const visited: string[] = [];
  const advice: string[] = [];
  for (let output = await run("short"); visited.length < 100; output = await run()) {
    advice.push(/Next: .*(?= You can change)/.exec(output)?.[0] ?? "");
    const part = /(?:Next|Then): (\d\d\.\d+)/.exec(output)?.[1];
    if (!part) break;
    expect(output).toContain(`${visited.length} of 16 parts of the short course`);
    visited.push(part);
    await pass(part);
  }
  expect(visited).toEqual(shortCourseParts.flat());
  expect(advice.join().match(/Run it for real/g)).toHaveLength(5);
  expect(advice.join()).not.toMatch(/tombstones|request routing|Moving a shard/);
  expect(advice.at(-1)).toMatch(
    /Run it for real.*after-the-short-course\.md, because you have finished the short course/,
  );
  expect(await run("main")).toMatch(/16 of 63 parts of the main path.*Next: 12\.4/);
});

test("choosing chapters leads there at once, unless the learner then works elsewhere", async () => {
  await pass("01.1");
  expect(await run("13.2", "12", "12.1")).toMatch(
    /0 of 6 parts of your path.*12-raft\.md, read the opening\. Then: 12\.1/,
  );
  await pass("01.2");
  expect(await run()).toContain("Next: 01.3");
});

test.each([
  [["quick"], 'There is no path "quick". Choose one of short, main and whole'],
  [["short", "12"], 'There is no path "short 12"'],
  [["12", "77"], "There is no chapter 77"],
  [["12.9"], "has no part 12.9"],
])("%j is refused, and changes nothing", async (args, message) => {
  await expect(command(args)).rejects.toThrow(message);
  expect(readProgress(projectRoot).general.choice).toBeUndefined();
});

test("the short course's quizzes leave out the parts that it skips", () => {
  const definition = readPathDefinition(projectRoot);
  const parts = ["01.3", "01.4", "04.3", "10.1", "10.2", "12.4"];
  expect(parts.filter((part) => isQuizzedPart(part, definition, "short"))).toEqual(["01.4", "10.2"]);
});
