import { describe, test } from "vitest";
import { fuzz } from "#engine/testkit/index.ts";
import * as work from "#work/13-replicated-kv";
import {
  checkLeaseEnds,
  checkLeaseEndsAfterElection,
  checkLeaseEndsInPause,
  checkLeaseStart,
  checkLeaseUse,
  checkReadOrders,
  checkReadsAfterElection,
  driftGraceLeases,
} from "./directed/reads.ts";
import { checkInheritedEntries } from "./directed/requests.ts";
import { allFaults, checkServer } from "./model/server.ts";
import { scenarios } from "./scenarios/index.ts";

function checkLeaseReads(): void {
  checkReadsAfterElection(work, "lease");
  checkLeaseEndsAfterElection(work);
  checkLeaseEnds(work);
  checkReadOrders(work, "lease");
}

describe("Step 1: Use the lease", () => {
  test("a get is served at once during a lease, but not long after it", () => {
    checkLeaseUse(work);
    checkLeaseEndsInPause(work, driftGraceLeases);
    checkReadOrders(work, "lease");
    checkInheritedEntries(work, { reads: ["lease"], elections: true });
  });
});

describe("Step 2: When does a lease begin?", () => {
  test("a slow confirmation doesn't prolong a lease", () => checkLeaseStart(work));
});

describe("Step 3: Clock drift", () => {
  test("a lease runs from its request, and allows for clocks that drift or jump", () => {
    checkLeaseEnds(work);
    checkReadOrders(work, "lease");
    checkServer(work, { reads: ["lease"], gradesFastReads: true, duplicates: true }, 35);
  });

  test("a lease ends on time even if the server is paused", () => {
    checkLeaseEndsInPause(work);
    checkLeaseEnds(work);
    checkReadOrders(work, "lease");
    checkServer(work, { reads: ["lease"], gradesFastReads: true, duplicates: true, pauses: true }, 25);
  });
});

describe("The whole part", () => {
  test("lease reads survive leader changes and snapshots", () => {
    checkLeaseReads();
    checkServer(work, { reads: ["lease"], gradesFastReads: true, ...allFaults }, 70);
  });

  test("lease reads are linearizable under random faults", async () => {
    checkLeaseReads();
    checkLeaseEndsInPause(work);
    await fuzz(scenarios.lease, work, { minCompleted: 10, runs: 120 });
  });
});
