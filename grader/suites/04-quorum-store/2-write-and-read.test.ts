import { test } from "vitest";
import type { NodeId } from "#lib/sim";
import { formatValue } from "#lib/trace";
import type { Exercise, Message, ReplicaConfig, Row } from "#protocol/04-quorum-store";
import * as work from "#work/04-quorum-store";
import { assertThat, fuzz, runScenario } from "../../testkit/index.ts";
import { lossStories, scenarios } from "./scenarios.ts";
import { isAnsweredOnce, isOver, retryMs, timeoutMs } from "./unit/answered-once.ts";
import {
  five,
  isBelow,
  isEqual,
  keys,
  plain,
  ReplicaHarness,
  replyText,
  row,
  rowText,
  textOf,
  values,
  versionText,
} from "./unit/replica-harness.ts";

const { Replica }: Exercise = work;

const [old, late] = [row("x", 3, "n2", "old"), row("x", 4, "n1", "new")];

test("every Fetch is answered with the row that the replica has", () => {
  const n1 = new ReplicaHarness(Replica, plain);
  assertThat(
    n1.fetch("x") === null,
    `n1 has nothing of x, and it answered Fetch with ${rowText(n1.fetch("x"))}`,
  );
  n1.store(old);
  const got = n1.fetch("x");
  assertThat(
    isEqual(got?.version, old.version) && got?.value === "old",
    `n1 was sent Store x = old ${versionText(old.version)}, and it answers Fetch with ${rowText(got)}`,
  );
  const strange = Object.keys(got ?? {}).find((name) => !(name in old));
  assertThat(
    strange === undefined,
    `n1 was sent Store x = old, and the row in its FetchReply has a "${strange}": a row is key, version and value`,
  );
  const other = new ReplicaHarness(Replica, plain);
  for (const [i, key] of keys.entries()) {
    const before = other.fetch(key);
    assertThat(
      before === null,
      `n1 has rows of ${keys.slice(0, i).join(", ")}, and nothing of ${JSON.stringify(key)}. It answered Fetch for ${JSON.stringify(key)} with row = ${formatValue(before)}: any text is a key`,
    );
    other.store(row(key, i + 1, "n2", `of ${key}`));
  }
  for (const key of keys) {
    const got = other.fetch(key);
    assertThat(
      got?.value === `of ${key}` && got.key === key,
      `n1 was sent a Store for each of ${keys.map((it) => JSON.stringify(it)).join(", ")}, and it answers Fetch for ${JSON.stringify(key)} with ${rowText(got)}: any text is a key`,
    );
  }
});

test("a replica keeps the newer row, whichever comes first (invariant 6)", () => {
  const tie = row("x", 4, "n3", "tie");
  for (const rows of [
    [old, late],
    [late, old],
    [late, tie],
    [tie, late],
    [row("x", 9, "n3", "nine"), row("x", 10, "n1", "ten")],
    [row("x", 10, "n1", "ten"), row("x", 9, "n3", "nine")],
    [row("x", 5, "n1", null), late],
    [late, late],
  ]) {
    const n1 = new ReplicaHarness(Replica, plain);
    for (const it of rows) n1.store(it);
    const best = rows.reduce((a, b) => (isBelow(a.version, b.version) ? b : a));
    const got = n1.fetch("x");
    assertThat(
      isEqual(got?.version, best.version) && got?.value === best.value,
      `Store came to n1 with ${rows.map(rowText).join(", then ")}: it should keep ${rowText(best)}, and it has ${rowText(got)} (invariant 6)`,
    );
    for (const it of rows) {
      const confirmed = n1
        .sent("StoreReply", "n2")
        .filter(({ message }) => isEqual(message.version, it.version));
      assertThat(
        confirmed.length > 0,
        `Store came to n1 with ${rows.map(rowText).join(", then ")}, and StoreReply ${versionText(it.version)} did not go to n2, which had sent the Store: a replica with a newer row confirms the older one too (invariant 8)`,
      );
      const count = rows.filter(({ version }) => isEqual(version, it.version)).length;
      assertThat(
        confirmed.length >= count,
        `n2 sent n1 Store with ${rowText(it)} twice, since the first confirmation may be lost, and n1 sent StoreReply once: every Store is answered (invariant 8)`,
      );
    }
  }
});

