import { Stream } from "#lib/random";
import type { Command, Exercise, Intent, Reply, Timestamp } from "#protocol/14-distributed-sql";
import { assertEqual, assertThat } from "../../../testkit/index.ts";
import { A, commit, found, get, isLocked, prewrite, rollback, write } from "./shard-commands.ts";

type Made = Pick<Exercise, "newShard">;

export function readsAtAMoment({ newShard }: Made): void {
  const shard = newShard();
  write(shard, 3, 5, 100);
  write(shard, 8, 9, 0);
  write(shard, 10, 11, 70);
  write(shard, 12, 13, 1, "constructor");
  const expected: readonly (readonly [Timestamp, number | null])[] = [
    [4, null],
    [5, 100],
    [8, 100],
    [9, 0],
    [10, 0],
    [11, 70],
    [99, 70],
  ];
  for (const [startTs, balance] of expected) {
    assertEqual(
      shard.apply(get(startTs)),
      found(balance),
      `A has versions committed at 5 (balance 100), 9 (balance 0) and 11 (balance 70). The reply to a Get at ${startTs} (invariant 5)`,
    );
  }
  for (let startTs = 100; startTs < 300; startTs += 2) write(shard, startTs, startTs + 1, startTs);
  assertEqual(
    shard.apply(get(5)),
    found(100),
    "A's version at 5 has balance 100, and 102 newer versions have been committed since. The reply to a Get at 5 (invariant 5)",
  );
}

export function hidesWhatIsLocked({ newShard }: Made): void {
  const shard = newShard();
  write(shard, 1, 2, 100);
  assertEqual(
    shard.apply({ ...prewrite(5, 40), priorityTs: 2 }),
    { type: "Prewritten" },
    "A is unlocked. The reply to a Prewrite",
  );
  const reply = shard.apply(get(7));
  const { startTs, priorityTs, primary } = reply.type === "Locked" ? reply.intent : ({} as Partial<Intent>);
  assertEqual(
    [reply.type, startTs, priorityTs, primary],
    ["Locked", 5, 2, "accounts/B"],
    "Transaction 5 (priorityTs 2) has an intent on A, and could still commit at 6. The type of the reply to a Get at 7, with the intent's startTs, priorityTs and primary (invariant 5)",
  );
  assertEqual(
    shard.apply(get(3)),
    found(100),
    "A holds 100. Transaction 5 (priorityTs 2) has an intent on it, but can't commit before 5, so it must not block earlier snapshots. The reply to a Get at 3 (invariant 5)",
  );
  shard.apply(commit(5, 8));
  assertEqual(
    shard.apply(get(7)),
    found(100),
    "Transaction 5 changed A from 100 to 40, and committed at 8. The reply to a Get at 7 (invariant 5)",
  );
  assertEqual(
    shard.apply(get(8)),
    found(40),
    "Transaction 5 changed A from 100 to 40, and committed at 8. The reply to a Get at 8 (invariant 5)",
  );
}

export function locksOnce({ newShard }: Made): void {
  const shard = newShard();
  write(shard, 1, 2, 100);
  shard.apply(prewrite(5, 40));
  for (const startTs of [4, 6]) {
    assertThat(
      isLocked(shard.apply(prewrite(startTs, 90)), 5),
      `Transaction 5 holds the lock on A, so a Prewrite from transaction ${startTs} should get Locked, with transaction 5's intent (invariant 2)`,
    );
  }
  assertEqual(
    shard.apply(prewrite(5, 40)),
    { type: "Prewritten" },
    "Transaction 5 holds the lock on A, and retransmits its Prewrite because the reply was lost. The reply to the duplicate (invariant 7)",
  );
  shard.apply(commit(5, 7));
  assertEqual(
    shard.apply(get(9)),
    found(40),
    "Transaction 5 committed A = 40 after two other Prewrites, for A = 90, were rejected. The reply to a later Get (invariant 2)",
  );
  shard.apply({ ...prewrite(12, 70), priorityTs: 10 });
  const late = shard.apply(prewrite(10, 30));
  assertThat(
    late.type !== "Prewritten",
    "A transaction started at 10, retried at 12, and locked A. A delayed Prewrite from the first attempt then got Prewritten, but the lock belongs to the attempt with startTs 12 (invariant 2)",
  );
}

