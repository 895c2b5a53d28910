import { test } from "vitest";
import { canonical } from "#lib/sim";
import { pluralize } from "#lib/trace";
import type { Exercise, Row } from "#protocol/04-quorum-store";
import * as work from "#work/04-quorum-store";
import { assertThat, fuzz, runScenario } from "../../testkit/index.ts";
import { scenarios } from "./scenarios.ts";
import { changed, compareMs, many, Pair, pairConfig } from "./unit/6-pair-harness.ts";
import {
  isBelow,
  isEqual,
  plain,
  ReplicaHarness,
  row,
  rowText,
  version,
  versionText,
} from "./unit/replica-harness.ts";

const exercise: Exercise = work;
const { Replica } = exercise;

test("equal rows have equal hashes, whatever their order", () => {
  const rows = many(200);
  const [a, b] = [exercise.treeHashes(rows), exercise.treeHashes([...rows].reverse())];
  assertThat(
    typeof a[""] === "string" && a[""] !== "",
    'treeHashes of 200 rows has no hash at the path "", which is the root',
  );
  assertThat(
    canonical(a) === canonical(b),
    "treeHashes of 200 rows and of the same rows in reverse order should be equal, and they are not",
  );
});

const base = row("x", 4, "n1", "a");

test("if two lists of rows differ in anything, their roots differ (invariant 12)", () => {
  const rest = many(50);
  for (const [one, other] of [
    [[base], []],
    [[base], [{ ...base, value: "b" }]],
    [[base], [{ ...base, version: { counter: 5, node: "n1" } }]],
    [[base], [{ ...base, version: { counter: 4, node: "n2" } }]],
    [[base], [{ ...base, value: null }]],
    [[{ ...base, value: null }], []],
    [[{ ...base, value: null }], [{ ...base, value: null, version: { counter: 5, node: "n1" } }]],
    ...["null", "tombstone", "deleted", "none", "undefined", "-", "\0"].map((value) => [
      [{ ...base, value: null }],
      [{ ...base, value }],
    ]),
    [[base], [{ ...base, key: "y" }]],
    [[{ ...base, value: null }], [{ ...base, value: "" }]],
    [[{ ...base, version: version(1, "1a") }], [{ ...base, version: version(11, "a") }]],
  ] as readonly (readonly [Row[], Row[]])[]) {
    const [a, b] = [one, other].map((rows) => exercise.treeHashes([...rest, ...rows])[""]);
    const told = (rows: readonly Row[]) =>
      rows.map((it) => `${it.key} = ${rowText(it)}`).join() || "no row of x";
    assertThat(
      a !== b,
      `Besides 50 equal rows, one replica has ${told(one)} and the other ${told(other)}: their roots should differ, and both are ${a} (invariant 12)`,
    );
  }
});

test("a row changes only the hashes on its way to the root", () => {
  const rows = many(2000);
  const before = exercise.treeHashes(rows);
  for (const i of [0, 77, 1999]) {
    const after = exercise.treeHashes(rows.map((it, k) => (k === i ? { ...it, value: "changed" } : it)));
    const paths = [...new Set([...Object.keys(before), ...Object.keys(after)])];
    const count = paths.filter((path) => before[path] !== after[path]).length;
    assertThat(
      count >= 1 && count <= 16,
      `One of 2,000 rows was changed, and ${count} hashes with it: at most 16 should lie on its way to the root`,
    );
  }
});

test("the hash of a row depends on its key (invariant 12)", () => {
  const keys = new Map<string | undefined, string>();
  for (let i = 0; i < 600; i++) {
    const key = `user:${i}`;
    const root = exercise.treeHashes([{ ...base, key }])[""];
    assertThat(
      !keys.has(root),
      `One replica has only ${keys.get(root)} = ${rowText(base)}, and the other only ${key} = ${rowText(base)}: their roots should differ, and both are ${root} (invariant 12)`,
    );
    keys.set(root, key);
  }
});

const [older, newer] = [row("x", 4, "n1", "old"), row("x", 5, "n2", "new")];

test("after a comparison, two replicas agree, whichever began (invariant 12)", () => {
  const dead = row("x", 6, "n1", null);
  const y = row("y", 3, "n2", "of y");
  const z = row("z", 2, "n1", "of z");
  for (const starter of [0, 1] as const) {
    for (const [first, second] of [
      [[newer], [older]],
      [[older], [newer]],
      [[newer], []],
      [[], [newer]],
      [[dead], [newer]],
      [[newer], [dead]],
      [[], [dead]],
      [
        [older, y],
        [newer, z],
      ],
      [many(40), [newer, y]],
      [many(40).concat(older, y), many(30).concat(newer, z)],
    ] as (readonly [Row[], Row[]])[]) {
      const pair = new Pair(Replica, first, second);
      // Once is enough for some designs, and others let each side learn what the other has when it asks.
      pair.compare(starter);
      pair.compare(starter === 0 ? 1 : 0);
      const keys = [...new Set([...first, ...second].map(({ key }) => key))];
      for (const key of keys) {
        const rows = [...first, ...second].filter((it) => it.key === key);
        const best = rows.reduce((a, b) => (isBelow(a.version, b.version) ? b : a));
        for (const [i, harness] of pair.harnesses.entries()) {
          const had = (i === 0 ? first : second).find((it) => it.key === key);
          const got = harness.fetch(key);
          assertThat(
            isEqual(got?.version, best.version) && got?.value === best.value,
            `Of ${key}, n1 had ${rowText(first.find((it) => it.key === key))} and n2 ${rowText(second.find((it) => it.key === key))}. They compared themselves, n${starter + 1} first, and ${harness.self}, which had ${rowText(had)}, has ${rowText(got)} (invariants 6 and 12)`,
          );
        }
      }
    }
  }
});

