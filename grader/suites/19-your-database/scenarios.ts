import {
  checkBatching,
  checkOracleStorage,
  checkRoutingCost,
  checkShardStorage,
  requestManyTimestamps,
  runBenchmark,
} from "./cluster/cost-plans.ts";
import { defineScenario as define } from "./cluster/define-scenario.ts";
import type { Driver } from "./cluster/driver.ts";
import {
  crashGateway,
  crashLeader,
  delayAcknowledgments,
  deposeLeader,
  jumpClockDuringFailover,
  loseMajorities,
  type Plan,
  promoteLaggard,
  redeliverAfterRestart,
  restartAll,
  restartInTurn,
  slowDownGateway,
  splitLeader,
  strandGateway,
  visitEveryNode,
} from "./cluster/faults.ts";
import {
  executeEveryStatement,
  readOldSnapshots,
  rollBackLookalikes,
  transactEveryStatement,
} from "./cluster/input-plans.ts";
import {
  beforeSplit,
  benchmarkLayout,
  crowdedNodes,
  oneGroup,
  threeGroups,
  threeNodes,
  twoRanges,
  unevenGroups,
  withSpares,
} from "./cluster/layouts.ts";
import {
  drainNode,
  leaveOldReplicasRunning,
  moveTwice,
  repeatOldMove,
  replaceAllNodes,
  replaceDeadNode,
  sleepThroughMove,
  swapReplicas,
} from "./cluster/move-plans.ts";
import { createOracleWorkload as oracle } from "./cluster/oracle-workload.ts";
import { createSessionWorkload as payments } from "./cluster/session-workload.ts";
import { createShardWorkload as calls } from "./cluster/shard-workload.ts";
import {
  crashAtStep,
  evictSleeper,
  lockBehindSplit,
  loseOnlyWitness,
  raceWithSplit,
  repeatSplits,
  separateGroups,
  sleepThroughSplit,
  split,
  splitAfterMoves,
  splitTwice,
  splitUnderTransactions,
  transactWithOldMap,
  useOldMap,
} from "./cluster/split-plans.ts";
import {
  compactLock,
  deposeOracle,
  loseAcknowledgment,
  loseOneGroup,
  loseShards,
  loseTwoOfFive,
  pollAfterElections,
  readFromDeposedLeader,
  reshuffleUnderLoad,
  streamRequests,
} from "./cluster/stories.ts";
import { createBankWorkload as bank, createListWorkload as lists } from "./cluster/transaction-workloads.ts";

const run =
  (count: number, thinkMs = 20): Plan =>
  (load) =>
    load.run(count, { thinkMs });

const oneKey = (driver: Driver) => calls(driver, ["A"]);
const snapshotLists = (driver: Driver) => lists(driver, "snapshot");
const retriedBank = (driver: Driver) => bank(driver, "Transact");
const onePayer = (driver: Driver) => payments(driver, { clients: ["ann"] });
/** The names tell request 11 of ann from request 1 of ann1 only if they are kept apart from the numbers. */
const patientPayers = (driver: Driver) => payments(driver, { clients: ["ann", "ann1"], needsResults: true });
const duplicates = (driver: Driver) => payments(driver, { sendsDuplicates: true });
const callsAndTimestamps = [
  (driver: Driver) => calls(driver, ["A", "D"]),
  (driver: Driver) => oracle(driver, 1),
];

const random = { faultsMs: 2_000 };
const variedIds = { variesIds: true };
const fast = { isFast: true };
const splits = { canSplit: true };
const bothHalves = (driver: Driver) => calls(driver, ["B", "C", "D"]);
const movingKey = (driver: Driver) => calls(driver, ["D"]);
const compacting = (snapshotEntries: number) => ({ ...beforeSplit, snapshotEntries });

