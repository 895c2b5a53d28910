import { defineRules } from "../../course/rules.ts";

export const { rules, anomalies } = defineRules({
  probeAccuracy: {
    class: "progress",
    invariant: [1, "probe accuracy"],
    statement:
      "a probe fails if and only if it gets no Ack of its own, direct or relayed, for a whole period",
    anomalies: {
      wronglyFailedProbe: "Wrongly failed probe",
      unreportedProbe: "Unreported probe",
      mistimedReport: "Mistimed report",
      reusedSeq: "Reused sequence number",
      ambiguousRelay: "Ambiguous relay",
      unfoundedAck: "Unfounded Ack",
      missingAck: "Missing Ack",
      missingRelay: "Missing relay",
      missingIndirectProbe: "Missing indirect probe",
      invalidHelper: "Invalid helper",
      fixedHelpers: "Fixed helpers",
    },
  },
  constantLoad: {
    class: "cost",
    invariant: [2, "constant load"],
    statement: "a member sends one probe per period, and asks for help only when it needs to",
    anomalies: { excessLoad: "Excess load", extraPing: "Extra Ping", needlessHelper: "Needless helper" },
  },
  completeness: {
    class: "progress",
    invariant: [3, "eventual completeness and accuracy"],
    statement: "once the faults stop, every live member learns exactly which members are dead",
    anomalies: {
      undetectedFailure: "Undetected failure",
      falsePositive: "False positive",
      missingProbe: "Missing probe",
      repeatedTarget: "Repeated target",
      missingReport: "Missing report",
      missingRefutation: "Missing refutation",
      uninformedSuspect: "Uninformed suspect",
      missingGossip: "Missing gossip",
    },
  },
  timeToRefute: {
    class: "progress",
    invariant: [4, "time to refute"],
    statement: "a suspect has suspicionTimeoutMs to refute the suspicion",
    anomalies: { prematureVerdict: "Premature verdict" },
  },
  precedence: {
    class: "progress",
    invariant: [5, "precedence"],
    statement: "newer updates override older ones, and only a member itself can refute an update about it",
    anomalies: {
      wrongPrecedence: "Wrong precedence",
      wrongGossip: "Wrong gossip",
      selfAccusation: "Self-accusation",
    },
  },
  boundedGossip: {
    class: "cost",
    invariant: [6, "bounded gossip"],
    statement: "a message carries at most maxPiggybacked updates, and no update is gossiped forever",
    anomalies: {
      excessGossip: "Excess gossip",
      oversizedMessage: "Oversized message",
      repeatedUpdate: "Repeated update",
    },
  },
  noPrematureDrops: {
    class: "safety",
    invariant: [7, "no premature drops"],
    statement: "a replica is never deleted while its shard still needs it",
    anomalies: { prematureDrop: "Premature drop", underReplicated: "Under-replicated target" },
  },
  throttling: {
    class: "cost",
    invariant: [8, "throttling"],
    statement: "no node takes part in more than maxTransfers transfers at once",
    anomalies: { tooManyTransfers: "Too many transfers" },
  },
  balance: {
    class: "progress",
    invariant: [9, "balance"],
    statement:
      "eventually every shard is fully replicated, and the replicas are spread evenly over the live nodes",
    anomalies: {
      invalidTarget: "Invalid target",
      unbalancedPlacement: "Unbalanced placement",
      surplusReplica: "Surplus replica",
      idleCapacity: "Idle capacity",
      wrongPriority: "Wrong priority",
      invalidSource: "Invalid source",
      invalidDestination: "Invalid destination",
      invalidDrop: "Invalid drop",
    },
  },
  minimalMovement: {
    class: "cost",
    invariant: [10, "minimal movement"],
    statement: "a join or a death causes few transfers beyond those that it makes unavoidable",
    anomalies: { excessDataMovement: "Excess data movement", duplicateTransfer: "Duplicate transfer" },
  },
  localHealth: {
    class: "progress",
    invariant: [11, "local health"],
    statement: "a member checks its own health, and reports no failures while it gets no Acks",
    anomalies: { unhealthyAccuser: "Unhealthy accuser", missingHealthCheck: "Missing health check" },
  },
  integrity: {
    class: "safety",
    invariant: [12, "integrity"],
    statement: "a node delivers a value at most once, and only if it was broadcast",
    anomalies: { duplicateDelivery: "Duplicate delivery", spuriousDelivery: "Spurious delivery" },
  },
  validity: {
    class: "progress",
    invariant: [13, "validity"],
    statement: "every survivor delivers every value that a survivor broadcast",
    anomalies: { lostBroadcast: "Lost broadcast", lostAfterCrash: "Lost broadcast after a crash" },
  },
  agreement: {
    class: "progress",
    invariant: [14, "agreement"],
    statement: "if one survivor delivers a value, they all do",
    anomalies: { partialBroadcast: "Partial broadcast" },
  },
  detectorFormulas: {
    class: "progress",
    statement: "timeouts and phi follow from the intervals between heartbeats",
    anomalies: {
      wrongCount: "Wrong count of false positives",
      wrongTimeout: "Wrong timeout",
      wrongPhi: "Wrong phi",
    },
  },
  quorums: {
    class: "safety",
    statement: "an operation is promised no more than its consistency level guarantees",
    anomalies: { falseQuorum: "False quorum", falseOverlap: "False overlap" },
  },
  levelFormulas: {
    class: "progress",
    statement: "a consistency level requires no more replicas than its definition says",
    anomalies: {
      missedQuorum: "Missed quorum",
      missedOverlap: "Missed overlap",
      wrongAvailability: "Wrong availability",
    },
  },
  wellFormed: {
    class: "progress",
    statement: "messages and results have the form that protocol.ts gives them",
    anomalies: {
      malformedMessage: "Malformed message",
      misdirectedMessage: "Misdirected message",
      malformedResult: "Malformed result",
    },
  },
  shuffledRounds: {
    class: "convention",
    statement: "each round of probes has a new random order",
    anomalies: { fixedProbeOrder: "Fixed probe order" },
  },
});