export function refusesOldViews({ newShard }: Made): void {
  const shard = newShard();
  write(shard, 1, 9, 100);
  write(shard, 10, 11, 40);
  for (const startTs of [2, 10.5]) {
    const reply = shard.apply(prewrite(startTs, 1));
    assertThat(
      reply.type === "WriteConflict" && reply.conflictTs >= 9,
      `Lost update: A was last committed at 11, and a transaction that started at ${startTs} is trying to overwrite it. Expected WriteConflict, got ${reply.type} (invariant 2)`,
    );
    const { type } = shard.apply(prewrite(startTs, null));
    assertThat(
      type === "WriteConflict",
      `Write skew: A was last committed at 11, and a transaction that started at ${startTs} wants a read lock on the stale version it read. Expected WriteConflict, got ${type} (invariant 2)`,
    );
  }
  assertEqual(
    shard.apply(prewrite(12, 5)),
    { type: "Prewritten" },
    "A was last committed at 11, so a transaction that started at 12 has no conflict. The reply to its Prewrite",
  );
}

export function locksWhatWasRead({ newShard }: Made): void {
  const shard = newShard();
  write(shard, 1, 2, 100);
  shard.apply(prewrite(5, null));
  assertThat(
    isLocked(shard.apply(prewrite(6, 1)), 5),
    "Transaction 5 holds a read lock on A, so transaction 6's attempt to write A should get Locked, with transaction 5's intent (invariant 2)",
  );
  const second = shard.apply(prewrite(4, null));
  assertThat(
    isLocked(second, 5),
    `Read locks are exclusive. Transaction 5 holds one on A, and transaction 4 asks for another. Expected Locked with transaction 5's intent, got ${second.type} (invariant 2)`,
  );
  shard.apply(commit(5, 7));
  assertEqual(
    shard.apply(get(8)),
    found(100),
    "A holds 100, and transaction 5 has committed a read lock on it, which should create no version. The reply to a later Get (invariant 1)",
  );
  assertEqual(
    shard.apply(prewrite(8, 40)),
    { type: "Prewritten" },
    "Transaction 5 has committed its read lock on A, which should release it. The reply to the next Prewrite (invariant 7)",
  );
}

export function keepsCommits({ newShard }: Made): void {
  const shard = newShard();
  write(shard, 1, 2, 100);
  write(shard, 5, 7, 40);
  const committed = { type: "Committed", commitTs: 7 };
  assertEqual(
    shard.apply(commit(5, 7)),
    committed,
    "Transaction 5 committed at 7. The reply to a duplicate of its Commit (invariant 3)",
  );
  assertEqual(
    shard.apply(commit(5, 8)),
    committed,
    "Transaction 5 committed at 7. The reply to a second Commit, with commitTs 8 (invariant 3)",
  );
  assertEqual(
    shard.apply(rollback(5)),
    committed,
    "Transaction 5 committed at 7. The reply to a later Rollback (invariant 3)",
  );
  assertEqual(
    shard.apply(prewrite(5, 40)),
    committed,
    "Transaction 5 committed at 7. The reply to a delayed duplicate of its Prewrite (invariant 3)",
  );
  write(shard, 8, 9, 10);
  assertEqual(
    shard.apply(commit(5, 7)),
    committed,
    "Transaction 5 committed at 7, and another transaction has since committed at 9. The reply to a duplicate of transaction 5's Commit (invariant 3)",
  );
  assertEqual(
    [7, 8, 9].map((startTs) => shard.apply(get(startTs))),
    [found(40), found(40), found(10)],
    "A was set to 40 at 7 and to 10 at 9, and duplicate commands should have changed nothing. The list of replies to Gets at 7, 8 and 9 (invariant 5)",
  );
  const read = newShard();
  read.apply(prewrite(5, null));
  read.apply(commit(5, 7));
  assertEqual(
    read.apply(rollback(5)),
    committed,
    "Transaction 5 committed a read lock on A at 7. The reply to a later Rollback (invariant 3)",
  );
}

