import { defineRules } from "#engine/course/rules.ts";

export const { rules, anomalies } = defineRules({
  conservation: {
    class: "safety",
    invariant: [1, "conservation"],
    statement: "every audit must find all the money",
    anomalies: { wrongTotal: "Wrong total" },
  },
  serializability: {
    class: "safety",
    invariant: [2, "strict serializability"],
    statement: "transactions must be strictly serializable, unless they ask for snapshot isolation",
    anomalies: {
      isolationViolation: "Isolation violation",
      lostUpdate: "Lost update",
      writeSkew: "Write skew",
      twoLockHolders: "Two lock holders",
      missingLock: "Missing lock",
      wrongWrite: "Wrong write",
      wrongResults: "Wrong results",
      staleSnapshot: "Stale snapshot",
      staleCommitTs: "Stale commit timestamp",
      reusedTimestamp: "Reused timestamp",
      duplicateTimestamp: "Duplicate timestamp",
      duplicateExecution: "Duplicate execution",
      changedSnapshot: "Changed snapshot",
      unreportedSnapshot: "Unreported snapshot",
      falseFailure: "False failure",
    },
    specifics: {
      lostUpdate: "a transaction must not overwrite a commit that its snapshot doesn't include",
      twoLockHolders: "a key must be locked by at most one transaction at a time",
      duplicateExecution: "a transaction must take effect at most once",
      falseFailure: "a transaction that is reported as failed must never take effect",
      missingLock:
        "a transaction must lock every key that it wrote and, if it is serializable, every key that it read",
      wrongWrite: "a transaction must write what its statements produce on its snapshot",
      wrongResults: "a transaction must return what its statements produce on its snapshot",
      staleSnapshot:
        "a start timestamp must be requested after its transaction arrives, or the snapshot could miss a commit",
      staleCommitTs:
        "a commit timestamp must be requested after every lock is held, or the commit could change a snapshot",
      reusedTimestamp: "two transactions must never have the same start timestamp",
      duplicateTimestamp: "a timestamp must be unique among all requests and all oracles",
      changedSnapshot: "every step of an interactive transaction must read from the same snapshot",
      unreportedSnapshot:
        "a step must report its start timestamp, so that the next one can read from the same snapshot",
    },
  },
  atomicity: {
    class: "safety",
    invariant: [3, "atomicity"],
    statement: "a transaction must have the same outcome at every key",
    anomalies: {
      conflictingOutcomes: "Conflicting outcomes",
      forgottenOutcome: "Forgotten outcome",
      wrongOutcome: "Wrong outcome",
      wrongCommitTs: "Wrong commit timestamp",
      wrongPrimary: "Wrong primary",
      twoPrimaries: "Two primaries",
      twoCommitTimestamps: "Two commit timestamps",
      prematureCommit: "Commit before the commit point",
      partialCommit: "Partial commit",
      partialRollback: "Partial rollback",
    },
    specifics: {
      forgottenOutcome: "a key must remember a transaction's outcome, so that no late message can change it",
      wrongOutcome: "a key must report only the outcome that a transaction has there",
      wrongCommitTs: "a key must report the timestamp at which a transaction committed there",
      wrongPrimary: "a lock must name its transaction's primary, since that key decides the outcome",
      twoPrimaries:
        "all of a transaction's locks must name the same primary, since that key decides the outcome",
      twoCommitTimestamps: "a transaction must commit at the same timestamp at every key",
      prematureCommit: "a secondary key must not be committed before the primary",
    },
  },
  noEarlyAcknowledgment: {
    class: "safety",
    invariant: [4, "no early acknowledgment"],
    statement: "a client must not be told of a commit before the commit point",
    anomalies: { earlyAcknowledgment: "Early acknowledgment" },
  },
  stableSnapshots: {
    class: "safety",
    invariant: [5, "stable snapshots"],
    statement: "reading the same key at the same timestamp must always yield the same value",
    anomalies: {
      unstableSnapshot: "Unstable snapshot",
      wrongVersion: "Wrong version",
      writeBelowRead: "Write below an earlier read",
    },
    specifics: {
      wrongVersion: "a read must return the latest version that was committed before its timestamp",
    },
  },
  determinism: {
    class: "safety",
    invariant: [6, "determinism"],
    statement: "the same commands must produce the same replies on every replica",
    anomalies: { replicasDiverged: "Replicas diverged" },
  },
  liveness: {
    class: "progress",
    invariant: [7, "liveness"],
    statement:
      "a transaction must keep going unless it meets a conflict or is aborted, and must commit once the faults stop",
    anomalies: {
      blockedRead: "Blocked read",
      rejectedDuplicate: "Rejected duplicate",
      rejectedPrewrite: "Wrongly rejected Prewrite",
      unreportedOutcome: "Unreported outcome",
      needlessRestart: "Needless restart",
      needlessFailure: "Needless failure",
      staleRetry: "Stale retry",
      missingRetransmission: "Missing retransmission",
      ignoredTtl: "Ignored TTL",
      unresolvedLock: "Unresolved lock",
      lateTimestamp: "Late timestamp",
      unfinishedTransaction: "Unfinished transaction",
    },
    specifics: {
      blockedRead: "a read must be blocked only by a transaction that could commit into its snapshot",
      rejectedDuplicate: "a duplicate of a Prewrite must succeed while its transaction holds the lock",
      rejectedPrewrite: "a Prewrite must be rejected only for a conflict that it really has",
      unreportedOutcome: "a key that knows a transaction's outcome must report it to that transaction",
      staleRetry: "a transaction that has failed must be retried with a later start timestamp",
      missingRetransmission: "a request must be resent until it is answered",
      ignoredTtl:
        "a transaction must be able to abort the holder of a lock once it has waited for the lock TTL",
      unresolvedLock:
        "a transaction that is blocked by a lock must find out its holder's outcome, and resolve the lock",
      lateTimestamp: "an oracle must answer each request as soon as its clock's uncertainty allows",
    },
  },
  priority: {
    class: "progress",
    invariant: [8, "priority by age"],
    statement: "an older transaction must wound a younger one, and a younger one must wait for the lock TTL",
    anomalies: {
      lostPriority: "Lost priority",
      ignoredPriority: "Ignored priority",
      missedWound: "Missed wound",
      prematureAbort: "Premature abort",
      needlessAbort: "Needless abort",
      starvation: "Starvation",
    },
    specifics: {
      lostPriority: "a retry must keep the priority of its first attempt, or it could starve",
      needlessAbort: "a transaction must be rolled back only if it has failed or blocks another",
    },
  },
  cost: {
    class: "cost",
    invariant: [9, "cost"],
    statement: "a commit must use no more messages, log entries or message delays than the protocol requires",
    anomalies: {
      extraKey: "Extra key",
      lateAcknowledgment: "Late acknowledgment",
      extraMessage: "Extra message",
      slowResend: "Slow resend",
      costlyCommit: "Costly commit",
    },
  },
  noStaleReads: {
    class: "safety",
    invariant: [10, "no stale reads"],
    statement: "a transaction must see every commit that was acknowledged before it began",
    anomalies: {
      staleRead: "Stale read",
      uncertainRead: "Stale read within the uncertainty interval",
      timestampsOutOfOrder: "Timestamps out of order",
      revealedEarly: "Timestamp revealed too early",
    },
  },
  sqlSemantics: {
    class: "safety",
    statement: "a statement must name every key that it needs, and return and write what SQL specifies",
    anomalies: {
      missingKey: "Missing key",
      wrongStatementResult: "Wrong statement result",
      wrongStatementWrites: "Wrong statement writes",
    },
  },
  stepLocks: {
    class: "progress",
    statement: "a step must take no lock that would make its own transaction or another one fail needlessly",
    anomalies: {
      lockInReadOnlyStep: "Lock in a read-only step",
      snapshotReadLock: "Read lock at snapshot isolation",
    },
  },
  wellFormedMessages: {
    class: "progress",
    statement: "a node must send each message when, where and in the form that protocol.ts specifies",
    aboutForm: true,
    anomalies: {
      malformedReply: "Malformed reply",
      misdirectedMessage: "Misdirected message",
      strayMessage: "Stray message",
    },
  },
  costFormula: {
    class: "progress",
    statement: "commitCost counts what the protocol does",
    isImplicit: true,
    anomalies: { wrongCost: "Wrong cost" },
  },
  classification: {
    class: "progress",
    statement: "classifyHistory must name the first anomaly whose definition applies",
    anomalies: { misclassifiedHistory: "Misclassified history" },
  },
});
