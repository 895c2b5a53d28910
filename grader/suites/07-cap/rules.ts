import { defineRules } from "../../course/rules.ts";

export const { rules, anomalies } = defineRules({
  linearizability: {
    class: "safety",
    invariant: [1, "linearizability"],
    statement: "operations on the CP register appear to run one at a time, in real-time order",
    anomalies: {
      nonlinearizable: "Nonlinearizable history",
      staleRead: "Possibly stale read",
      missingWriteBack: "Missing write-back",
      noQuorum: "No quorum",
      reusedOpId: "Reused opId",
      reusedVersion: "Reused version",
      lowVersion: "Version too low",
      wrongVersion: "Wrong version",
      tornWrite: "Torn write",
      forgottenVersion: "Forgotten version",
    },
  },
  oneReply: {
    class: "progress",
    invariant: [2, "one timely reply"],
    statement: "every request gets exactly one reply, by its deadline",
    anomalies: { missingReply: "Missing reply", strayReply: "Stray reply" },
  },
  definiteFailure: {
    class: "safety",
    invariant: [3, "definite failure"],
    statement: "a write that is reported as fail never takes effect",
    anomalies: { falseFailure: "False failure" },
  },
  majorityAvailability: {
    class: "progress",
    invariant: [4, "majority availability"],
    statement: "a CP node that can reach a majority completes its requests",
    anomalies: {
      prematureTimeout: "Premature timeout",
      missingQuery: "Missing query",
      silentReplica: "Silent replica",
      stalledRequest: "Stalled request",
    },
  },
  noLostWrites: {
    class: "safety",
    invariant: [5, "no lost writes"],
    statement: "an acknowledged value survives until a client that has seen it replaces it",
    anomalies: {
      lostWrite: "Lost write",
      unappliedUpdate: "Unapplied update",
      phantomSibling: "Phantom sibling",
    },
  },
  noResurrection: {
    class: "safety",
    invariant: [6, "no resurrection"],
    statement: "a replaced value never appears alongside its successor, and no merge brings it back",
    anomalies: { resurrection: "Resurrection" },
  },
  convergence: {
    class: "progress",
    invariant: [7, "convergence"],
    statement: "once the network heals, all replicas reach the same state",
    anomalies: { missingGossip: "Missing gossip", noConvergence: "No convergence" },
  },
  mergeLaws: {
    class: "safety",
    invariant: [8, "merge laws"],
    statement: "merging is commutative, associative and idempotent",
    anomalies: { noncommutativeMerge: "Noncommutative merge", nonidempotentMerge: "Nonidempotent merge" },
  },
  crdtSemantics: {
    class: "safety",
    invariant: [9, "CRDT semantics"],
    statement: "a counter sums its updates, and a set holds the adds that no remove has observed",
    anomalies: { wrongCount: "Wrong count", lostItem: "Lost item", extraItem: "Extra item" },
  },
  latency: {
    class: "progress",
    invariant: [10, "latency"],
    statement: "the predicted latency equals the measured one",
    anomalies: { wrongLatency: "Wrong latency", suboptimalLeader: "Suboptimal leader" },
  },
  ticketConservation: {
    class: "safety",
    invariant: [11, "conservation of tickets"],
    statement: "no ticket is sold twice, and none is lost",
    anomalies: { oversoldTickets: "Oversold tickets", lostTicket: "Lost ticket" },
  },
  noOverselling: {
    class: "safety",
    invariant: [12, "no overselling"],
    statement: "sales never exceed the initial stock plus the restocks",
    anomalies: { oversoldStock: "Oversold stock" },
  },
  idempotence: {
    class: "safety",
    invariant: [13, "idempotence"],
    statement: "a request takes effect at most once, and all of its answers are the same",
    anomalies: { changedAnswer: "Changed answer" },
  },
  justifiedRefusal: {
    class: "safety",
    invariant: [14, "justified refusal"],
    statement: "SoldOut means that every unit stocked before the purchase is sold",
    anomalies: { unjustifiedSoldOut: "Unjustified SoldOut" },
  },
  progress: {
    class: "progress",
    invariant: [15, "progress"],
    statement: "once the faults end, every request is answered within five seconds",
    anomalies: { noAnswer: "No answer" },
  },
  budgets: {
    class: "cost",
    invariant: [16, "budgets"],
    statement: "waits and messages stay within the budgets",
    anomalies: { slowRecovery: "Slow recovery", idleTraffic: "Idle traffic" },
  },
  forecasts: {
    class: "progress",
    statement: "a forecast matches the simulation",
    anomalies: { wrongForecast: "Wrong forecast" },
  },
  ticketTransfers: {
    class: "progress",
    statement: "a customer gets a ticket if a reachable office has one",
    anomalies: {
      missingRequest: "Missing RequestTickets",
      prematureRejection: "Premature rejection",
      missedSale: "Missed sale",
      unservedCustomer: "Unserved customer",
    },
  },
  wellFormedOutput: {
    class: "progress",
    statement: "messages and results have the form that the contract gives them",
    anomalies: {
      malformedMessage: "Malformed message",
      misnumberedDot: "Misnumbered dot",
      malformedItems: "Malformed items",
    },
  },
  preciseReplies: {
    class: "convention",
    statement: "only a write that may take effect is unknown, and only a successful read has a value",
    anomalies: { needlessUnknown: "Needless unknown", strayValue: "Stray value" },
  },
  quietAfterReply: {
    class: "cost",
    statement: "a request sends no messages after its Reply",
    anomalies: { lateMessage: "Late message" },
  },
  noTombstones: {
    class: "cost",
    statement: "removed items don't accumulate in a set",
    anomalies: { unboundedGrowth: "Unbounded growth" },
  },
});
