import { test } from "vitest";
import type { Exercise, Message, ReplicaConfig, Row } from "#protocol/04-quorum-store";
import * as work from "#work/04-quorum-store";
import { assertEqual, assertThat, fuzz, runScenario } from "../../testkit/index.ts";
import { scenarios } from "./scenarios.ts";
import { isAnsweredOnce, isOver } from "./unit/answered-once.ts";
import {
  isBelow,
  isEqual,
  keys,
  plain,
  ReplicaHarness,
  replyText,
  row,
  rowText,
  versionText,
} from "./unit/replica-harness.ts";

const exercise: Exercise = work;

const { Replica } = exercise;

const strict = { ...plain, spares: ["n4", "n5"] };

const sloppy = { ...strict, sloppy: true };

const { handOffMs, timeoutMs, retryMs } = plain;

const [first, second, tie] = [row("x", 4, "n1", "a"), row("x", 6, "n2", "b"), row("x", 4, "n3", "c")];

test("each silent replica gets a spare of its own, as long as there are spares", () => {
  const three = ["n1", "n2", "n3"];
  for (const [answered, spares, all = three] of [
    [[], ["n4", "n5"]],
    [["n1"], ["n4", "n5"]],
    [
      ["n1", "n2"],
      ["n4", "n5"],
    ],
    [
      ["n1", "n2", "n3"],
      ["n4", "n5"],
    ],
    [
      ["n2", "n4"],
      ["n4", "n5", "n6"],
    ],
    [[], []],
    [["n11"], ["n4", "n5"], ["n1", "n11", "n2"]],
    [
      ["n1", "n2"],
      ["n", "n4"],
      ["n1", "n11", "n2"],
    ],
  ] as readonly (readonly [string[], string[], string[]?])[]) {
    const got = exercise.fallbacks(all, answered, spares);
    const silent = all.filter((node) => !answered.includes(node));
    const what = `${answered.join(", ") || "None"} of ${all.join(", ")} answered, and the spares are ${spares.join(", ") || "none"}`;
    const homes = [...new Set(got.map(({ home }) => home))];
    const stand = [...new Set(got.map(({ spare }) => spare))];
    assertThat(
      homes.every((home) => silent.includes(home)) && stand.every((spare) => spares.includes(spare)),
      `${what}: spares stand in for replicas that are silent, and fallbacks gives ${JSON.stringify(got)}`,
    );
    const count = Math.min(silent.length, spares.length);
    assertEqual(
      [got.length, homes.length, stand.length],
      [count, count, count],
      `${what}: how many pairs there are, how many replicas in them and how many spares`,
    );
  }
});

/** n4, a spare. */
function spare(...hints: readonly { readonly home: string; readonly row: Row }[]): ReplicaHarness {
  const n4 = new ReplicaHarness(Replica, strict, "n4");
  for (const { home, row: it } of hints) n4.receive("n1", { type: "Hint", ...it, home });
  return n4;
}

/** What n4 sends to a node within two tries. */
function handedTo(n4: ReplicaHarness, home: string): readonly Row[] {
  const before = n4.sent("Store", home).length;
  n4.advance(2 * handOffMs);
  return n4
    .sent("Store", home)
    .slice(before)
    .map(({ message: { key, version, value } }) => ({ key, version, value }));
}

test("a hint reaches its home with its version (invariant 5)", () => {
  const n4 = spare({ home: "n3", row: first });
  const reply = n4.sent("HintReply", "n1")[0]?.message;
  assertThat(
    reply?.home === "n3" && isEqual(reply.version, first.version),
    `n1 sent n4 a hint of ${rowText(first)} for n3, and HintReply for it should come back at once`,
  );
  const rows = handedTo(n4, "n3");
  assertThat(
    rows.length > 0,
    `n4 has a hint for n3, and sent it no Store within ${2 * handOffMs} ms, where handOffMs is ${handOffMs} (invariant 11)`,
  );
  const strange = rows.find((it) => !isEqual(it.version, first.version) || it.value !== first.value);
  assertThat(
    !strange,
    `The hint for n3 is ${rowText(first)}, and n4 sent it Store with ${rowText(strange)} (invariant 5)`,
  );
});

