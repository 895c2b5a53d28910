import { describe, test } from "vitest";
import {
  assertEqual,
  assertThat,
  checkCrashSweep,
  checkProperty,
  drawNodeIds,
  fuzz,
  runScenario,
  vary,
  waitLong,
} from "#engine/testkit/index.ts";
import { formatValue } from "#lib/trace";
import type { Exercise, Message } from "#protocol/04-quorum-store";
import * as work from "#work/04-quorum-store";
import { ReplicaHarness } from "./directed/replica-harness.ts";
import { checkHintCrashes, checkReplicaRun, checkSloppyQuorums } from "./directed/runs.ts";
import { checkReplica } from "./model/replica.ts";
import { slackMs } from "./model/setup.ts";
import { anomalies } from "./rules.ts";
import { scenarios } from "./scenarios/index.ts";
import { baseConfig, formatReply, formatRow, makeRow, rowsEqual, trickyKeys } from "./scenarios/rows.ts";

const exercise: Exercise = work;
const config = { ...baseConfig, fallbacks: ["n4"], sloppy: true };

/** Keeps n3 down for a week, after which n4 must still be handing off its hint. */
function checkOldHint(n4: ReplicaHarness, handoffMs: number): void {
  waitLong({ harness: n4.node, advance: (ms) => n4.advance(ms) });
  const before = n4.listSent("ReplicaWrite", "n3").length;
  n4.advance(handoffMs + slackMs);
  assertThat(
    n4.listSent("ReplicaWrite", "n3").length > before,
    anomalies.undeliveredHint.of("n4", "n3"),
    "n4 got a hint for n3, which has been down for a week. " +
      `Expected a ReplicaWrite every ${handoffMs} ms, but n4 has stopped`,
  );
}

