import { test } from "vitest";
import { canonical } from "#lib/sim";
import type { Exercise } from "#protocol/04-quorum-store";
import * as work from "#work/04-quorum-store";
import { assertEqual, assertThat, checkProperty, fuzz, runScenario } from "../../testkit/index.ts";
import { formatRow, rowsEqual } from "./cluster/rows.ts";
import { drawResponses, findNewest, formatResponses } from "./model/inputs.ts";
import { checkReplica } from "./model/replica.ts";
import { scenarios } from "./scenarios.ts";

const exercise: Exercise = work;

// # Repairs

test("planRepairs sends the newest row, unchanged, to exactly the stale replicas", () =>
  checkProperty((random) => {
    const responses = drawResponses(random);
    const expected = findNewest(responses.map(({ row }) => row));
    const stale = responses.filter(({ row }) => !rowsEqual(row, expected)).map(({ node }) => node);
    const repairs = exercise.planRepairs(responses);
    const situation = formatResponses(responses);
    assertThat(
      Array.isArray(repairs),
      `${situation}. Expected planRepairs to return an array, got ${repairs}`,
    );
    assertEqual(
      repairs.map(({ to }) => to).sort(),
      stale.sort(),
      `${situation}. The replicas to repair (invariant 9)`,
    );
    for (const { to, row } of repairs) {
      assertThat(
        canonical(row) === canonical(expected),
        `${situation}. Expected the repair for ${to} to be ${formatRow(expected)}, got ${formatRow(row)} (invariant 5)`,
      );
    }
  }));

test("a read repairs the stale replicas that it finds, even after replying", () =>
  checkReplica(exercise, { role: "coordinator", faults: "none", readRepair: 1 }));

test("a read sends each repair once, and only before its timeout, on an unreliable network", () =>
  checkReplica(exercise, { role: "coordinator", faults: "network", readRepair: 0.85 }, 60));

test("read repair copes with crashes at any point", () =>
  checkReplica(exercise, { role: "coordinator", faults: "all", readRepair: 0.85 }));

// # In a cluster

test("a read brings a replica that missed a write up to date", () => {
  runScenario(scenarios.missed, exercise, { minCompleted: 3 });
});

test("once random faults stop, the replicas that respond to a read converge", async () => {
  await fuzz(scenarios.repair, exercise, { minCompleted: 10 });
});