export function keepsAborts({ newShard }: Made): void {
  const shard = newShard();
  write(shard, 1, 2, 100);
  const aborted = { type: "Aborted" };
  shard.apply(prewrite(5, 40));
  assertEqual(
    shard.apply(rollback(5)),
    aborted,
    "Transaction 5 holds the lock on A. The reply to its Rollback",
  );
  assertEqual(
    shard.apply(get(6)),
    found(100),
    "A holds 100. Transaction 5 prewrote 40 and was rolled back. The reply to a later Get (invariant 1)",
  );
  assertEqual(
    shard.apply(rollback(7)),
    aborted,
    "Transaction 7's Rollback overtakes its Prewrite. The reply to the Rollback",
  );
  for (const startTs of [5, 7]) {
    assertEqual(
      shard.apply(prewrite(startTs, 40)),
      aborted,
      `Transaction ${startTs} has been rolled back. The reply to its delayed Prewrite (invariant 3)`,
    );
    assertEqual(
      shard.apply(commit(startTs, 9)),
      aborted,
      `Transaction ${startTs} has been rolled back. The reply to its delayed Commit (invariant 3)`,
    );
  }
  for (let startTs = 100; startTs < 1_100; startTs++) shard.apply(rollback(startTs));
  assertEqual(
    shard.apply(prewrite(7, 40)),
    aborted,
    "Transaction 7 was rolled back, followed by 1,000 others, and its rollback record must outlast them. The reply to its delayed Prewrite (invariant 3)",
  );
  assertEqual(
    shard.apply(get(10)),
    found(100),
    "A holds 100, and every transaction that tried to change it was rolled back. The reply to a Get at 10 (invariant 1)",
  );
  shard.apply(prewrite(11, 10));
  shard.apply(rollback(12));
  shard.apply(rollback(11));
  assertEqual(
    shard.apply(prewrite(12, 70)),
    { type: "Aborted" },
    "Transaction 12 was rolled back while transaction 11 held the lock on A, which is now free. The reply to transaction 12's delayed Prewrite (invariant 3)",
  );
}

export function keepsOthers({ newShard }: Made): void {
  const shard = newShard();
  write(shard, 1, 2, 100);
  shard.apply(prewrite(5, 40));
  shard.apply(rollback(4));
  shard.apply(rollback(5, "accounts/AA"));
  assertEqual(
    shard.apply(commit(5, 7)),
    { type: "Committed", commitTs: 7 },
    "Transaction 5 locked A. Rolling back transaction 4 at A, or transaction 5 at another key, should leave that lock alone. The reply to transaction 5's Commit at A",
  );
}

/** Two replicas with equal logs; and a third one that gets the whole log at once, as after a crash. */
export function repliesAlike({ newShard }: Made): void {
  const random = new Stream(1, "commands");
  const log = Array.from({ length: 600 }, (_, i): Command => {
    const startTs = Math.max(1, (i >> 3) - random.int(6));
    const key = random.pick([A, "accounts/AA"]);
    const drawn = random.int(10);
    if (drawn < 3) return get(startTs, key);
    if (drawn < 7) return prewrite(startTs, random.int(3) === 0 ? null : i, key);
    return drawn < 9 ? commit(startTs, startTs + 0.5, key) : rollback(startTs, key);
  });
  const [first, second] = [newShard(), newShard()];
  const replies = log.map((command) => JSON.stringify([first.apply(command), second.apply(command)]));
  const third = newShard();
  for (const [i, command] of log.entries()) {
    const [one, other] = JSON.parse(replies[i]!) as [Reply, Reply];
    assertEqual(
      other,
      one,
      `Two replicas applied the same ${i + 1} commands, and must agree on the last one, a ${command.type}. The second replica's reply (invariant 6)`,
    );
    assertEqual(
      third.apply(command),
      one,
      `A replica replayed its log of ${log.length} commands after a crash, and must give the same replies as before. Its reply to command ${i + 1}, a ${command.type} (invariant 6)`,
    );
  }
}
