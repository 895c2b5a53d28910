import { defineRules } from "#engine/course/rules.ts";

export const { rules, anomalies } = defineRules({
  electionSafety: {
    class: "safety",
    invariant: [1, "Election Safety"],
    statement: "each term must have at most one leader",
    anomalies: {
      splitBrain: "Split brain",
      unelectedLeader: "Unelected leader",
      falseQuorum: "False quorum",
    },
    specifics: {
      unelectedLeader: "a server must not lead a term unless a majority has voted for it in that term",
      falseQuorum: "a quorum must be more than half of the members, each counted once",
    },
  },
  appendOnly: {
    class: "safety",
    invariant: [2, "Leader Append-Only"],
    statement: "a leader must never delete or overwrite entries in its own log",
    anomalies: { truncatedLeaderLog: "Truncated leader log" },
  },
  logMatching: {
    class: "safety",
    invariant: [3, "Log Matching"],
    statement: "logs that share an entry's index and term must be identical through that entry",
    anomalies: { divergedLog: "Diverged log", falseAck: "False acknowledgment" },
    specifics: { falseAck: "a follower must acknowledge only entries that it knows to match the leader's" },
  },
  leaderCompleteness: {
    class: "safety",
    invariant: [4, "Leader Completeness"],
    statement: "a committed entry must be on a majority, and in the log of every later leader",
    anomalies: {
      outdatedCandidate: "Outdated candidate",
      overstatedLog: "Overstated log",
      incompleteLeader: "Incomplete leader",
      staleLeader: "Stale leader accepted",
      prematureCommit: "Premature commit",
      lostEntries: "Lost entries",
      overlappingChanges: "Overlapping changes",
    },
    specifics: {
      outdatedCandidate:
        "a server must vote only for a candidate whose log is at least as up to date as its own",
      staleLeader: "a server must reject a request from an earlier term",
      prematureCommit:
        "a leader must commit only up to an entry of its own term that a majority has stored, and a follower only what its leader has",
      overstatedLog:
        "a candidate must not claim a more up-to-date log than it has, or it could win without a committed entry",
      lostEntries:
        "a server must discard an entry only if a snapshot covers it, or if it is uncommitted and conflicts with the leader's log",
      overlappingChanges:
        "a leader must not change the membership until the last change and an entry of its own term are committed",
    },
  },
  stateMachineSafety: {
    class: "safety",
    invariant: [5, "State Machine Safety"],
    statement: "all servers must apply the same commands in the same order, without gaps or repeats",
    anomalies: {
      divergedState: "Diverged state machine",
      repeatedEntry: "Repeated entry",
      skippedEntry: "Skipped entry",
      rollback: "Rollback",
      lostState: "Lost state",
      wrongSnapshot: "Wrong snapshot",
    },
    specifics: {
      lostState: "a server must keep a snapshot of all the entries that it has discarded",
      wrongSnapshot: "a snapshot must match the committed entries that it replaces",
    },
  },
  oneVote: {
    class: "safety",
    invariant: [6, "one vote per term"],
    statement: "a server must vote for at most one candidate per term, even across crashes",
    anomalies: { doubleVote: "Double vote", staleVote: "Stale vote" },
    specifics: { staleVote: "a server must not vote in a term that is older than its own" },
  },
  monotonicTerms: {
    class: "safety",
    invariant: [7, "monotonic terms"],
    statement: "a server's term must never decrease, even across crashes",
    anomalies: { termRegression: "Term regression" },
  },
  durability: {
    class: "safety",
    invariant: [8, "durability"],
    statement:
      "a server's term, vote and entries must be durable before it sends a message that depends on them",
    anomalies: {
      termNotDurable: "Term not durable",
      voteNotDurable: "Vote not durable",
      entriesNotDurable: "Entries not durable",
      snapshotNotDurable: "Snapshot not durable",
    },
    specifics: {
      snapshotNotDurable:
        "a snapshot must be durable before a server acknowledges it or discards the entries that it covers",
    },
  },
  linearizability: {
    class: "safety",
    invariant: [9, "linearizability"],
    statement: "the clients' history must be linearizable",
    anomalies: {
      nonlinearizable: "Nonlinearizable history",
      phantomCommand: "Phantom command",
      falseRefusal: "False refusal",
    },
    specifics: {
      phantomCommand: "a leader must append only the commands that its application submitted, once each",
      falseRefusal:
        "a server must not refuse a request that it has appended, since that may still be committed",
    },
  },
  liveness: {
    class: "progress",
    invariant: [10, "liveness"],
    statement:
      "once the faults stop, a leader must be elected, and its commands must be committed and applied",
    anomalies: {
      missedTimeout: "Missed election timeout",
      fixedTimeout: "Fixed timeout",
      missedQuorum: "Missed quorum",
      noLeader: "No leader",
      omittedMember: "Omitted member",
      deniedVote: "Vote denied",
      deniedPreVote: "Pre-vote denied",
      missingReply: "Missing reply",
      missedHeartbeat: "Missed heartbeat",
      needlessRejection: "Needless rejection",
      stalledReplication: "Stalled replication",
      staleCommitIndex: "Stale commit index",
      unreportedCommit: "Unreported commit",
      missingRestore: "Missing Restore",
      missedStepDown: "Missed step-down",
      stalledCluster: "Stalled cluster",
    },
    specifics: {
      missedTimeout:
        "a server must start an election if it neither hears from a leader nor grants a vote for an election timeout",
      fixedTimeout: "each election timeout must be drawn at random, so that split votes don't repeat",
      noLeader: "a candidate with a majority of the votes must become the leader",
      missedQuorum: "any majority of the members must count as a quorum",
      deniedVote:
        "a server must vote for an up-to-date candidate, unless it has voted for another in the same term",
      missingReply: "a server must answer a request, even if it refuses it",
      missedHeartbeat: "a leader must keep sending each member requests, often enough to prevent an election",
      needlessRejection: "a follower must accept a request from the current leader that matches its log",
      stalledReplication: "a leader must keep sending each member the entries that it is missing",
      unreportedCommit: "a server must apply each command once it knows that it is committed",
      omittedMember: "a candidate must ask every other member for its vote",
      deniedPreVote: "a server without a live leader must grant a pre-vote if it could grant the real vote",
      staleCommitIndex:
        "a commit index must not fall, and a leader must commit and announce the entries of its term that a majority has stored",
      missingRestore:
        "a server must give its application the snapshot that replaces entries which it hasn't applied",
      missedStepDown:
        "a leader must step down once it is deposed or removed or, with CheckQuorum, loses touch with a majority",
    },
  },
  configuration: {
    class: "safety",
    statement: "a server must use the latest configuration in its log, and change it only as requested",
    anomalies: { wrongConfiguration: "Wrong configuration" },
  },
  terms: {
    class: "progress",
    statement: "a server must adopt any higher term that it sees, and send its current term",
    anomalies: {
      ignoredTerm: "Ignored term",
      wrongTerm: "Wrong term",
      unconcededElection: "Unconceded election",
    },
    specifics: {
      wrongTerm: "a message must carry its sender's current term, and a new election must use the next one",
      unconcededElection: "a candidate must become a follower when it hears from the leader of its term",
    },
  },
  stableLeader: {
    class: "progress",
    statement: "a leader that hears from a majority must stay in office",
    anomalies: {
      prematureElection: "Premature election",
      needlessElection: "Needless election",
      disruptiveElection: "Disruptive election",
      disruptedLeader: "Disrupted leader",
      wrongPreVote: "Wrong pre-vote",
    },
    specifics: {
      prematureElection:
        "a server must wait a whole election timeout after it starts, campaigns, grants a vote or hears from the leader",
      needlessElection: "a server must not start an election without cause",
      wrongPreVote:
        "a server must grant a pre-vote only if it could grant the real vote, and has no live leader",
    },
  },
  requests: {
    class: "progress",
    statement: "a server must carry out each valid request from its application, and refuse the others",
    anomalies: {
      ignoredRequest: "Ignored request",
      needlessRefusal: "Needless refusal",
      emptyConfiguration: "Empty configuration",
      uncompactedLog: "Uncompacted log",
    },
  },
  wellFormedMessages: {
    class: "progress",
    statement: "a node must send each message when, where and in the form that protocol.ts specifies",
    aboutForm: true,
    anomalies: {
      malformedMessage: "Malformed message",
      misdirectedMessage: "Misdirected message",
      strayReply: "Stray reply",
      missingBecameLeader: "Missing BecameLeader",
      wrongLastEntry: "Wrong last entry",
      wrongPreviousEntry: "Wrong previous entry",
      badHint: "Bad hint",
    },
  },
  logLayout: {
    class: "progress",
    statement: "the log must start at index 1",
    anomalies: { misplacedLog: "Misplaced log" },
  },
  flowControl: {
    class: "cost",
    statement: "a leader must send each member only what it is missing, promptly and in bounded batches",
    anomalies: {
      delayedRequest: "Delayed request",
      needlessRetransmission: "Needless retransmission",
      amplification: "Message amplification",
      oversizedBatch: "Oversized batch",
    },
  },
  economy: {
    class: "cost",
    statement: "a server must avoid disk access and traffic that achieve nothing",
    anomalies: {
      needlessDiskAccess: "Needless disk I/O",
      needlessRestore: "Needless Restore",
      needlessChange: "Needless change",
      requestToNonMember: "Request to a non-member",
      overshootingHint: "Overshooting hint",
    },
  },
  exactReports: {
    class: "convention",
    statement: "a follower must acknowledge exactly the entries that a request verified",
    anomalies: { repeatedBecameLeader: "Repeated BecameLeader", inexactAck: "Inexact acknowledgment" },
    specifics: { repeatedBecameLeader: "a server must announce each victory only once" },
  },
});
