import { test } from "vitest";
import type { Exercise, Timestamp } from "#protocol/14-distributed-sql";
import * as work from "#work/14-distributed-sql";
import { assertEqual, assertThat, fuzz, runScenario } from "../../testkit/index.ts";
import { uncertaintyMs } from "./cluster/clocks.ts";
import { times } from "./cluster/reference-nodes.ts";
import { scenarios } from "./scenarios.ts";
import { ClockHarness, limitMs, type OnClocks } from "./unit/clock-harness.ts";

const exercise: Exercise = work;

/** Clocks that are as wrong as they may be, and clocks that are right. */
const pairs = [
  [uncertaintyMs, -uncertaintyMs],
  [-uncertaintyMs, uncertaintyMs],
  [0, 0],
] as const;

function clocksText([k1, k2]: readonly [number, number]): string {
  const side = (ms: number) => `${Math.abs(ms)} ms ${ms > 0 ? "ahead" : "behind"}`;
  return k1 === 0 ? "The clocks are accurate." : `k1's clock is ${side(k1)}, and k2's clock is ${side(k2)}.`;
}

function findsItBehindANewerVersion(work: OnClocks): void {
  const harness = new ClockHarness(work, pairs[0]);
  harness.write(0, 100);
  const startTs = harness.stamp(1);
  harness.advance(limitMs);
  harness.write(0, 40);
  const reply = harness.get(startTs);
  assertThat(
    reply.type !== "Value" || reply.row?.balance === 100,
    `${clocksText(pairs[0])} g1 set A to 100, and then a reader at g2 started at ${startTs}. By the time its Get arrived, g1 had written A again. The reader should see 100 or restart, but did neither (invariant 10)`,
  );
}

function findsWhatIsCommitted(work: OnClocks): void {
  for (const pair of pairs) {
    const harness = new ClockHarness(work, pair);
    for (let balance = 1; balance <= 12; balance++) {
      const writer = balance % 2;
      harness.write(writer, balance);
      assertEqual(
        harness.read(1 - writer).balance,
        balance,
        `${clocksText(pair)} A write of ${balance} to A was acknowledged at g${writer + 1}. The balance that a client at g${2 - writer} then read (invariant 10)`,
      );
    }
  }
  findsItBehindANewerVersion(work);
}

/** The client hears of a commit when the primary row is committed. At that moment, the other rows are still locked. */
function findsWhatIsLocked(work: OnClocks): void {
  for (const pair of pairs) {
    const harness = new ClockHarness(work, pair);
    harness.write(0, 100);
    for (const writer of [0, 1, 0]) {
      const startTs = harness.lock(writer, 40);
      const commitTs = harness.stamp(writer);
      const reply = harness.get(harness.stamp(1 - writer));
      assertThat(
        reply.type !== "Value",
        `${clocksText(pair)} A transaction at g${writer + 1} has committed its primary and been acknowledged, but its intent on A is unresolved. A later reader at g${2 - writer} got the stale row, when it should have waited or restarted (invariant 10)`,
      );
      harness.commit(startTs, commitTs);
    }
  }
}

test("an acknowledged commit is visible at every gateway (invariant 10)", () => {
  findsWhatIsCommitted(exercise);
  findsWhatIsLocked(exercise);
});

function keepsSnapshots(work: OnClocks): void {
  for (const pair of pairs) {
    const harness = new ClockHarness(work, pair);
    // At first, there is no such row, and that's a part of the snapshot, too.
    for (let balance = 101; balance <= 112; balance++) {
      const reader = balance % 2;
      const before = harness.read(reader);
      harness.write(1 - reader, balance);
      const reply = harness.get(before.startTs);
      assertThat(
        reply.type !== "Value" || reply.row?.balance === before.balance,
        `${clocksText(pair)} g${reader + 1} read A at ${before.startTs} and found ${before.balance ?? "no row"}. Then g${2 - reader} set A to ${balance}, and the write committed into that snapshot, so an audit could count money twice (invariant 5)`,
      );
    }
  }
}

