import { describe, test } from "vitest";
import type { DeclaredAnomaly } from "#engine/course/rules.ts";
import {
  assertThat,
  checkNode,
  createMany,
  fuzz,
  largeCount,
  maxBatchMs,
  skipAhead,
  waitLong,
} from "#engine/testkit/index.ts";
import type { Exercise, ServerMessage } from "#protocol/01-first-node";
import * as work from "#work/01-first-node";
import { checkServerLoad } from "./directed/load.ts";
import { checkServerLife } from "./directed/long-life.ts";
import {
  checkAcknowledgedSale,
  checkRejectionAcrossCrashes,
  checkSaleAcrossCrashes,
  createStockedServer,
} from "./directed/server-crashes.ts";
import { assertReply, manyClients, readCollidingNames, ServerHarness } from "./directed/server-harness.ts";
import { ServerModel } from "./model/server.ts";
import { anomalies } from "./rules.ts";
import { scenarios } from "./scenarios/index.ts";

const exercise: Exercise = work;

const createHarness = () => new ServerHarness(() => new exercise.IdempotentServer());

const duplicateSituation = "c1 added 5, c11 added 10, and a duplicate of c1's request arrived.";

/** Repeats a request after another client's, and returns the server. */
function checkDuplicate(): ServerHarness {
  const s1 = createStockedServer(exercise);
  assertReply(
    s1.add("c11", 1, 10),
    "Ok 15",
    anomalies.wrongResult.of(s1.seats),
    "c1's request 11 added 5, and then c11's request 1 added 10.",
  );
  assertReply(s1.add("c1", 11, 5, 1), "Ok 5", anomalies.changedReply.of("c1", 11), duplicateSituation);
  return s1;
}

describe("Step 1: Deduplicate", () => {
  test("a duplicate changes nothing and gets the original reply", () => {
    const s1 = checkDuplicate();
    assertReply(
      s1.read(),
      "Ok 15",
      anomalies.wrongResult.of(s1.seats),
      `${duplicateSituation} Then a client read ${s1.seats}.`,
    );
    const sellOut = () => s1.add("c2", 11, -15, 1);
    const sold = sellOut();
    assertReply(
      sold,
      "Ok 0",
      (sold === "Rejected" ? anomalies.wrongRejection : anomalies.wrongResult).of(s1.seats),
      "c2 sold all 15 seats in its request 11, an ID that c1 has used too.",
    );
    assertReply(
      sellOut(),
      "Ok 0",
      anomalies.changedReply.of("c2", 11),
      "c2 sold all 15 seats, and a duplicate arrived.",
    );
    s1.add("c2", 10, 3, 1);
    assertReply(
      sellOut(),
      "Ok 0",
      anomalies.changedReply.of("c2", 11),
      "c2's delayed request 10 arrived, and then another duplicate of its request 11.",
    );
    assertReply(
      s1.add("c2", 12, -9, 1),
      "Rejected",
      anomalies.missingRejection.of(s1.seats),
      "c2 tried to sell 9 seats, which is more than are left.",
    );
  });
});

describe("Step 2: No means no", () => {
  test("a rejected Add stays rejected", () => {
    const s1 = createStockedServer(exercise);
    assertReply(
      s1.add("c1", 12, -8, 1),
      "Rejected",
      anomalies.missingRejection.of(s1.seats),
      `c1 added -8 to ${s1.seats}, which was 5.`,
    );
    assertReply(
      s1.add("c2", 1, 10),
      "Ok 15",
      anomalies.wrongRejection.of(s1.seats),
      `s1 rejected an Add of -8 to ${s1.seats}, which was 5. Then c2 added 10.`,
    );
    const situation = "s1 rejected c1's Add of -8, then c2 added 10, and a duplicate of the Add arrived.";
    assertReply(s1.add("c1", 12, -8, 1), "Rejected", anomalies.reversedRejection.of("c1", 12), situation);
  });
});

function checkServer(hasCrashes: boolean, runs: number, gradesMinorRules = false): void {
  const options = { createServer: () => new exercise.IdempotentServer(), isIdempotent: true, hasCrashes };
  checkNode<ServerMessage>((random, node) => new ServerModel(options, random, node), {
    runs,
    gradesMinorRules,
  });
}

/** Uses the counters that have the names of the server's own records, which must leave those records intact. */
function checkCollidingNames(): void {
  const s1 = createStockedServer(exercise);
  const keys = readCollidingNames(s1);
  for (const [i, key] of keys.entries()) s1.add("c2", i + 1, 1, 1, key);
  s1.crashAndRestart();
  assertReply(
    s1.add("c1", 11, 5, 1),
    "Ok 5",
    anomalies.wrongResult.of("c1", 11),
    `c1 added 5 to ${s1.seats}, and c2 added 1 to the counters ${JSON.stringify(keys)}, which also occur in the keys on s1's disk. ` +
      "Then s1 crashed, and a duplicate of c1's request arrived.",
  );
}

