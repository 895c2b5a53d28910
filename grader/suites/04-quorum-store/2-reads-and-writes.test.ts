import { describe, test } from "vitest";
import {
  assertThat,
  checkSteadyStream,
  fuzz,
  largeCount,
  maxBatchMs,
  runScenario,
  vary,
  varyNumber,
} from "#engine/testkit/index.ts";
import { formatValue } from "#lib/trace";
import type { Exercise, Message } from "#protocol/04-quorum-store";
import * as work from "#work/04-quorum-store";
import {
  checkCounterCrashes,
  checkDuplicates,
  checkFirstWrite,
  checkOverlappingReads,
  checkReadResults,
  checkRetries,
  checkTimeouts,
  startNode,
} from "./directed/coordinator.ts";
import {
  checkIdenticalGets,
  checkIdenticalPuts,
  checkNoRollback,
  checkOwnWrite,
  checkRepeatedValue,
  checkRetriedRow,
  checkRetryClock,
  checkTimeoutClock,
} from "./directed/edge-cases.ts";
import { checkReplicaKeys } from "./directed/hostile-keys.ts";
import { checkManyCounters, checkQuorumLoad } from "./directed/load.ts";
import { checkQuorumLife } from "./directed/long-life.ts";
import { operationMs, ReplicaHarness } from "./directed/replica-harness.ts";
import {
  checkEarlyCrashes,
  checkReplicaRun,
  checkRowCrashes,
  checkVersionCrashes,
  forEachQuorum,
  sweepQuorumSizes,
} from "./directed/runs.ts";
import { checkReplica } from "./model/replica.ts";
import { slackMs } from "./model/setup.ts";
import { anomalies } from "./rules.ts";
import { diskLossScenarios, scenarios } from "./scenarios/index.ts";
import {
  baseConfig,
  formatEntry,
  formatReply,
  formatRow,
  formatVersion,
  makeRow,
  quoteIfAmbiguous,
  rowsEqual,
  trickyKeys,
  trickyValues,
  versionsEqual,
} from "./scenarios/rows.ts";

const exercise: Exercise = work;
const { Replica } = exercise;
const { retryMs, timeoutMs } = baseConfig;

describe("Step 1: The replica", () => {
  test("a replica stores any string as a key", () => {
    const n1 = new ReplicaHarness(Replica, baseConfig);
    const rows = trickyKeys.map((key, i) => makeRow(key, i + 1, "n2", vary(`value-${key}`)));
    for (const [i, row] of rows.entries()) {
      const before = n1.readRow(row.key);
      assertThat(
        before === null,
        anomalies.keyCollision.of(row.key),
        `n1 has stored the keys ${JSON.stringify(trickyKeys.slice(0, i))}, and received a ReplicaRead for ` +
          `${JSON.stringify(row.key)}. Expected no row, got ${formatValue(before)}. Any string is a valid key`,
      );
      n1.writeRows([row]);
    }
    for (const [i, actual] of n1.readRows(trickyKeys).entries()) {
      assertThat(
        rowsEqual(actual, rows[i]),
        (actual?.key === trickyKeys[i] || !actual ? anomalies.lostWrite : anomalies.keyCollision).of(
          trickyKeys[i],
        ),
        `n1 has stored the keys ${JSON.stringify(trickyKeys)}, and received a ReplicaRead for ` +
          `${JSON.stringify(trickyKeys[i])}. Expected ${formatRow(rows[i])}, got ${formatRow(actual)}`,
      );
    }
  });

  test("a replica keeps the newest row that it has acknowledged, even across crashes", () => {
    checkRowCrashes(exercise);
    checkReplica(exercise, { role: "replica", faults: "all" });
    checkSteadyStream<Message>({
      self: "n1",
      from: "n2",
      createNode: () => new Replica(baseConfig),
      createRequest: (i) => ({ type: "ReplicaWrite", ...makeRow(vary("x"), i + 1, "n2", `v${i + 1}`) }),
      anomaly: anomalies.missingAck.of("n2"),
    });
  });
});

describe("Step 2: Read from a quorum", () => {
  test("a read replies once, with the newest row of its quorum", () => {
    forEachQuorum(exercise, "Get", (n6, id, latest, situation) => {
      const reply = n6.findReply(id);
      assertThat(
        reply?.type === "ReadReply" &&
          reply.value === latest.value &&
          versionsEqual(reply.version, latest.version),
        anomalies.wrongRead.of(latest.key),
        `${situation}. Expected that row, got ${formatReply(reply)}`,
      );
    });
    checkReadResults(exercise);
    checkOverlappingReads(exercise);
    checkIdenticalGets(exercise);
    sweepQuorumSizes(exercise, "Get");
  });
});

