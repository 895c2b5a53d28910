import type { SqlRow } from "#lib/sql";
import type { Command, Exercise, GatewayMessage, Intent } from "#protocol/14-distributed-sql";
import { assertEqual, assertThat } from "../../../testkit/index.ts";
import { times } from "../cluster/reference-nodes.ts";
import { type GatewayClass, GatewayHarness, isA } from "./gateway-harness.ts";

const { lockTtlMs } = times;
/** A lock on C of an old transaction, whose primary row is B. */
const holder: Intent = { startTs: 5, priorityTs: 2, primary: "accounts/B", row: { id: "C", balance: 160 } };
const read = "SELECT * FROM accounts WHERE id = 'C'";

const isHeld = ({ type }: GatewayMessage) => type === "Get" || type === "Rollback" || type === "Commit";

/** A gateway whose transaction needs C. For so long, C was locked whenever it asked, and the primary row hasn't answered. */
function blockedFor(Gateway: GatewayClass, ms: number): GatewayHarness {
  const g1 = new GatewayHarness(Gateway);
  g1.execute(read);
  return blockedBy(holder, g1, ms);
}

function blockedBy(intent: Intent, g1: GatewayHarness, ms: number): GatewayHarness {
  for (let passedMs = 0; ; passedMs += 10) {
    for (const command of g1.play(isHeld) as Command[]) {
      if (command.type === "Get") g1.answer(command, { type: "Locked", intent });
    }
    if (passedMs >= ms) return g1;
    g1.advance(10);
  }
}

export function asksThePrimary(Gateway: GatewayClass): void {
  const early = blockedFor(Gateway, lockTtlMs / 2);
  assertThat(
    early.all("Rollback").length === 0,
    `The gateway rolled back an older transaction after waiting only ${lockTtlMs / 2} ms for its lock on C. The lock TTL is ${lockTtlMs} ms (invariant 8)`,
  );
  const next = blockedBy({ ...holder, startTs: 6 }, blockedFor(Gateway, 0.8 * lockTtlMs), 0.8 * lockTtlMs);
  assertThat(
    next.all("Rollback").length === 0,
    `Two older transactions held C in turn, for ${0.8 * lockTtlMs} ms each, and the gateway rolled one back. The ${lockTtlMs} ms TTL should start over when the holder changes (invariant 8)`,
  );
  const g1 = blockedFor(Gateway, 2 * lockTtlMs);
  const asked = new Set(g1.all("Rollback").map(({ startTs, key }) => `${startTs} at ${key}`));
  assertEqual(
    [...asked],
    ["5 at accounts/B"],
    `A transaction has been blocked on C for ${2 * lockTtlMs} ms by transaction 5, whose primary is B. The list of Rollbacks that its gateway sent (invariants 3 and 7)`,
  );
  waitsForEachRow(Gateway);
}

/** The replies about D get lost at first, so the gateway learns of this lock later than of the lock on C. */
function waitsForEachRow(Gateway: GatewayClass): void {
  const g1 = new GatewayHarness(Gateway);
  const other: Intent = { startTs: 6, priorityTs: 3, primary: "accounts/A", row: { id: "D", balance: 160 } };
  const [laterMs, endMs] = [0.8 * lockTtlMs, 1.5 * lockTtlMs];
  g1.execute(`${read}; SELECT * FROM accounts WHERE id = 'D'`);
  for (let passedMs = 0; passedMs < endMs; passedMs += 10) {
    for (const get of g1.play(isHeld).filter(isA("Get")) as Command[]) {
      if (get.key === "accounts/C") g1.answer(get, { type: "Locked", intent: holder });
      else if (passedMs >= laterMs) g1.answer(get, { type: "Locked", intent: other });
    }
    g1.advance(10);
  }
  assertThat(
    g1.all("Rollback").every(({ startTs }) => startTs !== other.startTs),
    `A transaction has waited ${endMs} ms for transaction 5's lock on C, but only ${endMs - laterMs} ms for transaction 6's lock on D, and its gateway rolled back transaction 6. Measure the ${lockTtlMs} ms TTL separately for each key (invariant 8)`,
  );
}

function goesOn(Gateway: GatewayClass, end: "Committed" | "Aborted"): GatewayHarness {
  const g1 = blockedFor(Gateway, 2 * lockTtlMs);
  const [question] = g1.all("Rollback");
  assertThat(
    question !== undefined,
    `An older transaction's lock has blocked C for ${2 * lockTtlMs} ms, well past the TTL, but the gateway never sent a Rollback to its primary (invariant 7)`,
  );
  g1.said.length = 0;
  if (end === "Committed") g1.answer(question, { type: "Committed", commitTs: 7 });
  else g1.answer(question, { type: "Aborted" });
  return g1;
}

export function rollsForward(Gateway: GatewayClass): void {
  const g1 = goesOn(Gateway, "Committed");
  const sent = g1.play(isHeld).filter(({ type }) => type !== "Get");
  assertEqual(
    sent[0],
    { type: "Commit", startTs: 5, key: "accounts/C", commitTs: 7 },
    "Transaction 5's primary committed at 7, so its lock on C must be rolled forward. The command that the blocked gateway sent for C (invariant 3)",
  );
  finds(g1, sent[0] as Command, 160);
}