test("a hint is kept until its home has confirmed it (invariant 11)", () => {
  const n4 = spare({ home: "n3", row: first });
  for (let i = 0; i < 4; i++) {
    assertThat(
      handedTo(n4, "n3").length > 0,
      `n4 has a hint for n3, who has confirmed nothing for ${2 * i * handOffMs} ms, and now n4 tries no more: n3 may come back tomorrow (invariant 11)`,
    );
  }
  n4.crashAndRestart();
  assertThat(
    handedTo(n4, "n3").length > 0,
    "n4 had a hint for n3, crashed and started again, and sends n3 no Store any more (invariant 11)",
  );
  for (const confirmed of [first, second]) {
    const it = spare({ home: "n3", row: first });
    it.receive("n3", { type: "StoreReply", key: "x", version: confirmed.version });
    it.advance(handOffMs + 1);
    const late = handedTo(it, "n3");
    assertThat(
      late.length === 0,
      `The hint for n3 is ${rowText(first)}. n3 has confirmed x ${versionText(confirmed.version)}, and n4 goes on sending it ${late.map(rowText).join(", ")}`,
    );
  }
});

type Class = Exercise["Replica"];

const [hintsFirst, hintsSecond] = [row("x", 4, "n1", "a"), row("x", 6, "n2", "b")];

const hintOf = (it: Row, home: string): Message => ({ type: "Hint", ...it, home });

/** Hints come oftener than handOffMs, of other keys. */
function handsOver(Replica: Class, config: ReplicaConfig): void {
  const n4 = new ReplicaHarness(Replica, config, "n4");
  n4.receive("n1", hintOf(hintsFirst, "n3"));
  for (let i = 0; i < 12; i++) {
    n4.advance(handOffMs / 4);
    n4.receive("n1", hintOf({ ...hintsFirst, key: `y${i}` }, "n3"));
  }
  const stores = n4.sent("Store", "n3").filter(({ message }) => message.key === "x");
  assertThat(
    stores.length > 0,
    `n4 has had a hint of x for n3 for ${3 * handOffMs} ms, and handOffMs is ${handOffMs}. Every ${handOffMs / 4} ms it got a hint of another key, and it sent n3 no Store of x (invariant 11)`,
  );
}

/** n2 is down for good, and many hints wait for it. n3 comes and goes. */
function handsOverAgain(Replica: Class, config: ReplicaConfig): void {
  const n4 = new ReplicaHarness(Replica, config, "n4");
  for (let i = 0; i < 150; i++) n4.receive("n1", hintOf({ ...hintsFirst, key: `y${i}` }, "n2"));
  for (const it of [hintsFirst, hintsSecond]) {
    n4.receive("n1", hintOf(it, "n3"));
    const before = n4.sent("Store", "n3").length;
    n4.advance(2 * handOffMs);
    assertThat(
      n4.sent("Store", "n3").length > before,
      `n4 has 150 hints for n2, which is down, and got one of ${rowText(it)} for n3. Within ${2 * handOffMs} ms it sent n3 no Store (invariant 11)`,
    );
    n4.receive("n3", { type: "StoreReply", key: "x", version: it.version });
  }
  const alone = new ReplicaHarness(Replica, config, "n4");
  for (const it of [hintsFirst, hintsSecond]) {
    const before = alone.sent("Store", "n3").length;
    alone.receive("n1", hintOf(it, "n3"));
    alone.advance(2 * handOffMs);
    assertThat(
      alone.sent("Store", "n3").length > before,
      `${it === hintsFirst ? "n4 got its first hint" : "n3 had confirmed n4's only hint, and later n4 got another one"}, ${rowText(it)} for n3. Within ${2 * handOffMs} ms it sent n3 no Store (invariant 11)`,
    );
    alone.receive("n3", { type: "StoreReply", key: "x", version: it.version });
    alone.advance(5 * handOffMs);
  }
}

