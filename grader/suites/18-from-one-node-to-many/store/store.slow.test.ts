import { expect, inject, test } from "vitest";
import { loadModules, testSubstitutes, testWrongAnswer } from "#cluster/stores/test-store.ts";
import { run } from "#lib/nemesis";
import { store } from "./index.ts";
import { fullMigration } from "./operator.ts";
import { createMigrationScenario } from "./scenario.ts";

test("the store is linearizable under all faults", async () => {
  const modules = await loadModules(store);
  const withRollback = ["phase dualWrite", "backfill", "phase new", "phase dualWrite", "phase old"] as const;
  for (let seed = 1; seed <= (inject("tier") === "full" ? 40 : 4); seed++) {
    const scenario = createMigrationScenario(seed % 4 === 0 ? withRollback : fullMigration);
    const { failure, completed } = run(scenario, modules, { seed });
    expect(failure, `seed ${seed}`).toBeUndefined();
    expect(completed).toBeGreaterThan(20);
  }
});

testSubstitutes(store, createMigrationScenario(fullMigration));
testWrongAnswer(store, "reuses-ids-after-restart", createMigrationScenario(fullMigration));
