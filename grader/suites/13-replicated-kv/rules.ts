import { defineRules } from "#engine/course/rules.ts";

export const { rules, anomalies } = defineRules({
  linearizability: {
    class: "safety",
    invariant: [1, "linearizability"],
    statement:
      "the store must be linearizable: each operation takes effect at one instant between its request and its reply",
    anomalies: {
      notLinearizable: "Nonlinearizable history",
      wrongResult: "Wrong result",
      wrongValue: "Wrong value",
      skippedCommand: "Skipped command",
      alteredCommand: "Altered command",
      earlyAcknowledgment: "Early acknowledgment",
      possibleStaleRead: "Possible stale read",
      expiredLease: "Expired lease",
    },
    specifics: {
      alteredCommand: "a server must propose a client's command unchanged",
      earlyAcknowledgment: "a server must not reply to a command before it has applied it",
      possibleStaleRead:
        "a server must not reply while its state, or the leaseholder's, could lack a completed write",
      expiredLease:
        "a leader must stop relying on its lease before that could have expired on any other clock",
    },
  },
  atMostOnce: {
    class: "safety",
    invariant: [2, "at-most-once execution"],
    statement: "a request must take effect at most once, and a retry must get the original result",
    anomalies: { duplicateExecuted: "Duplicate executed", changedResult: "Changed result" },
  },
  determinism: {
    class: "safety",
    invariant: [3, "determinism"],
    statement: "the same entries must produce the same state, even in a store that started from a snapshot",
    anomalies: {
      aliasedSnapshot: "Aliased snapshot",
      replicasDiverged: "Replicas diverged",
      wrongSnapshotIndex: "Wrong snapshot index",
    },
    specifics: {
      aliasedSnapshot: "a snapshot must never change once it has been taken",
      wrongSnapshotIndex: "a snapshot must carry the index of the last entry that it reflects",
    },
  },
  fastReads: {
    class: "cost",
    invariant: [4, "reads bypass the log"],
    statement: "a get must append no entry with ReadIndex or a lease, and must not wait under a valid lease",
    anomalies: { loggedRead: "Logged read", unusedLease: "Unused lease" },
  },
  completeWatches: {
    class: "safety",
    invariant: [5, "complete watches"],
    statement: "a watcher must receive every change, once and in order",
    anomalies: {
      wrongHistory: "Wrong history",
      wrongChange: "Wrong change",
      conflictingRevisions: "Conflicting revisions",
      gapInWatch: "Gap in a watch",
    },
  },
  noEarlyExpiry: {
    class: "safety",
    invariant: [6, "no early expiry"],
    statement: "a value must not expire before its TTL has passed",
    anomalies: { prematureExpiry: "Premature expiry" },
  },
  liveness: {
    class: "progress",
    invariant: [7, "liveness"],
    statement: "once the faults stop, every request must get a reply",
    anomalies: {
      droppedRequest: "Dropped request",
      missingReply: "Missing reply",
      wrongRedirect: "Wrong redirect",
      missingSnapshot: "Missing snapshot",
      stuckRead: "Stuck read",
      stalledWatch: "Stalled watch",
      missedExpiry: "Missed expiry",
      needlessWrongGroup: "Needless WrongGroup",
      stuckClient: "Stuck client",
    },
    specifics: {
      missingSnapshot: "a server must take snapshots, so that its log can be compacted",
      stalledWatch: "once the faults stop, every watcher must catch up",
      missedExpiry: "a value must expire once its TTL has passed",
      wrongRedirect:
        "a server that can't propose a request must redirect its client to the leader that it knows of",
      needlessWrongGroup: "a group must serve the shards that it owns",
    },
  },
  singleOwnership: {
    class: "safety",
    invariant: [8, "single ownership"],
    statement: "a shard must be served by at most one group, and keep its values and sessions when it moves",
    anomalies: {
      wrongOwner: "Wrong owner",
      wrongShardState: "Wrong shard state",
      prematureStep: "Premature step",
    },
    specifics: {
      prematureStep: "a group must not announce a step of a move before it has applied that step",
    },
  },
  movesComplete: {
    class: "progress",
    invariant: [9, "moves complete"],
    statement: "once the faults stop, every move must finish, with all of its steps",
    anomalies: { missingStep: "Missing step", skippedDrop: "Skipped Drop", stuckMove: "Stuck move" },
  },
  fencing: {
    class: "safety",
    invariant: [10, "fencing"],
    statement:
      "tokens must increase, a stale one must be refused, and every append must take effect exactly once",
    anomalies: {
      staleTokenAccepted: "Stale token accepted",
      listWithoutToken: "List without its token",
      wrongList: "Wrong list",
      tokenReused: "Token reused",
      reusedId: "Reused ID",
      wrongToken: "Wrong token",
      writeWithoutRead: "Write without its Read",
      duplicateItem: "Duplicate item",
      prematureAppended: "Premature Appended",
      lostUpdate: "Lost update",
    },
    specifics: {
      reusedId: "a worker must never reuse an ID, or it could get an old token back",
      writeWithoutRead: "a worker must base each write on a read that it made with the same token",
    },
  },
  leaseProgress: {
    class: "progress",
    invariant: [11, "lease progress"],
    statement: "a lock must be held until it is released or its lease ends, and every append must finish",
    anomalies: {
      unansweredRequest: "Unanswered request",
      validTokenRefused: "Valid token refused",
      retryRefused: "Retry refused",
      leaseCutShort: "Lease cut short",
      lockNotFreed: "Lock not freed",
      deadToken: "Dead token",
      earlyRelease: "Early release",
      missedRenewal: "Missed renewal",
      stuckWorker: "Stuck worker",
    },
  },
  regionLinearizability: {
    class: "safety",
    invariant: [12, "linearizability across regions"],
    statement: "reads and writes must be linearizable across regions",
    anomalies: { inconsistentRegions: "Inconsistent regions" },
  },
  availability: {
    class: "progress",
    invariant: [13, "availability in an outage"],
    statement: "a request must get a reply within 1,500 ms, even during an outage",
    anomalies: { missedDeadline: "Missed deadline" },
  },
  recovery: {
    class: "progress",
    invariant: [14, "recovery"],
    statement: "once the faults stop, every request must get a reply",
    anomalies: { stuckRequest: "Stuck request" },
  },
  wellFormedMessages: {
    class: "progress",
    statement: "a node must send each message when, where and in the form that protocol.ts specifies",
    aboutForm: true,
    anomalies: {
      malformedMessage: "Malformed message",
      misdirectedMessage: "Misdirected message",
      strayMessage: "Stray message",
      invalidReply: "Invalid reply",
    },
  },
  leaderProposes: {
    class: "cost",
    statement: "a server must not propose entries unless it is the leader",
    anomalies: { followerProposal: "Proposal by a follower" },
  },
  shardSpace: {
    class: "cost",
    statement:
      "a Handover must carry only its own shard, and the Drop must delete that shard from the source group",
    anomalies: { oversizedHandover: "Oversized Handover", leftoverShard: "Leftover shard" },
  },
  promptRelease: {
    class: "cost",
    statement:
      "a worker must release its lock when it has finished, so that nobody waits for the lease to end",
    anomalies: { missingRelease: "Missing Release" },
  },
  informativeRefusals: {
    class: "convention",
    statement: "Fenced must report the highest token that the store has accepted",
    anomalies: { wrongHighest: "Wrong highest token" },
  },
});
