import type { Exercise, Message, Row } from "#protocol/04-quorum-store";
import { assertThat } from "../../../testkit/index.ts";
import { five, isEqual, plain, ReplicaHarness, row, rowText } from "./replica-harness.ts";

type Class = Exercise["Replica"];

const { retryMs, timeoutMs } = plain;
const [a1, b2, c3] = [row("x", 1, "n1", "a"), row("x", 2, "n1", "b"), row("x", 2, "n2", "c")];

/** What a peer says to the Fetch that it was sent, however late; false if it was sent none. */
function answerLate(n1: ReplicaHarness, node: string): boolean {
  const question = n1.sent("Fetch", node)[0]?.message;
  if (question) n1.receive(node, n1.replyOf(node, question) as Message);
  return question !== undefined;
}

/** n1, n2 and n3 answer, and R is 3; then n4 and n5 come, each with a newer row than was known before. */
export function lateAnswers(Replica: Class): void {
  for (const [fourth, fifth] of [
    [b2, c3],
    [c3, b2],
    [a1, c3],
  ] as const) {
    const n1 = new ReplicaHarness(Replica, { ...five, readRepair: true });
    n1.store(a1);
    const rows: Record<string, Row> = { n2: a1, n3: a1, n4: fourth, n5: fifth };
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
        `n1, n2 and n3 answered get x with ${rowText(a1)}, which is R. Then n4 answered ${rowText(fourth)}, and then n5 ${rowText(fifth)}, before timeoutMs. ${node} should have ${rowText(c3)}, and it has ${rowText(it)} (invariant 9)`,
      );
    }
  }
}

/** The first read's repair is lost: the next read finds the same replica behind. */
export function repairsInEachRead(Replica: Class): void {
  const n1 = new ReplicaHarness(Replica, { ...plain, readRepair: true });
  n1.store(b2);
  n1.peers.get("n2")?.set("x", a1);
  for (const times of [1, 2]) {
    const before = n1.sent("Store", "n2").length;
    n1.ask("get", "x");
    for (let ms = 0; ms <= timeoutMs; ms += 10) {
      n1.answer([], 1, ["n2"]);
      n1.advance(10);
    }
    assertThat(
      n1.sent("Store", "n2").length > before,
      `n1 has ${rowText(b2)}, and n2 answered ${times === 1 ? "get x" : "two gets of x, one after the other,"} with ${rowText(a1)}. ${times === 1 ? "n1 sent it no Store" : "The Store of the first was lost, and the second sent it none"} (invariant 9)`,
    );
  }
}

/** The read is over, well or badly, and its time too; then n3 answers. */
export function repairsInTime(Replica: Class): void {
  for (const nodes of [["n2"], []]) {
    const n1 = new ReplicaHarness(Replica, { ...plain, readRepair: true });
    n1.store(b2);
    n1.peers.get("n2")?.set("x", b2);
    n1.peers.get("n3")?.set("x", a1);
    n1.ask("get", "x");
    n1.run(nodes, timeoutMs + 1);
    for (const late of ["n2", "n3"].filter((node) => !nodes.includes(node))) answerLate(n1, late);
    const store = n1.sent("Store")[0];
    assertThat(
      store === undefined,
      `timeoutMs was over for get x, ${nodes.length > 0 ? "which n1 and n2 had answered" : "which only n1 had answered"}, when n3 answered ${rowText(a1)}, and n1 sent ${store?.to} Store with ${rowText(store?.message)}: what was found so long ago may have been deleted and collected since`,
    );
  }
}

/** A write has asked the replicas what they have, too. Its own row is newer than all of that. */
export function onlyReadsRepair(Replica: Class): void {
  const n1 = new ReplicaHarness(Replica, { ...plain, readRepair: true });
  n1.store(a1);
  n1.peers.get("n2")?.set("x", a1);
  n1.ask("put", "x", "b");
  n1.run(["n2"], retryMs / 2);
  answerLate(n1, "n3");
  const old = n1.sent("Store").find(({ message }) => message.value !== "b");
  assertThat(
    old === undefined,
    `n1 and n2 had ${rowText(a1)}, and confirmed put x = b. Then n3 answered the Fetch of that put: it has no row. n1 sent ${old?.to} Store with ${rowText(old?.message)}, which is out of date: only a read repairs`,
  );
}

export function repairsWhereTold(Replica: Class): void {
  const n1 = new ReplicaHarness(Replica, plain);
  n1.store(b2);
  n1.peers.get("n2")?.set("x", a1);
  n1.ask("get", "x");
  n1.run(["n2", "n3"], 2 * retryMs);
  const count = n1.sent("Store").length;
  assertThat(
    count === 0,
    `readRepair is false. n1 had ${rowText(b2)}, n2 answered ${rowText(a1)}, and get x sent ${count} Stores`,
  );
}
