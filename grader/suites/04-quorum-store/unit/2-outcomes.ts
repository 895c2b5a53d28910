import type { Exercise, Message } from "#protocol/04-quorum-store";
import { assertThat } from "../../../testkit/index.ts";
import { isAnsweredOnce } from "./answered-once.ts";
import {
  five,
  isEqual,
  plain,
  ReplicaHarness,
  replyText,
  row,
  rowText,
  versionText,
} from "./replica-harness.ts";

type Class = Exercise["Replica"];

export function asksAgain(Replica: Class): void {
  const n1 = new ReplicaHarness(Replica, five);
  const id = n1.ask("put", "x", "a");
  // The network loses everything for a while; then two answer the Fetch, and none the Store; then all answer.
  n1.run([], 2 * plain.retryMs + 20);
  n1.run(["n2", "n3"], 1);
  n1.advance(plain.retryMs);
  n1.answer(["n2", "n3"]);
  n1.run([], plain.retryMs);
  n1.run(["n2", "n3", "n4", "n5"], 2 * plain.retryMs);
  assertThat(
    n1.written(id)?.outcome === "ok",
    `The first messages of put x = a were lost, and after ${n1.node.nowMs} ms of ${plain.timeoutMs} all replicas could be reached for ${2 * plain.retryMs} ms: it should be ok, but n1 gave ${replyText(n1.written(id))} (invariant 8)`,
  );
  const versions = n1.sent("Store").map(({ message }) => message.version);
  const other = versions.find((version) => !isEqual(version, versions[0]));
  assertThat(
    other === undefined,
    `n1 sent Store x = a with version ${versionText(versions[0])} and, again, with version ${versionText(other)}: one write, one version (invariant 5)`,
  );
  asksAgainWhileOthersCome(n1);
  asksOnlyWhoIsSilent(Replica);
}

/** n2 answers the question at once, and the others later; then none confirms the Store. */
function asksOnlyWhoIsSilent(Replica: Class): void {
  const n1 = new ReplicaHarness(Replica, five);
  n1.ask("put", "x", "a");
  for (let ms = 0; ms < 6 * plain.retryMs; ms += 10) {
    n1.answer([], 1, ms < 3 * plain.retryMs ? ["n2"] : five.replicas);
    n1.advance(10);
  }
  const count = n1.sent("Fetch", "n2").length;
  assertThat(
    count <= 1,
    `n2 answered the Fetch of put x = a at once. Within ${6 * plain.retryMs} ms n1 sent it ${count} of them: only a replica that has not answered is asked again`,
  );
}

/** First no replica can be reached, then n4 alone, and then n5 alone. Meanwhile the application asks for other keys. */
function asksAgainWhileOthersCome(n1: ReplicaHarness): void {
  const get = n1.ask("get", "x");
  for (const [i, nodes] of [[], [], [], [], ["n4"], ["n4"], ["n4"], ["n5"], ["n5"], ["n5"]].entries()) {
    n1.ask("get", `y${i}`);
    n1.run(nodes, plain.retryMs / 2);
  }
  assertThat(
    n1.read(get)?.outcome === "ok",
    `N = 5, R = 3. The first messages of get x were lost; then n4 could be reached for ${1.5 * plain.retryMs} ms, and after that n5, which makes three with n1. Every ${plain.retryMs / 2} ms another get began at n1. get x should be ok, but n1 gave ${replyText(n1.read(get))} (invariant 8)`,
  );
}

/** A put of x = b that reached only n1 and n2 of the five. */
function missedW(Replica: Class): { n1: ReplicaHarness; id: number } {
  const n1 = new ReplicaHarness(Replica, five);
  const first = n1.ask("put", "x", "a");
  n1.run(["n2", "n3", "n4", "n5"], 3 * plain.retryMs);
  assertThat(
    n1.written(first)?.outcome === "ok",
    `All replicas answer, and put x = a got ${replyText(n1.written(first))}`,
  );
  const id = n1.ask("put", "x", "b");
  for (let i = 0; i < 8; i++) {
    n1.answer(["n2"], 1, five.replicas);
    n1.advance(plain.retryMs / 2);
  }
  n1.run(["n2"], 3 * plain.timeoutMs);
  return { n1, id };
}

export function missedIsUnknown(Replica: Class): void {
  const { n1, id } = missedW(Replica);
  const reply = n1.written(id);
  assertThat(
    reply?.outcome === "info",
    `N = 5, W = 3. Put x = b was stored by n1 and n2, and no other replica answered. Its outcome should be info, but n1 gave ${replyText(reply)} (invariant 7)`,
  );
  assertThat(
    reply.version === null,
    `The outcome of put x = b is info, and WriteReply has version ${versionText(reply.version)}: it has one only if the outcome is ok`,
  );
}

export function nothingIsTakenBack(Replica: Class): void {
  const { n1 } = missedW(Replica);
  n1.run(["n2", "n3", "n4", "n5"], 2 * plain.timeoutMs);
  const [mine, theirs] = [n1.fetch("x"), n1.peers.get("n2")?.get("x")];
  for (const [node, it] of [
    ["n1", mine],
    ["n2", theirs],
  ] as const) {
    assertThat(
      it?.value === "b",
      `Put x = b missed W, after put x = a. ${node} had stored it, and now it has ${rowText(it)}: a write is never rolled back (invariants 5 and 7)`,
    );
  }
  const strange = n1
    .sent("Store")
    .find(({ message }) => message.value === "a" && message.version.counter >= (mine?.version.counter ?? 0));
  assertThat(
    strange === undefined,
    `After put x = b had missed W, n1 sent Store x = a with version ${versionText(strange?.message.version)}: a version is of one write (invariants 5 and 7)`,
  );
}

const hourMs = 3_600_000;

