import { formatValue } from "#lib/trace";
import { assertEqual, assertThat } from "../../../testkit/index.ts";
import type { Answered, TransactionHarness } from "./truetime-harness.ts";

/* One server of 08.5 on its harness: the longer tests, one function each. */

type Make = (uncertaintyMs?: number) => TransactionHarness;

const at = ({ committed }: Answered) => committed.timestamp;

/** T2 finds what T1 wrote, and its timestamp is not much larger than both that of T1 and the latest of the clock. */
function demandClose(first: Answered, second: Answered, latest: number, what: string): void {
  const least = Math.max(at(first), latest);
  assertThat(
    at(second) <= least + 10,
    `${what}T1 has the timestamp ${at(first)}, and the latest of n1's clock was ${latest} when T2, of the same key, had all it waits for. T2 has ${at(second)}: at most 10 ms more than that, so ${least + 10}, are allowed`,
  );
}

export function isNotMuchLarger(harness: Make): void {
  for (const uncertaintyMs of [0, 4, 20, 150]) {
    const n1 = harness(uncertaintyMs);
    const { earliest, latest } = n1.interval;
    const timestamp = at(n1.done("T1", ["x"]));
    assertThat(
      timestamp <= latest + 10,
      `When T1 came, the first of all, the clock of n1 said [${earliest}, ${latest}], and T1 got the timestamp ${timestamp}: at most 10 ms more than that latest, so ${latest + 10}, are allowed`,
    );
  }
  const sure = harness(0);
  const old = sure.done("T1", ["x"]);
  const { latest } = sure.interval;
  demandClose(old, sure.done("T2", ["x"]), latest, "");
  const restarted = harness(0);
  const before = restarted.done("T1", ["x"]);
  for (let i = 0; i < 12; i++) restarted.crashAndRestart();
  const start = restarted.interval.latest;
  demandClose(before, restarted.done("T2", ["x"]), start, "n1 crashed 12 times after T1. ");
  // The clock becomes surer while T1 waits: now it is T1 that asks for more than the clock does.
  const n1 = harness(40);
  n1.ask("T1", ["x"]);
  n1.node.uncertaintyMs = 0;
  n1.ask("T2", ["x"]);
  const first = n1.answered("T1");
  const second = n1.answered("T2");
  demandClose(first, second, first.earliestMs, "n1's clock became sure while T1 waited. ");
}

/** What the answer to each of these finds is what the one before it wrote, whatever its keys and its name are. */
export function answersWithWhatWasThere(harness: Make): void {
  const n1 = harness();
  const first = n1.done("T11", ["x1", "last", "constructor"]);
  assertEqual(
    first.committed.before,
    { x1: null, last: null, constructor: null },
    "What x1, last and constructor held before the first transaction",
  );
  assertThat(
    Number.isSafeInteger(at(first)),
    `T11 got the timestamp ${formatValue(at(first))}: a timestamp is a whole number of ms`,
  );
  assertEqual(
    n1.done("T1", ["last", "x11", "T11"]).committed.before,
    { last: "T11/last", x11: null, T11: null },
    "What the keys last, x11 and T11 held before T1, which came after T11 wrote x1, last and constructor",
  );
  assertEqual(
    n1.done("T2", ["x1", "x11", "constructor"]).committed.before,
    { x1: "T11/x1", x11: "T1/x11", constructor: "T11/constructor" },
    "What x1, x11 and constructor held before T2",
  );
  n1.node.receive("c1", { type: "Transact", txn: "T3", writes: { x1: "" } });
  n1.answered("T3");
  assertEqual(
    n1.done("T4", ["x1"]).committed.before,
    { x1: "" },
    'What x1 held before T4, after T3 wrote ""',
  );
}

/** Twenty transactions, each with keys of its own, and each begins while others wait. */
export function waitsForNoOther(harness: Make): void {
  const n1 = harness(50);
  const begun = new Map<string, number>();
  for (let i = 1; i <= 20; i++) {
    begun.set(`T${i}`, n1.node.nowMs);
    n1.ask(`T${i}`, [`x${i}`, `y${21 - i}`]);
    n1.advance(5);
  }
  for (const [txn, ms] of begun) {
    const { trueMs, committed } = n1.answered(txn);
    assertThat(
      trueMs <= ms + 2 * 50 + 20,
      `Every 5 ms another transaction came, and no two had a key in common. ${txn}, of ${Object.keys(committed.before).join(" and ")}, came at ${ms} ms; n1's clock is sure within 50 ms to either side, and ${txn}, with the timestamp ${committed.timestamp}, was answered at ${trueMs} ms: its own wait takes about 100 ms`,
    );
  }
}

/** However many others came in between, and whatever a transaction is called, it is known again. */
export function knowsAllAgain(harness: Make): void {
  const n1 = harness(0);
  const names = ["T1", "T11", "constructor", ""];
  const first = names.map((txn) => n1.done(txn, ["x"]).committed);
  for (let i = 0; i < 300; i++) n1.done(`U${i}`, ["x"]);
  for (const [i, txn] of names.entries()) {
    n1.answers.length = 0;
    assertEqual(
      n1.done(txn, ["x"], "came again, after 300 others").committed,
      first[i],
      `The answer to ${txn || 'the transaction ""'} when it comes again, after 300 others (invariant 12)`,
    );
  }
}

export function makesNothingInPart(harness: Make): void {
  const keys = ["x", "y"];
  const old = () => {
    const n1 = harness(20);
    n1.done("T1", keys);
    return n1;
  };
  for (const crash of old().listTransactCrashPoints("T2", keys)) {
    const n1 = old();
    n1.askAndCrash("T2", keys, crash);
    const reader = n1.done("T3", keys);
    const { x, y } = reader.committed.before;
    const when = `T1 wrote x and y; T2, of both, came; ${crash.text}`;
    const found = `then T3 found ${x ?? "nothing"} in x and ${y ?? "nothing"} in y`;
    const isLost = (x !== "T1/x" && x !== "T2/x") || (y !== "T1/y" && y !== "T2/y");
    assertThat(!isLost, `${when}; ${found}: T1 was answered, and what it wrote is lost (invariant 12)`);
    assertThat((x === "T2/x") === (y === "T2/y"), `${when}; ${found}: T2 was made in part (invariant 12)`);
    n1.ask("T2", keys);
    const again = n1.answered("T2");
    const isMade = x === "T2/x";
    const expected = isMade ? { x: "T1/x", y: "T1/y" } : { x: "T3/x", y: "T3/y" };
    assertEqual(
      again.committed.before,
      expected,
      `${when}. Then T3 found x = ${x} and y = ${y}, and T2 came again. What T2 found (invariant 12)`,
    );
    const [first, last] = isMade ? [again, reader] : [reader, again];
    assertThat(
      at(first) < at(last),
      `${when}; in the end ${first.committed.txn} has the timestamp ${at(first)}, and ${last.committed.txn}, which found its values, ${at(last)} (invariant 11)`,
    );
  }
}