/** Otherwise a third transaction could see the change, and miss what the first one wrote elsewhere. */
function keepsWhatWasRead(work: OnClocks): void {
  for (const pair of pairs) {
    const harness = new ClockHarness(work, pair);
    harness.write(0, 100);
    for (const reader of [0, 1, 0]) {
      const startTs = harness.lock(reader, null);
      // Its other rows take a while.
      harness.advance(uncertaintyMs);
      const readTs = harness.stamp(reader);
      harness.commit(startTs, readTs);
      const writeTs = harness.write(1 - reader, 40);
      assertThat(
        writeTs > readTs,
        `${clocksText(pair)} A transaction at g${reader + 1} committed a read lock on A at ${readTs}. A transaction at g${2 - reader} then wrote A, so it must commit later, but it committed at ${writeTs} (invariant 2)`,
      );
    }
  }
}

test("snapshots stay stable under clock skew (invariants 2 and 5)", () => {
  keepsSnapshots(exercise);
  keepsWhatWasRead(exercise);
});

// A gateway asks again and again until there is an answer, and has several transactions.
test("concurrent and retransmitted timestamp requests are answered in time (invariant 7)", () => {
  const harness = new ClockHarness(exercise, [uncertaintyMs]);
  const requests = ["t1/1", "t11/1", "constructor/1"];
  for (let passedMs = 0; passedMs < limitMs; passedMs += 10) {
    if (passedMs % times.retryMs === 0) for (const requestId of requests) harness.ask(0, requestId);
    harness.advance(10);
  }
  for (const requestId of requests) {
    assertThat(
      harness.reply(0, requestId) !== undefined,
      `Three transactions each requested a timestamp, retransmitting every ${times.retryMs} ms. Request ${requestId} was still unanswered after ${limitMs} ms (invariant 7)`,
    );
  }
});

function survivesAClockSetBack(work: OnClocks): void {
  for (const backMs of [10, 20, 30]) {
    const harness = new ClockHarness(work, [0]);
    const before = harness.stampMany(0);
    harness.crashAndRestart(0);
    harness.setClockBack(0, backMs);
    const twice = harness.stampMany(0).find((ts) => before.includes(ts));
    assertThat(
      twice === undefined,
      `k1 issued the timestamp ${twice}, crashed, and issued it again after its clock stepped back by ${backMs} ms (invariant 2)`,
    );
  }
}

test("timestamps are unique (invariant 2)", () => {
  const harness = new ClockHarness(exercise, [0, 0, 0]);
  const given = new Map<Timestamp, string>();
  const note = (i: number, requestId: string, when: string) => {
    const ts = harness.reply(i, requestId);
    assertThat(
      ts !== undefined,
      `k${i + 1} didn't answer a timestamp request within ${limitMs} ms (invariant 7)`,
    );
    const before = given.get(ts);
    assertThat(
      before === undefined,
      `${when}, k${i + 1} issued the timestamp ${ts}, which k${before} had already issued. Timestamps must be unique (invariant 2)`,
    );
    given.set(ts, `${i + 1}`);
  };
  const asked = [0, 1, 2].flatMap((i) => Array.from({ length: 12 }, () => [i, harness.ask(i)] as const));
  harness.advance(limitMs);
  for (const [i, requestId] of asked) note(i, requestId, "With 36 requests in the same millisecond");
  const last = harness.ask(0);
  harness.waitFor(0, last);
  note(0, last, "After a burst of requests");
  harness.crashAndRestart(0);
  const next = harness.ask(0);
  harness.advance(limitMs);
  note(0, next, "Right after a crash");
  survivesAClockSetBack(exercise);
});

/** An oracle that increments its last timestamp runs ahead of its own clock. */
function findsItAfterManyQuestions(work: OnClocks): void {
  const harness = new ClockHarness(work, pairs[0]);
  const startTs = harness.lock(0, 100);
  const commitTs = Math.max(...harness.stampMany(0));
  harness.commit(startTs, commitTs);
  const found = harness.read(1);
  assertThat(
    found.balance === 100,
    `${clocksText(pairs[0])} k1 got twelve requests at once, and a transaction committed A at the largest of the timestamps, ${commitTs}. g2 then read A at ${found.startTs} and missed the commit. Did k1 reveal that timestamp before it was in the past? (invariant 10)`,
  );
}

test("Bob sees Ann's transfer after her phone call (invariant 10)", () => {
  runScenario(scenarios.phone, work, { minCompleted: 2 });
  findsItAfterManyQuestions(exercise);
});

test("the bank conserves money under clock skew and random faults (invariants 1 to 3, 7 and 10)", async () => {
  await fuzz(scenarios.clocks, work, { minCompleted: 8 });
});
