import { test } from "vitest";
import type { Exercise } from "#protocol/01-first-node";
import * as work from "#work/01-first-node";
import { assertThat, createMany, largeCount, maxBatchMs } from "../../../testkit/index.ts";
import { assertReply, manyClients, ServerHarness } from "../unit/server-harness.ts";

const exercise: Exercise = work;

const createHarness = () => new ServerHarness(() => new exercise.IdempotentServer());

// # Garbage collection

test("replies that are still needed are kept, however old or numerous they are", () => {
  const s1 = createHarness();
  const requests = [
    ...createMany((i) => ({ from: "c1", requestId: i + 1 })),
    ...manyClients.map((from) => ({ from, requestId: 1 })),
  ];
  const sendAll = (situation: string, invariant: number) => {
    for (const [i, { from, requestId }] of requests.entries()) {
      const text = `c1 has requests 1 to ${largeCount} in flight, and as many other clients have one each. Each adds 1. ${situation} ${from}'s request ${requestId} arrived.`;
      assertReply(s1.add(from, requestId, 1, 1), `Ok ${i + 1}`, text, invariant);
    }
  };
  sendAll("In its turn,", 11);
  for (let day = 1; day <= 40; day++) {
    // Skipping ahead fires a periodic timer once a day, however short its period is.
    s1.node.nowMs += 86_400_000;
    s1.node.advance(maxBatchMs);
  }
  // A new request gives the server a chance to clean up.
  s1.add("c1", largeCount + 1, 0, 1);
  sendAll("After 40 days, a duplicate of", 6);
  s1.crashAndRestart();
  sendAll("After a crash, a duplicate of", 6);
  assertReply(
    s1.read(),
    `Ok ${requests.length}`,
    `${requests.length} requests each added 1 and were retried. Then a client read ${s1.seats}.`,
    6,
  );
});

test("replies below the low-water mark are discarded", () => {
  const workloads = [
    { text: "one at a time", idStep: 1, batchSize: 1, amount: 1 },
    { text: "that were all rejected", idStep: 1, batchSize: 1, amount: -1 },
    { text: "with gaps between their IDs", idStep: 3, batchSize: 1, amount: 1 },
    { text: "in concurrent batches of 50", idStep: 1, batchSize: 50, amount: 1 },
    {
      text: "in batches of 10, with a crash of s1 after each",
      idStep: 1,
      batchSize: 10,
      amount: 1,
      hasCrashes: true,
    },
  ];
  for (const { text, idStep, batchSize, amount, hasCrashes } of workloads) {
    const s1 = createHarness();
    // The last 20 requests go one at a time, which gives the server time to shrink its table.
    for (let i = 0; i < 420; i++) {
      const oldest = i < 400 ? i - (i % batchSize) : i;
      if (hasCrashes && i <= 400 && oldest === i) s1.crashAndRestart();
      const reply = s1.add("c1", 1 + i * idStep, amount, 1 + oldest * idStep);
      assertReply(
        reply,
        amount < 0 ? "Rejected" : `Ok ${i + 1}`,
        `c1 sent requests ${text}. Each added ${amount}, and this is number ${i + 1}.`,
        11,
      );
    }
    const { records, entries } = s1.node.disk;
    const size = JSON.stringify([...records]).length + JSON.stringify(entries).length;
    // Allows for one counter, one client and one reply.
    const limit = 2000 + 200 * 3;
    assertThat(
      size <= limit,
      `The deduplication table keeps growing: c1 sent 400 requests ${text}, and then 20 more, but it needs only the last reply. Expected at most ${limit} characters on disk, got ${size} (invariant 7)`,
    );
  }
});
