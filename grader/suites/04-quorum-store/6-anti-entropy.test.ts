import { describe, test } from "vitest";
import {
  assertThat,
  checkDirectedRuns,
  checkModel,
  checkProperty,
  fail,
  fuzz,
  runScenario,
  vary,
} from "#engine/testkit/index.ts";
import { canonical } from "#lib/sim";
import { pluralize } from "#lib/text";
import type { Exercise, Row } from "#protocol/04-quorum-store";
import * as work from "#work/04-quorum-store";
import { makeVariedRows, ReplicaPair, withChangedRows } from "./directed/pair-harness.ts";
import { ReplicaHarness } from "./directed/replica-harness.ts";
import { checkMergeCrashes } from "./directed/runs.ts";
import { checkReplica } from "./model/replica.ts";
import { createPairModel } from "./model/replica-pair.ts";
import { anomalies } from "./rules.ts";
import { scenarios } from "./scenarios/index.ts";
import { baseConfig, formatEntry, makeRow, rowsEqual } from "./scenarios/rows.ts";

const exercise: Exercise = work;
const { Replica, merkleTree } = exercise;

/** Lists different rows, many of which look alike if their fields are concatenated or their nulls are spelled out. */
function listSimilarRows(key: string): Row[] {
  const values = [
    null,
    "v1",
    "v2",
    "",
    "null",
    "tombstone",
    "deleted",
    "none",
    "undefined",
    "-",
    "\0",
    "1v1",
  ];
  const versions = [
    [4, "n1"],
    [5, "n1"],
    [4, "n2"],
    [4, "n11"],
    [1, "1v1"],
    [11, "v1"],
  ] as const;
  return [
    ...versions.flatMap(([counter, node]) => values.map((value) => makeRow(key, counter, node, value))),
    ...Array.from({ length: 600 }, (_, i) => makeRow(`${key}${i}`, 4, "n1", "v1")),
  ];
}

describe("Step 1: Merkle trees", () => {
  test("any difference between two sets of rows changes the root hash", () => {
    for (const [sharedCount, variantCount] of [
      [0, 672],
      [20, 72],
    ] as const) {
      const shared = makeVariedRows(sharedCount);
      const seen = new Map([[merkleTree(shared)?.[""], "nothing"]]);
      for (const row of listSimilarRows(vary("y")).slice(0, variantCount)) {
        const root = merkleTree([...shared, row])?.[""];
        if (seen.has(root))
          fail(
            anomalies.undetectedDifference,
            `${sharedCount > 0 ? `apart from ${sharedCount} identical rows, ` : ""}one replica has ${seen.get(root)} ` +
              `and the other has ${formatEntry(row)}. Expected different root hashes, got ${root} for both`,
          );
        seen.set(root, formatEntry(row));
      }
    }
  });

  test("a row affects only the hashes on its path to the root, and the order of the rows affects none", () =>
    checkProperty(
      (random) => {
        const rows = makeVariedRows(random.chance(0.25) ? random.between(500, 1500) : random.size(1, 300));
        const before = merkleTree(rows);
        const count = pluralize(rows.length, "row");
        assertThat(
          typeof before?.[""] === "string" && before[""] !== "",
          anomalies.undetectedDifference,
          `merkleTree of ${count} has no root hash. Expected a nonempty string at the path ""`,
        );
        const cut = random.int(rows.length);
        assertThat(
          canonical(merkleTree([...rows.slice(cut), ...rows.slice(0, cut)].reverse())) === canonical(before),
          anomalies.unstableHash,
          `merkleTree depends on the order of its input: reordering ${count} changed the hashes`,
        );
        const after = merkleTree(rows.map((row, i) => (i === cut ? { ...row, value: "changed" } : row)));
        const changed = Object.keys({ ...before, ...after }).filter((path) => before[path] !== after[path]);
        assertThat(
          changed.includes("") && changed.length <= 16,
          changed.includes("") ? anomalies.unstableHash : anomalies.undetectedDifference,
          `the value of one of ${count} was changed. Expected the root and at most 15 other hashes to change, ` +
            `got ${changed.length} changes${changed.includes("") ? "" : " and the same root"}`,
        );
      },
      { runs: 16 },
    ));
});

