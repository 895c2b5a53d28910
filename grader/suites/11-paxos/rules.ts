import { defineRules } from "#engine/course/rules.ts";

export const { rules, anomalies } = defineRules({
  agreement: {
    class: "safety",
    invariant: [1, "agreement"],
    statement: "once a value is chosen, every higher ballot must propose it",
    anomalies: {
      overwrittenValue: "Overwritten value",
      conflictingValues: "Conflicting values",
      prematureAccept: "Premature Accept",
      unpreparedSlot: "Unprepared slot",
      disjointQuorums: "Disjoint quorums",
    },
    specifics: {
      prematureAccept: "a proposer must not send Accept until a quorum has promised its ballot",
      unpreparedSlot:
        "phase 1 must cover every slot that the proposer has not learned, or it could miss a chosen value",
      disjointQuorums: "every quorum of phase 1 must intersect every quorum of phase 2",
    },
  },
  safeLearning: {
    class: "safety",
    invariant: [2, "safe learning"],
    statement: "a value must not be learned until a quorum has accepted it in one ballot",
    anomalies: { unchosenValue: "Unchosen value", wrongValue: "Wrong value" },
  },
  oneValuePerBallot: {
    class: "safety",
    invariant: [3, "one value per ballot"],
    statement: "a ballot must propose at most one value per slot, even across crashes",
    anomalies: {
      twoValues: "Two values in one ballot",
      reusedBallot: "Reused ballot",
      unorderedBallots: "Unordered ballots",
    },
    specifics: {
      reusedBallot: "a proposer must never start the same ballot twice, even across crashes",
      unorderedBallots: "of two different ballots, exactly one must be the higher",
    },
  },
  durablePromises: {
    class: "safety",
    invariant: [4, "durable promises"],
    statement: "an acceptor must never accept a ballot lower than one it has promised",
    anomalies: { brokenPromise: "Broken promise" },
  },
  durableAcceptances: {
    class: "safety",
    invariant: [5, "durable acceptances"],
    statement: "an acceptor must report exactly the proposals that it has accepted, even after a crash",
    anomalies: { lostAcceptance: "Lost acceptance", phantomAcceptance: "Phantom acceptance" },
  },
  validity: {
    class: "safety",
    invariant: [6, "validity"],
    statement: "a chosen value must be a no-op, or one that an application proposed",
    anomalies: { inventedValue: "Invented value" },
  },
  orderedDelivery: {
    class: "safety",
    invariant: [7, "ordered delivery"],
    statement: "each learner must apply every command once, in slot order",
    anomalies: { outOfOrder: "Out of order", appliedNoOp: "Applied no-op" },
    specifics: { appliedNoOp: "a learner must skip a no-op instead of applying it" },
  },
  termination: {
    class: "progress",
    invariant: [8, "termination"],
    statement:
      "nodes must reply and retry, so that an undisturbed proposer with a quorum gets a value chosen and learned",
    anomalies: {
      missingReply: "Missing reply",
      wrongNack: "Wrong Nack",
      missingPrepare: "Missing Prepare",
      missingAccept: "Missing Accept",
      missingChosen: "Missing Chosen",
      missingApply: "Missing Apply",
      missingCatchUp: "Missing CatchUp",
      missingRetry: "Missing retry",
      unfilledGap: "Unfilled gap",
      skippedGap: "CatchUp past a gap",
      stalledConsensus: "Stalled consensus",
    },
    specifics: {
      wrongNack:
        "an acceptor must reject a request only for a higher ballot that it has promised, and name that ballot",
    },
  },
  atMostOnce: {
    class: "safety",
    statement: "a command must take at most one slot, and none if it gets NotLeader",
    anomalies: { duplicatedCommand: "Duplicated command", falseNotLeader: "False NotLeader" },
  },
  contention: {
    class: "progress",
    statement: "a proposer must yield to a higher ballot, and start another only when it may succeed",
    anomalies: {
      ignoredNack: "Ignored Nack",
      lowBallot: "Low ballot",
      prematureBallot: "Premature ballot",
      livelockRisk: "Risk of livelock",
    },
  },
  commands: {
    class: "progress",
    statement: "a node must propose a command at once if it is leading, and otherwise reply NotLeader",
    anomalies: {
      ignoredCommand: "Ignored command",
      needlessNotLeader: "Needless NotLeader",
      staleCommand: "Stale command",
    },
  },
  wellFormedMessages: {
    class: "progress",
    statement: "a node must send each message when, where and in the form that protocol.ts specifies",
    aboutForm: true,
    anomalies: { malformedMessage: "Malformed message", strayReply: "Stray reply" },
  },
  calculations: {
    class: "progress",
    statement: "a function returns what its contract says",
    isImplicit: true,
    anomalies: {
      wrongOrder: "Wrong ballot order",
      wrongChosenList: "Wrong list of values",
      oversizedQuorum: "Oversized quorum",
    },
  },
  economy: {
    class: "cost",
    statement: "a node must send only what its recipient may still need",
    anomalies: {
      repeatedReply: "Repeated reply",
      oversizedPromise: "Oversized promise",
      needlessRequest: "Needless request",
      oversizedCatchUp: "Oversized catch-up",
    },
    overrides: {
      "Repeated reply": "It goes to a proposer, which must tolerate the network's duplicates anyway.",
    },
  },
  singleProposal: {
    class: "convention",
    statement: "a proposer must keep the value of its first Propose, and report Chosen once per Propose",
    anomalies: { replacedValue: "Replaced value", repeatedChosen: "Repeated Chosen" },
  },
});
