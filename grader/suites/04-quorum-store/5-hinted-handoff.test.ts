import { test } from "vitest";
import type { Exercise, Row } from "#protocol/04-quorum-store";
import * as work from "#work/04-quorum-store";
import { assertEqual, assertThat, fuzz, runScenario } from "../../testkit/index.ts";
import { scenarios } from "./scenarios.ts";
import {
  answersWithTheNewest,
  asksSparesLate,
  eachItsOwnHint,
  everyHintIsConfirmed,
  goesOnTrying,
  handsOver,
  handsOverAgain,
  sparesKeepHintsOnly,
  standsForOne,
} from "./unit/5-hints.ts";
import { isAnsweredOnce, isOver } from "./unit/answered-once.ts";
import {
  isBelow,
  isEqual,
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

test("in a sloppy quorum, a spare counts once, even with hints for two replicas (invariants 1 and 3)", () =>
  standsForOne(Replica, sloppy));

test("in a sloppy quorum, a spare is asked when a replica is silent, and not before", () =>
  asksSparesLate(Replica, sloppy));

test("if two writes of one key are open at the same time, each sends its own hints (invariant 5)", () =>
  eachItsOwnHint(Replica, sloppy));

test("in a sloppy quorum, a spare answers a Fetch with its newest hint", () =>
  answersWithTheNewest(Replica, sloppy));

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
