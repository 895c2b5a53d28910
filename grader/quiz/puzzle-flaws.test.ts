import { expect, test } from "vitest";
import { projectRoot } from "#engine/course/paths.ts";
import { readFlawedPuzzles } from "./puzzle-flaws.ts";

test("a flaw's lines don't depend on what other code is being loaded", async () => {
  const puzzle = readFlawedPuzzles(projectRoot, "03-leader-follower")[0]!;
  const other = readFlawedPuzzles(projectRoot, "04-quorum-store")[0]!;
  const expected = await puzzle.listLinesRun(puzzle.flaw);
  // With their definitions at hand, the two calls take turns at each await.
  for (const each of [puzzle, other]) {
    const definition = await each.loadDefinition();
    Object.assign(each, { loadDefinition: async () => definition });
  }
  const [lines] = await Promise.all([puzzle, other].map((each) => each.listLinesRun(each.flaw)));
  expect(lines).toEqual(expected);
});
