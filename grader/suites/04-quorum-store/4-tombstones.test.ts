import { describe, test } from "vitest";
import {
  assertThat,
  checkProperty,
  fuzz,
  maxBatchMs,
  patientTimeoutMs,
  runScenario,
  vary,
} from "#engine/testkit/index.ts";
import type { Exercise } from "#protocol/04-quorum-store";
import * as work from "#work/04-quorum-store";
import { assertRetried, startNode } from "./directed/coordinator.ts";
import { operationMs, ReplicaHarness } from "./directed/replica-harness.ts";
import { checkLateRepair, checkPurgeCrashes, checkReplicaRun } from "./directed/runs.ts";
import { drawResponses, findNewest, formatResponses } from "./model/inputs.ts";
import { checkReplica } from "./model/replica.ts";
import { slackMs } from "./model/setup.ts";
import { anomalies } from "./rules.ts";
import { scenarios } from "./scenarios/index.ts";
import { baseConfig, formatEntry, formatReply, formatRow, makeRow, rowsEqual } from "./scenarios/rows.ts";

const exercise: Exercise = work;
const { Replica } = exercise;

/** Overlaps two Deletes that n3 doesn't answer. Their timeout leaves room for any backoff. */
function checkDeleteRetries(): void {
  const keys = [vary("x"), vary("z")];
  const n1 = startNode(exercise, {}, "n1");
  for (const key of keys) {
    n1.submit("Delete", key);
    n1.run(["n2"], operationMs);
  }
  for (const key of keys) {
    const situation = `n2 has acknowledged n1's ReplicaWrite for delete ${key}, but n3 hasn't, and needs it even after the reply`;
    for (let i = 0; i < 8; i++) assertRetried(n1, ["n3"], "ReplicaWrite", key, situation);
  }
}

describe("Step 1: A delete is a write", () => {
  test("a deleted key reads as null, even from a quorum in which one replica still has the value", () => {
    const live = makeRow(vary("x"), 9, "n2", vary("v1"));
    const n1 = new ReplicaHarness(Replica, baseConfig);
    for (const peer of ["n2", "n3"]) n1.storeOnPeer(peer, live);
    const deleteId = n1.submit("Delete", live.key);
    n1.run(["n2"], operationMs);
    const deleted = n1.findReply(deleteId);
    assertThat(
      deleted?.type === "WriteReply" && deleted.outcome === "ok",
      anomalies.stalledOperation.of(live.key),
      `n1 forms a quorum with n2. Expected delete ${live.key} to end in a WriteReply "ok", got ${formatReply(deleted)}`,
    );
    const stored = n1.readRow(live.key);
    assertThat(
      stored?.value === null,
      anomalies.writeWithoutQuorum.of(live.key),
      `n1 replied "ok" to delete ${live.key}, although W = 2 was met only if it had stored the tombstone itself. ` +
        `Expected a ReplicaRead to return a tombstone, got ${formatRow(stored)}`,
    );
    const getId = n1.submit("Get", live.key);
    for (let ms = 0; ms < operationMs && !n1.findReply(getId); ms += maxBatchMs)
      n1.run(["n3"], maxBatchMs, "ReplicaRead");
    const read = n1.findReply(getId);
    assertThat(
      read?.type === "ReadReply" && read.outcome === "ok" && read.value === null,
      (read?.outcome === "ok" ? anomalies.resurrection : anomalies.stalledOperation).of(live.key),
      `n1 and n2 acknowledged delete ${live.key}, and n3 still has ${formatEntry(live)}. ` +
        `Expected a read from n1 and n3 to return null, got ${formatReply(read)}`,
    );
  });

  test("a tombstone competes and is repaired like any other row", () =>
    checkProperty((random) => {
      const responses = drawResponses(random, { hasTombstones: true });
      const rows = responses.map(({ row }) => row);
      const situation = formatResponses(responses);
      const expected = findNewest(rows);
      const actual = exercise.newest(rows);
      assertThat(
        rowsEqual(actual, expected),
        anomalies.wrongOrder,
        `${situation}. Expected newest to return ${formatRow(expected)}, got ${formatRow(actual)}`,
      );
      const stale = responses.filter(({ row }) => !rowsEqual(row, expected));
      const repairs = exercise.planRepairs(responses);
      for (const { node } of stale)
        assertThat(
          Array.isArray(repairs) && repairs.some(({ to, row }) => to === node && rowsEqual(row, expected)),
          anomalies.missingRepair.of(node),
          `${situation}. Expected planRepairs to send ${node} ${formatRow(expected)}, got no such repair`,
        );
    }));
});

