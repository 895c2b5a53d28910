import { test } from "vitest";
import type { Exercise, Row } from "#protocol/04-quorum-store";
import * as work from "#work/04-quorum-store";
import { assertThat, crashPoints, fuzz, runScenario } from "../../testkit/index.ts";
import { scenarios } from "./scenarios.ts";
import {
  countsNodesByName,
  eachDeleteGoesOn,
  eachGraceItsOwn,
  eachTombstoneAlone,
  noGraceIsShort,
} from "./unit/4-collect.ts";
import { isAnsweredOnce, isOver } from "./unit/answered-once.ts";
import {
  five,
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

const graceMs = 6_000;

const config = { ...plain, graceMs };

const soon = 3 * plain.retryMs;

const value = row("x", 4, "n2", "a");

const tombstone = row("x", 5, "n2", null);

/** n1, which has these rows of x, in this order. */
function n1With(...rows: readonly Row[]): ReplicaHarness {
  const n1 = new ReplicaHarness(Replica, config);
  for (const it of rows) n1.store(it);
  return n1;
}

function collect(n1: ReplicaHarness, { key, version }: Row): void {
  n1.receive("n2", { type: "Collect", key, version });
}

test("a delete writes a tombstone with a version of its own (invariants 3 and 5)", () => {
  const n1 = n1With(value);
  n1.peers.get("n2")?.set("x", value);
  const id = n1.ask("delete", "x");
  n1.run(["n2"], soon);
  const [reply, theirs, mine] = [n1.written(id), n1.peers.get("n2")?.get("x"), n1.fetch("x")];
  assertThat(
    reply?.outcome === "ok",
    `n1 and n2 answer: delete x should be ok, but n1 gave ${replyText(reply)}`,
  );
  for (const [node, it] of [
    ["n1", mine],
    ["n2", theirs],
  ] as const) {
    assertThat(
      it?.value === null && isEqual(it.version, reply.version) && isBelow(value.version, it.version),
      `x had version ${versionText(value.version)}. Delete x was acknowledged with version ${versionText(reply.version)}, and ${node} has ${rowText(it)}: it should have a tombstone of that version, newer than the value (invariants 3 and 5)`,
    );
  }
});

test("a key that never existed can be deleted", () => {
  const n1 = n1With();
  const id = n1.ask("delete", "x");
  n1.run(["n2"], soon);
  assertThat(
    n1.written(id)?.outcome === "ok" && n1.fetch("x")?.value === null,
    `n1 and n2 have no row of x, and answer: delete x should be ok and leave a tombstone (a put may be on its way), but n1 gave ${replyText(n1.written(id))} and ${rowText(n1.fetch("x"))}`,
  );
});

test("a delete waits for W, like a put (invariants 1 and 7)", () => {
  const n1 = new ReplicaHarness(Replica, { ...five, graceMs });
  const id = n1.ask("delete", "x");
  for (let ms = 0; ms < plain.timeoutMs + 50; ms += 25) {
    n1.answer(["n2"], 2, five.replicas);
    n1.advance(25);
  }
  assertThat(
    n1.written(id)?.outcome === "info",
    `Of five replicas, n1 and n2 have the tombstone, and W is 3: the outcome of delete x should be info, but n1 gave ${replyText(n1.written(id))} (invariants 1 and 7)`,
  );
});

test("a tombstone is newer than the rows before it, and older than the rows after it (invariant 10)", () => {
  const after = row("x", 6, "n3", "b");
  for (const [mine, theirs, wanted] of [
    [tombstone, value, tombstone],
    [value, tombstone, tombstone],
    [tombstone, null, tombstone],
    [null, tombstone, tombstone],
    [tombstone, after, after],
    [after, tombstone, after],
  ] as const) {
    const n1 = mine ? n1With(mine) : n1With();
    if (theirs) n1.peers.get("n2")?.set("x", theirs);
    const id = n1.ask("get", "x");
    n1.run(["n2"], soon);
    const reply = n1.read(id);
    assertThat(
      reply?.outcome === "ok" && reply.value === wanted.value && isEqual(reply.version, wanted.version),
      `n1 has ${rowText(mine)} and n2 answered ${rowText(theirs)}: get x should give ${wanted.value ?? "nothing"}, version ${versionText(wanted.version)}, but n1 gave ${replyText(reply)} (invariant 10)`,
    );
  }
});

test("a value that arrives late doesn't undo a delete (invariants 6 and 10)", () => {
  const n1 = n1With(tombstone, value);
  assertThat(
    n1.fetch("x")?.value === null,
    `A tombstone ${versionText(tombstone.version)} came to n1, and then Store with ${rowText(value)}: it should have the tombstone, and it has ${rowText(n1.fetch("x"))} (invariants 6 and 10)`,
  );
});

test("Collect goes to every replica when all have confirmed the tombstone, and not before (invariant 10)", () => {
  const n1 = n1With(value);
  const id = n1.ask("delete", "x");
  for (let i = 0; i < 4; i++) {
    n1.answer(["n2"], 3);
    n1.advance(plain.retryMs / 2);
  }
  const version = n1.written(id)?.version;
  assertThat(
    version !== undefined && version !== null,
    `n1 and n2 have the tombstone: ${replyText(n1.written(id))}`,
  );
  const early = n1.sent("Collect")[0];
  assertThat(
    early === undefined,
    `n1 and n2 have confirmed the tombstone of x, and n3 has not: it may still have the value. n1 sent Collect to ${early?.to} (invariant 10)`,
  );
  n1.run(["n2", "n3"], plain.timeoutMs - n1.node.nowMs - 1);
  for (const to of ["n2", "n3"]) {
    const got = n1.sent("Collect", to)[0]?.message;
    assertThat(
      isEqual(got?.version, version) && got?.key === "x",
      `n1, n2 and n3 have confirmed the tombstone of x, version ${versionText(version)}, before timeoutMs was over: ${to} should be sent Collect for it, and it was sent ${got ? `Collect ${got.key} ${versionText(got.version)}` : "none"}`,
    );
  }
});

test("a tombstone is collected when all replicas have confirmed this one, and not another (invariant 10)", () => {
  eachTombstoneAlone(Replica, config);
  eachDeleteGoesOn(Replica, config);
  countsNodesByName(Replica, config);
});

test("only tombstones are collected", () => {
  const n1 = n1With();
  n1.ask("put", "x", "a");
  n1.run(["n2", "n3"], 2 * plain.timeoutMs);
  const got = n1.sent("Collect")[0];
  assertThat(got === undefined, `All replicas have put x = a, and n1 sent Collect to ${got?.to}`);
  n1.store(row("x", 9, "n2", "b"));
  collect(n1, row("x", 9, "n2", "b"));
  n1.advance(2 * graceMs);
  assertThat(
    n1.fetch("x")?.value === "b",
    `n1 has x = b (9, n2), and Collect came for that version, which is no tombstone: n1 should keep it, and it has ${rowText(n1.fetch("x"))}`,
  );
});

test("without Collect, or without a graceMs, a tombstone stays (invariant 10)", () => {
  const n1 = n1With(value, tombstone);
  n1.advance(3 * graceMs);
  assertThat(
    n1.fetch("x")?.value === null,
    `No Collect came, and after ${3 * graceMs} ms n1 has ${rowText(n1.fetch("x"))} where the tombstone was (invariant 10)`,
  );
  n1.crashAndRestart();
  n1.advance(3 * graceMs);
  assertThat(
    n1.fetch("x")?.value === null,
    `No Collect came; n1 crashed and started again, and after ${3 * graceMs} ms it has ${rowText(n1.fetch("x"))} where the tombstone was: a replica that missed it may still have the value (invariant 10)`,
  );
  const never = new ReplicaHarness(Replica, plain);
  never.store(tombstone);
  collect(never, tombstone);
  never.advance(3 * graceMs);
  const got = never.fetch("x");
  assertThat(
    got?.value === null,
    `graceMs is null, and Collect came: n1 should keep the tombstone, and it has ${rowText(got)}`,
  );
  const asked = new ReplicaHarness(Replica, plain);
  asked.ask("delete", "x");
  asked.run(["n2", "n3"], 2 * plain.timeoutMs);
  assertThat(
    asked.sent("Collect").length === 0,
    "graceMs is null, so tombstones stay forever, but n1 sent Collect after a delete",
  );
});

test("a tombstone is removed graceMs after Collect, and not before (invariant 10)", () => {
  const n1 = n1With(value, tombstone);
  collect(n1, tombstone);
  n1.advance(graceMs - 1);
  assertThat(
    n1.fetch("x")?.value === null,
    `Collect came ${graceMs - 1} ms ago, and graceMs is ${graceMs}: n1 should still have the tombstone, and it has ${rowText(n1.fetch("x"))} (invariant 10)`,
  );
  n1.store(value);
  assertThat(
    n1.fetch("x")?.value === null,
    `A late Store with ${rowText(value)} came to n1 within graceMs, and undid the delete: n1 has ${rowText(n1.fetch("x"))} (invariant 10)`,
  );
  n1.advance(2);
  assertThat(
    n1.fetch("x") === null,
    `Collect came ${graceMs + 1} ms ago, and graceMs is ${graceMs}: nothing of x should be left at n1, and it has ${rowText(n1.fetch("x"))}`,
  );
  eachGraceItsOwn(Replica, config);
  noGraceIsShort(Replica, config);
});

test("a crash doesn't shorten graceMs (invariant 10)", () => {
  const n1 = n1With(value, tombstone);
  collect(n1, tombstone);
  n1.advance(graceMs / 2);
  n1.crashAndRestart();
  n1.store(value);
  n1.advance(graceMs / 2 - 10);
  n1.store(value);
  assertThat(
    n1.fetch("x")?.value === null,
    `Collect came, n1 crashed and started again, and ${graceMs - 10} ms after Collect a late Store came with ${rowText(value)}: n1 should have the tombstone, and it has ${rowText(n1.fetch("x"))} (invariant 10)`,
  );
});

test("a wrong clock doesn't shorten graceMs (invariant 10)", () => {
  const n1 = n1With(value, tombstone);
  collect(n1, tombstone);
  n1.node.clockErrorMs = 2 * graceMs;
  n1.crashAndRestart();
  n1.advance(graceMs - 10);
  n1.store(value);
  assertThat(
    n1.fetch("x")?.value === null,
    `Collect came; n1's clock was set forward by ${2 * graceMs} ms, n1 crashed and started again, and ${graceMs - 10} ms after Collect a late Store came with ${rowText(value)}: n1 should have the tombstone, and it has ${rowText(n1.fetch("x"))} (invariant 10)`,
  );
});

test("a value that was written after the delete stays (invariant 3)", () => {
  for (const since of [
    row("x", 6, "n1", "b"),
    row("x", 6, "n1", null),
    row("x", 5, "n3", null),
    row("x", 5, "n3", "b"),
  ]) {
    for (const isBefore of [true, false]) {
      const n1 = n1With(tombstone);
      if (isBefore) n1.store(since);
      collect(n1, tombstone);
      if (!isBefore) n1.store(since);
      n1.advance(graceMs + 1);
      const got = n1.fetch("x");
      assertThat(
        isEqual(got?.version, since.version) && got?.value === since.value,
        `Collect came for the tombstone ${versionText(tombstone.version)}, and ${isBefore ? "before" : "after"} that Store with ${rowText(since)}. After graceMs n1 should have ${rowText(since)}, and it has ${rowText(got)} (invariants 3 and 10)`,
      );
    }
  }
});

test("when a tombstone has been removed, the next write is still newer than it was (invariant 5)", () => {
  for (const crashes of [false, true]) {
    const n1 = n1With(value, tombstone);
    collect(n1, tombstone);
    n1.advance(graceMs + 1);
    if (crashes) n1.crashAndRestart();
    const id = n1.ask("put", "x", "b");
    n1.run(["n2"], soon);
    const version = n1.written(id)?.version;
    assertThat(
      version !== undefined && version !== null && isBelow(tombstone.version, version),
      `n1 has dropped the tombstone ${versionText(tombstone.version)}${crashes ? ", crashed and started again" : ""}. No replica that answered has a row of x, and put x = b got version ${versionText(version)}: n3, whose grace is not over, takes the tombstone for newer (invariants 5 and 10)`,
    );
  }
});

const [counterValue, counterTombstone] = [row("x", 4, "n2", "a"), row("x", 5, "n2", null)];

const store = { type: "Store", ...counterTombstone } as const;

const counterCollect = { type: "Collect", key: "x", version: counterTombstone.version } as const;

/** The next put at n1 must have a counter above the tombstone's: n3 may still have that. */
function staysNewer(n1: ReplicaHarness, what: string): void {
  const id = n1.ask("put", "x", "b");
  n1.run(["n2"], 3 * plain.retryMs);
  const got = n1.written(id)?.version;
  assertThat(
    got !== undefined && got !== null && isBelow(counterTombstone.version, got),
    `${what}. Then put x = b got version ${versionText(got)}: n3 may still have the tombstone, which is newer (invariants 2 and 5)`,
  );
}

// A crash falls anywhere where n1 keeps a tombstone, and anywhere where it drops it: its next put is newer than that was.
test("no crash makes a node forget the counter of a tombstone (invariants 2 and 5)", () => {
  const graceMs = config.graceMs ?? 0;
  const keeping = () => {
    const n1 = new ReplicaHarness(Replica, config);
    n1.store(counterValue);
    return n1;
  };
  for (const crash of keeping().listCrashPoints("n2", store)) {
    const n1 = keeping();
    n1.receiveCrashAndRestart("n2", store, crash);
    n1.store(counterTombstone);
    n1.receive("n2", counterCollect);
    n1.advance(graceMs + 1);
    staysNewer(
      n1,
      `Store with ${rowText(counterTombstone)} came to n1; ${crash.text}; it came again, and was collected`,
    );
  }
  const dropping = () => {
    const n1 = keeping();
    n1.store(counterTombstone);
    n1.receive("n2", counterCollect);
    return n1;
  };
  const probe = dropping();
  probe.advance(graceMs);
  for (const crash of crashPoints("n1", probe.node.effects)) {
    const n1 = dropping();
    n1.advanceAndCrash(crash);
    n1.receive("n2", counterCollect);
    n1.advance(graceMs + 1);
    staysNewer(
      n1,
      `graceMs were over for ${rowText(counterTombstone)}; ${crash.text}; Collect came again, and graceMs passed`,
    );
  }
});

test("after timeoutMs, a Delete sends nothing more (invariant 8)", () => {
  const n1 = n1With(value);
  const id = n1.ask("delete", "x");
  n1.run(["n2"], plain.timeoutMs + 1);
  const what = "n1 and n2 confirmed the tombstone of x, and n3 was silent";
  isAnsweredOnce(n1, id, what);
  isOver(n1, what);
});

test("a replica that missed the delete doesn't bring the value back (invariant 10)", () => {
  runScenario(scenarios.comeback, exercise, { minCompleted: 5 });
});

test("a deleted value stays deleted, whatever goes wrong (invariants 1 to 10)", async () => {
  await fuzz(scenarios.deletes, exercise, { minCompleted: 15 });
});
