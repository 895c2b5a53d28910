import { defineRules } from "#engine/course/rules.ts";

export const { rules, anomalies } = defineRules({
  distinctReplicas: {
    class: "safety",
    invariant: [1, "distinct replicas"],
    statement: "a quorum must count only its members, and each of them once",
    anomalies: { miscountedQuorum: "Miscounted quorum" },
  },
  durableAcks: {
    class: "safety",
    invariant: [2, "durable acks"],
    statement: "a row must be durable on a node's disk before the node acknowledges or returns it",
    anomalies: { lostWrite: "Lost write", lostHint: "Lost hint", phantomAck: "Phantom ack" },
  },
  durability: {
    class: "safety",
    invariant: [3, "durability"],
    statement:
      "a write must reach W nodes before it is acknowledged, so that it survives the loss of any W − 1 disks",
    anomalies: { writeWithoutQuorum: "Write without a quorum" },
  },
  noStaleReads: {
    class: "safety",
    invariant: [4, "no stale reads"],
    statement: "a read must return the last write that was acknowledged before it began, or a newer one",
    anomalies: {
      staleRead: "Stale read",
      wrongRead: "Wrong read",
      readWithoutQuorum: "Read without a quorum",
      reusedOpId: "Reused opId",
    },
    specifics: {
      readWithoutQuorum: "a read must wait for replies from R distinct nodes",
      reusedOpId:
        "an opId must never be reused, even after a crash, or a late reply could count toward the wrong read",
      wrongRead: "a read must return the newest row that its quorum reported",
    },
  },
  versionOrder: {
    class: "safety",
    invariant: [5, "version order"],
    statement:
      "each write must have one version of its own, which is newer than those acknowledged before it",
    anomalies: {
      wrongOrder: "Wrong version order",
      reusedVersion: "Reused version",
      changedVersion: "Changed version",
      lowVersion: "Version too low",
      prematureVersion: "Write without a read quorum",
      forgottenCounter: "Forgotten counter",
      inventedRow: "Invented row",
    },
    specifics: {
      wrongOrder: "versions must be ordered by counter, and then by node ID",
      inventedRow: "a node must send only rows that a client wrote",
      prematureVersion:
        "a write must hear from R distinct nodes before it chooses a version, or it could miss a newer one",
    },
  },
  monotonicReplicas: {
    class: "safety",
    invariant: [6, "monotonic replicas"],
    statement: "a replica must replace a row only with a newer one",
    anomalies: { regressedReplica: "Regressed replica", purgedValue: "Purged value" },
    specifics: { purgedValue: "a purge must remove only a tombstone, and never a live row" },
  },
  honestOutcomes: {
    class: "safety",
    invariant: [7, "honest outcomes"],
    statement: 'a write whose outcome is "fail" must never take effect',
    anomalies: { falseFailure: "False failure" },
  },
  liveness: {
    class: "progress",
    invariant: [8, "liveness"],
    statement:
      "every request must get exactly one reply within its timeout, and must succeed if there are no faults",
    anomalies: {
      missedQuorum: "Missed quorum",
      stalledOperation: "Stalled operation",
      missingResponse: "Missing response",
      missingAck: "Missing ack",
      missingRetry: "Missing retry",
      missingFallbackRead: "Missing fallback read",
      missedTimeout: "Missed timeout",
      prematureTimeout: "Premature timeout",
      secondReply: "Second reply",
    },
    specifics: {
      missedQuorum: "a quorum must be reached as soon as enough distinct members have replied",
      stalledOperation: "an operation must move on as soon as it has a quorum",
      missingResponse: "a replica must answer every ReplicaRead",
      missingAck: "a replica must acknowledge every write, even a duplicate or an outdated one",
      missingRetry: "a request must be resent until it is answered or times out",
      prematureTimeout: "an operation must not give up before its timeout",
      missingFallbackRead:
        "with a sloppy quorum, a read must ask fallback nodes in place of unresponsive replicas",
    },
  },
  readRepair: {
    class: "progress",
    invariant: [9, "read repair"],
    statement: "a read must bring the replicas that respond to it up to date",
    anomalies: { missingRepair: "Missing repair" },
  },
  noResurrection: {
    class: "safety",
    invariant: [10, "no resurrection"],
    statement: "deleted data must stay deleted, so a tombstone must outlive every older version of its row",
    anomalies: {
      resurrection: "Resurrection",
      prematurePurge: "Premature purge",
      shortGracePeriod: "Grace period cut short",
      unsafePurge: "Purge despite hints",
      lateWrite: "Write after the timeout",
    },
    specifics: {
      lateWrite:
        "a write must not be sent after its timeout, or it could arrive after a purge and undo a delete",
      prematurePurge:
        "a tombstone must not be purged until every replica has it, or deleted data could come back",
      shortGracePeriod:
        "a tombstone must be kept for its whole grace period, or a delayed write could undo the delete",
      unsafePurge: "a tombstone must not be purged while a hint could still hold the deleted value",
    },
  },
  hintDelivery: {
    class: "progress",
    invariant: [11, "hint delivery"],
    statement: "a row that a replica misses must be kept as a hint, and eventually reach that replica",
    anomalies: {
      wrongAssignment: "Wrong fallback assignment",
      missingHint: "Missing hint",
      missingHintAck: "Missing HintAck",
      hiddenHint: "Hidden hint",
      undeliveredHint: "Undelivered hint",
    },
    specifics: {
      hiddenHint: "with a sloppy quorum, a fallback node must answer reads from the hints that it holds",
      wrongAssignment:
        "each unresponsive replica must get a fallback node of its own, as long as there are enough",
      missingHintAck: "a hint must be acknowledged, so that its sender can stop resending it",
    },
  },
  convergence: {
    class: "progress",
    invariant: [12, "convergence"],
    statement: "anti-entropy must make all replicas agree once the writes and faults stop",
    anomalies: {
      divergence: "Divergent replicas",
      undetectedDifference: "Undetected difference",
      missingRound: "Missing round",
      endlessRound: "Endless round",
    },
  },
  linearizability: {
    class: "safety",
    invariant: [13, "linearizability"],
    statement: "with write-back and strict quorums, the clients' history must be linearizable",
    anomalies: { incompleteWriteBack: "Incomplete write-back", nonlinearizable: "Nonlinearizable history" },
    specifics: {
      incompleteWriteBack: "with write-back, a read must not return a row until a write quorum has it",
    },
  },
  fullReplication: {
    class: "progress",
    statement: "in the open problem, every replica must be sent each row, or a newer one, within a second",
    anomalies: { skippedReplica: "Skipped replica" },
  },
  separateKeys: {
    class: "safety",
    statement: "any string must work as a key, with a row of its own",
    anomalies: { keyCollision: "Key collision" },
  },
  quorumArithmetic: {
    class: "progress",
    statement: "a guarantee must hold in the worst case that the configuration allows",
    anomalies: {
      wrongIntersection: "Wrong intersection",
      wrongTolerance: "Wrong fault tolerance",
      wrongZoneLoss: "Wrong zone tolerance",
    },
  },
  wellFormedMessages: {
    class: "progress",
    statement: "a node must send each message when, where and in the form that protocol.ts specifies",
    aboutForm: true,
    anomalies: { malformedMessage: "Malformed message", misdirectedMessage: "Misdirected message" },
  },
  garbageCollection: {
    class: "cost",
    statement: "a tombstone that every replica has must be purged after its grace period",
    anomalies: { missingPurge: "Missing purge" },
  },
  merkleTraffic: {
    class: "cost",
    statement: "the traffic of anti-entropy must grow with the differences, not with the data",
    anomalies: { costlyRound: "Costly round", unstableHash: "Unstable hash" },
  },
  noNeedlessMessages: {
    class: "cost",
    statement: "a node must send only what an operation in progress or an undelivered hint needs",
    anomalies: {
      needlessRetry: "Needless retry",
      lateMessage: "Message after the timeout",
      needlessRepair: "Needless repair",
      duplicateRepair: "Duplicate repair",
      needlessPurge: "Needless purge",
      needlessFallback: "Needless fallback",
      leftoverHint: "Leftover hint",
      needlessWriteBack: "Needless write-back",
    },
  },
  tidyValues: {
    class: "convention",
    statement: "a message must carry only the fields that protocol.ts lists",
    anomalies: { extraField: "Extra field" },
  },
});