describe("Step 1: The fallback node", () => {
  test("a fallback node serves and hands off each of hundreds of hints, whatever its key", () => {
    const n4 = new ReplicaHarness(exercise.Replica, config, "n4");
    const rows = Array.from({ length: 150 }, (_, i) =>
      makeRow(trickyKeys[i] ?? vary(`user:${i}`), 200 - i, "n1", vary(`v${i}`)),
    );
    for (const row of rows) n4.receive("n1", { type: "Hint", ...row, intendedReplica: "n2" });
    n4.receive("n1", { type: "Hint", ...makeRow(vary("y"), 1, "n1", "v1"), intendedReplica: "n3" });
    n4.advance(config.handoffMs + slackMs);
    const counts = ["n2", "n3"].map(
      (to) => new Set(n4.listSent("ReplicaWrite", to).map(({ key }) => key)).size,
    );
    assertEqual(
      counts,
      [rows.length, 1],
      anomalies.undeliveredHint.of("n4"),
      `n4 holds ${rows.length} hints for n2, which is down, and one for n3. ` +
        `The numbers of keys handed off to each within ${config.handoffMs} ms`,
    );
    for (const [i, actual] of n4.readRows(trickyKeys).entries()) {
      assertThat(
        rowsEqual(actual, rows[i]),
        (actual && actual.key !== trickyKeys[i] ? anomalies.keyCollision : anomalies.hiddenHint).of(
          trickyKeys[i],
        ),
        `the quorum is sloppy, and n4 holds hints for ${JSON.stringify(trickyKeys)}. Expected a ReplicaRead ` +
          `for ${JSON.stringify(trickyKeys[i])} to return ${formatRow(rows[i])}, got ${formatRow(actual)}`,
      );
    }
  });

  test("a fallback node never gives up on a hint", () => {
    const n4 = new ReplicaHarness(exercise.Replica, config, "n4");
    const hint = { type: "Hint", ...makeRow(vary("x"), 4, "n1", "v1"), intendedReplica: "n3" } as const;
    n4.receive("n1", hint);
    const outageMs = 1200 * config.handoffMs;
    n4.advance(outageMs);
    const before = n4.listSent("ReplicaWrite", "n3").length;
    n4.advance(config.handoffMs + slackMs);
    assertThat(
      n4.listSent("ReplicaWrite", "n3").length > before,
      anomalies.undeliveredHint.of("n4", "n3"),
      `n4 holds a hint for n3, which has been down for ${outageMs} ms. ` +
        `Expected a ReplicaWrite every ${config.handoffMs} ms, but n4 stopped after ${before}`,
    );
    checkOldHint(n4, config.handoffMs);
    // A node that makes up for every missed handoff gets through the whole week only if its handoffs are rare.
    const handoffMs = 60_000;
    const patient = new ReplicaHarness(exercise.Replica, { ...config, handoffMs }, "n4");
    patient.receive("n1", hint);
    checkOldHint(patient, handoffMs);
  });

  test("an acknowledged hint survives a crash at any point, an older hint, and another replica's ack", () => {
    const older = makeRow(vary("x"), 4, "n2", "v1");
    const row = makeRow(vary("x"), 5, "n2", "v1");
    const hint = { type: "Hint", ...row, intendedReplica: "n11" } as const;
    const start = () =>
      new ReplicaHarness(exercise.Replica, { ...config, replicas: ["n1", "n2", "n11"] }, "n4");
    const assertKept = (n4: ReplicaHarness, situation: string) => {
      n4.settle();
      const before = n4.listSent("ReplicaWrite", "n11").length;
      n4.advance(config.handoffMs + slackMs);
      const isHandedOff = n4
        .listSent("ReplicaWrite", "n11")
        .slice(before)
        .some((write) => rowsEqual(write, row));
      assertThat(
        isHandedOff || rowsEqual(n4.readRow(row.key), row),
        anomalies.lostHint.of(row.key, "n11"),
        `n4 received a hint of ${formatRow(row)} for n11${situation}. ` +
          "Expected it to keep the hint, but it neither returns it nor hands it off",
      );
    };
    const n4 = start();
    n4.receive("n2", { ...hint, ...older });
    n4.settle();
    n4.receive("n2", hint);
    assertKept(n4, ", after an older one with the same value");
    n4.receive("n1", { type: "ReplicaWriteAck", key: row.key, version: row.version });
    assertKept(n4, ", and then an ack from n1");
    checkCrashSweep<Message, ReplicaHarness>(start, {
      run(fallback) {
        fallback.receive("n2", hint);
        fallback.settle();
      },
      finish(fallback, _node, crash) {
        if (fallback.listSent("HintAck").length > 0)
          assertKept(fallback, `, and acknowledged it. Then it ${crash}`);
      },
    });
  });

  test("a fallback node keeps each hint until its replica acknowledges it, even across crashes", () => {
    checkHintCrashes(exercise);
    checkReplica(exercise, { role: "fallback", faults: "all", hints: 1, sloppy: 0.7, deletes: 0.7 }, 40);
    checkReplicaRun(exercise, { role: "fallback", hints: 1, sloppy: 1 }, (scripts) =>
      scripts.readRowAndHint(),
    );
  });
});

