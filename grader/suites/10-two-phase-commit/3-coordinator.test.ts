import { describe, test } from "vitest";
import { assertEqual, assertThat, fail } from "#engine/testkit/index.ts";
import * as work from "#work/10-two-phase-commit";
import {
  checkAborts,
  checkAcksEndCommits,
  checkClockJump,
  checkCommitPace,
  checkCommitPoint,
  checkLateMessages,
  checkLongOutage,
  checkManyTransactions,
  checkNoVoteIsNotCounted,
  checkPrepares,
  checkUnanimity,
  checkYesVotes,
} from "./directed/coordinator.ts";
import { CoordinatorHarness, peers, timeouts } from "./directed/coordinator-harness.ts";
import { checkRequestIds } from "./directed/hostile-names.ts";
import { checkCoordinatorLoad } from "./directed/load.ts";
import { checkCoordinatorLife } from "./directed/long-life.ts";
import { checkOldCommit } from "./directed/long-waits.ts";
import { checkCoordinator } from "./model/coordinator.ts";
import { anomalies } from "./rules.ts";

describe("Step 1: Ask for votes", () => {
  test("every participant gets a Prepare with its own work, under a new ID", () => checkPrepares(work));
});

describe("Step 2: Count the votes", () => {
  test("the last yes commits a transaction, and everyone is told", () => checkYesVotes(work));

  test("a transaction commits as soon as every participant has voted yes, and no sooner", () => {
    checkUnanimity(work, { hasAcks: false });
    checkNoVoteIsNotCounted(work);
  });
});

describe("Step 3: Abort", () => {
  test("a no or a missing vote aborts a transaction", () => {
    checkAborts(work);
    checkClockJump(work);
  });
});

/** Leaves one commit unacknowledged, while others keep starting and finishing. They must not postpone its Commit for good. */
function checkSteadyLoad(): void {
  const config = { retryMs: 1000, voteTimeoutMs: 2500 };
  checkCoordinator(
    work,
    { faults: "network", hasInquiries: false, config, peerCount: 2 },
    1,
    (c, _, node) => {
      const [silent, healthy] = c.peers as [string, string];
      const commit = (peer: string) => {
        c.submit([peer]);
        node.settle();
        const id = c.ids.at(-1) as string;
        c.vote(id, peer, true);
        node.settle();
        return id;
      };
      commit(silent);
      node.runBusy(() => c.ack(commit(healthy), healthy));
    },
  );
}

describe("Step 4: Retransmit", () => {
  test("the coordinator counts votes and times out correctly without faults", () =>
    checkCoordinator(work, { faults: "none", hasInquiries: false }, 20));

  test("the coordinator tolerates lost, delayed and duplicate messages", () => {
    checkLateMessages(work, false);
    checkCoordinator(work, { faults: "network", hasInquiries: false }, 45);
  });

  test("a Commit is retransmitted for as long as it takes", () => {
    checkLongOutage(work);
    checkUnanimity(work, { hasAcks: true });
    checkManyTransactions(work, false, "network");
    checkOldCommit(work);
    checkSteadyLoad();
  });
});

function checkDiskSpace(): void {
  const c = new CoordinatorHarness(work);
  const measureDisk = () => JSON.stringify([[...c.node.disk.records], c.node.disk.entries]).length;
  const assertNoGrowth = (transactions: string, run: () => unknown) => {
    const sizeBefore = measureDisk();
    for (let i = 0; i < 60; i++) run();
    c.ackAll(c.commit()); // This sync makes all earlier writes durable too.
    assertThat(
      measureDisk() <= sizeBefore + 400,
      anomalies.leakedRecords,
      `60 ${transactions} grew c's disk from ${sizeBefore} to ${measureDisk()} characters. Expected them to leave nothing behind`,
    );
  };
  c.ackAll(c.commit());
  assertNoGrowth("fully acknowledged commits", () => c.ackAll(c.commit()));
  assertNoGrowth("commits that were acknowledged after a restart", () => {
    const id = c.commit();
    c.crashAndRestart();
    c.ackAll(id);
  });
  assertNoGrowth("transactions with a no vote", () => c.abort());
  assertNoGrowth("transactions that timed out", () => c.timeOut());
  const sent = [...c.crashAndRestart(), ...c.node.advance(2 * timeouts.retryMs)];
  const resent = new Set(sent.flatMap(({ message }) => (message.type === "Commit" ? [message.id] : [])));
  assertThat(
    resent.size <= 2,
    anomalies.extraMessage,
    `every commit was fully acknowledged. Commits retransmitted after a restart: expected at most 2, got ${resent.size}`,
  );
}

