import { test } from "vitest";
import { canonical } from "#lib/sim";
import type { Exercise, Found, Message, Row } from "#protocol/04-quorum-store";
import * as work from "#work/04-quorum-store";
import { assertEqual, assertThat, fuzz, runScenario } from "../../testkit/index.ts";
import { scenarios } from "./scenarios.ts";
import { five, isEqual, plain, ReplicaHarness, replyText, row, rowText } from "./unit/replica-harness.ts";

const exercise: Exercise = work;

const { Replica } = exercise;

const config = { ...plain, readRepair: true };

const soon = 3 * plain.retryMs;

const [a1, b2, c2, dead, again] = [
  row("x", 1, "n1", "a"),
  row("x", 2, "n1", "b"),
  row("x", 2, "n3", "c"),
  row("x", 3, "n2", null),
  row("x", 4, "n1", "b"),
];

const foundText = (found: readonly Found[]) =>
  found.map((it) => `${it.node} has ${rowText(it.row)}`).join(", ");

/** The tables of the first three rules: what was found, and who needs which row. */
const tables: readonly (readonly [(Row | null)[], number[], Row | null])[] = [
  [[a1, b2, b2], [0], b2],
  [[b2, a1, a1], [1, 2], b2],
  [[b2, c2, b2], [0, 2], c2],
  [[null, a1], [0], a1],
  [[null, null, b2], [0, 1], b2],
  [[dead, b2, null], [1, 2], dead],
  [[a1, dead], [0], dead],
  [[b2, again], [0], again],
];

function found(rows: readonly (Row | null)[]): Found[] {
  return rows.map((it, i) => ({ node: `n${i + 1}`, row: it }));
}

test("a replica that is behind gets the newest row", () => {
  for (const [rows, behind] of tables) {
    const got = exercise.repairsOf(found(rows)).map(({ to }) => to);
    assertEqual(
      [...new Set(got)].sort(),
      behind.map((i) => `n${i + 1}`),
      `${foundText(found(rows))}: who is to be sent a row (invariant 9)`,
    );
  }
});

test("a repair has the newest row, with its version (invariants 5 and 9)", () => {
  for (const [rows, , wanted] of tables) {
    for (const { to, row: got } of exercise.repairsOf(found(rows))) {
      assertThat(
        canonical(got) === canonical(wanted),
        `${foundText(found(rows))}: the repair for ${to}: expected ${rowText(wanted)}, got ${rowText(got)}: a repair makes no new version (invariants 5 and 9)`,
      );
    }
  }
});

test("replicas that agree need no repair", () => {
  for (const rows of [[], [null, null], [a1], [b2, b2, b2], [dead, dead]]) {
    const got = exercise.repairsOf(found(rows));
    assertEqual(got, [], `${foundText(found(rows)) || "No replica has answered"}: the repairs`);
  }
});

/** n1 with its peers' rows; it has `mine`. */
function harness(mine: Row | null, rows: { readonly [node: string]: Row }): ReplicaHarness {
  const n1 = new ReplicaHarness(Replica, config);
  if (mine) n1.store(mine);
  for (const [node, it] of Object.entries(rows)) n1.peers.get(node)?.set("x", it);
  return n1;
}

/** A get of x that these peers answer. */
function read(n1: ReplicaHarness, nodes: readonly string[]): void {
  const id = n1.ask("get", "x");
  n1.run(nodes, soon);
  assertThat(
    n1.read(id)?.outcome === "ok",
    `n1 and ${nodes.join(", ")} answer get x, but n1 gave ${replyText(n1.read(id))}`,
  );
}

/** What the rules below say of repairs would say nothing of a node that makes none. */
function makesRepairs(): void {
  const n1 = harness(c2, { n2: a1 });
  read(n1, ["n2"]);
  const theirs = n1.peers.get("n2")?.get("x");
  assertThat(
    isEqual(theirs?.version, c2.version) && theirs?.value === "c",
    `n1 has ${rowText(c2)} and n2 answered ${rowText(a1)}. After get x, n2 should have ${rowText(c2)}, and it has ${rowText(theirs)} (invariant 9)`,
  );
}

type Class = Exercise["Replica"];

const { retryMs, timeoutMs } = plain;

const [repairA1, repairB2, c3] = [row("x", 1, "n1", "a"), row("x", 2, "n1", "b"), row("x", 2, "n2", "c")];

/** What a peer says to the Fetch that it was sent, however late; false if it was sent none. */
function answerLate(n1: ReplicaHarness, node: string): boolean {
  const question = n1.sent("Fetch", node)[0]?.message;
  if (question) n1.receive(node, n1.replyOf(node, question) as Message);
  return question !== undefined;
}

/** A write has asked the replicas what they have, too. Its own row is newer than all of that. */
function onlyReadsRepair(Replica: Class): void {
  const n1 = new ReplicaHarness(Replica, { ...plain, readRepair: true });
  n1.store(repairA1);
  n1.peers.get("n2")?.set("x", repairA1);
  n1.ask("put", "x", "b");
  n1.run(["n2"], retryMs / 2);
  answerLate(n1, "n3");
  const old = n1.sent("Store").find(({ message }) => message.value !== "b");
  assertThat(
    old === undefined,
    `n1 and n2 had ${rowText(repairA1)}, and confirmed put x = b. Then n3 answered the Fetch of that put: it has no row. n1 sent ${old?.to} Store with ${rowText(old?.message)}, which is out of date: only a read repairs`,
  );
}

