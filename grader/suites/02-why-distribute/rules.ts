import { defineRules } from "#engine/course/rules.ts";

export const { rules, anomalies } = defineRules({
  nearestRank: {
    class: "progress",
    invariant: [1, "nearest rank"],
    statement:
      "the p-th percentile must be the smallest measured value that is at least as large as p% of the values",
    anomalies: { wrongPercentile: "Wrong percentile" },
  },
  openLoop: {
    class: "progress",
    invariant: [2, "open loop"],
    statement:
      "each request must be sent, with a new ID, when it is due or as soon afterward as a connection is free",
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
    statement: "a request's latency must be measured from when it was due",
    anomalies: { wrongLatency: "Wrong latency" },
  },
  completeReports: {
    class: "progress",
    invariant: [4, "complete reports"],
    statement: "the report must count every request exactly once, and be sent when the last response arrives",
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
    statement: "predictions must follow the USL, and the optimal node count must be at its peak",
    anomalies: {
      wrongPrediction: "Wrong prediction",
      poorFit: "Poor fit",
      invalidNodeCount: "Invalid node count",
      missedPeak: "Missed the peak",
    },
    specifics: { poorFit: "a fitted model must match its measurements" },
  },
  cheapestCluster: {
    class: "progress",
    invariant: [6, "cheapest cluster"],
    statement: "the chosen cluster must be the cheapest one that sustains the load",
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
    statement: "availability must be the total probability of the states in which enough machines are up",
    anomalies: {
      wrongAvailability: "Wrong availability",
      wrongSeriesAvailability: "Wrong series availability",
      wrongDowntime: "Wrong downtime",
    },
  },
  replicaLatency: {
    class: "progress",
    invariant: [8, "replica latency"],
    statement: "a placement must be valid, and minimize the mean latency",
    anomalies: {
      wrongReadLatency: "Wrong read latency",
      wrongWriteLatency: "Wrong write latency",
      invalidPlacement: "Invalid placement",
      suboptimalPlacement: "Suboptimal placement",
    },
    specifics: {
      wrongReadLatency: "a read must go to the nearest replica",
      wrongWriteLatency: "a write must go to the leader, and wait for its nearest followers",
    },
  },
  feasibility: {
    class: "progress",
    invariant: [9, "feasibility"],
    statement: "a plan must be recommended whenever one is possible, and must meet every requirement",
    anomalies: { infeasiblePlan: "Infeasible plan", feasiblePlanMissed: "Feasible plan missed" },
  },
  simplicity: {
    class: "progress",
    invariant: [10, "simplicity"],
    statement: "the plan must have the lowest stage, then the fewest shards, then the lowest price",
    anomalies: { wrongStage: "Wrong stage", notSimplest: "Not the simplest plan" },
  },
  minimalReasons: {
    class: "progress",
    invariant: [11, "minimal reasons"],
    statement:
      "dropping all the reasons must allow a lower stage, and keeping any one of them must prevent it",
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
    statement: "a call must send its first attempt at once, and end with exactly one answer",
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
      "a failed attempt must be retried, after a random backoff, if and only if the call has attempts left and the bucket can pay",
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
    statement:
      "the queue must hold at most maxQueue attempts, and each must be either executed and served, or rejected",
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
    statement: "a server must execute only viable attempts, and reject a viable one only for lack of room",
    anomalies: { wastedWork: "Wasted work", needlessRejection: "Needless rejection" },
    overrides: {
      "Needless rejection": "An overloaded server may shed load, so rejecting too much only lowers goodput.",
    },
  },
  goodput: {
    class: "progress",
    invariant: [16, "goodput"],
    statement: "goodput must recover once a trigger ends, and stay near capacity under overload",
    anomalies: {
      noRecovery: "No recovery",
      goodputCollapsed: "Goodput collapsed",
      burstNotAbsorbed: "Burst not absorbed",
      unmaskedFailure: "Isolated failure not masked",
    },
  },
  realSuccess: {
    class: "safety",
    statement: "success must be reported only for work that was done",
    anomalies: { falseSuccess: "False success" },
  },
  queueingFormulas: {
    class: "progress",
    statement: "utilization and concurrency follow from the arrival rate",
    isImplicit: true,
    anomalies: { wrongUtilization: "Wrong utilization", wrongConcurrency: "Wrong concurrency" },
  },
  wellFormed: {
    class: "progress",
    statement: "a node must send each message when, where and in the form that protocol.ts specifies",
    aboutForm: true,
    anomalies: {
      misdirectedMessage: "Misdirected message",
      strayMessage: "Stray message",
    },
  },
});
