import { defineRules } from "../../course/rules.ts";

export const { rules, anomalies } = defineRules({
  serializability: {
    class: "safety",
    invariant: [1, "serializability"],
    statement: "the committed transactions could have run one at a time",
    anomalies: { unserializable: "Unserializable history", wrongTotal: "Wrong total" },
  },
  atomicity: {
    class: "safety",
    invariant: [2, "atomicity"],
    statement: "a transaction has one outcome, which never changes",
    anomalies: {
      conflictingOutcomes: "Conflicting outcomes",
      reversedCommit: "Reversed commit",
      reversedAbort: "Reversed abort",
      dirtyRead: "Dirty read",
    },
  },
  unanimity: {
    class: "safety",
    invariant: [3, "unanimity"],
    statement: "a transaction commits only if every participant has voted yes",
    anomalies: { prematureCommit: "Premature commit" },
  },
  bindingVotes: {
    class: "safety",
    invariant: [4, "binding votes"],
    statement: "a participant that has voted yes can still commit or abort, and never decides by itself",
    anomalies: {
      lostVote: "Lost vote",
      retractedVote: "Retracted vote",
      unilateralDecision: "Unilateral decision",
    },
  },
  durableDecision: {
    class: "safety",
    invariant: [5, "durable decision"],
    statement: "nobody learns of a commit before it is durable at the coordinator",
    anomalies: { lostCommit: "Lost commit" },
  },
  locking: {
    class: "safety",
    invariant: [6, "locking"],
    statement: "an in-doubt transaction keeps its accounts locked, even across crashes",
    anomalies: { missingLock: "Missing lock" },
  },
  presumedAbort: {
    class: "safety",
    invariant: [7, "presumed abort"],
    statement: "a commit is remembered until every participant has received it",
    anomalies: { forgottenCommit: "Forgotten commit", prematureAck: "Premature Ack" },
  },
  idempotence: {
    class: "safety",
    invariant: [8, "idempotence"],
    statement: "a commit changes each account exactly once",
    anomalies: { repeatedCommit: "Repeated commit", wrongBalance: "Wrong balance" },
  },
  uniqueIds: {
    class: "safety",
    invariant: [9, "unique IDs"],
    statement: "no two transactions have the same ID",
    anomalies: { reusedId: "Reused ID" },
  },
  liveness: {
    class: "progress",
    invariant: [10, "liveness"],
    statement: "once the faults stop, every transaction commits or aborts",
    anomalies: {
      missingPrepare: "Missing Prepare",
      missingVote: "Missing vote",
      missingDecision: "Missing decision",
      missedTimeout: "Missed timeout",
      unannouncedDecision: "Unannounced decision",
      missingDecided: "Missing Decided",
      missingAck: "Missing Ack",
      abandonedCommit: "Abandoned commit",
      missingInquiry: "Missing inquiry",
      unansweredInquiry: "Unanswered inquiry",
      stuckTransaction: "Stuck transaction",
    },
  },
  cost: {
    class: "cost",
    invariant: [11, "cost"],
    statement: "a transaction uses no more messages, forced writes or space than the protocol requires",
    anomalies: {
      extraSync: "Extra sync",
      extraMessage: "Extra message",
      costlyRun: "Costly run",
      leakedRecords: "Leaked records",
    },
  },
  atomicPublication: {
    class: "safety",
    invariant: [12, "atomic publication"],
    statement: "a transaction and its numbered event become durable together, before either is revealed",
    anomalies: { lostEvent: "Lost event", reusedNumber: "Reused number", skippedNumber: "Skipped number" },
  },
  exactlyOnce: {
    class: "safety",
    invariant: [13, "exactly-once effects"],
    statement: "each request and event takes effect once, and a sender's events do so in order",
    anomalies: {
      outOfOrder: "Out of order",
      repeatedInput: "Repeated input",
      prematureEventAck: "Premature EventAck",
      wrongServiceBalance: "Unexplained balance",
    },
  },
  sagaAtomicity: {
    class: "safety",
    invariant: [14, "saga atomicity"],
    statement: "a saga runs every step, or compensates those that ran",
    anomalies: { wrongOutput: "Wrong output", wrongDecision: "Wrong decision", brokenSaga: "Half-done saga" },
  },
  eventualDelivery: {
    class: "progress",
    invariant: [15, "eventual delivery"],
    statement: "an event is resent until it is acknowledged, and every saga finishes",
    anomalies: {
      missingOutput: "Missing output",
      missingResult: "Missing result",
      missingEventAck: "Missing EventAck",
      stalledRelay: "Stalled relay",
      stuckSaga: "Stuck saga",
    },
  },
  cleanup: {
    class: "cost",
    invariant: [16, "cleanup"],
    statement: "an acknowledged event leaves the outbox",
    anomalies: { leftoverEvent: "Leftover event" },
  },
  faithfulWork: {
    class: "safety",
    statement: "the work that runs and the results that are reported are those of the transaction",
    anomalies: { wrongWork: "Wrong work", wrongResult: "Wrong result" },
  },
  validVotes: {
    class: "safety",
    statement: "a participant votes yes only on work that it can do",
    anomalies: { unknownAccount: "Unknown account", overdraft: "Overdraft" },
  },
  nontriviality: {
    class: "progress",
    statement: "a transaction aborts only for a reason",
    anomalies: { needlessAbort: "Needless abort", needlessNoVote: "Needless no vote" },
  },
  wellFormedMessages: {
    class: "progress",
    statement: "each message has the fields and the recipient that protocol.ts gives it",
    anomalies: {
      malformedMessage: "Malformed message",
      misdirectedMessage: "Misdirected message",
      strayResult: "Stray result",
    },
  },
  serialOrder: {
    class: "progress",
    statement: "findSerialOrder returns an order that explains every read, or null if there is none",
    anomalies: {
      missedOrder: "Missed order",
      invalidOrder: "Invalid order",
    },
  },
  costFormulas: {
    class: "progress",
    statement: "commitCost and abortCost count what presumed abort does",
    anomalies: { wrongCost: "Wrong cost" },
  },
  tidyParticipant: {
    class: "convention",
    statement: "a participant reports each outcome that it waited for once, and keeps a timer while it waits",
    anomalies: { strayDecided: "Stray Decided", missingTimer: "Missing timer" },
  },
});