export function patience(Replica: Class): void {
  for (const [op, jumpMs] of [
    ["put", 0],
    ["get", 0],
    ["put", hourMs],
    ["get", -hourMs],
  ] as const) {
    /** A node whose clock is set while the operation is open. */
    const asked = (key: string) => {
      const n1 = new ReplicaHarness(Replica, five);
      n1.node.nowMs = 2 * hourMs;
      const id = n1.ask(op, key, "a");
      n1.node.clockErrorMs = jumpMs;
      return { n1, id };
    };
    const clock =
      jumpMs === 0 ? "" : `n1's clock was set ${jumpMs > 0 ? "forward" : "back"} by an hour meanwhile. `;
    const { n1, id } = asked("x");
    n1.run(["n2"], plain.timeoutMs - 3 * plain.retryMs - 30);
    const early = op === "put" ? n1.written(id) : n1.read(id);
    assertThat(
      early === undefined,
      `${clock}${op} x had ${3 * plain.retryMs + 30} of its ${plain.timeoutMs} ms left, and n1 had given up: ${replyText(early)} (invariant 8)`,
    );
    n1.run(["n2", "n3"], 3 * plain.retryMs);
    const reply = op === "put" ? n1.written(id) : n1.read(id);
    assertThat(
      reply?.outcome === "ok",
      `${clock}n2 answered ${op} x at once. n3 could not be reached until ${3 * plain.retryMs} ms before the end of timeoutMs, and from then on it answered what it was asked. n1, n2 and n3 are enough, so it should be ok, but n1 gave ${replyText(reply)} (invariant 8)`,
    );
    const alone = asked("y");
    alone.n1.run(["n2"], plain.timeoutMs + 1);
    isAnsweredOnce(
      alone.n1,
      alone.id,
      `${clock}timeoutMs, ${plain.timeoutMs}, is over for ${op} y, which two of five have answered`,
    );
  }
}

export function failedIsFailed(Replica: Class): void {
  const n1 = new ReplicaHarness(Replica, plain);
  const id = n1.ask("put", "x", "a");
  n1.run([], plain.timeoutMs + 1);
  const reply = n1.written(id);
  assertThat(
    reply?.outcome === "fail" || reply?.outcome === "info",
    `No replica answered put x = a for ${plain.timeoutMs} ms: its outcome should be fail, or info, but n1 gave ${replyText(reply)}`,
  );
  const questions = n1.sent("Fetch");
  for (const { to, message } of questions) n1.receive(to, n1.replyOf(to, message) as Message);
  n1.run(["n2", "n3"], plain.timeoutMs);
  const store = n1.sent("Store")[0];
  assertThat(
    reply.outcome === "info" || (store === undefined && n1.fetch("x") === null),
    `Put x = a got ${replyText(reply)}. Then an answer to its Fetch came, and ${store ? `n1 sent Store x = a to ${store.to}` : "n1 stored x = a"}: what failed never happens (invariant 7)`,
  );
}

export function oldAnswers(Replica: Class): void {
  for (const crashes of [
    ", and is still waiting for one",
    "",
    "; n1 crashed and started again",
    "; n1's clock was set back; n1 crashed and started again",
  ]) {
    const n1 = new ReplicaHarness(Replica, plain);
    n1.ask("get", "x");
    const isOpen = crashes.includes("waiting");
    n1.run([], isOpen ? 1 : plain.timeoutMs + 1);
    const older = n1.sent("Fetch").filter(({ to }) => to === "n2");
    if (crashes.includes("clock")) n1.node.clockErrorMs = -n1.node.nowMs;
    if (crashes.includes("crashed")) n1.crashAndRestart();
    // Meanwhile another coordinator has written x to n2 and n3, and it was acknowledged.
    const id = n1.ask("get", "x");
    for (const { message } of older)
      n1.receive("n2", { type: "FetchReply", op: message.op, key: "x", row: null });
    n1.run([], plain.retryMs - 1);
    const what = `n1 asked n2 for x, and got no answer${crashes}. Then x was written. n1 asked anew, and n2's answer to the first question came, no row`;
    assertThat(
      n1.read(id) === undefined,
      `${what}: it says nothing about now, and n1 answered ${replyText(n1.read(id))} (invariant 4)`,
    );
    n1.peers.get("n2")?.set("x", row("x", 1, "n2", "a"));
    n1.run(["n2"], 3 * plain.retryMs);
    assertThat(
      n1.read(id)?.value === "a",
      `${what}. Then n2 answered the second question with a (1, n2): get x should give a, but n1 gave ${replyText(n1.read(id))} (invariant 4)`,
    );
  }
}

export function otherConfirmations(Replica: Class): void {
  const n1 = new ReplicaHarness(Replica, plain);
  const id = n1.ask("put", "x", "a");
  for (let i = 0; i < 3; i++) {
    n1.answer([], 1, ["n2", "n3"]);
    n1.advance(20);
  }
  const version = n1.sent("Store")[0]?.message.version;
  assertThat(version !== undefined, "R replicas answered the Fetch of put x = a, and n1 sent no Store");
  const older = { counter: version.counter - 1, node: "n3" };
  n1.receive("n2", { type: "StoreReply", key: "x", version: older });
  n1.receive("n3", { type: "StoreReply", key: "y", version });
  n1.receive("n3", { type: "StoreReply", key: "x", version: { counter: version.counter, node: "n3" } });
  assertThat(
    n1.written(id) === undefined,
    `Put x = a has version ${versionText(version)}. n2 confirmed x ${versionText(older)}, and n3 confirmed y ${versionText(version)} and x (${version.counter}, n3). No replica has confirmed x ${versionText(version)}, and n1 answered ${replyText(n1.written(id))} (invariants 1 and 3)`,
  );
}
