import { join } from "node:path";
import { describe, expect, inject, test } from "vitest";
import { type RunResult, run, type Scenario } from "#lib/nemesis";
import { listChapters } from "../../course/chapters.ts";
import { projectRoot } from "../../course/paths.ts";
import { loadInProcess, loadScenarios } from "../../runner/load-in-process.ts";
import { listSeeds } from "../../testkit/fuzz.ts";

const seeds = listSeeds(0, inject("thorough") ? 200 : 8);

for (const slug of listChapters(projectRoot)) {
  const work = await loadInProcess([join(projectRoot, "solutions", slug)]);
  const campaigns = Object.values(await loadScenarios(slug)).filter(({ faults = [] }) => faults.length > 0);

  describe(slug, () => {
    test.each(campaigns)("$name: equal seeds give equal runs, different seeds different ones", (scenario) => {
      const struck: string[] = [];
      for (const seed of seeds) {
        const [first, second] = [make(scenario, work, seed), make(scenario, work, seed)];
        expect(second, `seed ${seed} again`).toEqual(first);
        // Runs without a fault may be equal.
        if (first.faultKinds > 0) struck.push(first.hash);
      }
      expect(new Set(struck).size).toBe(struck.length);
      expect(struck.length).toBeGreaterThan(seeds.length / 2);
    });
  });
}

function make(
  scenario: Scenario<object>,
  work: object,
  seed: number,
): Pick<RunResult, "hash" | "eventCount"> & { readonly faultKinds: number } {
  const { hash, eventCount, failure, faultCounts: struck } = run(scenario, work, { seed });
  expect(failure?.message, `${scenario.name}:${seed}`).toBeUndefined();
  return { hash, eventCount, faultKinds: struck.size };
}
