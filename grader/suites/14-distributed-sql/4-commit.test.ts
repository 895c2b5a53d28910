import { test } from "vitest";
import type { SqlRow } from "#lib/sql";
import type { Exercise, GetTimestamp } from "#protocol/14-distributed-sql";
import * as work from "#work/14-distributed-sql";
import { assertEqual, assertThat, runScenario } from "../../testkit/index.ts";
import { times } from "./cluster/reference-nodes.ts";
import { scenarios } from "./scenarios.ts";
import { forgetsTheLastTry, keepsSinceInEachTry } from "./unit/4-retries.ts";
import { type GatewayClass, GatewayHarness, isA } from "./unit/gateway-harness.ts";
import { locksAllThatItReads } from "./unit/locks.ts";

const { Gateway }: Exercise = work;

const move = (from: string, to: string, amount = 60) =>
  `BEGIN; UPDATE accounts SET balance = balance - ${amount} WHERE id = '${from}'; UPDATE accounts SET balance = balance + ${amount} WHERE id = '${to}'; COMMIT;`;

function balances({ rows }: GatewayHarness): unknown[] {
  return ["A", "B", "C", "D"].map((id) => (rows.get(`accounts/${id}`) as SqlRow).balance);
}

test("statements run in order, and a transaction reads its own writes (invariants 1 and 2)", () => {
  const g1 = new GatewayHarness(Gateway);
  g1.execute(move("A", "C"));
  g1.play();
  assertEqual(g1.results(), [1, 1], `${move("A", "C")} The list of results sent to the client`);
  assertEqual(
    balances(g1),
    [40, 100, 160, 100],
    `Every account started at 100. ${move("A", "C")} The list of balances of A, B, C and D (invariant 1)`,
  );
  g1.execute(
    "UPDATE accounts SET balance = balance - 1 WHERE id = 'A'; UPDATE accounts SET balance = balance - 1 WHERE id = 'A'; SELECT SUM(balance) FROM accounts; SELECT * FROM accounts WHERE id = 'A'",
    "t2",
  );
  g1.play();
  const results = g1.results("t2") ?? [];
  assertEqual(
    [results[2], (results[3] as unknown as SqlRow[] | undefined)?.[0]?.balance],
    [398, 38],
    "A holds 40, out of 400 in total. A transaction subtracts 1 from A twice, and should then read its own writes. The pair [sum, balance of A] that it read (invariant 2)",
  );
  assertEqual(
    balances(g1),
    [38, 100, 160, 100],
    "A transaction subtracted 1 from A twice. The list of balances of A, B, C and D (invariant 1)",
  );
});

function stampsAfterTheLocks(Gateway: GatewayClass): void {
  const g1 = new GatewayHarness(Gateway);
  g1.execute(
    "SELECT * FROM accounts WHERE id = 'B'; UPDATE accounts SET balance = 0 WHERE id = 'A'; UPDATE accounts SET balance = 0 WHERE id = 'C'",
  );
  const [last] = g1.play(isA("Prewrite", "accounts/C"));
  assertThat(
    last?.type === "Prewrite",
    "A transaction reads B and updates A and C, but the gateway sent no Prewrite for C (invariant 2)",
  );
  const locked = new Set(g1.all("Prewrite").map(({ key }) => key));
  assertThat(
    locked.has("accounts/B"),
    "A transaction reads B and updates A and C, but the gateway took no read lock on B, which allows write skew (invariant 2)",
  );
  assertThat(
    g1.all("Commit").length === 0,
    "The gateway sent a Commit while the Prewrite for C was still unacknowledged (invariant 2)",
  );
  const before = ++g1.ts;
  g1.agree(last);
  g1.play();
  const [commit] = g1.all("Commit");
  assertThat(
    commit !== undefined && commit.commitTs > before,
    `The oracle had reached ${before} by the time the last lock was acquired, so the commit timestamp must be greater, but it is ${commit?.commitTs} (invariant 2)`,
  );
  const commitTimestamps = new Set(g1.all("Commit").map(({ commitTs }) => commitTs));
  assertEqual(
    [...commitTimestamps],
    [commit.commitTs],
    "All of a transaction's keys must commit at one timestamp. The list of timestamps used (invariant 3)",
  );
}

test("every key is locked before the commit timestamp is chosen (invariant 2)", () => {
  stampsAfterTheLocks(Gateway);
  locksAllThatItReads(Gateway);
});

