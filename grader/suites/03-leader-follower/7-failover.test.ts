import { describe, test } from "vitest";
import { runScenario } from "#engine/testkit/index.ts";
import * as work from "#work/03-leader-follower";
import { checkFailoverLife } from "./directed/long-life.ts";
import {
  checkEveryPromotion,
  checkEveryQuorum,
  checkFencing,
  checkFirstFailover,
  checkManager,
  checkOldFollowings,
  checkQuorumSizes,
} from "./directed/runs.ts";
import { noCrashes } from "./model/shared.ts";
import { scenarios } from "./scenarios/index.ts";

describe("Step 1: Get an epoch", () => {
  test("a manager fences with the epoch that it was granted, despite further requests and grants", () => {
    checkFencing(work);
  });
});

describe("Step 2: Fence a quorum", () => {
  test("a manager waits for a quorum before it chooses a leader", () => {
    checkEveryPromotion(work);
    checkQuorumSizes(work);
  });
});

describe("Step 3: Announce the leader", () => {
  test("once a server has been promoted, the operator and the other servers are told", () => {
    checkFirstFailover(work);
  });
});

describe("Step 4: One leader per epoch", () => {
  test("every failover ends with one leader, despite silent servers and late replies", () => {
    checkEveryQuorum(work);
    checkManager(
      work,
      { faultWeights: noCrashes, allowLoss: false, hasRival: false, isSynchronous: true },
      20,
    );
    checkOldFollowings(work);
  });
});

describe("The whole part", () => {
  test("a failover keeps the writes of a crashed leader, and a partitioned one rejoins as a follower", () => {
    runScenario(scenarios.behind, work);
    runScenario(scenarios.notLost, work);
  });

  test("it keeps serving, and serves again after a long outage", () => checkFailoverLife(work));
});

describe("Costs and conventions", () => {
  test("a manager reports each epoch once, and sends Follow only to servers that need it", () => {
    checkEveryQuorum(work, true);
    checkManager(
      work,
      { faultWeights: noCrashes, allowLoss: false, hasRival: false, isSynchronous: true },
      8,
      true,
    );
  });
});