test("a read repairs the replicas that it found out of date (invariant 9)", () => {
  makesRepairs();
  const ahead = harness(a1, { n2: c2 });
  read(ahead, ["n2"]);
  const mine = ahead.fetch("x");
  assertThat(
    isEqual(mine?.version, c2.version) && mine?.value === "c",
    `n1, which coordinates, has ${rowText(a1)} and n2 answered ${rowText(c2)}. After get x, n1 should have ${rowText(c2)}, and it has ${rowText(mine)} (invariant 9)`,
  );
  const empty = harness(c2, {});
  read(empty, ["n2"]);
  const new2 = empty.peers.get("n2")?.get("x");
  assertThat(
    isEqual(new2?.version, c2.version),
    `n1 has ${rowText(c2)} and n2 answered that it has no row. After get x, n2 should have ${rowText(c2)}, and it has ${rowText(new2)} (invariant 9)`,
  );
  onlyReadsRepair(Replica);
});

test("a repair keeps the version of the row that was found (invariant 5)", () => {
  makesRepairs();
  for (const newer of [c2, dead]) {
    const n1 = harness(newer, { n2: a1 });
    read(n1, ["n2"]);
    for (const { to, message } of n1.sent("Store")) {
      assertThat(
        isEqual(message.version, newer.version) && message.value === newer.value,
        `get x found ${rowText(newer)} at n1 and ${rowText(a1)} at n2. n1 sent ${to} Store with ${rowText(message)}: a read writes nothing new (invariant 5)`,
      );
    }
  }
});

/** n3's answer comes when the read is over. */
function lateAnswer(mine: Row, second: Row, third: Row): ReplicaHarness | undefined {
  const n1 = harness(mine, { n2: second, n3: third });
  read(n1, ["n2"]);
  const question = n1.sent("Fetch", "n3")[0]?.message;
  // Who asks R replicas only, and no more unless they are silent, waits for no late answers.
  if (!question) return undefined;
  n1.receive("n3", n1.replyOf("n3", question) as Message);
  n1.run(["n2", "n3"], soon);
  return n1;
}

test("a replica that answers after the read is over is repaired too (invariant 9)", () => {
  for (const [mine, second, third] of [
    [c2, c2, a1],
    [a1, a1, c2],
    [c2, a1, a1],
  ] as const) {
    const n1 = lateAnswer(mine, second, third);
    if (!n1) continue;
    for (const [node, it] of [
      ["n1", n1.fetch("x")],
      ["n2", n1.peers.get("n2")?.get("x")],
      ["n3", n1.peers.get("n3")?.get("x")],
    ] as const) {
      assertThat(
        isEqual(it?.version, c2.version),
        `n1 had ${rowText(mine)}, n2 answered ${rowText(second)}, get x was over, and then n3 answered ${rowText(third)}, before timeoutMs. ${node} should have ${rowText(c2)}, and it has ${rowText(it)} (invariant 9)`,
      );
    }
  }
});

// n1, n2 and n3 answer, and R is 3; then n4 and n5 come, each with a newer row than was known before.
test("each of two late answers is compared (invariant 9)", () => {
  for (const [fourth, fifth] of [
    [repairB2, c3],
    [c3, repairB2],
    [repairA1, c3],
  ] as const) {
    const n1 = new ReplicaHarness(Replica, { ...five, readRepair: true });
    n1.store(repairA1);
    const rows: Record<string, Row> = { n2: repairA1, n3: repairA1, n4: fourth, n5: fifth };
    for (const [node, it] of Object.entries(rows)) n1.peers.get(node)?.set("x", it);
    n1.ask("get", "x");
    n1.run(["n2", "n3"], retryMs / 2);
    // Who asks R replicas only, and no more unless they are silent, waits for no late answers.
    if (!answerLate(n1, "n4") || !answerLate(n1, "n5")) continue;
    n1.run(["n2", "n3", "n4", "n5"], retryMs);
    for (const node of ["n1", "n2", "n3", "n4", "n5"]) {
      const it = node === "n1" ? n1.fetch("x") : n1.peers.get(node)?.get("x");
      assertThat(
        isEqual(it?.version, c3.version),
        `n1, n2 and n3 answered get x with ${rowText(repairA1)}, which is R. Then n4 answered ${rowText(fourth)}, and then n5 ${rowText(fifth)}, before timeoutMs. ${node} should have ${rowText(c3)}, and it has ${rowText(it)} (invariant 9)`,
      );
    }
  }
});