test("a hint is handed over, however many others arrive (invariant 11)", () => {
  handsOver(Replica, strict);
  handsOverAgain(Replica, strict);
});

test("only the home's own confirmation ends a hint (invariant 11)", () => {
  for (const [from, key, version] of [
    ["n1", "x", second.version],
    ["n11", "y", second.version],
    ["n11", "x", first.version],
    ["n11", "x", row("x", 6, "n1", "c").version],
  ] as const) {
    const n4 = spare({ home: "n11", row: second });
    n4.receive(from, { type: "StoreReply", key, version });
    assertThat(
      handedTo(n4, "n11").length > 0,
      `n4 has a hint of ${rowText(second)} for n11. ${from} confirmed ${key} ${versionText(version)}, and n4 took that for n11's confirmation of x ${versionText(second.version)} (invariant 11)`,
    );
  }
});

/** The sender of a Hint gets a reply, whatever is kept. Otherwise it would send the Hint forever. */
function everyHintIsConfirmed(Replica: Class, config: ReplicaConfig): void {
  for (const [had, it] of [
    [hintsFirst, hintsFirst],
    [hintsSecond, hintsFirst],
  ] as const) {
    const n4 = new ReplicaHarness(Replica, config, "n4");
    n4.receive("n1", hintOf(had, "n3"));
    n4.receive("n2", hintOf(it, "n3"));
    const reply = n4.sent("HintReply", "n2")[0]?.message;
    assertThat(
      isEqual(reply?.version, it.version),
      `n4 had a hint of ${rowText(had)} for n3. Then n2 sent it a hint of ${rowText(it)} for n3, and should get HintReply with ${versionText(it.version)}; it got ${reply ? `one with ${versionText(reply.version)}` : "none"} (invariant 11)`,
    );
  }
}

test("of two hints for the same home and key, the newer is kept (invariants 6 and 11)", () => {
  for (const rows of [
    [first, second],
    [second, first],
    [first, tie],
    [tie, first],
  ]) {
    const n4 = spare(...rows.map((it) => ({ home: "n3", row: it })));
    const last = handedTo(n4, "n3").at(-1);
    const best = rows.reduce((a, b) => (isBelow(a.version, b.version) ? b : a));
    assertThat(
      isEqual(last?.version, best.version),
      `Hints for n3 came to n4 with ${rows.map(rowText).join(", then ")}, and the last that it sends n3 is ${rowText(last)} (invariants 6 and 11)`,
    );
  }
  everyHintIsConfirmed(Replica, strict);
  const both = spare({ home: "n2", row: first }, { home: "n3", row: first });
  const [two, three] = [both, both].map((n4, i) => handedTo(n4, ["n2", "n3"][i] as string).length);
  assertThat(
    two !== 0 && three !== 0,
    `n4 has a hint for n2 and one for n3, of the same row. In 4 × ${handOffMs} ms it sent n2 ${two} Stores and n3 ${three} (invariant 11)`,
  );
});

test("what a spare has confirmed survives a crash at any moment (invariants 2 and 11)", () => {
  const hint = { type: "Hint", ...first, home: "n3" } as const;
  const probe = spare();
  for (const crash of probe.listCrashPoints("n1", hint)) {
    const n4 = spare();
    const sent = n4.receiveCrashAndRestart("n1", hint, crash).before;
    if (!sent.some(({ message }) => message.type === "HintReply")) continue;
    const rows = [...n4.sent("Store", "n3").map((it) => it.message), ...handedTo(n4, "n3")];
    assertThat(
      rows.length > 0,
      `n4 confirmed a hint for n3; ${crash.text}; after its restart it has nothing for n3 (invariants 2 and 11)`,
    );
  }
});

