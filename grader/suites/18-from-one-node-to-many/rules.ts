import { defineRules } from "#engine/course/rules.ts";

export const { rules, anomalies } = defineRules({
  outages: {
    class: "progress",
    invariant: [1, "outages"],
    statement:
      "an outage must be measured as an interval in which some client is waiting and no request succeeds",
    anomalies: { wrongOutageLength: "Wrong outage length" },
  },
  impact: {
    class: "progress",
    invariant: [2, "data loss and recovery"],
    statement: "a write must count as lost unless it or a later write explains the recovered value",
    anomalies: {
      lostWrites: "Wrong lostWrites",
      dataLossMs: "Wrong dataLossMs",
      recoveryMs: "Wrong recoveryMs",
    },
    specifics: { recoveryMs: "recovery must count as complete only when a new write succeeds" },
  },
  totalCost: {
    class: "progress",
    invariant: [3, "total cost"],
    statement: "a plan's cost must include whole machines, requests and staff time",
    anomalies: { wrongMonthlyCost: "Wrong monthly cost" },
  },
  cheapestPlan: {
    class: "progress",
    invariant: [4, "cheapest plan"],
    statement: "the plan that is named for a load must be the cheapest at that load",
    aboutForm: ["malformedRanges"],
    anomalies: { missedCheaperPlan: "Missed cheaper plan", malformedRanges: "Malformed ranges" },
  },
  linearizability: {
    class: "safety",
    invariant: [5, "linearizability"],
    statement: "the gateways must behave like one linearizable store, whatever their phases",
    anomalies: {
      nonlinearizable: "Nonlinearizable history",
      possiblyStaleRead: "Possibly stale read",
      wrongResult: "Wrong result",
      wrongStore: "Wrong store",
      earlyAcknowledgment: "Early acknowledgment",
      unreplicatedRow: "Unreplicated row",
      alteredRow: "Altered row",
    },
    specifics: {
      alteredRow: "a row must be copied exactly as the old store returned it",
      wrongStore: "a gateway must read from the store that its phase specifies",
      unreplicatedRow: "during dual writes, a gateway must not reveal a row until the new store has it",
    },
  },
  atMostOnce: {
    class: "safety",
    invariant: [6, "at-most-once writes"],
    statement: "a write must never be applied twice, or mistaken for another",
    anomalies: { idCollision: "ID collision", duplicateWrite: "Duplicate write" },
  },
  finalAcknowledgments: {
    class: "safety",
    invariant: [7, "final acknowledgments"],
    statement: "after acknowledging a step, a gateway must never act under an earlier one",
    anomalies: { notDrained: "Not drained", wrongPhase: "Wrong phase" },
  },
  liveness: {
    class: "progress",
    invariant: [8, "liveness"],
    statement: "once the faults stop, every step must be acknowledged and every request must complete",
    anomalies: {
      noRetransmission: "No retransmission",
      stalledRequest: "Stalled request",
      stalledMigration: "Stalled migration",
      stalledBackfill: "Stalled backfill",
      endlessRequests: "Endless requests",
    },
  },
  completeBackfill: {
    class: "safety",
    invariant: [9, "complete backfill"],
    statement: "a backfill must not be acknowledged until the new store has every row",
    anomalies: { incompleteBackfill: "Incomplete backfill" },
  },
  gatewayCost: {
    class: "cost",
    invariant: [10, "cost"],
    statement: "an operation or a backfill must make no more store requests than it needs",
    anomalies: {
      extraRequest: "Extra request",
      needlessScan: "Needless Scan",
      needlessRetransmission: "Needless retransmission",
    },
  },
  oneSourceOfTruth: {
    class: "safety",
    invariant: [11, "one source of truth"],
    statement: "the two stores must never assign versions at the same time",
    anomalies: { twoSources: "Two sources of truth" },
  },
  durability: {
    class: "safety",
    invariant: [12, "durability"],
    statement: "a segment must never be overwritten, and an acknowledged record must stay at its offset",
    anomalies: {
      lostRecord: "Lost record",
      unconditionalPut: "Unconditional put",
      unwrittenRecord: "Unwritten record",
      wrongOffset: "Wrong offset",
    },
  },
  exactlyOnce: {
    class: "safety",
    invariant: [13, "exactly-once appends"],
    statement: "the log must hold a writer's records in order, once each, and none that was refused",
    anomalies: {
      gap: "Gap in the log",
      wrongRecords: "Wrong records",
      duplicateRecord: "Duplicate record",
      falseFailure: "False failure",
    },
  },
  fencing: {
    class: "safety",
    invariant: [14, "fencing"],
    statement:
      "epochs must never decrease along the log, and a writer must recover every record before its first segment",
    anomalies: {
      missingFence: "Missing fence",
      zombieWriter: "Zombie writer",
      wrongEpoch: "Wrong epoch",
      wrongRecovery: "Wrong recovery",
    },
  },
  logLiveness: {
    class: "progress",
    invariant: [15, "liveness"],
    statement: "a writer must retry its requests, and answer every Append once the faults stop",
    anomalies: {
      stalledWriter: "Stalled writer",
      lateResult: "Late result",
      unansweredAppend: "Unanswered Append",
      needlessRefusal: "Needless refusal",
    },
  },
  logCost: {
    class: "cost",
    invariant: [16, "cost"],
    statement: "a writer must batch its records, and use no more requests or round trips than it needs",
    anomalies: {
      needlessRequests: "Needless requests",
      earlyRetry: "Early retry",
      slowRecovery: "Slow recovery",
      tooManyPuts: "Too many puts",
      latePut: "Late put",
      oversizedSegment: "Oversized segment",
      emptySegment: "Empty segment",
    },
  },
  wellFormedMessages: {
    class: "progress",
    statement: "a node must send each message when, where and in the form that protocol.ts specifies",
    aboutForm: true,
    anomalies: {
      malformedMessage: "Malformed message",
      misdirectedMessage: "Misdirected message",
      duplicateResponse: "Duplicate response",
      strayMessage: "Stray message",
    },
  },
  diskless: {
    class: "convention",
    statement: "a log writer must keep nothing on its disk",
    anomalies: { diskWrite: "Disk write" },
  },
});
