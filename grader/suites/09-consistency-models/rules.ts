import { defineRules } from "#engine/course/rules.ts";

export const { rules, anomalies } = defineRules({
  readYourWrites: {
    class: "safety",
    invariant: [1, "read your writes"],
    statement: "a session must read its own writes, or newer ones",
    anomalies: { missedOwnWrite: "Read misses own write" },
  },
  monotonicReads: {
    class: "safety",
    invariant: [2, "monotonic reads"],
    statement: "a session must never read a value older than one it has already read",
    anomalies: { nonmonotonicRead: "Nonmonotonic read" },
  },
  monotonicWrites: {
    class: "safety",
    invariant: [3, "monotonic writes"],
    statement: "wherever a write is visible, its session's earlier writes must be too",
    anomalies: { reorderedWrites: "Reordered writes" },
  },
  writesFollowReads: {
    class: "safety",
    invariant: [4, "writes follow reads"],
    statement: "wherever a write is visible, the writes that its session had read must be too",
    anomalies: { writeBeforeRead: "Write overtakes read" },
  },
  noUnnecessaryWaiting: {
    class: "cost",
    invariant: [5, "no unnecessary waiting"],
    statement: "a request must wait only for what the enabled guarantees require",
    anomalies: { unnecessaryWait: "Unnecessary wait" },
  },
  atMostOnce: {
    class: "safety",
    invariant: [6, "at-most-once writes"],
    statement:
      'a write must be applied at most once, and its outcome must be "unknown" if the gateway can\'t tell',
    anomalies: {
      reusedOpId: "Reused opId",
      duplicateWrite: "Duplicate write",
      falseFailure: "False failure",
      falseSuccess: "False success",
    },
    specifics: { reusedOpId: "an opId must never be reused, or one request could be mistaken for another" },
  },
  termination: {
    class: "progress",
    invariant: [7, "termination"],
    statement:
      "every request must get exactly one reply by its deadline, and must succeed if there are no faults",
    anomalies: {
      stalledRequest: "Stalled request",
      missingRetry: "Missing retry",
      missedDeadline: "Missed deadline",
      prematureTimeout: "Premature timeout",
      strayReply: "Stray reply",
    },
  },
  causalConsistency: {
    class: "safety",
    invariant: [8, "causal consistency"],
    statement: "a post must never be visible without its causal predecessors, or lose to one of them",
    anomalies: {
      causalityViolation: "Causality violation",
      missingDependency: "Missing dependency",
      lowTimestamp: "Timestamp too low",
      causeWins: "Cause overwrites effect",
    },
    specifics: {
      missingDependency: "a post's dependencies must cover all of its causal predecessors",
      lowTimestamp: "a post's timestamp must be higher than those of its causal predecessors",
    },
  },
  convergence: {
    class: "safety",
    invariant: [9, "convergence"],
    statement:
      "a delivered post must never be lost, and replicas that have delivered the same posts must agree",
    anomalies: {
      lostPost: "Lost post",
      wrongWinner: "Wrong winner",
      prematureAck: "Premature acknowledgment",
      corruptPost: "Corrupt post",
    },
    specifics: {
      corruptPost:
        "a post must be gossiped with the ID, contents and dependencies that it had when it was created",
      prematureAck: "a replica must acknowledge only the posts that it has delivered",
    },
  },
  availability: {
    class: "progress",
    invariant: [10, "availability"],
    statement: "a replica must answer each of its own users' requests once, without waiting for a peer",
    anomalies: { missingLocalReply: "Missing LocalReply", strayLocalReply: "Stray LocalReply" },
  },
  correctVerdicts: {
    class: "progress",
    invariant: [11, "correct verdicts"],
    statement: "the checker must return a valid linearization if there is one, and null otherwise",
    anomalies: {
      missedViolation: "Missed violation",
      falseAlarm: "False alarm",
      invalidLinearization: "Invalid linearization",
    },
  },
  memoization: {
    class: "cost",
    invariant: [12, "memoization"],
    statement: "the checker must never explore the same configuration twice",
    anomalies: { slowSearch: "Search too slow" },
  },
  faithfulValues: {
    class: "safety",
    statement: "a node must store and return only values that users wrote",
    anomalies: { wrongValue: "Wrong value" },
  },
  eventualDelivery: {
    class: "progress",
    statement: "once the faults stop, every replica must deliver every post",
    anomalies: {
      missingGossip: "Missing gossip",
      delayedDelivery: "Delayed delivery",
      noConvergence: "No convergence",
    },
  },
  wellFormedMessages: {
    class: "progress",
    statement: "a node must send each message when, where and in the form that protocol.ts specifies",
    aboutForm: true,
    anomalies: { unexpectedMessage: "Unexpected message" },
  },
  classification: {
    class: "progress",
    statement: "weakestViolated must name the weakest model that a history violates",
    anomalies: {
      finiteHistory: "Finite history",
      concurrentOperations: "Linearizable history",
      wrongModel: "Wrong model",
    },
  },
  staleness: {
    class: "progress",
    statement: "countStaleReads counts the trials in which the read is stale",
    isImplicit: true,
    anomalies: { wrongStaleCount: "Wrong stale count" },
  },
  boundedMetadata: {
    class: "cost",
    statement: "tokens and dependencies must not grow with the number of operations",
    anomalies: { oversizedToken: "Oversized token", oversizedPost: "Oversized post" },
  },
  noNeedlessMessages: {
    class: "cost",
    statement: "a message must not be resent once it has been answered or acknowledged",
    anomalies: { needlessRequest: "Needless request", needlessGossip: "Needless gossip" },
  },
  tidyValues: {
    class: "convention",
    statement: "a reply without a result has the agreed outcome and value",
    isImplicit: true,
    anomalies: { unusualReply: "Unconventional reply" },
  },
});