/** n3 is silent, also when the put is acknowledged, and the first hints of it are lost. */
function goesOnTrying(Replica: Class, config: ReplicaConfig): void {
  const n1 = new ReplicaHarness(Replica, config);
  const id = n1.ask("put", "x", "a");
  n1.run(["n2"], 3 * retryMs);
  assertThat(
    n1.written(id)?.outcome === "ok",
    `n1 and n2 have put x = a, but n1 gave ${replyText(n1.written(id))}`,
  );
  for (const type of ["Store", "Hint"] as const) {
    const before = n1.sent(type).filter(({ message }) => type === "Hint" || message.value === "a").length;
    n1.run(["n2"], 2 * retryMs + 1);
    assertThat(
      n1.sent(type).length > before,
      `Put x = a is acknowledged, and neither n3 nor a spare has confirmed it. Within ${2 * retryMs} ms n1 sent no ${type} again: what was sent may be lost (invariant 11)`,
    );
  }
}

test("a replica that is silent for retryMs costs a hint, and one that answers costs none", () => {
  const n1 = new ReplicaHarness(Replica, strict);
  const id = n1.ask("put", "x", "a");
  n1.run(["n2", "n4", "n5"], 3 * retryMs);
  const version = n1.written(id)?.version;
  const hints = n1.sent("Hint");
  assertThat(
    hints.some(({ message }) => message.home === "n3"),
    `n1 and n2 have put x = a, and n3 has been silent for ${3 * retryMs} ms, or would have been asked by now: a spare should be sent a hint for it`,
  );
  const strange = hints.find(
    ({ message }) => message.home !== "n3" || message.value !== "a" || !isEqual(message.version, version),
  );
  assertThat(
    !strange,
    `Only n3 was silent for put x = a ${versionText(version)}, and n1 sent ${strange?.to} a hint of ${rowText(strange?.message)} for ${strange?.message.home} (invariant 5)`,
  );
  goesOnTrying(Replica, strict);
  const calm = new ReplicaHarness(Replica, strict);
  calm.ask("put", "x", "a");
  calm.run(["n2", "n3"], 3 * retryMs);
  assertThat(
    calm.sent("Hint").length === 0,
    `Every replica answered at once, and n1 sent ${calm.sent("Hint").length} hints`,
  );
});

/** In strict quorums a spare has nothing to say. In sloppy ones it may answer a read, and a repair is still for replicas. */
function sparesKeepHintsOnly(Replica: Class, strict: ReplicaConfig): void {
  for (const sloppy of [false, true]) {
    const n1 = new ReplicaHarness(Replica, { ...strict, sloppy, readRepair: true });
    n1.store(hintsFirst);
    n1.ask("get", "x");
    n1.run(["n4"], timeoutMs);
    const sent = [...n1.sent(sloppy ? "Store" : "Fetch", "n4"), ...n1.sent(sloppy ? "Store" : "Fetch", "n5")];
    assertThat(
      sent.length === 0,
      sloppy
        ? `sloppy and readRepair are true. n2 and n3 were silent, and n4, a spare, answered get x that it has no row. n1 sent it Store with ${rowText(hintsFirst)}: a read repairs replicas, and a spare keeps nothing but hints`
        : "sloppy is false, and n2 and n3 were silent. get x sent Fetch to a spare, whose answer does not count",
    );
  }
}

test("in a strict quorum, a hint doesn't count (invariants 1 and 4)", () => {
  const n1 = new ReplicaHarness(Replica, strict);
  const id = n1.ask("put", "x", "a");
  for (let ms = 0; ms <= 2 * timeoutMs; ms += 25) {
    n1.answer(["n4", "n5"], 1, ["n2", "n3", "n4", "n5"]);
    n1.advance(25);
  }
  const reply = n1.written(id);
  assertThat(
    reply?.outcome === "info",
    `sloppy is false. Of the replicas only n1 has put x = a, and n4 and n5 have hints: its outcome should be info, since a read of n2 and n3 would not see it, but n1 gave ${replyText(reply)} (invariants 1 and 4)`,
  );
  sparesKeepHintsOnly(Replica, strict);
});