/** The read is over, well or badly, and its time too; then n3 answers. */
function repairsInTime(Replica: Class): void {
  for (const nodes of [["n2"], []]) {
    const n1 = new ReplicaHarness(Replica, { ...plain, readRepair: true });
    n1.store(repairB2);
    n1.peers.get("n2")?.set("x", repairB2);
    n1.peers.get("n3")?.set("x", repairA1);
    n1.ask("get", "x");
    n1.run(nodes, timeoutMs + 1);
    for (const late of ["n2", "n3"].filter((node) => !nodes.includes(node))) answerLate(n1, late);
    const store = n1.sent("Store")[0];
    assertThat(
      store === undefined,
      `timeoutMs was over for get x, ${nodes.length > 0 ? "which n1 and n2 had answered" : "which only n1 had answered"}, when n3 answered ${rowText(repairA1)}, and n1 sent ${store?.to} Store with ${rowText(store?.message)}: what was found so long ago may have been deleted and collected since`,
    );
  }
}

test("when timeoutMs is over, a read repairs nothing more", () => {
  makesRepairs();
  repairsInTime(Replica);
});

function repairsWhereTold(Replica: Class): void {
  const n1 = new ReplicaHarness(Replica, plain);
  n1.store(repairB2);
  n1.peers.get("n2")?.set("x", repairA1);
  n1.ask("get", "x");
  n1.run(["n2", "n3"], 2 * retryMs);
  const count = n1.sent("Store").length;
  assertThat(
    count === 0,
    `readRepair is false. n1 had ${rowText(repairB2)}, n2 answered ${rowText(repairA1)}, and get x sent ${count} Stores`,
  );
}

test("a read of replicas that agree sends no Store", () => {
  makesRepairs();
  for (const it of [c2, dead]) {
    const n1 = harness(it, { n2: it, n3: it });
    read(n1, ["n2", "n3"]);
    n1.advance(2 * plain.timeoutMs);
    const count = n1.sent("Store").length;
    assertThat(
      count === 0,
      `All three have ${rowText(it)}. One get x sent ${count} Stores, and none is needed`,
    );
  }
  repairsWhereTold(Replica);
});

test("a read doesn't wait for its repairs", () => {
  makesRepairs();
  const n1 = harness(c2, { n2: a1 });
  const id = n1.ask("get", "x");
  for (let ms = 0; ms < soon; ms += 25) {
    for (const { to, message } of n1.sent("Fetch", "n2")) n1.receive(to, n1.replyOf(to, message) as Message);
    n1.advance(25);
  }
  assertThat(
    n1.read(id)?.value === "c",
    `n2 answered the Fetch of get x, and confirmed no Store: get x should give c, but n1 gave ${replyText(n1.read(id))}`,
  );
});

/** The first read's repair is lost: the next read finds the same replica behind. */
function repairsInEachRead(Replica: Class): void {
  const n1 = new ReplicaHarness(Replica, { ...plain, readRepair: true });
  n1.store(repairB2);
  n1.peers.get("n2")?.set("x", repairA1);
  for (const times of [1, 2]) {
    const before = n1.sent("Store", "n2").length;
    n1.ask("get", "x");
    for (let ms = 0; ms <= timeoutMs; ms += 10) {
      n1.answer([], 1, ["n2"]);
      n1.advance(10);
    }
    assertThat(
      n1.sent("Store", "n2").length > before,
      `n1 has ${rowText(repairB2)}, and n2 answered ${times === 1 ? "get x" : "two gets of x, one after the other,"} with ${rowText(repairA1)}. ${times === 1 ? "n1 sent it no Store" : "The Store of the first was lost, and the second sent it none"} (invariant 9)`,
    );
  }
}

test("a read sends a repair once, and the next read sends it again if it was lost", () => {
  makesRepairs();
  const n1 = lateAnswer(c2, a1, a1) ?? harness(c2, { n2: a1 });
  // The network may repeat an answer.
  for (const { to, message } of n1.sent("Fetch"))
    n1.receive(to, { type: "FetchReply", op: message.op, key: "x", row: a1 });
  n1.run(["n2", "n3"], 2 * plain.timeoutMs);
  for (const to of ["n2", "n3"]) {
    const count = n1.sent("Store", to).length;
    assertThat(
      count <= 1,
      `A get x found n2 and n3 out of date, and the network delivered their answers twice. n1 should send ${to} one Store, but it sent ${count}: if that is lost, the next read repairs ${to}`,
    );
  }
  repairsInEachRead(Replica);
});

test("a repair never replaces something newer (invariant 6)", () => {
  makesRepairs();
  const n1 = harness(a1, { n2: b2 });
  n1.ask("get", "x");
  const newer = row("x", 9, "n3", "newer");
  n1.store(newer);
  n1.run(["n2"], soon);
  const mine = n1.fetch("x");
  assertThat(
    isEqual(mine?.version, newer.version),
    `n1 had ${rowText(a1)} and asked for x. Then Store came with ${rowText(newer)}, and then n2's answer, ${rowText(b2)}. Now n1 should have ${rowText(newer)}, and it has ${rowText(mine)} (invariant 6)`,
  );
});

test("after a read, a replica that missed a write has it (invariant 9)", () => {
  runScenario(scenarios.missed, exercise, { minCompleted: 3 });
});

test("when the faults are over, the replicas that answered a read agree (invariants 1 to 9)", async () => {
  await fuzz(scenarios.repair, exercise, { minCompleted: 10 });
});