describe("Step 2: Reach every replica", () => {
  test("a delete writes a tombstone, and retries until every replica has it", () => {
    checkReplica(exercise, { role: "coordinator", faults: "network", deletes: 1 }, 20);
    checkReplicaRun(exercise, { deletes: 1 }, (scripts) => scripts.overlapDeletes());
    checkDeleteRetries();
  });

  test("a purge waits for a replica that is slow to acknowledge the delete", () => {
    const x = vary("x");
    const timeoutMs = 3 * operationMs;
    const n1 = startNode(exercise, { graceMs: 2 * patientTimeoutMs }, "n1");
    n1.submit("Delete", x);
    n1.run(["n2"], operationMs);
    // The network duplicates n2's ack.
    for (const { key, version } of n1.listSent("ReplicaWrite", "n2").slice(0, 1))
      n1.receive("n2", { type: "ReplicaWriteAck", key, version });
    n1.advance(slackMs);
    assertThat(
      n1.listSent("PurgeTombstone").length === 0,
      anomalies.prematurePurge.citing({ type: "PurgeTombstone", mark: "too early" }).of(x, "n3"),
      `n1 sent PurgeTombstone for ${x}, but n3 hasn't acknowledged that tombstone, and may still have the value`,
    );
    const writeCount = n1.listSent("ReplicaWrite", "n3").length;
    n1.awaitRetry(() => n1.listSent("ReplicaWrite", "n3").length > writeCount);
    n1.run(["n2", "n3"], 2 * operationMs);
    n1.awaitRetry(() => ["n2", "n3"].every((peer) => n1.listSent("PurgeTombstone", peer).length > 0));
    const missed = ["n2", "n3"].find((peer) => n1.listSent("PurgeTombstone", peer).length === 0);
    assertThat(
      missed === undefined,
      anomalies.missingPurge.of(x, missed),
      `n3 missed the start of delete ${x}, but was back well before the timeout. ` +
        `Expected n1 to get the tombstone to n3, and then send ${missed} PurgeTombstone, got none`,
    );
    const unanimous = new ReplicaHarness(Replica, { ...baseConfig, w: 3, timeoutMs, graceMs: 2 * timeoutMs });
    unanimous.submit("Delete", x);
    unanimous.run(["n2", "n3"], timeoutMs + slackMs);
    assertThat(
      unanimous.listSent("PurgeTombstone", "n3").length > 0,
      anomalies.missingPurge.of(x, "n3"),
      `W is 3, and every replica acknowledged delete ${x}. Expected n1 to send n3 PurgeTombstone, got none`,
    );
  });
});

describe("Step 3: The grace period", () => {
  test("a purge removes only a tombstone, and does so even if graceMs is 0", () => {
    const live = makeRow(vary("x"), 9, "n2", "v2");
    const deletedKey = vary("y");
    const n1 = new ReplicaHarness(Replica, { ...baseConfig, graceMs: 0 });
    const tombstone = makeRow(live.key, 8, "n2", null);
    n1.writeRows([tombstone, live]);
    n1.receive("n2", { type: "PurgeTombstone", key: live.key, version: tombstone.version });
    n1.submit("Delete", deletedKey);
    n1.run(["n2", "n3"], baseConfig.timeoutMs + slackMs);
    const [kept, deleted] = n1.readRows([live.key, deletedKey]);
    const count = n1.listSent("PurgeTombstone", "n3").length;
    assertThat(
      rowsEqual(kept, live),
      anomalies.purgedValue.citing({ type: "PurgeTombstone", key: live.key }).of(live.key),
      `n1 received PurgeTombstone for a tombstone that ${formatEntry(live)} had replaced. ` +
        `Expected it to keep the row, got ${formatRow(kept)}`,
    );
    assertThat(
      count > 0 && deleted === null,
      anomalies.missingPurge.of(deletedKey),
      "graceMs is 0, and every replica acknowledges every write. " +
        `Expected delete ${deletedKey} to end in an immediate purge, but n1 sent n3 ${count || "no"} ` +
        `PurgeTombstone ${count === 1 ? "message" : "messages"} and has ${formatRow(deleted)}. Only null disables purging`,
    );
  });

  test("a replica keeps a tombstone for its whole grace period, and then purges it", () =>
    checkReplica(
      exercise,
      { role: "replica", faults: "all", deletes: 1, purging: 0.9, gradesPurges: true },
      60,
    ));
});

describe("Step 4: Remember the counter", () => {
  test("a tombstone's counter survives its purge, and a crash at any point", () => {
    checkPurgeCrashes(exercise);
    checkReplica(
      exercise,
      { role: "coordinator", faults: "all", deletes: 1, purging: 1, focus: "remoteDelete" },
      30,
    );
  });
});

describe("The whole part", () => {
  test("a delete orders a purge once every replica has acknowledged it, and no sooner", () => {
    checkReplica(exercise, {
      role: "coordinator",
      faults: "network",
      deletes: 1,
      purging: 1,
      gradesPurges: true,
    });
    // With W = N, the same ack completes the quorum and allows the purge.
    checkReplicaRun(exercise, { w: 3, deletes: 1, purging: 1, gradesPurges: true }, (scripts) =>
      scripts.deleteWithoutFaults(),
    );
  });

  test("deletes and purges cope with read repair and with crashes at any point", () => {
    checkLateRepair(exercise);
    checkReplica(
      exercise,
      { role: "coordinator", faults: "all", deletes: 1, purging: 1, readRepair: 0.4, gradesPurges: true },
      70,
    );
  });

  test("a replica that missed the delete doesn't resurrect the value", () => {
    runScenario(scenarios.resurrection, exercise, { minCompleted: 5 });
  });

  test("deleted values stay deleted under random faults", async () => {
    checkPurgeCrashes(exercise);
    checkLateRepair(exercise);
    await fuzz(scenarios.deletes, exercise, { minCompleted: 3, runs: 170 });
  });
});

describe("Costs and conventions", () => {
  test("purges are on time, only a delete orders one, and it stops at its timeout", () => {
    const features = { faults: "network", deletes: 1, gradesPurges: true, gradesMinorRules: true } as const;
    checkReplica(exercise, { ...features, role: "coordinator", purging: 0.7 }, 15);
    checkReplica(exercise, { ...features, role: "replica", purging: 1 }, 10);
    checkReplicaRun(exercise, { deletes: 1, gradesMinorRules: true }, (scripts) => scripts.overlapDeletes());
  });
});
