import { test } from "vitest";
import { fuzz } from "#engine/testkit/index.ts";
import * as work from "#work/13-replicated-kv";
import { allFaults, checkServer } from "./model/server.ts";
import { scenarios } from "./scenarios.ts";

// # Stage 1: ReadIndex

test("a get bypasses the log, and waits for its own read index", () =>
  checkServer(work, { reads: ["index"], gradesFastReads: true, duplicates: true }, 15));

// # Stage 3: Leader changes

test("ReadIndex reads survive leader changes and snapshots", () =>
  checkServer(work, { reads: ["index"], gradesFastReads: true, ...allFaults }, 60));

// # Stage 2: Leases

test("a lease runs from its request, and allows for clocks that drift or jump", () =>
  checkServer(work, { reads: ["lease"], gradesFastReads: true, duplicates: true }, 35));

// # Stage 3: Leader changes

test("lease reads survive leader changes and snapshots", () =>
  checkServer(work, { reads: ["lease"], gradesFastReads: true, ...allFaults }, 70));

// # Stage 2: Leases

test("a lease ends on time even if the server is paused", () =>
  checkServer(work, { reads: ["lease"], gradesFastReads: true, duplicates: true, pauses: true }, 25));

// # Stage 4: In a cluster

test("ReadIndex reads are linearizable under random faults", async () => {
  await fuzz(scenarios.index, work, { minCompleted: 50 });
});

test("lease reads are linearizable under random faults", async () => {
  await fuzz(scenarios.lease, work, { minCompleted: 50 });
});
