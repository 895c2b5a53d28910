import { describe, test } from "vitest";
import { checkNode, checkNodeRun, fuzz, runScenario } from "#engine/testkit/index.ts";
import type { StreamMessage } from "#protocol/03-leader-follower";
import * as work from "#work/03-leader-follower";
import { checkLeaderKeys } from "./directed/hostile-keys.ts";
import { checkLeaderLoad } from "./directed/load.ts";
import { checkLeaderLife } from "./directed/long-life.ts";
import { checkCatchUpCrashes, checkLeaderCrashes } from "./directed/runs.ts";
import { LeaderModel, type LeaderModelOptions } from "./model/leader.ts";
import { manyCrashes, noCrashes, noFaults } from "./model/shared.ts";
import { scenarios } from "./scenarios/index.ts";

function checkLeader(options: LeaderModelOptions, runs: number, gradesMinorRules = false): void {
  checkNode<StreamMessage>((random, node) => new LeaderModel(work, random, node, options), {
    runs,
    steps: 60,
    gradesMinorRules,
  });
}

function checkLeaderRun(options: LeaderModelOptions, script: (model: LeaderModel) => void): void {
  checkNodeRun<StreamMessage, LeaderModel>(
    (random, node) => new LeaderModel(work, random, node, options),
    script,
  );
}

describe("Step 1: Append to the log", () => {
  test("every write gets the next LSN, and can be read back", () => {
    checkLeader({ faultWeights: noFaults, compacts: false, stage: "logging" }, 8);
    checkLeaderRun({ faultWeights: noFaults, compacts: false, stage: "logging" }, (model) =>
      model.repeatWrite(),
    );
  });
});

describe("Step 2: Answer a follower", () => {
  test("every StartReplication gets the entries that it asks for, up to the limit", () => {
    checkLeader({ faultWeights: noCrashes, compacts: false, stage: "requests" }, 10, true);
  });
});

describe("Step 3: Keep the entries coming", () => {
  test("a follower gets each entry without delay, and only once unless it asks again", () => {
    checkLeader({ faultWeights: noCrashes, compacts: false, stage: "shipping" }, 20, true);
  });
});

describe("Step 4: Acknowledge the write", () => {
  test("writes are shipped in order, and acknowledged once enough followers have them", () => {
    checkLeader({ faultWeights: noFaults, compacts: false }, 15);
    checkLeader({ faultWeights: noFaults, compacts: false, syncFollowers: 0 }, 2);
  });

  test("lost, delayed and duplicate messages cause no stalls, and no needless or oversized messages", () => {
    checkLeader({ faultWeights: noCrashes, compacts: false }, 20);
    checkLeader({ faultWeights: noCrashes, compacts: false }, 12, true);
  });
});

describe("Step 5: Snapshots and log compaction", () => {
  test("compaction bounds the log, and a follower that needs older entries gets a snapshot", () => {
    checkLeader({ faultWeights: noCrashes, compacts: true, checksLogSize: true }, 25);
    checkNodeRun<StreamMessage, LeaderModel>(
      (random, node) => new LeaderModel(work, random, node, { faultWeights: noFaults, compacts: true }),
      (model, node) => {
        node.gradesMinorRules = true;
        model.requestOldestEntries();
      },
    );
  });
});

describe("Step 6: Sync before you ship", () => {
  test("an entry is durable before any other node learns of it", () => {
    for (const syncFollowers of [0, 1]) checkLeaderCrashes(work, false, syncFollowers);
    checkLeader({ faultWeights: manyCrashes, compacts: false }, 20);
    checkLeaderRun({ faultWeights: {}, compacts: false }, (model) => model.resumeAfterCrash());
    checkCatchUpCrashes(work);
  });

  test("compaction loses no rows in a crash", () => {
    checkLeaderCrashes(work, true, 1);
    checkLeader({ faultWeights: manyCrashes, compacts: true }, 35);
  });
});

describe("The whole part", () => {
  test("hundreds of writes can be pending at once", () => {
    checkLeader({ faultWeights: {}, compacts: true, isLarge: true }, 5);
  });

  test("two clients write under random faults", async () => {
    checkLeaderCrashes(work, true, 1);
    await fuzz(scenarios.leader, work, { minCompleted: 8, runs: 170 });
  });

  test("any string works as a key or a value", () => checkLeaderKeys(work));

  test("under load, every entry is durable before anyone learns of it", () => checkLeaderLoad(work));

  test("it keeps serving, and serves again after a long outage", () => checkLeaderLife(work));
});

describe("Costs and conventions", () => {
  test("compaction and crashes cause no needless or oversized messages", () => {
    checkLeader({ faultWeights: {}, compacts: true }, 12, true);
  });

  test("in a fault-free run, each entry is shipped to each follower once", () => {
    runScenario(scenarios.faultFreeLeader, work, { minCompleted: 100 });
  });
});