describe("Step 3: Write to a quorum", () => {
  test("a write replies once, with a version that is newer than any in its quorum", () => {
    forEachQuorum(exercise, "Put", (n6, id, latest, situation) => {
      const version = n6.findReply(id)?.version;
      assertThat(
        version != null,
        anomalies.malformedMessage.of(latest.key),
        `${situation}. Expected a version in the WriteReply, got none`,
      );
      assertThat(
        version.counter > latest.version.counter,
        anomalies.lowVersion.of(latest.key),
        `${situation}. Expected a higher counter, got ${formatVersion(version)}`,
      );
      const other = n6.listSent("ReplicaWrite").find((write) => !versionsEqual(write.version, version));
      assertThat(
        other === undefined,
        anomalies.changedVersion.of(latest.key),
        `${situation}. n6 sent the write with version ${formatVersion(other?.version)}, ` +
          `but acknowledged it with ${formatVersion(version)}. Expected each write to keep one version`,
      );
    });
    checkFirstWrite(exercise);
    sweepQuorumSizes(exercise, "Put");
    checkIdenticalPuts(exercise);
    checkOwnWrite(exercise);
  });

  test("a write counts only its own acks", () => {
    const x = vary("x");
    const y = vary("y");
    const quorum = ["n2", "n3"];
    const n6 = startNode(exercise);
    const findWrite = (value: string, to?: string) =>
      n6.listSent("ReplicaWrite", to).find((sent) => sent.value === value);
    const startPut = (key: string, value: string, counter: number) => {
      n6.storeOnPeer("n2", makeRow(key, counter, "n2", "v0"));
      const id = n6.submit("Put", key, value);
      for (let ms = 0; ms < operationMs && !quorum.every((peer) => findWrite(value, peer)); ms += maxBatchMs)
        n6.run(quorum, maxBatchMs, "ReplicaRead");
      return id;
    };
    startPut(x, "v1", 9);
    const id = startPut(x, "v2", 20);
    // If each key has its own counter, this write gets the same version as the last.
    startPut(y, "v3", 20);
    const own = findWrite("v2");
    assertThat(
      own !== undefined,
      anomalies.stalledOperation.of(x),
      `n2 and n3 responded to the read phase of put ${x} = v2. Expected a ReplicaWrite, got none`,
    );
    for (const value of ["v1", "v3"])
      for (const peer of quorum) {
        const write = findWrite(value, peer);
        if (write) n6.receive(peer, { type: "ReplicaWriteAck", key: write.key, version: write.version });
      }
    n6.advance(slackMs);
    assertThat(
      n6.findReply(id)?.outcome !== "ok",
      anomalies.writeWithoutQuorum.citing({ type: "WriteReply", id }).of(x),
      `put ${x} = v2 has version ${formatVersion(own.version)}, but n2 and n3 have acknowledged only ` +
        `an older write of ${x} and a write of ${y}. Expected no reply yet, got ${formatReply(n6.findReply(id))}`,
    );
  });

  test("hundreds of concurrent operations don't queue or interfere", () => {
    const n1 = new ReplicaHarness(Replica, baseConfig);
    const entries = Array.from({ length: 150 }, (_, i) => ({
      key: trickyKeys[i] ?? vary(`user:${i}`),
      value: trickyValues[i] ?? vary(`v${i}`),
    }));
    // This Get has no row when the first acks arrive.
    n1.submit("Get", vary("other"));
    for (const type of ["Put", "Get"] as const) {
      const ids = entries.map(({ key, value }) => n1.submit(type, key, value));
      n1.run(["n2"], operationMs);
      for (const [i, { key, value }] of entries.entries()) {
        const reply = n1.findReply(ids[i] as number);
        assertThat(
          reply?.outcome === "ok" && (reply.type === "WriteReply" || reply.value === value),
          (reply?.outcome === "ok" ? anomalies.wrongRead : anomalies.stalledOperation).of(key),
          `n1 received ${ids.length} ${type}s at once, and forms a quorum with n2. ` +
            `Expected the one for ${quoteIfAmbiguous(key)} to ` +
            `${type === "Put" ? "succeed" : `return ${quoteIfAmbiguous(value)}`}, got ${formatReply(reply)}`,
        );
      }
    }
  });
});

