import { describe, test } from "vitest";
import { assertThat, type Choices, checkProperty, fuzz, runScenario } from "#engine/testkit/index.ts";
import type { Exercise } from "#protocol/04-quorum-store";
import * as work from "#work/04-quorum-store";
import { checkReplicaCrashes, checkReplicaRun, checkWriteBackRaces } from "./directed/runs.ts";
import { drawResponses, findNewest, formatResponses } from "./model/inputs.ts";
import { checkReplica } from "./model/replica.ts";
import { anomalies } from "./rules.ts";
import { scenarios } from "./scenarios/index.ts";
import { formatRow, rowsEqual } from "./scenarios/rows.ts";

const exercise: Exercise = work;

/** Checks `rowToWriteBack` on random responses, in which the newest row either has a write quorum or lacks one. */
function checkRowToWriteBack(random: Choices, hasQuorum: boolean): void {
  const distinct = drawResponses(random);
  const responses = [...distinct, ...distinct.filter(() => random.chance(0.15))];
  const newest = findNewest(distinct.map(({ row }) => row));
  const holderCount = distinct.filter(({ row }) => rowsEqual(row, newest)).length;
  const w = Math.max(1, holderCount + (hasQuorum ? -random.int(2) : random.between(1, 2)));
  const expected = hasQuorum ? null : newest;
  const actual = exercise.rowToWriteBack(responses, w);
  assertThat(
    rowsEqual(actual, expected),
    hasQuorum ? anomalies.needlessWriteBack : anomalies.incompleteWriteBack,
    `W is ${w}, and ${formatResponses(responses)}. ` +
      `rowToWriteBack: expected ${expected && formatRow(expected)}, got ${actual && formatRow(actual)}`,
  );
}

describe("Step 1: Spot an unfinished write", () => {
  test("the newest row is written back unless W replicas are known to have it", () =>
    checkProperty((random) => checkRowToWriteBack(random, false)));
});

describe("Step 2: Write-back", () => {
  test("a read doesn't return a row until it is durable on W replicas", () =>
    checkReplica(exercise, { role: "coordinator", faults: "none", writeBack: 1 }));

  test("a write-back retries, counts only its own acks, and respects the read's timeout", () => {
    checkWriteBackRaces(exercise);
    checkReplica(exercise, { role: "coordinator", faults: "network", writeBack: 1 }, 60);
    checkReplicaRun(exercise, { writeBack: 1, isReplica: false }, (scripts) => scripts.stallWriteBack());
  });

  test("each read of a key completes its own write-back, whatever earlier reads found", () =>
    checkReplica(exercise, { role: "coordinator", faults: "network", writeBack: 1, focus: "sequence" }));

  test("write-back copes with read repair and crashes", () => {
    checkReplicaCrashes(exercise, { writeBack: 1, readRepair: 1 }, (scripts) => scripts.repairSelf());
    checkReplica(exercise, { role: "coordinator", faults: "all", writeBack: 1, readRepair: 0.6 }, 60);
  });

  test("write-back prevents a new/old inversion", () => {
    runScenario(scenarios.writtenBack, exercise, { minCompleted: 3 });
  });
});

describe("The whole part", () => {
  test("the store is linearizable under random faults", async () => {
    checkWriteBackRaces(exercise);
    await fuzz(scenarios.linearizable, exercise, { minCompleted: 2 });
  });

  test("the store stays linearizable with read repair", async () => {
    checkWriteBackRaces(exercise);
    await fuzz(scenarios.linearizableRepair, exercise, { minCompleted: 2 });
  });
});

describe("Costs and conventions", () => {
  test("a row that W replicas returned isn't written back", () => {
    checkProperty((random) => checkRowToWriteBack(random, true), { runs: 50 });
    checkReplica(exercise, { role: "coordinator", faults: "none", writeBack: 1, gradesMinorRules: true }, 20);
  });
});