describe("Step 2: Reconcile two replicas", () => {
  test("anti-entropy traffic grows with the difference, not with the data", () => {
    for (const [count, differing] of [
      [0, 0],
      [10, 0],
      [500, 0],
      [200, 1],
      [200, 5],
      [1000, 1],
      [1000, 5],
    ] as const) {
      const rows = makeVariedRows(count);
      const pair = new ReplicaPair(Replica, rows, differing === 0 ? rows : withChangedRows(rows, differing));
      pair.runAntiEntropy(0);
      if (differing > 0) pair.runAntiEntropy(1);
      const maxBytes = differing === 0 ? 300 : 1000 + 3000 * differing;
      assertThat(
        pair.bytes > 0 && pair.bytes <= maxBytes,
        pair.bytes > 0 ? anomalies.costlyRound : anomalies.missingRound,
        `n1 and n2 differ in ${differing} of ${count} rows. ` +
          `Expected ${differing === 0 ? "a round" : "two rounds"} to take 1 to ${maxBytes} bytes, ` +
          `got ${pair.bytes} in ${pluralize(pair.messageCount, "message")}`,
      );
    }
  });

  test("anti-entropy transfers rows of any size", () => {
    const rows = [
      makeRow(vary("x"), 1, "n1", "a".repeat(70_000)),
      makeRow(vary("y").padEnd(5_000, "y"), 2, "n1", "v2"),
      makeRow(vary("z"), 3, "n1", "c".repeat(5_000)),
    ];
    const pair = new ReplicaPair(Replica, rows, []);
    pair.runAntiEntropy(0);
    pair.runAntiEntropy(1);
    for (const row of rows) {
      const actual = pair.harnesses[1].readRow(row.key);
      assertThat(
        rowsEqual(actual, row),
        anomalies.divergence.of("n1", "n2"),
        `only n1 had a row with a key of length ${row.key.length} and a value of length ${row.value?.length}. ` +
          `Each started a round. Expected n2 to have that row, got ${actual ? "a different one" : "no row"}`,
      );
    }
  });

  test("a replica keeps starting rounds with every other replica", () => {
    const antiEntropyMs = 100;
    const config = { ...baseConfig, replicas: baseConfig.replicas.map(vary), antiEntropyMs };
    for (const self of config.replicas) {
      const harness = new ReplicaHarness(Replica, config, self);
      for (const when of ["", " of a restart", " after that"]) {
        const before = harness.allSent.length;
        harness.advance(40 * antiEntropyMs);
        const rounds = harness.allSent.slice(before).filter(({ message }) => message.type === "MerkleHashes");
        for (const peer of config.replicas) {
          assertThat(
            rounds.some(({ to }) => to === peer) === (peer !== self),
            peer === self ? anomalies.misdirectedMessage.of(self) : anomalies.missingRound.of(self, peer),
            peer === self
              ? `${self} sent MerkleHashes to itself instead of another replica`
              : `antiEntropyMs is ${antiEntropyMs}. Expected ${self} to send ` +
                  `MerkleHashes to ${peer} within ${40 * antiEntropyMs} ms${when}, got none`,
          );
        }
        if (when === "") harness.crashAndRestart();
      }
    }
    const n6 = new ReplicaHarness(Replica, config, "n6");
    n6.advance(2 * antiEntropyMs);
    assertThat(
      n6.listSent("MerkleHashes").length === 0,
      anomalies.misdirectedMessage.of("n6"),
      "n6 isn't a replica, but it sent MerkleHashes",
    );
    const alone = new ReplicaHarness(Replica, { ...config, replicas: ["n1"], w: 1, r: 1 });
    alone.advance(2 * antiEntropyMs);
    assertThat(
      alone.listSent("MerkleHashes").length === 0,
      anomalies.misdirectedMessage.of("n1"),
      "n1 is the only replica, but it sent MerkleHashes",
    );
  });

  test("two replicas converge, durably, once each has started a round", () => {
    checkModel((random) => createPairModel(exercise, random), { runs: 40, steps: 8 });
    checkDirectedRuns([
      (run) => {
        const rows = makeVariedRows(300);
        run.step(`n1 began with ${rows.length} rows, and n2 with none`);
        createPairModel(exercise, run.random, rows).finish?.();
      },
    ]);
  });
});

describe("The whole part", () => {
  test("a replica keeps invariants 1 to 10 during anti-entropy, deletes and purges", () => {
    checkMergeCrashes(exercise);
    checkReplica(exercise, {
      role: "coordinator",
      faults: "all",
      antiEntropy: 0.9,
      readRepair: 0.3,
      deletes: 0.85,
      purging: 0.9,
    });
  });

  test("without faults, all replicas converge", () => {
    runScenario(scenarios.faultFreeAntiEntropy, exercise, { minCompleted: 15 });
  });

  test("once random faults stop, all replicas converge, even on keys that nobody reads", async () => {
    checkMergeCrashes(exercise);
    await fuzz(scenarios.antiEntropy, exercise, { minCompleted: 2, runs: 170 });
  });
});