export const scenarios = {
  // 19.1
  compactedLock: define("compacted-lock", threeNodes, [], [compactLock]),
  shard: define("shard", threeNodes, [calls], [run(4)]),
  shardFailover: define("shard-failover", threeNodes, [calls], [run(1), crashLeader, deposeLeader]),
  shardRestart: define("shard-restart", threeNodes, [calls], [run(3), restartAll, run(1), restartAll]),
  shardLaggard: define("shard-laggard", threeNodes, [calls], [run(3), promoteLaggard]),
  shardStorage: define("shard-storage", threeNodes, [oneKey], [run(6), restartAll, checkShardStorage]),
  shardFaults: define("shard-faults", threeNodes, [calls], [run(5, 400)], random),
  lookalikes: define("lookalikes", threeNodes, [oneKey], [rollBackLookalikes], variedIds),
  // 19.2
  routing: define("routing", threeGroups, [calls], [visitEveryNode], { usesRing: true }),
  routingFailover: define(
    "routing-failover",
    threeGroups,
    [calls],
    [run(2), crashLeader, restartInTurn, restartAll],
  ),
  staleRoute: define(
    "stale-route",
    oneGroup,
    [calls],
    [run(1), splitLeader, jumpClockDuringFailover, delayAcknowledgments],
  ),
  lostGroup: define("lost-group", threeGroups, [], [loseOneGroup]),
  lateReplies: define("late-replies", threeGroups, [calls], [run(1), redeliverAfterRestart]),
  routingFaults: define("routing-faults", threeGroups, [calls], [run(5, 400)], random),
  routingCost: define(
    "routing-cost",
    threeGroups,
    [calls],
    [checkRoutingCost, crashLeader, crashLeader, checkRoutingCost],
  ),
  unevenGroups: define(
    "uneven-groups",
    unevenGroups,
    [calls],
    [visitEveryNode, restartAll, loseTwoOfFive],
    variedIds,
  ),
  busyGroups: define("busy-groups", crowdedNodes, [], [reshuffleUnderLoad]),
  // 19.3
  oracle: define("oracle", threeGroups, [oracle], [visitEveryNode, streamRequests, loseShards]),
  deposedOracle: define("deposed-oracle", oneGroup, [oracle], [deposeOracle]),
  oracleFailover: define(
    "oracle-failover",
    oneGroup,
    [oracle],
    [run(1), deposeLeader, splitLeader, promoteLaggard],
  ),
  oracleRestart: define("oracle-restart", oneGroup, [oracle], [run(4), restartAll, run(2), restartAll]),
  oracleDelays: define(
    "oracle-delays",
    oneGroup,
    [oracle],
    [run(1), slowDownGateway, redeliverAfterRestart, delayAcknowledgments],
  ),
  oracleFaults: define("oracle-faults", oneGroup, [oracle], [run(6, 300)], random),
  oracleBatching: define("oracle-batching", oneGroup, [oracle], [checkBatching]),
  oracleStorage: define("oracle-storage", oneGroup, [oracle], [checkOracleStorage]),
  busyOracle: define("busy-oracle", oneGroup, [oracle], [requestManyTimestamps, crashLeader], variedIds),
  sharedOracle: define("shared-oracle", unevenGroups, [calls, oracle], [run(3), restartAll]),
  // 19.4
  bank: define("bank", threeGroups, [bank, oracle], [run(3)], { usesRing: true }),
  bankFailover: define("bank-failover", threeGroups, [bank], [crashLeader, splitLeader, restartAll]),
  staleShard: define("stale-shard", threeGroups, [bank], [readFromDeposedLeader]),
  deadGateway: define("dead-gateway", threeGroups, [bank], [redeliverAfterRestart, crashGateway]),
  outage: define("outage", threeGroups, [bank], [(load) => loseMajorities(load, 110_000)]),
  lists: define("lists", threeGroups, [lists], [run(2), deposeLeader]),
  snapshotLists: define("snapshot-lists", threeGroups, [snapshotLists], [run(3), crashLeader]),
  bankFaults: define("bank-faults", threeGroups, [bank], [run(3, 200)], { ...random, usesRing: true }),
  listFaults: define("list-faults", threeGroups, [lists], [run(3, 200)], random),
  statements: define(
    "statements",
    unevenGroups,
    [lists, oracle, (driver) => calls(driver, ["Z"])],
    [run(2), executeEveryStatement, readOldSnapshots],
    variedIds,
  ),
  listOutage: define("list-outage", threeGroups, [lists], [loseMajorities]),
  // 19.5
  sessions: define("sessions", threeGroups, [patientPayers], [(load) => load.run(11, { node: "n6" })]),
  sessionIsolation: define("session-isolation", threeGroups, [retriedBank], [run(3)]),
  retriedTransfer: define("retried-transfer", threeGroups, [onePayer], [loseAcknowledgment]),
  sessionCrashes: define("session-crashes", threeGroups, [onePayer], [crashGateway, restartAll]),
  duplicates: define("duplicates", threeGroups, [duplicates], [run(4)]),
  sessionRestart: define("session-restart", threeGroups, [onePayer], [run(1), redeliverAfterRestart]),
  sessionFaults: define("session-faults", threeGroups, [duplicates], [run(2, 200)], random),
  sessionStatements: define("session-statements", threeGroups, [], [transactEveryStatement], variedIds),
  sessionOutage: define("session-outage", threeGroups, [payments], [loseMajorities]),
  stranded: define("stranded", threeGroups, [onePayer], [strandGateway]),
  // 19.6
  deadNode: define("dead-node", withSpares, callsAndTimestamps, [run(6), replaceDeadNode]),
  allNodes: define("all-nodes", withSpares, callsAndTimestamps, [run(2), replaceAllNodes]),
  bankMoves: define("bank-moves", { ...withSpares, snapshotEntries: 10_000 }, [bank], [replaceAllNodes]),
  oldReplicas: define("old-replicas", withSpares, callsAndTimestamps, [run(1), leaveOldReplicasRunning]),
  oldMove: define("old-move", withSpares, callsAndTimestamps, [run(1), repeatOldMove]),
  moveFaults: define("move-faults", withSpares, callsAndTimestamps, [moveTwice], random),
  sleeper: define("sleeper", withSpares, callsAndTimestamps, [run(1), sleepThroughMove]),
  swap: define("swap", threeGroups, [calls], [run(1), swapReplicas]),
  movedCosts: define(
    "moved-costs",
    withSpares,
    [oneKey],
    [replaceAllNodes, checkRoutingCost, checkShardStorage],
  ),
  drain: define("drain", unevenGroups, [calls], [run(2), drainNode], variedIds),
  // 19.7
  fastFailover: define(
    "fast-failover",
    oneGroup,
    callsAndTimestamps,
    [run(1), deposeLeader, splitLeader, promoteLaggard],
    fast,
  ),
  fastDelays: define(
    "fast-delays",
    oneGroup,
    callsAndTimestamps,
    [run(1), delayAcknowledgments, restartAll, redeliverAfterRestart],
    fast,
  ),
  fastBank: define("fast-bank", threeGroups, [bank], [readFromDeposedLeader, crashLeader, restartAll], fast),
  fastSessions: define("fast-sessions", threeGroups, [duplicates], [loseAcknowledgment, crashLeader], fast),
  fastMoves: define("fast-moves", withSpares, callsAndTimestamps, [run(1), leaveOldReplicasRunning], fast),
  fastFaults: define("fast-faults", threeGroups, [lists, oracle], [run(3, 300)], {
    faultsMs: 2_500,
    ...fast,
  }),
  fastOracle: define(
    "fast-oracle",
    oneGroup,
    [oracle],
    [streamRequests, requestManyTimestamps, crashLeader, slowDownGateway],
    fast,
  ),
  fastGroups: define("fast-groups", unevenGroups, [calls, oracle], [run(2), restartAll, loseTwoOfFive], {
    ...variedIds,
    ...fast,
  }),
  fastAllNodes: define("fast-all-nodes", withSpares, callsAndTimestamps, [run(1), replaceAllNodes], fast),
  fastCosts: define(
    "fast-costs",
    oneGroup,
    [oracle],
    [checkBatching, checkRoutingCost, checkShardStorage],
    fast,
  ),
  fastElections: define("fast-elections", oneGroup, [oracle], [pollAfterElections], fast),
  benchmark: define("benchmark", benchmarkLayout, [], [runBenchmark], fast),
  // 19.8
  oldMap: define("old-map", beforeSplit, [bothHalves], [useOldMap], splits),
  lockBehindSplit: define("lock-behind-split", beforeSplit, [], [lockBehindSplit], splits),
  splitRace: define("split-race", beforeSplit, callsAndTimestamps, [raceWithSplit], splits),
  splitBank: define("split-bank", beforeSplit, [bank], [transactWithOldMap, splitUnderTransactions], splits),
  splitSessions: define("split-sessions", beforeSplit, [retriedBank], [splitUnderTransactions], splits),
  splitCrash: define("split-crash", compacting(3), [movingKey], [run(1), crashAtStep], splits),
  repeatedSplits: define("repeated-splits", compacting(12), [bothHalves], [run(2), repeatSplits], splits),
  splitSleeper: define("split-sleeper", compacting(12), [movingKey], [run(2), sleepThroughSplit], splits),
  lostWitness: define("lost-witness", compacting(1), [movingKey], [run(3), loseOnlyWitness], splits),
  separateGroups: define("separate-groups", twoRanges, [], [separateGroups], splits),
  splitAfterMoves: define(
    "split-after-moves",
    compacting(12),
    [bothHalves],
    [run(2), splitAfterMoves],
    splits,
  ),
  evictedSleeper: define("evicted-sleeper", beforeSplit, [bothHalves], [run(2), evictSleeper], splits),
  splitFaults: define("split-faults", compacting(7), callsAndTimestamps, [splitTwice], {
    ...random,
    ...splits,
  }),
  splitCosts: define("split-costs", compacting(12), [], [split, checkRoutingCost, checkShardStorage], splits),
};