describe("Step 4: Unique versions", () => {
  test("no two writes share a version, even if they read the same rows", () => {
    const x = vary("x");
    const n6 = new ReplicaHarness(Replica, baseConfig, "n6");
    for (const values of [["v1", "v2"], ["v3"]]) {
      for (const value of values) n6.submit("Put", x, value);
      n6.run(baseConfig.replicas, operationMs, "ReplicaRead");
      const writes = n6.listSent("ReplicaWrite");
      for (const value of values) {
        const own = writes.find((write) => write.value === value);
        assertThat(
          own !== undefined,
          anomalies.stalledOperation.of(x),
          `every replica responded to the read phase of put ${x} = ${value}. Expected a ReplicaWrite, got none`,
        );
        const twin = writes.find(
          (write) => write.value !== value && versionsEqual(write.version, own.version),
        );
        assertThat(
          twin === undefined,
          anomalies.reusedVersion.citing({ ...twin }, { ...own, mark: "same version" }).of(x),
          `n6 sent ${formatEntry(own)}, and gave the same version to put ${x} = ${twin?.value}` +
            (values.length === 1 ? " before it crashed" : ", which ran at the same time"),
        );
      }
      n6.crashAndRestart();
    }
    checkCounterCrashes(exercise);
    checkRepeatedValue(exercise);
  });
});

describe("Step 5: Count replicas, not messages", () => {
  test("a quorum needs different replicas, however often one of them answers", () => {
    const x = vary("x");
    const n6 = new ReplicaHarness(Replica, baseConfig, "n6");
    const getId = n6.submit("Get", x);
    n6.run(["n2"], retryMs + slackMs);
    for (const { opId, key } of n6.listSent("ReplicaRead", "n2"))
      n6.receive("n2", { type: "ReplicaReadReply", opId, key, row: null });
    n6.advance(slackMs);
    assertThat(
      n6.findReply(getId)?.outcome !== "ok",
      anomalies.readWithoutQuorum.of(x),
      `R is 2, n6 isn't a replica, and only n2 has responded to get ${x}, twice. ` +
        `Expected no reply yet, got ${formatReply(n6.findReply(getId))}`,
    );
    const putId = n6.submit("Put", x, "v1");
    n6.run(baseConfig.replicas, operationMs, "ReplicaRead");
    for (const { key, version } of n6.listSent("ReplicaWrite").slice(0, 1))
      for (let i = 0; i < 2; i++) n6.receive("n2", { type: "ReplicaWriteAck", key, version });
    n6.advance(slackMs);
    assertThat(
      n6.findReply(putId)?.outcome !== "ok",
      anomalies.writeWithoutQuorum.of(x),
      `W is 2, n6 isn't a replica, and only n2 has acknowledged put ${x} = v1, twice. ` +
        `Expected no reply yet, got ${formatReply(n6.findReply(putId))}`,
    );
    checkDuplicates(exercise);
  });
});

describe("Step 6: Retry", () => {
  test("an operation succeeds although the first requests of each phase are lost", () => {
    const x = vary("x");
    const n6 = startNode(exercise);
    const id = n6.submit("Put", x, "v1");
    for (const type of ["ReplicaRead", "ReplicaWrite"] as const) {
      n6.run([], retryMs + slackMs);
      const lossEndMs = n6.node.nowMs;
      const lostCounts = ["n2", "n3"].map((peer) => ({ peer, count: n6.listSent(type, peer).length }));
      const isRetried = () => lostCounts.every(({ peer, count }) => n6.listSent(type, peer).length > count);
      n6.awaitRetry(() => isRetried() || n6.findReply(id) !== undefined);
      assertThat(
        isRetried(),
        (n6.findReply(id) ? anomalies.prematureTimeout : anomalies.missingRetry).of(x),
        `the ${type}s of put ${x} = v1 were lost until ${lossEndMs} ms, after which n2 and n3 were ready to answer. ` +
          `Expected n6 to retry and succeed, got ${formatReply(n6.findReply(id))}`,
      );
      n6.answer(["n2", "n3"], type);
    }
    assertThat(
      n6.findReply(id)?.outcome === "ok",
      anomalies.stalledOperation.of(x),
      `n2 and n3 answered the retries of both phases of put ${x} = v1. Expected "ok", got ${formatReply(n6.findReply(id))}`,
    );
    checkRetries(exercise);
    checkRetriedRow(exercise);
    checkRetryClock(exercise);
  });
});