test("the client is acknowledged after the primary commits, and before the secondaries do (invariants 3 and 4)", () => {
  const g1 = new GatewayHarness(Gateway);
  g1.execute(move("A", "C"));
  const held = g1.play(isA("Commit"));
  const primaries = new Set(g1.all("Prewrite").map(({ primary }) => primary));
  assertEqual(
    primaries.size,
    1,
    "All of a transaction's intents must name the same primary. The number of primaries named (invariant 3)",
  );
  const [primary] = [...primaries];
  assertEqual(
    held.map((it) => "key" in it && it.key),
    [primary],
    "A and C are locked, and only the primary may be sent a Commit until it replies. The list of keys that were sent one (invariant 3)",
  );
  assertThat(
    g1.results() === undefined,
    "The gateway acknowledged the transaction before its primary had committed (invariant 4)",
  );
  g1.agree(held[0]!);
  assertThat(
    g1.results() !== undefined,
    "The primary has committed, so the gateway should acknowledge the transaction now, without waiting for the secondaries",
  );
  g1.play();
  assertEqual(
    balances(g1),
    [40, 100, 160, 100],
    "A transfer of 60 from A to C passed its commit point. The final list of balances of A, B, C and D (invariant 1)",
  );
});

// Late replies of the oracle: to the first question again, and to one that an earlier life of the gateway has asked.
test("a stale reply from the oracle is ignored (invariant 2)", () => {
  const g1 = new GatewayHarness(Gateway);
  g1.execute(move("B", "D"), "t0");
  const [old] = g1.play(isA("GetTimestamp")) as GetTimestamp[];
  assertThat(old !== undefined, "The gateway never asked the oracle for a start timestamp (invariant 2)");
  g1.crashAndRestart();
  g1.said.length = 0;
  g1.execute(move("A", "C"));
  g1.hear("oracle", { type: "TimestampReply", requestId: old.requestId, ts: 3 });
  const questions = new Set<string>();
  g1.play((message) => {
    if (message.type !== "GetTimestamp") return false;
    // Before each answer, copies of all earlier ones arrive.
    for (const requestId of questions) g1.hear("oracle", { type: "TimestampReply", requestId, ts: 11 });
    questions.add(message.requestId);
    return false;
  });
  const [get] = g1.all("Get");
  assertThat(
    get !== undefined && get.startTs !== 3,
    `The gateway requested a timestamp and crashed, and the reply, 3, arrived after it restarted. Its next transaction needs a fresh start timestamp, but used ${get?.startTs} (invariant 2)`,
  );
  const [commit] = g1.all("Commit");
  assertThat(
    commit !== undefined && commit.commitTs > get.startTs,
    `A transaction started at ${get.startTs}, and a duplicate of that reply arrived while it was waiting for a commit timestamp. It must commit later than it started, but it used ${commit?.commitTs} (invariant 2)`,
  );
});

function beginsAgain(Gateway: GatewayClass): void {
  const g1 = new GatewayHarness(Gateway);
  g1.execute(move("A", "C"));
  const [first] = g1.play(isA("Prewrite", "accounts/C"));
  assertThat(
    first?.type === "Prewrite",
    "A transaction updates A and C, but the gateway sent no Prewrite for C",
  );
  g1.rows.set("accounts/C", { id: "C", balance: 500 });
  g1.answer(first, { type: "WriteConflict", conflictTs: 90 });
  g1.ts = 90;
  const [second] = g1.play(isA("Prewrite", "accounts/C"));
  assertThat(
    second?.type === "Prewrite" && second.startTs > 90,
    "After a WriteConflict on C, the transaction should retry with a new start timestamp and prewrite C again (invariant 7)",
  );
  assertEqual(
    second.priorityTs,
    first.priorityTs,
    "A transaction keeps its priority when it retries. The priorityTs of its second attempt (invariant 8)",
  );
  g1.agree(second);
  g1.play();
  assertEqual(
    balances(g1),
    [40, 100, 560, 100],
    "A transfer of 60 from A to C retried after another transaction raised C from 100 to 500. The final list of balances of A, B, C and D (invariant 1)",
  );
  assertEqual(
    g1.results(),
    [1, 1],
    "The transaction committed on its second attempt. The list of results sent to the client",
  );
}

function beginsAgainIfAborted(Gateway: GatewayClass): void {
  const g1 = new GatewayHarness(Gateway);
  g1.execute(move("A", "C"));
  const [commit] = g1.play(isA("Commit"));
  assertThat(commit?.type === "Commit", "A and C are locked, but the gateway sent no Commit to the primary");
  g1.answer(commit, { type: "Aborted" });
  assertThat(
    g1.results() === undefined,
    "The primary replied Aborted, but the gateway told the client that the transaction had committed (invariant 4)",
  );
  g1.play();
  assertEqual(
    g1.results(),
    [1, 1],
    "The primary replied Aborted to the Commit, so the transaction should have retried. The list of results sent to the client (invariant 7)",
  );
  assertEqual(
    balances(g1),
    [40, 100, 160, 100],
    "A transfer of 60 from A to C was aborted and retried. The final list of balances of A, B, C and D (invariant 1)",
  );
}

