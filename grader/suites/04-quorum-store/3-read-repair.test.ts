import { describe, test } from "vitest";
import {
  assertEqual,
  assertThat,
  type Choices,
  checkProperty,
  fuzz,
  runScenario,
  vary,
} from "#engine/testkit/index.ts";
import type { Exercise } from "#protocol/04-quorum-store";
import * as work from "#work/04-quorum-store";
import { checkLateRepairs, checkNoRepairs, checkQuorumRepairs } from "./directed/coordinator.ts";
import { checkOvertakenRepair, checkRepairAcks, checkRepairDeadline } from "./directed/edge-cases.ts";
import { checkRepairLife } from "./directed/long-life.ts";
import { operationMs, ReplicaHarness } from "./directed/replica-harness.ts";
import { checkRepairCrashes, checkReplicaRun } from "./directed/runs.ts";
import { drawResponses, findNewest, formatResponses } from "./model/inputs.ts";
import { checkReplica } from "./model/replica.ts";
import { anomalies } from "./rules.ts";
import { scenarios } from "./scenarios/index.ts";
import { baseConfig, formatEntry, formatRow, makeRow, rowsEqual } from "./scenarios/rows.ts";

const exercise: Exercise = work;

/** Calls `planRepairs` on random responses. */
function drawPlan(random: Choices) {
  const responses = drawResponses(random);
  const newest = findNewest(responses.map(({ row }) => row));
  const stale = responses.filter(({ row }) => !rowsEqual(row, newest)).map(({ node }) => node);
  const repairs = exercise.planRepairs(responses);
  const situation = formatResponses(responses);
  assertThat(
    Array.isArray(repairs),
    anomalies.missingRepair,
    `${situation}. Expected planRepairs to return an array, got ${repairs}`,
  );
  return { responses, newest, stale, repairs, situation };
}

describe("Step 1: Find the stale replicas", () => {
  test("planRepairs brings exactly the stale replicas up to date", () =>
    checkProperty((random) => {
      const { responses, newest, stale, repairs, situation } = drawPlan(random);
      for (const { to, row } of repairs) {
        const isReturned = responses.some((response) => rowsEqual(response.row, row));
        assertThat(
          rowsEqual(row, newest),
          (isReturned ? anomalies.missingRepair : anomalies.inventedRow).of(to),
          `${situation}. Expected the repair for ${to} to be ${formatRow(newest)}, got ${formatRow(row)}`,
        );
      }
      const repaired = stale.filter((node) => repairs.some(({ to }) => to === node));
      assertEqual(
        repaired,
        stale,
        anomalies.missingRepair,
        `${situation}. The stale replicas that get a repair`,
      );
      const recipients = repairs.map(({ to }) => to).sort();
      assertEqual(recipients, stale.sort(), anomalies.needlessRepair, `${situation}. The replicas to repair`);
    }));
});

describe("Step 2: Repair the quorum", () => {
  test("a read repairs a stale member of its quorum", () => {
    const latest = makeRow(vary("x"), 9, "n2", vary("v2"));
    for (const stale of [null, makeRow(latest.key, 8, "n3", vary("v1"))]) {
      const n6 = new ReplicaHarness(exercise.Replica, { ...baseConfig, readRepair: true }, "n6");
      n6.storeOnPeer("n2", latest);
      if (stale) n6.storeOnPeer("n3", stale);
      n6.submit("Get", latest.key);
      n6.run(["n2", "n3"], operationMs);
      const [repair] = n6.listSent("ReplicaWrite", "n3");
      assertThat(
        rowsEqual(repair, latest),
        (repair && !rowsEqual(repair, stale) ? anomalies.inventedRow : anomalies.missingRepair).of(
          latest.key,
          "n3",
        ),
        `n2 answered n6's Get with ${formatEntry(latest)}, and n3 with ${formatRow(stale)}. ` +
          `Expected n6 to send n3 the newer row, got ${repair ? formatRow(repair) : "no ReplicaWrite"}`,
      );
    }
    checkQuorumRepairs(exercise);
    checkOvertakenRepair(exercise);
    checkRepairAcks(exercise);
    checkNoRepairs(exercise, []);
  });
});

describe("Step 3: Late responses", () => {
  test("a read repairs the stale replicas that it finds, even after replying", () => {
    checkLateRepairs(exercise);
    checkNoRepairs(exercise, ["n1"]);
    checkReplica(exercise, { role: "coordinator", faults: "none", readRepair: 1 });
  });
});

describe("The whole part", () => {
  test("read repair copes with lost, duplicated and delayed messages", () => {
    checkReplica(exercise, { role: "coordinator", faults: "network", readRepair: 0.85 }, 50);
    checkReplica(
      exercise,
      { role: "coordinator", faults: "network", readRepair: 1, lateResponse: "beforeTimeout" },
      20,
    );
  });

  test("read repair copes with crashes at any point", () => {
    checkRepairCrashes(exercise);
    checkReplica(exercise, { role: "coordinator", faults: "all", readRepair: 0.85 });
  });

  test("a read brings a replica that missed a write up to date", () => {
    runScenario(scenarios.missed, exercise, { minCompleted: 3 });
  });

  test("once random faults stop, the replicas that respond to a read converge", async () => {
    checkRepairCrashes(exercise);
    await fuzz(scenarios.repair, exercise, { minCompleted: 2 });
  });

  test("it keeps serving, and serves again after a long outage", () => checkRepairLife(exercise));
});

describe("Costs and conventions", () => {
  test("a read repairs only stale replicas, once each, and only before its timeout", () => {
    checkRepairDeadline(exercise);
    checkReplica(
      exercise,
      { role: "coordinator", faults: "network", readRepair: 0.75, gradesMinorRules: true },
      30,
    );
    checkReplica(
      exercise,
      {
        role: "coordinator",
        faults: "network",
        readRepair: 1,
        lateResponse: "afterTimeout",
        gradesMinorRules: true,
      },
      15,
    );
    checkReplicaRun(exercise, { readRepair: 1, gradesMinorRules: true }, (scripts) =>
      scripts.respondAfterFailure(),
    );
  });
});