describe("Step 7: Timeouts", () => {
  test("an operation ends at its timeout, with one reply that stays true", () => {
    checkTimeouts(exercise);
    checkTimeoutClock(exercise);
    checkNoRollback(exercise);
    const n1 = new ReplicaHarness(Replica, baseConfig);
    const ids = Array.from({ length: 150 }, (_, i) =>
      n1.submit(i % 2 === 0 ? "Get" : "Put", vary(`user:${i}`), "v2"),
    );
    n1.advance(timeoutMs + slackMs);
    const unanswered = ids.filter((id) => !n1.findReply(id));
    assertThat(
      unanswered.length === 0,
      anomalies.missedTimeout.of("n1"),
      `n1 is partitioned, and received ${ids.length} requests at once. ` +
        `Expected a reply to each by the ${timeoutMs} ms timeout, but ${unanswered.length} have none`,
    );
  });
});

describe("Step 8: Operation IDs", () => {
  // A response can arrive arbitrarily late, even after many restarts.
  test("an opId is never reused", () => {
    const n6 = new ReplicaHarness(Replica, baseConfig, "n6");
    const keyByOpId = new Map<string, string>();
    for (let incarnation = 1; incarnation <= 30; incarnation++) {
      // The key identifies the operation, so that we can tell a retry from a reused ID.
      const count = incarnation === 1 ? largeCount + varyNumber(0, 0, 20) : 12;
      for (let i = 1; i <= count; i++) n6.submit("Get", vary(`/${incarnation}/${i}`));
      n6.settle();
      for (const { opId, key } of n6.listSent("ReplicaRead")) {
        const other = keyByOpId.get(opId) ?? key;
        const first = other.split("/");
        const second = key.split("/");
        assertThat(
          other === key,
          anomalies.reusedOpId.of(opId),
          `n6 gave the ID ${opId} to operation ${first[2]} of incarnation ${first[1]}, and to operation ` +
            `${second[2]} of incarnation ${second[1]}. A delayed response to one could be counted for the other`,
        );
        keyByOpId.set(opId, key);
      }
      n6.crashAndRestart();
      // Every other incarnation starts with the same reading of the clock.
      if (incarnation % 2 === 0) n6.node.clockErrorMs = -n6.node.nowMs;
    }
    assertThat(
      keyByOpId.size > 0,
      anomalies.stalledOperation.of("n6"),
      "n6 received hundreds of Gets. Expected ReplicaReads, got none",
    );
    checkEarlyCrashes(exercise);
  });
});

describe("The whole part", () => {
  test("a coordinator waits for its quorums, and chooses valid versions", () => {
    checkReplica(exercise, { role: "coordinator", faults: "none" }, 20);
  });

  test("a coordinator copes with lost, duplicated and delayed messages", () => {
    checkReplicaRun(exercise, {}, (scripts) => scripts.repeatResponses());
    checkReplica(exercise, { role: "coordinator", faults: "network" });
  });

  test("a coordinator copes with crashes at any point", () => {
    checkVersionCrashes(exercise);
    checkReplica(exercise, { role: "coordinator", faults: "all" }, 60);
    checkReplica(exercise, { role: "coordinator", faults: "all", focus: "crashInWrite" }, 10);
  });

  test("without faults, every operation succeeds", () => {
    runScenario(scenarios.faultFree, work, { minCompleted: 16 });
  });

  test("an acknowledged write survives the loss of any W - 1 disks", () => {
    for (const diskLoss of diskLossScenarios) runScenario(diskLoss, work, { minCompleted: 4 });
  });

  test("reads see every acknowledged write under random faults", async () => {
    checkRowCrashes(exercise);
    checkVersionCrashes(exercise);
    await fuzz(scenarios.quorum, work, { minCompleted: 2, runs: 170 });
  });

  test("a key is never mistaken for one of the node's own records", () => checkReplicaKeys(exercise));

  test("under load, every row is durable before it is acknowledged or returned", () => {
    checkQuorumLoad(exercise);
    checkManyCounters(exercise);
  });

  test("it keeps serving, and serves again after a long outage", () => checkQuorumLife(exercise));
});

describe("Costs and conventions", () => {
  test("a coordinator retries every retryMs, only to silent replicas, stops at the timeout, and sends no extra fields", () => {
    checkTimeouts(exercise, { gradesMinorRules: true });
    checkReplicaRun(exercise, { gradesMinorRules: true }, (scripts) => scripts.repeatResponses());
    checkReplica(exercise, { role: "coordinator", faults: "network", gradesMinorRules: true }, 25);
  });
});