test("what a replica has confirmed survives a crash at any moment (invariant 2)", () => {
  const message = { type: "Store", ...late } as const;
  const probe = new ReplicaHarness(Replica, plain);
  probe.store(old);
  for (const crash of probe.listCrashPoints("n2", message)) {
    const n1 = new ReplicaHarness(Replica, plain);
    n1.store(old);
    const sent = n1.receiveCrashAndRestart("n2", message, crash).before;
    const heard = sent.some((it) => it.message.type === "StoreReply");
    const got = n1.fetch("x");
    const what = `n1 had ${rowText(old)}. Store came with ${rowText(late)}; ${crash.text}; after its restart it has ${rowText(got)}`;
    assertThat(
      !heard || isEqual(got?.version, late.version),
      `${what}, and it had sent StoreReply (invariant 2)`,
    );
    assertThat(
      got !== null && !isBelow(got.version, old.version),
      `${what}: what it had confirmed before is gone (invariant 2)`,
    );
    assertThat(
      got.value === (isEqual(got.version, late.version) ? "new" : "old"),
      `${what}: a value and a version that do not belong together (invariant 5)`,
    );
  }
  const n1 = new ReplicaHarness(Replica, plain);
  n1.store(late);
  n1.fetch("x");
  n1.crashAndRestart();
  const got = n1.fetch("x");
  assertThat(
    isEqual(got?.version, late.version) && got?.value === "new",
    `n1 answered StoreReply and FetchReply with ${rowText(late)}; it crashed; after its restart it has ${rowText(got)} (invariant 2)`,
  );
});

type Class = Exercise["Replica"];

/** A put that waits for one StoreReply, which is that of n2. */
function atLastReply(Replica: Class) {
  const harness = new ReplicaHarness(Replica, plain);
  const id = harness.ask("put", "x", "a");
  for (let i = 0; i < 10 && harness.sent("Store", "n2").length === 0; i++) {
    for (const { to, message } of harness.sent("Fetch", "n2"))
      harness.receive(to, { type: "FetchReply", op: message.op, key: "x", row: null });
    harness.advance(plain.retryMs / 2);
  }
  const store = harness.sent("Store", "n2")[0]?.message;
  assertThat(
    store !== undefined,
    "n2 answered the Fetch of put x = a, so R = 2 is reached, and no Store came to n2",
  );
  assertThat(
    harness.written(id) === undefined,
    `Only n1 has x = a, but n1 gave ${replyText(harness.written(id))} (invariant 3)`,
  );
  return { harness, id, reply: { type: "StoreReply", key: "x", version: store.version } as const };
}

test("if the coordinator counts its own copy, that copy survives a crash (invariants 2 and 3)", () => {
  for (let crashes = 1, i = 0; i < crashes; i++) {
    const probe = atLastReply(Replica);
    const all = probe.harness.listCrashPoints("n2", probe.reply);
    crashes = all.length;
    const { harness, reply, id } = atLastReply(Replica);
    const crash = all[i];
    if (!crash) return;
    harness.receiveCrashAndRestart("n2", reply, crash);
    if (harness.written(id)?.outcome !== "ok") continue;
    const got = harness.fetch("x");
    assertThat(
      got?.value === "a",
      `W = 2, and only n2 had sent StoreReply, so n1 counted its own copy and told its application that put x = a is ok; ${crash.text}; after its restart n1 has ${rowText(got)} (invariants 2 and 3)`,
    );
  }
});

/** Long enough for a design that asks the others only when the first do not answer. */
const soon = 3 * plain.retryMs;

const sizes = ({ replicas, w, r }: ReplicaConfig) => `N = ${replicas.length}, W = ${w}, R = ${r}`;

/** Who answers, in words. */
function up(harness: ReplicaHarness, nodes: readonly NodeId[]): string {
  const names = harness.self === "n6" ? nodes : [`${harness.self} itself`, ...nodes];
  return names.length === 0
    ? "no replica answers"
    : `${names.join(", ")} ${names.length > 1 ? "answer" : "answers"}`;
}

