import { Choices, checkCrashSweep, checkNode, checkNodeRun, varyNumber } from "#engine/testkit/index.ts";
import { app } from "#lib/sim";
import type { Exercise, FailoverMessage, LogSummary, StreamMessage } from "#protocol/03-leader-follower";
import { FailoverModel, type FailoverModelOptions } from "../model/failover.ts";
import { FollowerModel } from "../model/follower.ts";
import { LeaderModel } from "../model/leader.ts";
import { noCrashes } from "../model/shared.ts";

export function checkLeaderCrashes(work: Exercise, compacts: boolean, syncFollowers: number): void {
  checkCrashSweep<StreamMessage, LeaderModel>(
    (random, node) => new LeaderModel(work, random, node, { faultWeights: {}, compacts, syncFollowers }),
    {
      run: (model) => model.revealEntries(),
      query(model) {
        model.requestWholeLog();
        model.catchUp();
      },
      audit: (model) => model.catchUp(),
    },
  );
}

/** Has a follower catch up during a sync, with room in one message for both the durable entry and the unsynced one. */
export function checkCatchUpCrashes(work: Exercise): void {
  const options = { faultWeights: {}, compacts: false, entriesPerMessage: 2 };
  checkCrashSweep<StreamMessage, LeaderModel>(
    (random, node) => new LeaderModel(work, random, node, options),
    {
      run: (model) => model.writeTwice(),
      query: (model) => model.requestWholeLog(),
      audit: (model) => model.catchUp(),
    },
  );
}

export function checkFollowerCrashes(work: Exercise): void {
  checkCrashSweep<StreamMessage, FollowerModel>(
    (random, node) => new FollowerModel(work, random, node, { faultWeights: {}, hasSnapshots: true }),
    { run: (model) => model.changeEveryRow(), audit: (model) => model.readAll() },
  );
}

/** From least to most up to date. The longest log is that of a deposed leader, and the other two end in the same epoch. */
function listRankedLogs(): LogSummary[] {
  const offset = varyNumber(0, 0, 500);
  // The next epoch depends on this one, and is all that varies for a manager that no Fenced reaches.
  const laterEpoch = varyNumber(2, 2, 500);
  return [
    [{ epoch: 1, end: 12 + offset }],
    ...[6, 10].map((end) => [
      { epoch: 1, end: 5 + offset },
      { epoch: laterEpoch, end: end + offset },
    ]),
  ];
}

/** Runs a script with each ordered pair of logs on n1 and n2. */
function forEachQuorum(
  work: Exercise,
  gradesMinorRules: boolean,
  script: (model: FailoverModel) => void,
): void {
  const rankedLogs = listRankedLogs();
  for (const order of ["012", "021", "102", "120", "201", "210"]) {
    const logs = [...order].map((rank) => rankedLogs[Number(rank)] as LogSummary);
    const options = { faultWeights: noCrashes, allowLoss: false, hasRival: false, logs };
    checkNodeRun<FailoverMessage, FailoverModel>(
      (_, node) => new FailoverModel(work, new Choices([]), node, options),
      (model, node) => {
        node.gradesMinorRules = gradesMinorRules;
        script(model);
      },
    );
  }
}

/** Keeps the manager in the fence phase. */
export function checkFencing(work: Exercise): void {
  forEachQuorum(work, false, (model) => model.disturbFencing());
}

/** Has each pair form the quorum, and repeats the Promoted once the manager has announced a leader. */
export function checkFirstFailover(work: Exercise): void {
  forEachQuorum(work, false, (model) => {
    model.completeFailover(["n3"]);
    model.repeatAndWait("Promoted");
  });
}

/** Tries clusters whose quorum is equal to, larger than and smaller than a majority. */
export function checkQuorumSizes(work: Exercise): void {
  const sizes = [
    { serverCount: 3, syncFollowers: 1 },
    { serverCount: 5, syncFollowers: 1 },
    { serverCount: 5, syncFollowers: 3 },
  ];
  for (const size of sizes) {
    const options = { faultWeights: noCrashes, allowLoss: false, hasRival: false, ...size };
    checkNodeRun<FailoverMessage, FailoverModel>(
      (_, node) => new FailoverModel(work, new Choices([]), node, options),
      (model) => model.delayQuorum(),
    );
  }
}

/** Has each pair form the quorum, and has the third server reply once the manager has chosen a leader. */
export function checkEveryPromotion(work: Exercise): void {
  forEachQuorum(work, false, (model) => {
    model.runUntilPromote(["n3"]);
    model.deliverLateFence("n3");
  });
}

/** Has each pair form the quorum, and then fails over twice more, the second time amid duplicates of old replies. */
export function checkEveryQuorum(work: Exercise, gradesMinorRules = false): void {
  forEachQuorum(work, gradesMinorRules, (model) => {
    model.completeFailover(["n3"]);
    model.completeFailover();
    model.repeatRepliesInEachPhase();
  });
}

/** Fails over twice, and answers the second failover's Follows only with replies to the first. */
export function checkOldFollowings(work: Exercise): void {
  forEachQuorum(work, false, (model) => {
    model.completeFailover();
    model.repeatOldFollowings();
  });
}

export function checkManagerCrashes(work: Exercise, allowLoss: boolean): void {
  checkCrashSweep<FailoverMessage, FailoverModel>(
    (random, node) =>
      new FailoverModel(work, random, node, { faultWeights: noCrashes, allowLoss, hasRival: false }),
    {
      run: (model) => (allowLoss ? model.runLossyFailovers() : model.completeFailover(["n3"])),
      query: (_, node) => node.deliver(app, { type: "StartFailover" }),
      audit: (model) => model.probe(),
    },
  );
}

/** Drives a manager with generated events. */
export function checkManager(
  work: Exercise,
  options: FailoverModelOptions,
  runs: number,
  gradesMinorRules = false,
): void {
  checkNode<FailoverMessage>((random, node) => new FailoverModel(work, random, node, options), {
    runs,
    steps: 30,
    gradesMinorRules,
  });
}