test("a conflict or an abort makes the transaction retry on a fresh snapshot (invariant 7)", () => {
  beginsAgain(Gateway);
  beginsAgainIfAborted(Gateway);
  keepsSinceInEachTry(Gateway);
  forgetsTheLastTry(Gateway);
});

// A reply to an earlier phase comes once more, and says nothing about this one.
test("duplicate and stale replies from shards don't advance a phase (invariants 2 and 4)", () => {
  const g1 = new GatewayHarness(Gateway);
  g1.execute(move("A", "C"));
  const prewrites = g1.play(isA("Prewrite"));
  for (const get of g1.all("Get")) g1.agree(get);
  g1.play(isA("Commit"));
  assertThat(
    g1.all("Commit").length === 0,
    "The gateway mistook duplicate replies to its Gets for replies to its Prewrites, and sent a Commit before A and C were locked (invariant 2)",
  );
  const [first, second] = prewrites;
  assertThat(
    second !== undefined,
    "A transaction updates A and C, but the gateway didn't send a Prewrite for each",
  );
  for (let i = 0; i < 3; i++) g1.agree(second);
  g1.play(isA("Commit"));
  assertThat(
    g1.all("Commit").length === 0,
    "One key's Prewritten arrived three times, and the gateway sent a Commit without hearing from the other key (invariant 2)",
  );
  g1.agree(first!);
  g1.play(isA("Commit"));
  for (const prewrite of prewrites) g1.agree(prewrite);
  assertThat(
    g1.results() === undefined,
    "The gateway mistook a duplicate Prewritten for the primary's Committed, and acknowledged the transaction too early (invariant 4)",
  );
});

test("lost requests are retransmitted (invariant 7)", () => {
  const g1 = new GatewayHarness(Gateway);
  g1.execute(move("A", "C"));
  for (const type of ["GetTimestamp", "Get", "Prewrite", "Commit"] as const) {
    const lost = g1.play(isA(type));
    assertThat(lost.length > 0, `The gateway should have sent a ${type} by now`);
    g1.said.length = 0;
    g1.advance(times.retryMs + 1);
    const again = g1.all(type).length;
    assertThat(
      again > 0,
      `A ${type} was lost, and the gateway didn't retransmit it after retryMs = ${times.retryMs} ms (invariant 7)`,
    );
    for (const message of lost) g1.agree(message);
  }
  g1.play();
  assertEqual(
    balances(g1),
    [40, 100, 160, 100],
    "A transfer of 60 from A to C needed retransmissions in every phase. The final list of balances of A, B, C and D (invariant 1)",
  );
  g1.said.length = 0;
  g1.advance(10 * times.retryMs);
  assertEqual(
    g1.said.length,
    0,
    "Every key has committed. The number of messages that the gateway sent afterward",
  );
});

// With one row, there is nothing left to do after the commit.
test("a single-key transaction ends when its primary commits (invariant 9)", () => {
  const g1 = new GatewayHarness(Gateway);
  g1.execute("UPDATE accounts SET balance = balance - 60 WHERE id = 'A'");
  const [commit] = g1.play(isA("Commit"));
  assertThat(
    commit !== undefined,
    "A transaction updates only A and holds its lock, but the gateway sent no Commit",
  );
  g1.agree(commit);
  assertEqual(
    g1.results(),
    [1],
    "A transaction updates only A, and A has committed. The list of results sent to the client",
  );
  g1.said.length = 0;
  g1.advance(times.retryMs);
  const [next] = g1.play(() => true);
  assertThat(
    next === undefined,
    `A transaction's only key has committed, so there is nothing left to do, but the gateway went on to send ${next?.type} (invariant 9)`,
  );
});

test("concurrent transactions at one gateway don't interfere (invariant 1)", () => {
  const g1 = new GatewayHarness(Gateway);
  g1.execute(move("A", "C", 10), "t1");
  g1.execute(move("B", "D", 20), "t11");
  g1.execute("SELECT SUM(balance) FROM accounts", "constructor");
  g1.play();
  assertEqual(
    [g1.results("t1"), g1.results("t11")],
    [
      [1, 1],
      [1, 1],
    ],
    "Two transfers ran concurrently at one gateway. The list of their results",
  );
  assertThat(
    typeof g1.results("constructor")?.[0] === "number",
    "A SELECT ran concurrently with two transfers, and never returned a result",
  );
  assertEqual(
    balances(g1),
    [90, 80, 110, 120],
    "Concurrent transfers moved 10 from A to C and 20 from B to D. The final list of balances of A, B, C and D (invariant 1)",
  );
});

test("the chapter's SQL runs exactly as printed", () => {
  runScenario(scenarios.asPrinted, work, { minCompleted: 4 });
});

test("a series of transfers and audits conserves money (invariants 1 and 2)", () => {
  runScenario(scenarios.turns, work, { minCompleted: 24 });
});