test("rows that a comparison has brought survive a crash (invariant 12)", () => {
  const pair = new Pair(Replica, [older], [newer]);
  pair.compare(0);
  pair.compare(1);
  pair.harnesses[0].crashAndRestart();
  const got = pair.harnesses[0].fetch("x");
  assertThat(
    got?.value === "new",
    `n1 had ${rowText(older)} and got ${rowText(newer)} from n2; it crashed and started again, and has ${rowText(got)}`,
  );
});

test("a write is newer than a tombstone that a comparison brought, even if the tombstone is gone (invariant 5)", () => {
  const tombstone = row("x", 9, "n2", null);
  const pair = new Pair(Replica, [older], [tombstone]);
  pair.compare(0);
  pair.compare(1);
  const [n1] = pair.harnesses;
  assertThat(
    n1.fetch("x")?.value === null,
    `n2 had ${rowText(tombstone)}, and n1 has ${rowText(n1.fetch("x"))}`,
  );
  n1.receive("n2", { type: "Collect", key: "x", version: tombstone.version });
  n1.advance(pairConfig.graceMs + 1);
  const id = n1.ask("put", "x", "b");
  n1.run(["n2"], 3 * plain.retryMs);
  const got = n1.written(id)?.version;
  assertThat(
    got !== undefined && got !== null && isBelow(tombstone.version, got),
    `n1 got ${rowText(tombstone)} from n2, and dropped it when its grace was over. Then put x = b got version ${versionText(got)}: n2 may still have the tombstone, which is newer (invariant 5)`,
  );
});

test("two replicas that agree notice it with at most 300 bytes", () => {
  for (const count of [0, 10, 500]) {
    const pair = new Pair(Replica, many(count), many(count));
    pair.compare(0);
    assertThat(
      pair.bytes > 0 && pair.bytes <= 300,
      `n1 and n2 have the same ${count} rows. To find it out they sent each other ${pluralize(pair.messageCount, "message")} of ${pair.bytes} bytes: 300 should do, and none is too few (invariant 12)`,
    );
  }
});

test("the bytes of a comparison grow with the difference, not with the data (invariant 12)", () => {
  for (const count of [200, 1000]) {
    for (const differing of [1, 5]) {
      const rows = many(count);
      const pair = new Pair(Replica, rows, changed(rows, differing));
      pair.compare(0);
      pair.compare(1);
      const most = 1000 + 3000 * differing;
      assertThat(
        pair.bytes <= most,
        `Of ${count} rows, ${differing === 1 ? "one differs" : `${differing} differ`}. n1 and n2 sent each other ${pluralize(pair.messageCount, "message")} of ${pair.bytes} bytes: at most ${most} are allowed, 1,000 and 3,000 for each row that differs (invariant 12)`,
      );
    }
  }
});

test("a replica compares its rows with each of the others, again and again", () => {
  for (const self of plain.replicas) {
    const harness = new ReplicaHarness(Replica, { ...plain, compareMs }, self);
    for (const when of ["", " after a crash and a restart"]) {
      const before = harness.everSent.length;
      harness.advance(40 * compareMs);
      for (const to of plain.replicas.filter((node) => node !== self)) {
        const isSent = harness.everSent
          .slice(before)
          .some((it) => it.to === to && it.message.type === "Compare");
        assertThat(
          isSent,
          `compareMs is ${compareMs}, and within ${40 * compareMs} ms${when} ${self} sent no Compare to ${to} (invariant 12)`,
        );
      }
      harness.crashAndRestart();
    }
    assertThat(
      !harness.node.sent.some(({ to, message }) => to === self && message.type === "Compare"),
      `${self} sent itself Compare: it should compare itself with one of the other replicas (invariant 12)`,
    );
  }
  const alone = new ReplicaHarness(Replica, { ...plain, replicas: ["n1"], w: 1, r: 1, compareMs });
  alone.advance(2 * compareMs);
  assertThat(
    alone.node.sent.every(({ message }) => message.type !== "Compare"),
    "n1 is the only replica and has no other replica to compare itself with, but it sent Compare",
  );
  const stranger = new ReplicaHarness(Replica, { ...plain, compareMs }, "n6");
  stranger.advance(40 * compareMs);
  assertThat(
    stranger.sent("Compare").length === 0,
    "n6 is no replica and has nothing to compare, and it sent Compare",
  );
  const never = new ReplicaHarness(Replica, plain);
  never.advance(40 * compareMs);
  assertThat(never.sent("Compare").length === 0, "compareMs is null, and n1 sent Compare");
});

test("without faults, all replicas come to agree (invariant 12)", () => {
  runScenario(scenarios.quietAntiEntropy, exercise, { minCompleted: 15 });
});

test("when the faults are over, all replicas agree, even about keys that no client reads (invariants 1 to 12)", async () => {
  await fuzz(scenarios.antiEntropy, exercise, { minCompleted: 12 });
});
