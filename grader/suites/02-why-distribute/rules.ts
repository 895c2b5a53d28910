import { defineRules } from "../../course/rules.ts";

export const { rules, anomalies } = defineRules({
  nearestRank: {
    class: "progress",
    invariant: [1, "nearest rank"],
    statement:
      "the p-th percentile is the smallest measured value that is at least as large as p% of the values",
    anomalies: { wrongPercentile: "Wrong percentile" },
  },
  openLoop: {
    class: "progress",
    invariant: [2, "open loop"],
    statement:
      "each request is sent when it is due or as soon as a connection is free, and IDs are never reused",
    anomalies: {
      offSchedule: "Off schedule",
      earlyRequest: "Early request",
      wrongId: "Wrong ID",
      tooManyRequests: "Too many requests",
      connectionsMiscounted: "Connections miscounted",
    },
  },
  noOmission: {
    class: "progress",
    invariant: [3, "no coordinated omission"],
    statement: "a request's latency is measured from when it was due",
    anomalies: { wrongLatency: "Wrong latency" },
  },
  completeReports: {
    class: "progress",
    invariant: [4, "complete reports"],
    statement: "every request counts exactly once, and the report is sent when the last response arrives",
    anomalies: {
      wrongReport: "Wrong report",
      missingReport: "Missing report",
      prematureReport: "Premature report",
      lateReport: "Late report",
      duplicateReport: "Duplicate report",
    },
  },
  scalability: {
    class: "progress",
    invariant: [5, "scalability model"],
    statement:
      "predictions follow the USL, a fitted model matches its measurements, and the optimal node count is at the peak",
    anomalies: {
      wrongPrediction: "Wrong prediction",
      poorFit: "Poor fit",
      invalidNodeCount: "Invalid node count",
      missedPeak: "Missed the peak",
    },
  },
  cheapestCluster: {
    class: "progress",
    invariant: [6, "cheapest cluster"],
    statement: "the chosen cluster sustains the load, and no cheaper one does",
    anomalies: {
      unreachableTarget: "Unreachable target",
      invalidCluster: "Invalid cluster",
      underprovisioned: "Underprovisioned",
      tooExpensive: "Too expensive",
    },
  },
  availability: {
    class: "progress",
    invariant: [7, "availability"],
    statement: "availability is the total probability of the states in which enough machines are up",
    anomalies: {
      wrongAvailability: "Wrong availability",
      wrongSeriesAvailability: "Wrong series availability",
      wrongDowntime: "Wrong downtime",
    },
  },
  replicaLatency: {
    class: "progress",
    invariant: [8, "replica latency"],
    statement:
      "a read goes to the nearest replica, a write waits for the leader's nearest followers, and the placement minimizes the mean",
    anomalies: {
      wrongReadLatency: "Wrong read latency",
      wrongWriteLatency: "Wrong write latency",
      invalidPlacement: "Invalid placement",
      suboptimalPlacement: "Suboptimal placement",
    },
  },
  feasibility: {
    class: "progress",
    invariant: [9, "feasibility"],
    statement: "a recommended plan meets every requirement, and there is one whenever that is possible",
    anomalies: { infeasiblePlan: "Infeasible plan", feasiblePlanMissed: "Feasible plan missed" },
  },
  simplicity: {
    class: "progress",
    invariant: [10, "simplicity"],
    statement: "the plan has the lowest stage, then the fewest shards, then the lowest price",
    anomalies: { wrongStage: "Wrong stage", notSimplest: "Not the simplest plan" },
  },
  minimalReasons: {
    class: "progress",
    invariant: [11, "minimal reasons"],
    statement: "dropping all the reasons allows a lower stage, and keeping any one of them doesn't",
    anomalies: {
      needlessReasons: "Needless reasons",
      missingReasons: "Missing reasons",
      incompleteReasons: "Incomplete reasons",
      redundantReason: "Redundant reason",
    },
  },
  oneAnswer: {
    class: "progress",
    invariant: [12, "one answer per call"],
    statement: "every call's first attempt is sent at once, and the call ends with exactly one answer",
    anomalies: {
      missingFirstAttempt: "Missing first attempt",
      wrongAttempt: "Wrong attempt",
      missingAnswer: "Missing answer",
      wrongAnswer: "Wrong answer",
    },
  },
  retryBudget: {
    class: "cost",
    invariant: [13, "retry budget"],
    statement:
      "a failed attempt is retried, after a random backoff, if and only if the call has attempts left and the bucket can pay",
    anomalies: {
      budgetOverspent: "Budget overspent",
      retryWithheld: "Retry withheld",
      missingRetry: "Missing retry",
      needlessRetry: "Needless retry",
      tooManyAttempts: "Too many attempts",
      noJitter: "No jitter",
    },
    overrides: { "Missing retry": "A call may fail here anyway, so a skipped retry only lowers goodput." },
  },
  boundedQueue: {
    class: "progress",
    invariant: [14, "bounded queue"],
    statement: "at most maxQueue attempts wait, and each is either executed and served, or rejected",
    anomalies: {
      queueTooLong: "Queue too long",
      unansweredAttempt: "Unanswered attempt",
      missingReply: "Missing reply",
      attemptNotWaiting: "Attempt not waiting",
      workerBusy: "Worker busy",
    },
  },
  usefulWork: {
    class: "cost",
    invariant: [15, "useful work"],
    statement: "only viable attempts are executed, and a viable one is rejected only for lack of room",
    anomalies: { wastedWork: "Wasted work", needlessRejection: "Needless rejection" },
    overrides: {
      "Needless rejection": "An overloaded server may shed load, so rejecting too much only lowers goodput.",
    },
  },
  goodput: {
    class: "progress",
    invariant: [16, "goodput"],
    statement: "goodput recovers once a trigger ends, and stays near capacity under overload",
    anomalies: {
      noRecovery: "No recovery",
      goodputCollapsed: "Goodput collapsed",
      burstNotAbsorbed: "Burst not absorbed",
      unmaskedFailure: "Isolated failure not masked",
    },
  },
  realSuccess: {
    class: "safety",
    statement: "success is reported only for work that was done",
    anomalies: { falseSuccess: "False success" },
  },
  queueingFormulas: {
    class: "progress",
    statement: "utilization and concurrency follow from the arrival rate",
    anomalies: { wrongUtilization: "Wrong utilization", wrongConcurrency: "Wrong concurrency" },
  },
  wellFormed: {
    class: "progress",
    statement: "messages have the form and the recipient that protocol.ts gives them",
    anomalies: {
      misdirectedMessage: "Misdirected message",
      strayMessage: "Stray message",
    },
  },
});
