import type { Command, Exercise, GatewayMessage, Intent } from "#protocol/14-distributed-sql";
import { assertEqual, assertThat } from "../../../testkit/index.ts";
import { times } from "../cluster/reference-nodes.ts";
import { type GatewayClass, GatewayHarness, isA } from "./gateway-harness.ts";

export const { lockTtlMs } = times;
/** A lock on C of an old transaction, whose primary row is B. */
export const holder: Intent = {
  startTs: 5,
  priorityTs: 2,
  primary: "accounts/B",
  row: { id: "C", balance: 160 },
};
export const read = "SELECT * FROM accounts WHERE id = 'C'";

export const isHeld = ({ type }: GatewayMessage) =>
  type === "Get" || type === "Rollback" || type === "Commit";

export function blockedBy(intent: Intent, g1: GatewayHarness, ms: number): GatewayHarness {
  for (let passedMs = 0; ; passedMs += 10) {
    for (const command of g1.play(isHeld) as Command[]) {
      if (command.type === "Get") g1.answer(command, { type: "Locked", intent });
    }
    if (passedMs >= ms) return g1;
    g1.advance(10);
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