function checkSeveralRepliesSurvive(): void {
  const s1 = createHarness();
  // The IDs start above firstIncomplete, so that an off-by-one error in step 5 or 6 is reported there.
  const originals = createMany((i) => s1.add("c1", i + 2, 1, 1), 20);
  s1.crashAndRestart();
  for (const [i, original] of originals.entries())
    assertReply(
      s1.add("c1", i + 2, 1, 1),
      original,
      anomalies.lostReply.of("c1", i + 2),
      `c1 has 20 requests in flight, each of which added 1. Then s1 crashed, and a duplicate of request ${i + 2} arrived.`,
    );
}

/** Requests that are still needed once c1 has sent them all: another client's, one at c1's mark, and two above it. */
const neededRequests = [
  { from: "c11", requestId: 2, firstIncomplete: 2 },
  { from: "c1", requestId: 9, firstIncomplete: 8 },
  { from: "c1", requestId: 10, firstIncomplete: 8 },
  { from: "c1", requestId: 11, firstIncomplete: 9 },
];

function skipDay({ node }: ServerHarness): void {
  skipAhead({ harness: node, advance: (ms) => node.advance(ms) }, 86_400_000);
  node.advance(maxBatchMs);
}

/** Repeats each of those requests. Silence is a mistake in applying the mark, so only that step `requiresReply`. */
function checkNeededReplies({ requiresReply }: { requiresReply: boolean }): void {
  const s1 = createHarness();
  const originals = neededRequests.map(({ from, requestId, firstIncomplete }) => {
    // A day passes before each request, since a reply's age is no reason to discard it.
    skipDay(s1);
    return s1.add(from, requestId, 1, firstIncomplete);
  });
  for (const [i, { from, requestId, firstIncomplete }] of neededRequests.entries()) {
    const reply = s1.add(from, requestId, 1, firstIncomplete);
    if (reply === "no reply" && !requiresReply) continue;
    assertReply(
      reply,
      originals[i] as string,
      anomalies.discardedReply.of(from, requestId),
      `c1's request 11 had firstIncomplete 9. Then ${from} retried its request ${requestId}.`,
    );
  }
}

describe("Step 3: Completion records", () => {
  test("a duplicate gets the original reply after a crash too", () => {
    const s1 = checkDuplicate();
    s1.crashAndRestart();
    assertReply(
      s1.add("c1", 11, 5, 1),
      "Ok 5",
      anomalies.lostReply.of("c1", 11),
      `${duplicateSituation} Then s1 crashed, and another duplicate arrived.`,
    );
    const recovered = s1.read();
    const anomaly = recovered === "Ok 5" ? anomalies.lostWrite : anomalies.wrongResult;
    assertReply(
      recovered,
      "Ok 15",
      anomaly.of(s1.seats),
      `${duplicateSituation} Then s1 crashed, and a client read ${s1.seats}.`,
    );
    checkAcknowledgedSale(exercise);
    checkRejectionAcrossCrashes(exercise, 1);
    checkCollidingNames();
    checkSeveralRepliesSurvive();
  });
});

describe("Step 4: One atomic write", () => {
  test("an update and its saved reply survive a crash together", () => checkSaleAcrossCrashes(exercise, 1));
});

