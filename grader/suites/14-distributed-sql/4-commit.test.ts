import { describe, test } from "vitest";
import { runScenario } from "#engine/testkit/index.ts";
import type { Exercise } from "#protocol/14-distributed-sql";
import * as work from "#work/14-distributed-sql";
import { checkGatewayRuns, wholeRequest } from "./directed/directed-gateway.ts";
import {
  duplicateOfLastValue,
  finishedAudit,
  listAbortRuns,
  listAnomalyRuns,
  listFinishingRuns,
  listLockingRuns,
  listOverlapRuns,
  listRestartRuns,
  listSimpleDuplicateRuns,
  listSimpleRuns,
  listSoloRuns,
  listStaleMessageRuns,
  listSteadyRuns,
  lostCommitRuns,
  lostPrewrites,
  overlappingAuditRuns,
  repeatedConflicts,
  slowSecondary,
  steadyAudits,
  unansweredReads,
} from "./directed/gateway.ts";
import { checkGatewayNames } from "./directed/hostile-keys.ts";
import { checkGatewayLife, gatewayOperations } from "./directed/long-life.ts";
import { checkGateway } from "./model/gateway.ts";
import { scenarios } from "./scenarios/index.ts";

const exercise: Exercise = work;

describe("Step 1: Ask for the rows", () => {
  test("each transaction begins to read at a start timestamp of its own", () =>
    checkGatewayRuns(exercise, [unansweredReads]));
});

describe("Step 2: Collect the replies", () => {
  test("a read-only transaction returns the rows of a fresh snapshot", () =>
    checkGatewayRuns(exercise, [
      ...listSimpleRuns(["read A"], ["read A", "read B", "read C"]),
      ...listSimpleDuplicateRuns(["read A", "read B"], "TimestampReply"),
      ...listSimpleDuplicateRuns(["read A", "read B"], "Value"),
      duplicateOfLastValue,
      ...overlappingAuditRuns,
      finishedAudit,
    ]));
});

describe("Step 3: Scan a table", () => {
  test("a scan returns every row, and a transaction finishes even if it finds none", () =>
    checkGatewayRuns(exercise, listSimpleRuns(["scan", "sum"], ["read C", "sum"], [])));
});

describe("Step 4: Prewrite", () => {
  test("a transaction that writes locks every key that it touched", () =>
    checkGatewayRuns(exercise, listLockingRuns()));
});

describe("Step 5: The commit timestamp", () => {
  test("a transaction with a single key commits", () =>
    checkGatewayRuns(exercise, [
      ...listSimpleRuns(["update A"], ["read B", "update B"]),
      ...listSimpleDuplicateRuns(["update A"], "TimestampReply"),
    ]));
});

describe("Step 6: The primary lock", () => {
  test("a transaction reads, locks, commits and is acknowledged, in that order", () => {
    checkGatewayRuns(exercise, [...listSoloRuns(wholeRequest), ...lostCommitRuns]);
    checkGateway(exercise, {}, 6, 30);
    checkGatewayRuns(exercise, [slowSecondary]);
  });

  test("a transaction sees every commit that came before it", () =>
    checkGatewayRuns(exercise, listSteadyRuns(wholeRequest)));
});

describe("Step 7: Retry on a fresh snapshot", () => {
  test("a conflict or an abort makes the transaction retry on a fresh snapshot", () => {
    checkGatewayRuns(exercise, [
      ...listAnomalyRuns(wholeRequest),
      ...listAbortRuns(wholeRequest),
      repeatedConflicts,
      lostPrewrites,
    ]);
    checkGateway(exercise, { conflicts: true }, 10);
  });
});

describe("Step 8: Stale replies", () => {
  test("a duplicate or stale reply completes nothing, even after a crash", () =>
    checkGatewayRuns(exercise, [...listStaleMessageRuns(wholeRequest), ...listRestartRuns(wholeRequest)]));
});

describe("The whole part", () => {
  test("concurrent transactions survive lost, duplicate and stale messages", () => {
    checkGatewayRuns(exercise, [...listOverlapRuns(wholeRequest), steadyAudits]);
    checkGateway(exercise, { conflicts: true, faults: true }, 30, 80);
    checkGatewayNames(exercise);
  });

  test("a gateway never gives up, however large the transaction or long the trouble", () =>
    checkGateway(exercise, { endurance: true }, 1, 0));

  test("the chapter's SQL runs exactly as printed", () => {
    runScenario(scenarios.asPrinted, work, { minCompleted: 4 });
  });

  test("a series of transfers and audits conserves money", () => {
    runScenario(scenarios.sequential, work, { minCompleted: 24 });
  });

  test("it keeps serving, and serves again after a long outage", () =>
    checkGatewayLife(exercise, gatewayOperations.commit));
});

describe("Costs and conventions", () => {
  test("the client waits no longer than it has to, and a finished transaction sends nothing", () => {
    checkGatewayRuns(exercise, listFinishingRuns(wholeRequest));
    checkGateway(exercise, { conflicts: true, gradesMinorRules: true }, 20, 30);
  });
});