/** Every list of `size` of these nodes, in their order. */
function some(nodes: readonly NodeId[], size: number): NodeId[][] {
  if (size === 0) return [[]];
  return nodes.flatMap((node, i) => some(nodes.slice(i + 1), size - 1).map((rest) => [node, ...rest]));
}

test("W replicas are enough for a write, and R for a read, whichever they are", () => {
  for (const config of [plain, five]) {
    const others = config.replicas.slice(1);
    for (const nodes of some(others, config.w - 1)) {
      const n1 = new ReplicaHarness(Replica, config);
      const put = n1.ask("put", "x", "a");
      n1.run(nodes, soon);
      assertThat(
        n1.written(put)?.outcome === "ok",
        `${sizes(config)}, and ${up(n1, nodes)}: put x = a should be ok after ${soon} ms, but n1 gave ${replyText(n1.written(put))} (invariant 8)`,
      );
      const get = n1.ask("get", "x");
      n1.run(nodes, soon);
      const reply = n1.read(get);
      assertThat(
        reply?.outcome === "ok" && reply.value === "a",
        `${sizes(config)}, and ${up(n1, nodes)}: after put x = a was acknowledged, get x should give a, but n1 gave ${replyText(reply)} (invariants 4 and 8)`,
      );
    }
  }
});

test("fewer than W or R different replicas are not enough (invariant 1)", () => {
  for (const [config, self, nodes, times] of [
    [plain, "n1", [], 1],
    [five, "n1", ["n2"], 1],
    [five, "n1", ["n2"], 3],
    [five, "n1", ["n5"], 2],
    [plain, "n6", ["n2"], 3],
    [five, "n6", ["n2", "n4"], 2],
    [plain, "n6", [], 1],
  ] as const) {
    const it = new ReplicaHarness(Replica, config, self);
    const get = it.ask("get", "x");
    // The question of the write is answered by all, so that it comes to its second half.
    const write = new ReplicaHarness(Replica, config, self);
    write.peers.get("n2")?.set("x", row("x", 4, "n2", "a"));
    const put = write.ask("put", "x", "a");
    for (let ms = 0; ms < 2 * config.timeoutMs; ms += 25) {
      it.answer(nodes, times);
      write.answer(nodes, times, config.replicas);
      for (const harness of [it, write]) harness.advance(25);
    }
    const copies = times > 1 ? `, and each answer comes ${times} times` : "";
    assertThat(
      it.read(get)?.outcome !== "ok",
      `${sizes(config)}. ${it.self} coordinates, ${up(it, nodes)}${copies}: get x cannot have heard ${config.r} replicas, but ${it.self} gave ${replyText(it.read(get))} (invariant 1)`,
    );
    assertThat(
      write.written(put)?.outcome !== "ok",
      `${sizes(config)}. ${write.self} coordinates put x = a, where n2 has an older a (4, n2). ${up(write, nodes)} Store${copies}: it cannot be on ${config.w} replicas, but ${write.self} gave ${replyText(write.written(put))} (invariants 1 and 3)`,
    );
  }
});

test("W is for writes, and R for reads", () => {
  const others = ["n2", "n3"];
  for (const [w, r, op, nodes, outcome] of [
    [3, 1, "get", [], "ok"],
    [3, 1, "put", ["n2"], "info"],
    [3, 1, "put", others, "ok"],
    [1, 3, "get", ["n2"], "fail"],
    [1, 3, "get", others, "ok"],
  ] as const) {
    const config = { ...plain, w, r };
    const n1 = new ReplicaHarness(Replica, config);
    const id = n1.ask(op, "x", "a");
    n1.run(nodes, 2 * plain.timeoutMs);
    const reply = op === "get" ? n1.read(id) : n1.written(id);
    assertThat(
      reply?.outcome === outcome,
      `${sizes(config)}, and ${up(n1, nodes)}: the outcome of ${op} x should be ${outcome}, but n1 gave ${replyText(reply)}`,
    );
  }
});