function checkSyncs(): void {
  const c = new CoordinatorHarness(work);
  const assertSyncs = (max: number, transactions: string, run: () => unknown) => {
    const count = c.countSyncs(() => Array.from({ length: 20 }, run));
    assertThat(
      count <= max,
      anomalies.extraSync,
      `syncs for 20 ${transactions}: expected at most ${max}, got ${count}`,
    );
  };
  assertSyncs(2, "aborted transactions", () => c.abort());
  assertSyncs(2, "transactions that timed out", () => c.timeOut());
  assertSyncs(22, "committed transactions", () => c.ackAll(c.commit()));
  const startSyncs = c.countSyncs(() => c.crashAndRestart());
  assertThat(startSyncs <= 1, anomalies.extraSync, `syncs in onStart: expected at most 1, got ${startSyncs}`);
}

describe("Step 5: Surviving a crash", () => {
  test("a commit that anyone has learned of survives a crash at any point", () =>
    checkCommitPoint(work, false));

  test("every Commit is retransmitted until it is acknowledged, however many there are", () =>
    checkManyTransactions(work, false));

  test("the coordinator stays within its budget of syncs, and a finished transaction leaves nothing on disk", () => {
    checkSyncs();
    checkDiskSpace();
  });
});

/**
 * Has each coordinator start as many transactions in each incarnation as its list says. Every incarnation sees the same
 * clock readings and random numbers.
 */
function checkUniqueIds(countsByCoordinator: { readonly [self: string]: readonly number[] }): void {
  const issuers = new Map<string, string>();
  for (const [self, counts] of Object.entries(countsByCoordinator)) {
    const c = new CoordinatorHarness(work, self);
    for (const [crashCount, count] of counts.entries()) {
      const issuer = `incarnation ${crashCount + 1} of ${self}`;
      for (let i = 0; i < count; i++) {
        const id = c.submit(["p1"]);
        const prepare = { type: "Prepare", id };
        if (issuers.has(id))
          fail(
            anomalies.reusedId.citing(prepare, { ...prepare, isLast: true }).of(id),
            `${issuer} issued ${id}, which ${issuers.get(id)} had already used`,
          );
        issuers.set(id, issuer);
        c.vote(id, "p1", false);
      }
      c.node.clockErrorMs = -c.node.nowMs;
      c.crashAndRestart();
    }
  }
}

describe("Step 6: Unique transaction IDs", () => {
  test("transaction IDs are unique across coordinators and crashes", () => {
    checkUniqueIds({ c: [1, 1] });
    // Many transactions, many incarnations and a node name that ends in a digit expose IDs whose components run together.
    const dozens = new Array<number>(12).fill(12);
    checkUniqueIds({ c: dozens, c1: dozens, d: dozens });
    checkUniqueIds({ c: dozens.with(0, 1_001), c1: dozens, d: dozens });
  });
});

describe("The whole part", () => {
  test("decisions stay correct across crashes", () => {
    checkCoordinator(work, { faults: "crashes", hasInquiries: false }, 60);
    checkRequestIds(work);
  });

  test("under load, every commit is durable before it is announced", () => checkCoordinatorLoad(work));

  test("it keeps serving, and serves again after a long outage", () => checkCoordinatorLife(work));
});

describe("Costs and conventions", () => {
  test("the coordinator retransmits every retryMs, and sends no more messages than it needs", () => {
    checkCommitPace(work);
    checkAcksEndCommits(work);
    checkCoordinator(work, { faults: "network", hasInquiries: false, gradesMinorRules: true }, 20);
    const c = new CoordinatorHarness(work);
    assertEqual(
      c.abort(),
      ["p1", "p2"],
      anomalies.extraMessage,
      "p1 voted yes, p2 hasn't voted, and p3 voted no. Recipients of Abort",
    );
    const id = c.commit();
    const sent = c.node.advance(20 * timeouts.retryMs);
    const count = sent.filter(({ message }) => message.type === "Commit" && message.id === id).length;
    assertThat(
      count <= 30 * peers.length,
      anomalies.extraMessage,
      `Commits retransmitted to ${peers.length} participants in 20 periods of retryMs: expected about ${20 * peers.length}, got ${count}`,
    );
  });
});
