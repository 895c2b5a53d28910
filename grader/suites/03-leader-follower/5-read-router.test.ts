import { describe, test } from "vitest";
import {
  assertEqual,
  assertThat,
  Choices,
  checkNode,
  checkNodeRun,
  fuzz,
  RestartableHarness,
  runScenario,
  vary,
} from "#engine/testkit/index.ts";
import { app, type NodeId } from "#lib/sim";
import type { ReadRouterMessage } from "#protocol/03-leader-follower";
import * as work from "#work/03-leader-follower";
import { checkReadRouterLife } from "./directed/long-life.ts";
import { ReadRouterModel, type RouterModelOptions } from "./model/read-router.ts";
import { noCrashes, noFaults } from "./model/shared.ts";
import { anomalies } from "./rules.ts";
import { scenarios } from "./scenarios/index.ts";

function checkRouter(options: RouterModelOptions, runs: number, gradesMinorRules = false): void {
  checkNode<ReadRouterMessage>((random, node) => new ReadRouterModel(work, random, node, options), {
    runs,
    steps: 35,
    gradesMinorRules,
  });
}

/** Starts a router whose application reads one key, and whose leader's log ends at `logEnd`. */
function startRouter(logEnd: number) {
  const config = { leader: "n1", followers: ["n2", "n3"], retryMs: 1000 };
  const router = new RestartableHarness<ReadRouterMessage>(() => new work.ReadRouter(config), {
    self: "r",
    peers: ["n1", "n2", "n3"],
  });
  const key = vary("x");
  const startRead = (id: number, maxLag: number | null = null) => {
    const [sent] = router.receiveAndSettle(app, { type: "Get", id, key, maxLag });
    assertThat(
      sent?.message.type === "Read",
      anomalies.missingRetry.of(key),
      `r got Get ${id}. Expected a Read, got none`,
    );
    return { to: sent.to, id: sent.message.id, minLsn: sent.message.minLsn };
  };
  const reply = (from: NodeId, id: number, lsn: number) =>
    router.receiveAndSettle(from, { type: "ReadReply", id, behind: lsn < 5, value: null, lsn, logEnd });
  return { key, startRead, reply };
}

/** Checks that a read doesn't turn away a follower that is fresh enough for it. */
function checkLowestMinLsn(maxLag: number | null, expected: number): void {
  const { key, startRead, reply } = startRouter(50);
  const first = startRead(1);
  reply(first.to, first.id, 20);
  const { minLsn } = startRead(2, maxLag);
  assertThat(
    minLsn <= expected,
    anomalies.strictRead.of(key),
    `the application has seen LSN 20, and the log ends at LSN 50. For a Get with maxLag = ${maxLag}, ` +
      `expected a minLsn of ${expected}, got ${minLsn}`,
  );
}

/** Has a follower refuse a read, which few generated runs do. */
function checkRefusal() {
  const { key, startRead, reply } = startRouter(5);
  // n2 serves entries that it hasn't synced, and then loses them, so that it is behind the session.
  const first = startRead(1);
  reply(first.to, first.id, 5);
  const second = startRead(2);
  assertThat(
    reply(second.to, second.id, 3).some(({ message }) => message.type === "Read"),
    anomalies.missingRetry.of(key),
    `${second.to} refused a read. Expected r to send it to the next server immediately, but it didn't`,
  );
  return { key, follower: second.to, refuse: () => reply(second.to, second.id, 3) };
}

/** Delivers a follower's refusal twice, which generated runs seldom do while the read is still pending. */
function checkRepeatedRefusal(): void {
  const { key, follower, refuse } = checkRefusal();
  assertEqual(
    refuse().map(({ to }) => to),
    [],
    anomalies.needlessRetry.of(key),
    `${follower} refused a read, and that refusal arrived again after r had moved on. The recipients of further messages`,
  );
}

/**
 * Starts several reads before any is answered, so that no server has a reason to refuse one. If the first server is
 * slow, every retry is lost, and that server finally answers twice.
 */
function checkFirstReads(isSlow: boolean): void {
  const options = {
    faultWeights: noFaults,
    hasWrites: false,
    hasMaxLag: false,
    gradesReadOrder: true,
  } as const;
  // The default choices give the router two followers, which a random configuration may lack.
  for (const isRandom of [false, true]) {
    checkNodeRun<ReadRouterMessage, ReadRouterModel>(
      (random, node) => new ReadRouterModel(work, isRandom ? random : new Choices([]), node, options),
      (model, node) => {
        for (let i = 0; i < 4; i++) model.events.get.run();
        node.settle();
        if (isSlow) {
          const { inFlight } = node.network;
          const reads = inFlight.splice(0);
          node.advance(7.5 * model.timeScaleMs);
          inFlight.splice(0, inFlight.length, ...reads, ...reads);
        }
        node.runHealthy((isSlow ? 2 : 0.5) * model.timeScaleMs);
      },
    );
  }
}

describe("Step 1: Route a read", () => {
  test("a read goes to the nearest server, and its result to the application", () => {
    checkFirstReads(false);
  });
});

describe("Step 2: Try the next server", () => {
  test("an unanswered read goes around the servers, until any of them answers", () => {
    checkFirstReads(true);
  });
});

describe("Step 3: Monotonic reads", () => {
  test("the reads of a session are monotonic", () => {
    checkRouter({ faultWeights: noFaults, hasWrites: false, hasMaxLag: false }, 15);
  });

  test("a read tries each server in turn, and is answered once, over an unreliable network", () => {
    checkRouter({ faultWeights: noCrashes, hasWrites: false, hasMaxLag: false, gradesReadOrder: true }, 20);
    checkRefusal();
  });
});

describe("Step 4: Read your own writes", () => {
  test("a session reads its own writes", () => {
    checkRouter({ faultWeights: noFaults, hasWrites: true, hasMaxLag: false }, 20);
  });

  test("each request is retried until it is answered, and is answered once", () => {
    const options = { faultWeights: noCrashes, hasWrites: true, hasMaxLag: false };
    checkRouter(options, 20);
    checkNodeRun<ReadRouterMessage, ReadRouterModel>(
      (random, node) => new ReadRouterModel(work, random, node, options),
      (model) => model.runSteadyLoad(),
    );
  });
});

describe("Step 5: Bounded staleness", () => {
  test("a read misses at most maxLag of the entries that the router has heard of", () => {
    checkRouter({ faultWeights: { crash: 2, crashInHandler: 2 }, hasWrites: true, hasMaxLag: true }, 45);
    checkLowestMinLsn(null, 20);
    checkLowestMinLsn(40, 20);
    checkLowestMinLsn(10, 40);
  });
});

describe("The whole part", () => {
  test("a hundred requests can be pending at once", () => {
    checkRouter(
      { faultWeights: { ...noCrashes, outage: 0 }, hasWrites: true, hasMaxLag: true, isLarge: true },
      2,
    );
  });

  test("in a fault-free run, followers serve most reads", () => {
    runScenario(scenarios.faultFreeRouter, work, { minCompleted: 150 });
  });

  test("the session guarantees hold under random faults", async () => {
    await fuzz(scenarios.reader, work, { minCompleted: 12 });
  });

  test("it keeps serving, and serves again after a long outage", () => checkReadRouterLife(work));
});

describe("Costs and conventions", () => {
  test("a read tries the servers in order, with the lowest minLsn, and is retried every retryMs and no more", () => {
    checkRepeatedRefusal();
    checkRouter({ faultWeights: noCrashes, hasWrites: true, hasMaxLag: true }, 15, true);
  });
});