describe("Step 5: Garbage collection", () => {
  test("replies below their client's firstIncomplete are discarded, and no others", () => {
    checkNeededReplies({ requiresReply: false });
    const workloads = [
      { text: "one at a time", idStep: 1, batchSize: 1, amount: 1 },
      { text: "that were all rejected", idStep: 1, batchSize: 1, amount: -1 },
      { text: "with gaps between their IDs", idStep: 3, batchSize: 1, amount: 1 },
      { text: "in concurrent batches of up to 50", idStep: 1, batchSize: 50, amount: 1 },
      {
        text: "in batches of up to 10, with a crash of s1 after each full batch",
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
          anomalies.wrongResult.of(s1.seats),
          `c1 sent requests ${text}. Each added ${amount}, and this is number ${i + 1}.`,
        );
      }
      const { records, entries } = s1.node.disk;
      const size = JSON.stringify([...records]).length + JSON.stringify(entries).length;
      // Allows for one counter, one client and one reply.
      const limit = 2000 + 200 * 3;
      assertThat(
        size <= limit,
        anomalies.unboundedTable,
        `c1 sent 420 requests ${text}. The last one's firstIncomplete says that c1 needs none of the earlier replies, ` +
          `so s1 can discard them. Expected at most ${limit} characters of JSON on s1's disk, got ${size}`,
      );
    }
  });

  test("replies that are still needed are kept, however old or numerous they are", () => {
    const s1 = createHarness();
    // No ID equals its firstIncomplete, since step 6 reports a server that ignores such a request.
    const requests = [
      ...createMany((i) => ({ from: "c1", requestId: i + 2 })),
      ...manyClients.map((from) => ({ from, requestId: 2 })),
    ];
    const sendAll = (situation: string, anomaly: DeclaredAnomaly) => {
      for (const [i, { from, requestId }] of requests.entries()) {
        const text =
          `c1 has ${largeCount} requests in flight, and as many other clients have one each. ` +
          `Each adds 1. ${situation} ${from}'s request ${requestId} arrived.`;
        assertReply(s1.add(from, requestId, 1, 1), `Ok ${i + 1}`, anomaly.of(from, requestId), text);
      }
    };
    sendAll("In its turn,", anomalies.wrongResult);
    for (let day = 1; day <= 40; day++) skipDay(s1);
    // A new request gives the server a chance to clean up.
    s1.add("c1", largeCount + 2, 0, 1);
    sendAll("After 40 days, a duplicate of", anomalies.discardedReply);
    s1.crashAndRestart();
    sendAll("After a crash, a duplicate of", anomalies.lostReply);
    assertReply(
      s1.read(),
      `Ok ${requests.length}`,
      anomalies.wrongResult.of(s1.seats),
      `${requests.length} requests each added 1 and were retried. Then a client read ${s1.seats}.`,
    );
  });
});

/** Repeats a stale request of a client that has been idle for a week. */
function checkOldMark(): void {
  const s1 = createStockedServer(exercise);
  s1.add("c1", 12, 0);
  waitLong({ harness: s1.node, advance: (ms) => s1.node.advance(ms) });
  // A new request gives the server a chance to clean up.
  s1.add("c2", 1, 0);
  s1.add("c1", 11, 5);
  assertReply(
    s1.read(),
    "Ok 5",
    anomalies.staleExecution.of("c1", 11),
    "c1's request 11 added 5, and its request 12 had firstIncomplete 12. " +
      `A week later, a duplicate of request 11 arrived, and a client read ${s1.seats}.`,
  );
}

describe("Step 6: The low-water mark", () => {
  test("a request below the low-water mark isn't executed again, and the mark never moves backward", () => {
    const s1 = createStockedServer(exercise);
    for (const [requestId, firstIncomplete] of [
      [12, 12],
      [13, 11],
    ] as const) {
      s1.add("c1", requestId, 0, firstIncomplete);
      const [anomaly, delayed] =
        requestId === 12
          ? [anomalies.staleExecution, ""]
          : [anomalies.regressedMark, " A delayed request 13 had firstIncomplete 11."];
      s1.add("c1", 11, 5);
      assertReply(
        s1.read(),
        "Ok 5",
        anomaly.of("c1", 11),
        `c1's request 11 added 5, and its request 12 had firstIncomplete 12.${delayed} ` +
          `Then a duplicate of request 11 arrived, and a client read ${s1.seats}.`,
      );
    }
    checkOldMark();
  });

  test("an update, its saved reply and the low-water mark survive a crash together", () =>
    checkSaleAcrossCrashes(exercise, 12));

  test("each request executes at most once, even if duplicated and reordered", () => {
    checkNeededReplies({ requiresReply: true });
    const s1 = createStockedServer(exercise);
    s1.add("c1", 12, -8);
    s1.add("c1", 11, 5);
    assertReply(
      s1.read(),
      "Ok 5",
      anomalies.staleExecution.of("c1", 11),
      "c1's request 11 added 5, and its request 12, which was rejected, had firstIncomplete 12. " +
        `Then a duplicate of request 11 arrived, and a client read ${s1.seats}.`,
    );
    checkServer(false, 50);
  });
});

describe("The whole part", () => {
  test("each request executes at most once, even across crashes", () => {
    checkRejectionAcrossCrashes(exercise, 12);
    checkServer(true, 120);
  });

  test("every Add executes at most once, and every reply is correct, under random faults", async () => {
    await fuzz(scenarios.once, exercise);
    // This makes the outcome the same under every seed. It comes last, because a cluster's trace shows the harm to clients.
    checkRejectionAcrossCrashes(exercise, 12);
  });

  test("under load, every reply is durable before it is sent", () =>
    checkServerLoad(exercise.IdempotentServer, { isIdempotent: true }));

  test("it keeps serving, and serves again after a long outage", () =>
    checkServerLife(exercise.IdempotentServer));
});

describe("Costs and conventions", () => {
  test("an Add below the low-water mark gets no reply", () => checkServer(true, 25, true));
});