export function rollsBack(Gateway: GatewayClass): void {
  const g1 = goesOn(Gateway, "Aborted");
  const sent = g1.play(isHeld).filter(({ type }) => type !== "Get");
  assertEqual(
    sent[0],
    { type: "Rollback", startTs: 5, key: "accounts/C" },
    "Transaction 5's primary aborted, so its lock on C must be rolled back. The command that the blocked gateway sent for C (invariant 3)",
  );
  finds(g1, sent[0] as Command, 100);
}

/** C is free, so the transaction that has waited gets its row. */
function finds(g1: GatewayHarness, freed: Command, balance: number): void {
  g1.rows.set("accounts/C", { id: "C", balance });
  g1.answer(
    freed,
    freed.type === "Commit" ? { type: "Committed", commitTs: freed.commitTs } : { type: "Aborted" },
  );
  assertThat(
    g1.all("Get").length > 0,
    "The gateway resolved the lock on C, but didn't resend its blocked Get right away. While it waits for its timer, a younger transaction can take the lock (invariant 8)",
  );
  g1.advance(2 * times.retryMs);
  g1.play();
  const rows = g1.results()?.[0] as unknown as readonly SqlRow[] | undefined;
  assertEqual(
    rows?.[0]?.balance,
    balance,
    "The lock on C has been resolved. The balance that the blocked transaction then read (invariant 7)",
  );
}

export function countsPatience({ mayAbort }: Exercise): void {
  for (const [waitedMs, right] of [
    [0, false],
    [99, false],
    [100, true],
    [5_000, true],
  ] as const) {
    assertEqual(
      mayAbort(9, holder, waitedMs, 100),
      right,
      `A transaction with priorityTs 9 has waited ${waitedMs} ms for an older holder, and the lock TTL is 100 ms. The result of mayAbort (invariant 7)`,
    );
  }
}

export function letsTheOlderFirst({ mayAbort }: Exercise): void {
  const young: Intent = { ...holder, startTs: 50, priorityTs: 9 };
  assertEqual(
    mayAbort(8, young, 0, 100),
    true,
    "A transaction with priorityTs 8 has just been blocked by a younger one, with priorityTs 9, and should wound it. The result of mayAbort (invariant 8)",
  );
  assertEqual(
    mayAbort(10, young, 0, 100),
    false,
    "A transaction with priorityTs 10 has just been blocked by an older one (priorityTs 9, retried at startTs 50), and should wait. The result of mayAbort (invariant 8)",
  );
}

export function keepsItsAge(Gateway: GatewayClass): void {
  const g1 = new GatewayHarness(Gateway);
  g1.execute("UPDATE accounts SET balance = 0 WHERE id = 'C'");
  const [first] = g1.play(isA("Prewrite"));
  assertThat(first?.type === "Prewrite", "A transaction updates C, but the gateway sent no Prewrite for it");
  g1.ts = 90;
  g1.answer(first, { type: "WriteConflict", conflictTs: 40 });
  g1.play(isA("Get"));
  blockedBy({ ...holder, startTs: 50, priorityTs: 50 }, g1, lockTtlMs / 2);
  assertThat(
    g1.all("Rollback").some(({ startTs }) => startTs === 50),
    `A transaction first started at ${first.startTs}, retried after 90, and was blocked by one that started at 50. It keeps its priority across retries, so it should have wounded the holder, but the gateway sent no Rollback (invariant 8)`,
  );
}

export function abortsTheYoungerAtOnce(Gateway: GatewayClass): void {
  const g1 = new GatewayHarness(Gateway);
  g1.execute("UPDATE accounts SET balance = 0 WHERE id = 'C'");
  const [prewrite] = g1.play(isA("Prewrite"));
  assertThat(
    prewrite?.type === "Prewrite",
    "A transaction updates C, but the gateway sent no Prewrite for it",
  );
  g1.answer(prewrite, { type: "Locked", intent: { ...holder, startTs: 50, priorityTs: 50 } });
  g1.advance(1);
  assertThat(
    g1.all("Rollback").some(({ startTs }) => startTs === 50),
    `A transaction that started at ${prewrite.startTs} was blocked by a younger one, which started at 50. It should wound the holder on the first Locked reply, but the gateway sent no Rollback (invariant 8)`,
  );
}

/** A row that isn't there was read, too: another transaction could insert it. */
export function locksAllThatItReads(Gateway: GatewayClass): void {
  const g1 = new GatewayHarness(Gateway);
  g1.execute(
    `UPDATE accounts SET balance = 0 WHERE id = 'A'; ${read}; SELECT * FROM accounts WHERE id = 'X'`,
  );
  g1.play();
  const story = "A transaction updates A, reads C, and looks up X, which doesn't exist.";
  const keys = ["accounts/A", "accounts/C", "accounts/X"];
  const rowsOf = (commands: readonly Command[]) => [...new Set(commands.map(({ key }) => key))].sort();
  assertEqual(rowsOf(g1.all("Prewrite")), keys, `${story} The list of keys it prewrote (invariant 2)`);
  assertEqual(rowsOf(g1.all("Commit")), keys, `${story} The list of keys it committed (invariant 3)`);
}