describe("Step 2: Sloppy quorums", () => {
  // n6 coordinates, with W = 3. The only fallback node, n4, stands in first for one replica and then for another.
  test("a fallback node counts once toward a sloppy quorum, even with hints for two replicas", () => {
    const { retryMs } = config;
    const n6 = new ReplicaHarness(exercise.Replica, { ...config, w: 3, r: 1, timeoutMs: 20 * retryMs }, "n6");
    const id = n6.submit("Put", vary("x"), "v1");
    n6.run(config.replicas, 2 * retryMs, "ReplicaRead");
    n6.run(["n4"], 3 * retryMs);
    const first = n6.listSent("Hint", "n4").at(-1)?.intendedReplica;
    assertThat(
      first !== undefined,
      anomalies.missingHint.of("n4"),
      `no replica has acknowledged put ${vary("x")} = v1 for ${3 * retryMs} ms. Expected a Hint to n4, got none`,
    );
    n6.run([first, "n4"], 3 * retryMs);
    assertThat(
      n6.findReply(id)?.outcome !== "ok",
      anomalies.miscountedQuorum.citing({ type: "Put" }, { type: "WriteReply", mark: "too early" }).of("n4"),
      `W is 3, and put ${vary("x")} = v1 is on only two disks: ${first}'s, and n4's as hints. ` +
        `Expected no reply yet, got ${formatReply(n6.findReply(id))}`,
    );
  });

  test("each unresponsive replica gets its own fallback node, until there are none left", () =>
    checkProperty((random) => {
      const replicaCount = random.size(1, 30);
      const fallbackCount = random.size(0, 12);
      const nodes = random.shuffle(drawNodeIds(random, replicaCount + fallbackCount));
      const replicas = nodes.slice(0, replicaCount);
      const fallbacks = nodes.slice(replicaCount);
      const responded = random.list(0, nodes.length, () => random.pick(nodes));
      const silent = replicas.filter((candidate) => !responded.includes(candidate));
      const pairs = exercise.assignFallbacks([...replicas], [...responded], [...fallbacks]);
      const situation =
        `the replicas are [${replicas.join(", ")}], the responders [${responded.join(", ")}], ` +
        `and the fallback nodes [${fallbacks.join(", ")}]`;
      assertThat(
        Array.isArray(pairs) &&
          pairs.every((pair) => silent.includes(pair?.intendedReplica) && fallbacks.includes(pair.fallback)),
        anomalies.wrongAssignment,
        `${situation}. Expected each pair to match an unresponsive replica with a fallback node, got ${formatValue(pairs, 200)}`,
      );
      const count = Math.min(silent.length, fallbacks.length);
      const covered = new Set(pairs.map(({ intendedReplica }) => intendedReplica));
      const used = new Set(pairs.map(({ fallback }) => fallback));
      assertEqual(
        [pairs.length, covered.size, used.size],
        [count, count, count],
        anomalies.wrongAssignment,
        `${situation}. The numbers of pairs, distinct replicas and distinct fallback nodes`,
      );
    }));

  test("a put leaves hints for unresponsive replicas, which don't count toward a strict quorum", () =>
    checkReplica(exercise, { role: "coordinator", faults: "network", hints: 1 }, 20));

  test("a sloppy quorum counts distinct nodes of either kind", () => {
    checkSloppyQuorums(exercise);
    checkReplica(exercise, { role: "coordinator", faults: "network", hints: 1, sloppy: 1 });
  });
});

describe("Step 3: A hint can outlive a tombstone", () => {
  test("hints don't resurrect a deleted value", () => {
    runScenario(scenarios.hintedResurrection, exercise, { minCompleted: 5 });
    runScenario(scenarios.oldHint, exercise, { minCompleted: 3 });
  });
});

describe("The whole part", () => {
  test("hints cope with read repair, deletes and crashes", () =>
    checkReplica(exercise, {
      role: "coordinator",
      faults: "all",
      hints: 1,
      sloppy: 0.7,
      readRepair: 0.6,
      deletes: 0.6,
      purging: 0.7,
    }));

  test("a sloppy write succeeds with two of three replicas partitioned, and reaches them afterward", () => {
    runScenario(scenarios.twoPartitioned, exercise, { minCompleted: 4 });
  });

  test("every hint is delivered under random faults", async () => {
    checkHintCrashes(exercise);
    checkSloppyQuorums(exercise);
    await fuzz(scenarios.sloppy, exercise, { runs: 170 });
  });
});

describe("Costs and conventions", () => {
  test("a fallback node is used only for a silent replica, and deletes the hints that it has delivered", () => {
    const features = { faults: "network", hints: 1, sloppy: 0.7, gradesMinorRules: true } as const;
    checkReplica(exercise, { ...features, role: "fallback" }, 15);
    checkReplica(exercise, { ...features, role: "coordinator" }, 10);
  });
});