test("in a sloppy quorum, W different nodes are enough, and fewer are not (invariants 1 and 3)", () => {
  for (const [w, up, outcome] of [
    [2, ["n4"], "ok"],
    [2, ["n5"], "ok"],
    [3, ["n4", "n5"], "ok"],
    [3, ["n4"], "info"],
    [2, [], "fail"],
  ] as const) {
    const n1 = new ReplicaHarness(Replica, { ...sloppy, w });
    const id = n1.ask("put", "x", "a");
    for (let ms = 0; ms <= 2 * timeoutMs; ms += 25) {
      n1.answer(up, 2);
      n1.advance(25);
    }
    const got = n1.written(id);
    const isRight = got?.outcome === outcome || (outcome === "fail" && got?.outcome === "info");
    assertThat(
      isRight,
      `sloppy is true, W = ${w}. n2 and n3 are silent, ${["n1 itself", ...up].join(" and ")} answer, each twice: the outcome of put x = a should be ${outcome}, but n1 gave ${replyText(got)} (invariants 1 and 3)`,
    );
  }
});

// n6 coordinates, n4 is the only spare, and W is 3. First n4 stands in for n1, and when n1 is back for another one.
test("in a sloppy quorum, a spare counts once, even with hints for two replicas (invariants 1 and 3)", () => {
  const n6 = new ReplicaHarness(Replica, { ...sloppy, w: 3, r: 1, spares: ["n4"] }, "n6");
  const id = n6.ask("put", "x", "a");
  for (let ms = 0; ms <= timeoutMs; ms += 25) {
    n6.answer(ms < 4 * retryMs ? ["n4"] : ["n1", "n4"], 1, sloppy.replicas);
    n6.advance(25);
  }
  const homes = [...new Set(n6.sent("Hint", "n4").map(({ message }) => message.home))];
  assertThat(
    homes.length > 1,
    `n1, n2 and n3 were silent, n4 is the only spare, and it was sent a hint for ${homes.join(" and ") || "none of them"}. Then n1 confirmed put x = a: n4 should get a hint for another one, whatever it has confirmed before (invariant 11)`,
  );
  assertThat(
    n6.written(id)?.outcome === "info",
    `sloppy is true, W = 3. n1 has put x = a, and n4 has hints for ${homes.join(" and ")}, which is two nodes and two disks: its outcome should be info, but n6 gave ${replyText(n6.written(id))} (invariants 1 and 3)`,
  );
});

test("in a sloppy quorum, a spare is asked when a replica is silent, and not before", () => {
  const n1 = new ReplicaHarness(Replica, sloppy);
  n1.ask("get", "x");
  n1.run(["n2", "n3"], retryMs - 1);
  const early = n1.sent("Fetch").find(({ to }) => sloppy.spares.includes(to));
  assertThat(
    early === undefined,
    `sloppy is true, and every replica answers at once. get x asked ${early?.to}, a spare, too: two spares could answer it, and no replica (invariant 1)`,
  );
  const busy = new ReplicaHarness(Replica, sloppy);
  for (const key of ["y", "x"]) {
    busy.ask("get", key);
    busy.run([], retryMs - 10);
  }
  const hasty = busy
    .sent("Fetch")
    .find(({ to, message }) => sloppy.spares.includes(to) && message.key === "x");
  assertThat(
    hasty === undefined,
    `sloppy is true, and n2 and n3 are silent. get x began ${retryMs - 10} ms after get y. When it was ${retryMs - 10} ms old, it had asked ${hasty?.to}, a spare: a replica has retryMs, ${retryMs}, to answer each of them`,
  );
  const silent = new ReplicaHarness(Replica, sloppy);
  const id = silent.ask("get", "x");
  silent.run(["n4", "n5"], 4 * retryMs);
  assertThat(
    silent.read(id)?.outcome === "ok",
    `sloppy is true, R = 2. n2 and n3 are silent, n1 itself and the spares answer: get x should be ok within ${4 * retryMs} ms, but n1 gave ${replyText(silent.read(id))} (invariant 8)`,
  );
});

