/*
 * A challenge stores the costs of its reference designs, because handouts have no solutions. These tests grade each of
 * those designs, and check that it has the stored costs and the verdict that the plot's legend claims for it, and
 * that its points fit that verdict. Only the full tier measures every challenge.
 */

import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, expect, inject, test } from "vitest";
import { listCoreChapters, loadRubric } from "#engine/course/chapters.ts";
import { projectRoot, solutionPath } from "#engine/course/paths.ts";
import { Grader } from "#engine/runner/grader.ts";
import { isLoadError, type PartVerdict } from "#engine/runner/score.ts";
import type { TradeoffReference } from "#engine/testkit/context/tradeoff-plot.ts";
import { buildVariantOverlay } from "#engine/variants/variants.ts";
import { createTestFolder } from "#support/test-folder.ts";

const rubrics = await Promise.all(
  (await listCoreChapters(projectRoot)).map((slug) => loadRubric(projectRoot, slug)),
);
const challenges = rubrics.flatMap(({ chapter, parts }) =>
  parts
    .filter(({ title }) => title.startsWith("Challenge:"))
    .map(({ part, file, inheritsGuarantees }) => ({ chapter, part, file, inheritsGuarantees })),
);
let grader: Grader;

beforeAll(async () => {
  grader = await Grader.open({ root: projectRoot });
});
afterAll(() => grader.close());

/** Grades one design with the default seed, and returns its plot and the kind of reference that it would be. */
async function gradeDesign(chapter: string, part: string, variant: string) {
  const overlay =
    variant === "solution"
      ? [solutionPath(projectRoot, chapter)]
      : buildVariantOverlay(projectRoot, chapter, variant);
  const { parts } = await grader.grade({ chapter, overlay, parts: [part] });
  const { tests, points, maxPoints } = parts[0] as PartVerdict;
  const failures = tests.filter(({ status }) => status !== "passed").map(({ outcome }) => outcome.message);
  const [plot, ...others] = tests.flatMap(({ outcome }) => outcome.plot ?? []);
  if (!plot || others.length > 0)
    expect.fail(
      `Exactly one test of ${part} must reach checkTradeoff for ${variant}.\n${failures.join("\n")}`,
    );
  const isCorrect = tests.every(
    ({ status, outcome }) => status === "passed" || outcome.anomaly?.rule.class === "cost",
  );
  const kind: TradeoffReference["kind"] =
    failures.length === 0 ? "correct" : isCorrect ? "over-budget" : "wrong";
  return { plot, kind, failures, share: points / maxPoints };
}

test.for(inject("tier") === "full" ? challenges : challenges.slice(0, 1))(
  "$part stores the costs that its reference designs measure",
  async ({ chapter, part, inheritsGuarantees }) => {
    const solution = await gradeDesign(chapter, part, "solution");
    const { references } = solution.plot;
    const actual: TradeoffReference[] = [];
    let log = "";
    for (const { name, variant } of references) {
      const { plot, kind, failures, share } =
        variant === "solution" ? solution : await gradeDesign(chapter, part, variant);
      actual.push({ name, kind, variant, ...plot.measured });
      if (kind === "wrong") expect(share, `the share of ${variant}`).toBeLessThan(0.5);
      else if (kind === "over-budget" && inheritsGuarantees) expect(share, `the share of ${variant}`).toBe(0);
      else expect(share, `the share of ${variant}`).toBeGreaterThan(0.5);
      log += failures.map((message) => `${variant}: ${message}\n`).join("");
    }
    const lines = actual.map((reference) => JSON.stringify(reference)).join(",\n");
    expect(references, `${log}\nThe designs of ${part} now measure:\n${lines}\n`).toEqual(actual);

    const kinds = references.map(({ kind }) => kind);
    expect(kinds.filter((kind) => kind === "correct").length, "correct designs").toBeGreaterThanOrEqual(2);
    expect(kinds).toEqual(expect.arrayContaining(["over-budget", "wrong"]));
  },
);

test.for(challenges.filter(({ inheritsGuarantees }) => !inheritsGuarantees))(
  "$part gives no points to a node that does nothing",
  async ({ chapter, part, file }) => {
    const folder = createTestFolder();
    const solution = solutionPath(projectRoot, chapter);
    const names = Object.keys(await import(join(solution, file)));
    writeFileSync(
      join(folder, file),
      names.map((name) => `export class ${name} { onMessage() {} }`).join("\n"),
    );
    const { parts } = await grader.grade({ chapter, overlay: [folder, solution], parts: [part] });
    expect(parts).toMatchObject([{ status: "failed", points: 0 }]);
    expect(parts[0]?.tests.some(isLoadError)).toBe(false);
  },
);