function checkRead(harness: ReplicaHarness, nodes: readonly NodeId[], found: readonly (Row | null)[]): void {
  const id = harness.ask("get", "x");
  harness.run(nodes, soon);
  const reply = harness.read(id);
  const best = found.reduce((a, b) => (b && isBelow(a?.version, b.version) ? b : a), null);
  const answers = nodes.map((node, i) => `${node} answered ${rowText(found[i])}`).join(", ");
  assertThat(
    reply?.outcome === "ok" && reply.value === (best?.value ?? null) && isEqual(reply.version, best?.version),
    `${answers}: get x should give ${best ? rowText(best) : "nothing"}, but n1 gave ${replyText(reply)} (invariants 4 and 5)`,
  );
}

test("a read returns the newest of R answers (invariants 4 and 5)", () => {
  const [older, newer] = [row("x", 6, "n5", "old"), row("x", 7, "n2", "new")];
  const rows = [newer, older, older, null] as const;
  for (let shift = 0; shift < 4; shift++) {
    // Three of five answer; one of them, or more, has the newer row.
    const n6 = new ReplicaHarness(Replica, five, "n6");
    const nodes = ["n2", "n4", "n5"];
    const found = nodes.map((_, i) => rows[(i + shift) % 4] as Row | null);
    for (const [i, node] of nodes.entries()) if (found[i]) n6.peers.get(node)?.set("x", found[i]);
    checkRead(n6, nodes, found);
  }
  for (const found of [
    [null, null, older],
    [older, null, null],
    [row("x", 4, "n1", "one"), row("x", 4, "n3", "three"), row("x", 4, "n2", "two")],
    [row("x", 4, "n3", "three"), row("x", 4, "n2", "two"), row("x", 4, "n1", "one")],
    [row("x", 9, "n1", "nine"), row("x", 10, "n1", "ten"), row("x", 8, "n1", "eight")],
    [row("x", 9, "n1", "nine"), row("x", 10, "n1", ""), row("x", 8, "n1", "eight")],
    [null, null, null],
  ]) {
    const n6 = new ReplicaHarness(Replica, plain, "n6");
    const two = found.slice(0, 2);
    for (const [i, it] of two.entries()) if (it) n6.peers.get(`n${i + 1}`)?.set("x", it);
    checkRead(n6, ["n1", "n2"], two);
    const wide = new ReplicaHarness(Replica, { ...plain, r: 3 }, "n6");
    for (const [i, it] of found.entries()) if (it) wide.peers.get(`n${i + 1}`)?.set("x", it);
    checkRead(wide, ["n1", "n2", "n3"], found);
  }
});

test("a write's version is newer than what R replicas have (invariant 5)", () => {
  for (const counter of [0, 41, 1e15]) {
    for (const node of ["n1", "n3"]) {
      const n1 = new ReplicaHarness(Replica, plain);
      const there = row("x", counter, node, "before");
      if (counter > 0) n1.peers.get("n2")?.set("x", there);
      const id = n1.ask("put", "x", "a");
      n1.run(["n2"], soon);
      const reply = n1.written(id);
      const found = counter > 0 ? rowText(there) : "no row";
      assertThat(
        reply?.outcome === "ok" && reply.version !== null,
        `n1 and n2 answer: put x = a should be ok, but n1 gave ${replyText(reply)}`,
      );
      const isRight = reply.version.counter > counter && reply.version.node === "n1";
      assertThat(
        isRight,
        `n2 answered ${found} to the Fetch of put x = a, which n1 coordinates. Its version: expected n1's with a counter above ${counter}, got ${versionText(reply.version)} (invariant 5)`,
      );
      const store = n1.sent("Store", "n2").at(-1)?.message;
      assertThat(
        isEqual(store?.version, reply.version),
        `n1 answered ${replyText(reply)}, and the Store that it sent to n2 has version ${versionText(store?.version)}`,
      );
    }
  }
});

function fetchReply({ op, key }: { readonly op: string; readonly key: string }) {
  return { type: "FetchReply", op, key, row: null } as const;
}