// Two puts of one key are open where n2 and n3 are silent: each needs a hint of its own row.
test("if two writes of one key are open at the same time, each sends its own hints (invariant 5)", () => {
  const n1 = new ReplicaHarness(Replica, sloppy);
  const puts = ["a", "b"].map((value) => ({ value, id: n1.ask("put", "x", value) }));
  n1.run(["n4"], timeoutMs - 1);
  for (const { value, id } of puts) {
    const hints = new Set(n1.sent("Hint", "n4").map(({ message }) => rowText(message)));
    assertThat(
      n1.written(id)?.outcome === "ok",
      `sloppy is true, W = 2. Put x = a and put x = b were open at n1 at the same time, and only n4, a spare, answers. It was sent hints of ${[...hints].join(" and ") || "nothing"}: put x = ${value} should be ok, but n1 gave ${replyText(n1.written(id))} (invariant 5)`,
    );
  }
});

// n1 is a replica and a spare: it has a row of its own, and hints. Those of other keys do not matter.
test("in a sloppy quorum, a spare answers a Fetch with its newest hint", () => {
  const others = keys.filter((key) => key !== "x").map((key) => row(key, 9, "n1", `of ${key}`));
  for (const [mine, ...hints] of [
    [null, hintsFirst, hintsSecond],
    [null, hintsSecond, hintsFirst],
    [row("x", 5, "n3", "row"), hintsFirst, ...others],
    [row("x", 5, "n3", "row"), hintsFirst, hintsSecond],
    [row("x", 8, "n3", "row"), hintsSecond, hintsFirst],
    [null, ...others],
  ] as readonly [Row | null, ...Row[]][]) {
    const n1 = new ReplicaHarness(Replica, { ...sloppy, spares: ["n1", "n4"] });
    if (mine) n1.store(mine);
    for (const [i, it] of hints.entries()) n1.receive("n2", hintOf(it, i === 0 ? "n2" : "n3"));
    const rows = [mine, ...hints.filter(({ key }) => key === "x")].filter((it) => it !== null);
    const best = rows.reduce<Row | null>(
      (a, b) => (a && a.version.counter > b.version.counter ? a : b),
      null,
    );
    const got = n1.fetch("x");
    assertThat(
      isEqual(got?.version, best?.version) && got?.value === best?.value,
      `n1 has ${rowText(mine)} of x, and hints of ${hints.map((it) => `${it.key} = ${rowText(it)}`).join(" and ")}: it should answer Fetch for x with ${rowText(best)}, and it answers ${rowText(got)}`,
    );
  }
});

test("after timeoutMs, a Put sends nothing more (invariant 8)", () => {
  const n1 = new ReplicaHarness(Replica, strict);
  const id = n1.ask("put", "x", "a");
  n1.run(["n2", "n4"], timeoutMs + 1);
  const what = "n1 and n2 confirmed put x = a, n4 has a hint of it, and n3 was silent";
  isAnsweredOnce(n1, id, what);
  isOver(n1, what);
});

test("a write succeeds while two of three replicas are offline, and they get it when they are back (invariant 11)", () => {
  runScenario(scenarios.away, exercise, { minCompleted: 4 });
});

test("hints don't bring a deleted value back (invariant 10)", () => {
  runScenario(scenarios.hintedComeback, exercise, { minCompleted: 5 });
  runScenario(scenarios.oldHint, exercise, { minCompleted: 3 });
});

test("hints reach their homes, whatever goes wrong (invariants 3, 5 and 11)", async () => {
  await fuzz(scenarios.sloppy, exercise, { minCompleted: 9 });
});
