import { mkdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { findTarget, loadRubric } from "../../course/chapters.ts";
import { projectRoot } from "../../course/paths.ts";
import { Grader } from "../../runner/grader.ts";
import { checkProperties } from "./check.ts";

let grader: Grader;
beforeAll(async () => {
  grader = await Grader.open({ root: projectRoot });
});
afterAll(() => grader.close());

// Chapters with quick runs: all 18 would take minutes.
test.each(["08", "10"])(
  "the course's own claims hold for all right designs of %s, and each catches a wrong one",
  async (number) => {
    const { slug } = findTarget(projectRoot, number);
    const parts = (await loadRubric(projectRoot, slug)).parts.map(({ part }) => part);
    const caught = new Map<string, number>();
    for await (const { claims } of checkProperties(
      grader,
      slug,
      parts,
      join(projectRoot, "grader", "suites", slug, "properties.ts"),
    )) {
      for (const { claim, refusal, caught: some } of claims) {
        expect(refusal).toBeUndefined();
        caught.set(claim, (caught.get(claim) ?? 0) + some.length);
      }
    }
    expect([...caught].filter(([, count]) => count === 0)).toEqual([]);
  },
);

test("a claim about all runs that a right design breaks is refused with the shortest of these runs", async () => {
  const folder = join(projectRoot, ".workbook/tests", `${process.pid}-refused`);
  mkdirSync(folder, { recursive: true });
  // A coordinator that has forgotten a commit answers Abort to a late copy of a vote, which changes nothing.
  const text = `import { agreement } from "#lib/check";
export const properties = () => [
  agreement("no coordinator sends Commit and Abort of the same transaction", ({ kind, node, message }) =>
    kind === "send" && (message.type === "Commit" || message.type === "Abort")
      ? { key: message.id, value: message.type, text: node + " sent " + message.type }
      : undefined),
];`;
  writeFileSync(join(folder, "properties.ts"), text);
  for await (const { claims } of checkProperties(
    grader,
    "10-two-phase-commit",
    ["10.6"],
    join(folder, "properties.ts"),
  )) {
    expect(claims[0]?.refusal?.sentence).toMatch(/sent Abort, and . sent Commit\.$/);
    expect(claims[0]?.refusal?.story.join("\n")).toMatch(/is duplicated[\s\S]*← invariant violated/);
    expect(claims[0]?.caught).toEqual([]);
  }
  rmSync(folder, { recursive: true });
});