/** Two replicas answer the Fetch of the open put; the second answer goes through `last`. */
function afterQuorum<T>(
  n6: ReplicaHarness,
  last: (n6: ReplicaHarness, from: NodeId, message: ReturnType<typeof fetchReply>) => T,
): T {
  if (n6.sent("Fetch").length < 2) n6.advance(plain.retryMs);
  const [first, second] = n6.sent("Fetch");
  assertThat(
    first !== undefined && second !== undefined,
    `n6 coordinates put x = a, with R = 2: it should send Fetch to two replicas or more within ${plain.retryMs} ms, and it sent ${n6.sent("Fetch").length}`,
  );
  n6.receive(first.to, fetchReply(first.message));
  return last(n6, second.to, fetchReply(second.message));
}

function checkFresh(
  n6: ReplicaHarness,
  before: readonly { counter: number; node: NodeId }[],
  what: string,
): void {
  const id = n6.ask("put", "x", "b");
  n6.run(["n2", "n3"], soon);
  const version = n6.written(id)?.version;
  assertThat(
    version !== undefined && version !== null,
    `After a restart, put x = b should be ok: ${replyText(n6.written(id))}`,
  );
  const twice = before.find((it) => isEqual(it, version));
  assertThat(
    !twice,
    `n6 had sent Store x = a with version ${versionText(twice)}; ${what}; after its restart it gave put x = b the version ${versionText(version)} again: a version is of one write (invariant 5)`,
  );
}

test("no two writes get the same version (invariant 5)", () => {
  const n1 = new ReplicaHarness(Replica, plain);
  const ids = ["a", "b"].map((value) => n1.ask("put", "x", value));
  n1.run(["n2"], soon);
  const [a, b] = ids.map((id) => n1.written(id)?.version);
  const both = "Put x = a and put x = b were open at n1 at the same time";
  assertThat(
    a !== undefined && b !== undefined && a !== null && b !== null,
    `${both}, and n1 and n2 answer: both should be ok, but n1 gave ${ids.map((id) => replyText(n1.written(id))).join(" and ")}`,
  );
  assertThat(
    !isEqual(a, b),
    `${both}. They got the versions ${versionText(a)} and ${versionText(b)}, and a version is of one write (invariant 5)`,
  );
  // n6 keeps no rows, so what it knows after a crash is what it has written down.
  const probe = new ReplicaHarness(Replica, plain, "n6");
  probe.ask("put", "x", "a");
  for (const crash of afterQuorum(probe, (n6, from, message) => n6.listCrashPoints(from, message))) {
    const n6 = new ReplicaHarness(Replica, plain, "n6");
    n6.ask("put", "x", "a");
    const sent = afterQuorum(
      n6,
      (harness, from, message) => harness.receiveCrashAndRestart(from, message, crash).before,
    );
    const before = sent.flatMap(({ message }) => (message.type === "Store" ? [message.version] : []));
    checkFresh(n6, before, crash.text);
  }
  const n6 = new ReplicaHarness(Replica, plain, "n6");
  n6.ask("put", "x", "a");
  afterQuorum(n6, (harness, from, message) => harness.receive(from, message));
  n6.advance(soon);
  n6.crashAndRestart();
  checkFresh(
    n6,
    n6.sent("Store").map((it) => it.message.version),
    "n6 crashed",
  );
});

const hourMs = 3_600_000;

test("an operation is answered after timeoutMs at the latest (invariant 8)", () => {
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
});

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

test("a silent replica is asked again, and the write stays the same (invariants 5 and 8)", () => {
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
});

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

test("a write that reached fewer than W replicas is unknown (invariant 7)", () => {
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
});

test("a write that reached fewer than W replicas isn't undone (invariant 7)", () => {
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
});

test("a write that was reported as failed never happens (invariant 7)", () => {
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
});

