import { defineRules } from "#engine/course/rules.ts";

export const { rules, anomalies } = defineRules({
  convergence: {
    class: "safety",
    invariant: [1, "convergence"],
    statement: "a replica that applies the leader's changes must end up with the leader's rows",
    anomalies: { missedNondeterminism: "Missed nondeterminism", wrongRow: "Wrong row" },
  },
  orderedApply: {
    class: "safety",
    invariant: [2, "ordered apply"],
    statement: "a replica must apply each batch exactly once, in order",
    anomalies: { misorderedBatch: "Out-of-order batch" },
  },
  stableLog: {
    class: "safety",
    invariant: [3, "stable log"],
    statement: "once a leader has revealed an LSN, it must always refer to the same entry",
    anomalies: {
      unstableLog: "Unstable log",
      lostRows: "Lost rows",
      wrongLsn: "Wrong LSN",
      wrongEntry: "Wrong entry",
    },
    specifics: {
      lostRows: "a leader must not discard an entry until a durable snapshot covers it",
      wrongLsn: "each write must get the next LSN, and no other",
      wrongEntry: "a leader must ship exactly the entries that are in its log",
    },
  },
  noEarlyAck: {
    class: "safety",
    invariant: [4, "no early acknowledgment"],
    statement: "a write must not be acknowledged until enough followers have it",
    anomalies: { earlyAck: "Early acknowledgment", falseAck: "False acknowledgment" },
    specifics: { falseAck: "a router must not acknowledge a write before the leader has" },
  },
  matchingTables: {
    class: "safety",
    invariant: [5, "matching tables"],
    statement: "a follower's table at an LSN must equal the leader's table at that LSN",
    anomalies: {
      divergedReplica: "Diverged replica",
      skippedEntries: "Skipped entries",
      wrongSnapshot: "Wrong snapshot",
      missedDivergence: "Missed divergence",
    },
    specifics: {
      missedDivergence: "two logs must count as matching only up to the first entry in which they differ",
    },
  },
  durability: {
    class: "safety",
    invariant: [6, "durability"],
    statement: "entries that a follower has acknowledged must survive a crash",
    anomalies: { lostEntries: "Lost acknowledged entries" },
  },
  cost: {
    class: "cost",
    invariant: [7, "cost"],
    statement: "a node must send only what is needed",
    anomalies: {
      unboundedLog: "Unbounded log",
      earlyCompaction: "Early compaction",
      needlessShipping: "Needless shipping",
      needlessSnapshot: "Needless snapshot",
      needlessRetry: "Needless retry",
      strictRead: "Needlessly strict read",
      overloadedLeader: "Overloaded leader",
    },
    specifics: {
      unboundedLog: "the log must stay bounded",
      earlyCompaction: "a leader must retain enough of its log to spare its followers a snapshot",
      strictRead: "a read must demand no newer data than its guarantees require",
      overloadedLeader: "followers must serve their share of the reads",
    },
  },
  sessionGuarantees: {
    class: "safety",
    invariant: [8, "session guarantees"],
    statement:
      "an application must see its own writes, and never anything older than what it has already read",
    anomalies: { brokenSession: "Session guarantee violated", staleRead: "Stale read" },
  },
  boundedStaleness: {
    class: "safety",
    invariant: [9, "bounded staleness"],
    statement: "a read must miss at most maxLag of the entries that its router knows of",
    anomalies: { exceededLag: "Staleness bound exceeded" },
  },
  oneLeader: {
    class: "safety",
    invariant: [10, "one leader per epoch"],
    statement: "an epoch must have at most one leader, and a manager must announce no other",
    anomalies: {
      splitBrain: "Split brain",
      reusedEpoch: "Reused epoch",
      wrongEpoch: "Wrong epoch",
      falseLeader: "False leader",
    },
    specifics: { wrongEpoch: "a manager must fence only with an epoch that it has just been granted" },
  },
  noSilentLoss: {
    class: "safety",
    invariant: [11, "no silent loss"],
    statement: "the new leader must have every acknowledged write, unless the operator is warned",
    anomalies: { wrongLeader: "Wrong leader", silentLoss: "Silent loss", lostWrites: "Lost writes" },
  },
  noFalseAlarms: {
    class: "progress",
    invariant: [12, "no false alarms"],
    statement: "the operator must be warned only if a write may have been lost",
    anomalies: { falseAlarm: "False alarm" },
  },
  rejoining: {
    class: "progress",
    invariant: [13, "rejoining"],
    statement: "after a failover, every server must converge on the new leader's log",
    anomalies: { strandedServer: "Stranded server" },
  },
  liveness: {
    class: "progress",
    invariant: [14, "liveness"],
    statement:
      "nodes must reply and retry, so that every request finishes and every follower catches up once the faults stop",
    anomalies: {
      unappliedBatch: "Unapplied batch",
      missingAck: "Missing acknowledgment",
      missingReply: "Missing reply",
      missingRetry: "Missing retry",
      stalledReplication: "Stalled replication",
      stalledFailover: "Stalled failover",
      missedQuorum: "Missed quorum",
      abandonedFailover: "Abandoned failover",
      ignoredRequest: "Ignored request",
    },
  },
  stableOffsets: {
    class: "safety",
    invariant: [15, "stable offsets"],
    statement: "an offset that was acknowledged or polled must hold the same record forever",
    anomalies: { changedRecord: "Changed record", sharedOffset: "Shared offset" },
  },
  idempotentAppends: {
    class: "safety",
    invariant: [16, "idempotent appends"],
    statement: "each append must add at most one record, and offsets must have no gaps",
    anomalies: {
      twoOffsets: "Two offsets",
      unknownRecord: "Unknown record",
      duplicateRecord: "Duplicate record",
      gap: "Gap or duplicate",
    },
  },
  appendOrder: {
    class: "safety",
    invariant: [17, "append order"],
    statement: "an append must follow every record that was revealed before it was sent",
    anomalies: { reorderedAppend: "Reordered append" },
  },
  consumerOffsets: {
    class: "safety",
    invariant: [18, "monotonic consumer offsets"],
    statement: "a group's offset must be its highest commit, and never go back",
    anomalies: { unknownOffset: "Unknown offset", regressedOffset: "Offset went back" },
  },
  brokerProgress: {
    class: "progress",
    invariant: [19, "progress"],
    statement: "once the faults stop, every request must be answered and every record must be readable",
    anomalies: { unansweredRequest: "Unanswered request", unreadableRecord: "Unreadable record" },
  },
  // The testkit reports a violation itself, as "Over budget".
  brokerCost: {
    class: "cost",
    invariant: [20, "cost"],
    statement: "messages, traffic and latency must stay within their budgets",
    anomalies: {},
  },
  correctReads: {
    class: "safety",
    statement: "a read must return the value that its key had at the LSN that it reports",
    anomalies: { wrongValue: "Wrong value" },
  },
  quorum: {
    class: "safety",
    statement:
      "a manager must not promote without a quorum, unless allowLoss is set and the phase has timed out",
    anomalies: { prematurePromotion: "Premature promotion" },
  },
  oneFailover: {
    class: "progress",
    statement: "a manager must start a failover only when it needs one, and yield to a higher epoch",
    anomalies: { needlessFailover: "Needless failover", competingManagers: "Competing managers" },
  },
  calculations: {
    class: "progress",
    statement: "each function returns what its comment specifies",
    isImplicit: true,
    anomalies: {
      falseNondeterminism: "False nondeterminism",
      wrongGuarantees: "Wrong guarantees",
      wrongLatency: "Wrong latency",
      earlyDivergence: "Early divergence point",
      malformedResult: "Malformed result",
    },
  },
  wellFormedMessages: {
    class: "progress",
    statement: "a node must send each message when, where and in the form that protocol.ts specifies",
    aboutForm: true,
    anomalies: {
      malformedMessage: "Malformed message",
      unexpectedMessage: "Unexpected message",
      extraReply: "Extra reply",
      wrongLogEnd: "Wrong logEnd",
      outdatedLsn: "Outdated LSN",
      needlessRefusal: "Needless refusal",
    },
  },
  boundedMessages: {
    class: "cost",
    statement: "a leader must ship at most entriesPerMessage entries at a time",
    anomalies: { oversizedMessage: "Oversized message" },
  },
  tidyLeader: {
    class: "convention",
    statement: "a leader must acknowledge each write only once",
    anomalies: { duplicateAck: "Duplicate acknowledgment" },
  },
  readOrder: {
    class: "convention",
    statement: "a read must try the followers in order and then the leader, always with the same minLsn",
    anomalies: { wrongServer: "Wrong server", changedMinLsn: "Changed minLsn" },
  },
  tidyManager: {
    class: "convention",
    statement: "a manager must report each epoch once, and send Follow only to servers that need it",
    anomalies: { duplicateReport: "Duplicate report", needlessFollow: "Needless Follow" },
    overrides: {
      "Duplicate report": "FailoverDone names its epoch, so the operator can ignore a second one.",
    },
  },
});