/** A put to five replicas. All answer its Fetch, and `confirming` answer its Store. */
function put(Replica: Class, confirming: readonly string[]): { n1: ReplicaHarness; id: number } {
  const n1 = new ReplicaHarness(Replica, five);
  const id = n1.ask("put", "x", "a");
  for (let ms = 0; ms <= timeoutMs; ms += retryMs / 2) {
    n1.answer(confirming, 1, five.replicas);
    n1.advance(retryMs / 2);
  }
  return { n1, id };
}

// The time counts from the request, and not from the second round; and when it is over, it is over.
test("after timeoutMs, the coordinator sends nothing more for an operation (invariant 8)", () => {
  const n1 = new ReplicaHarness(Replica, five);
  const id = n1.ask("put", "x", "a");
  n1.run([], timeoutMs - 2 * retryMs);
  for (let ms = 0; ms <= 2 * retryMs; ms += 10) {
    n1.answer([], 1, five.replicas);
    n1.advance(10);
  }
  isAnsweredOnce(
    n1,
    id,
    `All replicas answered the Fetch of put x = a ${2 * retryMs} ms before its timeoutMs was over, but none answered its Store. The time is over`,
  );
  isOver(put(Replica, ["n2"]).n1, "Of five replicas, n1 and n2 confirmed put x = a");
  const get = new ReplicaHarness(Replica, five);
  get.ask("get", "x");
  get.run(["n2"], timeoutMs + 1);
  isOver(get, "Of five replicas, n1 and n2 answered get x");
});

const others = ["n2", "n3", "n4", "n5"];

test("a request is answered exactly once, whatever arrives later (invariant 8)", () => {
  const done = put(Replica, others);
  isAnsweredOnce(done.n1, done.id, "Five replicas, one after the other, confirmed put x = a, and W is 3");

  const missed = put(Replica, ["n2"]);
  for (const { to, message } of missed.n1.sent("Store"))
    missed.n1.receive(to, missed.n1.replyOf(to, message) as Message);
  missed.n1.advance(timeoutMs);
  isAnsweredOnce(
    missed.n1,
    missed.id,
    "When timeoutMs was over for put x = a, two of five had confirmed it. Then the others did",
  );

  for (const nodes of [["n2", "n3"], ["n2"]]) {
    const n1 = new ReplicaHarness(Replica, five);
    n1.peers.get("n5")?.set("x", row("x", 7, "n5", "new"));
    const id = n1.ask("get", "x");
    if (nodes.length === 1) n1.run(nodes, timeoutMs + 1);
    else n1.answer(nodes);
    const asked = n1.sent("Fetch").filter(({ to }) => !nodes.includes(to));
    for (const { to, message } of asked) n1.receive(to, n1.replyOf(to, message) as Message);
    n1.run(others, 2 * timeoutMs);
    const what = nodes.length === 1 ? "When timeoutMs was over for get x, n1 and n2" : "n1, n2 and n3";
    isAnsweredOnce(n1, id, `${what} had answered, and R is 3. Then n4 and n5 answered, who has new (7, n5)`);
  }
});

test("an answer to an older Fetch doesn't count (invariant 4)", () => {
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
});

test("a write counts only confirmations of its own version (invariants 1 and 3)", () => {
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
});

// An answer may come when its question is long forgotten, and the node has crashed many times.
test("no two questions have the same op (invariant 4)", () => {
  const n6 = new ReplicaHarness(Replica, plain, "n6");
  const lives = 60;
  for (let life = 1; life <= lives; life++) {
    // Each question is for a key of its own.
    for (let i = 1; i <= (life === 1 ? 300 : 12); i++) n6.ask("get", `${life}/${i}`);
    n6.crashAndRestart();
  }
  const named = new Map<string, string>();
  for (const { message } of n6.sent("Fetch")) {
    const other = named.get(message.op) ?? message.key;
    const [one, two] = [other, message.key].map((key) => key.split("/"));
    assertThat(
      other === message.key,
      `In its life number ${one?.[0]}, n6 asked question ${one?.[1]} with op = ${message.op}, and in life number ${two?.[0]} question ${two?.[1]} with the same: a late answer to the one would be taken for an answer to the other (invariant 4)`,
    );
    named.set(message.op, message.key);
  }
});

const nameOf = (key: string) => (key === "" ? '""' : key);

// Puts of many keys are open at the same time, and then gets of them.
test("operations that are open at the same time are kept apart", () => {
  const n1 = new ReplicaHarness(Replica, plain);
  const wanted = keys.map((key, i) => ({ key, value: values[i] as string }));
  const puts = wanted.map(({ key, value }) => n1.ask("put", key, value));
  n1.run(["n2"], 3 * retryMs);
  for (const [i, { key, value }] of wanted.entries()) {
    const reply = n1.written(puts[i] as number);
    const what = `Puts of ${keys.map(nameOf).join(", ")} were open at n1 at the same time, and n1 and n2 answer`;
    assertThat(
      reply?.outcome === "ok",
      `${what}: put ${nameOf(key)} = ${textOf(value)} should be ok, but n1 gave ${replyText(reply)}`,
    );
    const theirs = n1.peers.get("n2")?.get(key);
    assertThat(
      theirs?.value === value,
      `${what}. After put ${nameOf(key)} = ${textOf(value)}, n2 was sent ${rowText(theirs)}: any text is a key, and any text is a value`,
    );
  }
  const gets = [...wanted, ...wanted].map((it) => ({ ...it, id: n1.ask("get", it.key) }));
  n1.run(["n2"], 3 * retryMs);
  for (const { key, value, id } of gets) {
    const reply = n1.read(id);
    assertThat(
      reply?.value === value,
      `Two gets of each of ${keys.map(nameOf).join(", ")} were open at n1 at the same time. get ${nameOf(key)} should give ${textOf(value)}, but n1 gave ${replyText(reply)}`,
    );
  }
});

// Two puts of one key have their versions, and the network loses every Store for a while.
test("if two writes of one key are open at the same time, each stores its own row (invariants 3 and 5)", () => {
  const n1 = new ReplicaHarness(Replica, plain);
  const puts = ["a", "b"].map((value) => ({ value, id: n1.ask("put", "x", value) }));
  for (let ms = 0; ms < 2 * retryMs; ms += 10) {
    n1.answer([], 1, ["n2", "n3"]);
    n1.advance(10);
  }
  const both = "Put x = a and put x = b were open at n1 at the same time, and the network lost their Stores";
  for (const { value, id } of puts) {
    assertThat(
      n1.written(id) === undefined,
      `${both}. Only n1 can have x = ${value}, but n1 gave ${replyText(n1.written(id))} (invariant 3)`,
    );
  }
  n1.run(["n2", "n3"], 2 * retryMs);
  for (const { value, id } of puts) {
    const sent = n1.sent("Store", "n2").map(({ message }) => rowText(message));
    assertThat(
      n1.written(id)?.outcome === "ok",
      `${both} for ${2 * retryMs} ms. Then all replicas could be reached for as long, and n2 was sent ${[...new Set(sent)].join(" and ")}: put x = ${value} should be ok, but n1 gave ${replyText(n1.written(id))} (invariant 8)`,
    );
  }
});

// n1 is cut off, and its application goes on asking.
test("an operation doesn't wait for others (invariant 8)", () => {
  const n1 = new ReplicaHarness(Replica, plain);
  const ids = Array.from({ length: 100 }, (_, i) => n1.ask(i % 2 === 0 ? "get" : "put", `user:${i}`, "a"));
  n1.run([], timeoutMs + 1);
  for (const [i, id] of ids.entries()) {
    isAnsweredOnce(
      n1,
      id,
      `n1 is cut off, and ${ids.length} operations were asked for at once. timeoutMs, ${timeoutMs}, is over for the ${i + 1}th of them`,
    );
  }
});

test("without faults, every operation succeeds", () => {
  runScenario(scenarios.calm, work, { minCompleted: 16 });
});

test("an acknowledged write survives the loss of any W - 1 disks (invariant 3)", () => {
  for (const story of lossStories) runScenario(story, work, { minCompleted: 4 });
});

test("reads see every acknowledged write, whatever goes wrong (invariants 1 to 8)", async () => {
  await fuzz(scenarios.quorum, work, { minCompleted: 13 });
});
