import { defineRules } from "#engine/course/rules.ts";

export const { rules, anomalies } = defineRules({
  safePruning: {
    class: "safety",
    invariant: [1, "safe pruning"],
    statement: "a query must go to every shard that could hold a matching row",
    anomalies: { overPruning: "Over-pruning" },
  },
  correctResults: {
    class: "safety",
    invariant: [2, "correct results"],
    statement: "a result must be what the unsharded table would return",
    anomalies: { wrongResult: "Wrong result", partialResult: "Partial result" },
  },
  pushdown: {
    class: "cost",
    invariant: [3, "pushdown"],
    statement: "a shard must ship no more rows than the result could need",
    anomalies: { tooLittlePushdown: "Too little pushdown" },
  },
  deadline: {
    class: "progress",
    invariant: [4, "retries and deadline"],
    statement:
      "the router must retry the shards that haven't replied, and reply to each query by its deadline",
    anomalies: {
      missingSelect: "Missing Select",
      missingResult: "Missing result",
      missedDeadline: "Missed deadline",
      wrongFailure: "Wrong QueryFailed",
    },
    specifics: {
      wrongFailure:
        "a query must fail only at its deadline, and name exactly the shards that haven't replied",
    },
  },
  completeness: {
    class: "safety",
    invariant: [5, "index completeness"],
    statement: "each row's email must have an index entry at every instant",
    anomalies: { missingEntry: "Missing index entry", unsafeDelete: "Unsafe IndexDelete" },
    specifics: {
      unsafeDelete:
        "an index entry must not be deleted while its row has that email, or may be about to get it",
    },
  },
  correctLookups: {
    class: "safety",
    invariant: [6, "correct lookups"],
    statement: "a Find must return exactly the users who have the email, and reflect every acknowledged Save",
    anomalies: {
      wrongLookup: "Wrong lookup",
      lostWrite: "Lost write",
      unrequestedWrite: "Unrequested write",
    },
    specifics: { unrequestedWrite: "an indexer must write only the changes that a Save asked for" },
  },
  cheapLookups: {
    class: "cost",
    invariant: [7, "cheap lookups"],
    statement: "a Find must read only the rows that the index lists",
    anomalies: { unlistedRead: "Unlisted Read", staleEntry: "Stale index entry" },
    specifics: { staleEntry: "a Save must delete the index entry that it makes stale" },
  },
  liveness: {
    class: "progress",
    invariant: [8, "liveness"],
    statement: "an indexer must reply to each request, as long as it stays up and its shards reply",
    anomalies: { missingRetry: "Missing retry", stuckOperation: "Stuck operation" },
  },
  correctJoins: {
    class: "safety",
    invariant: [9, "correct joins"],
    statement: "a join must return each matching pair exactly once",
    anomalies: { wrongJoin: "Wrong join", incorrectPlan: "Incorrect plan" },
  },
  cheapestPlan: {
    class: "cost",
    invariant: [10, "cheapest plan"],
    statement: "a join must move as few rows as possible",
    anomalies: { costlyPlan: "Costly plan" },
  },
  hedging: {
    class: "progress",
    invariant: [11, "hedging"],
    statement:
      "a slow request must be hedged to the other replica, budget permitting, and the first reply must win",
    anomalies: {
      unsentFetch: "Unsent Fetch",
      missingHedge: "Missing hedge",
      misdirectedHedge: "Misdirected hedge",
      unansweredFetch: "Unanswered Fetch",
    },
  },
  hedgingBudget: {
    class: "cost",
    invariant: [12, "hedging budget"],
    statement: "the hedger must send at most one hedge per ten Fetches",
    anomalies: { budgetExceeded: "Budget exceeded" },
  },
  effectivePruning: {
    class: "cost",
    invariant: [13, "effective pruning"],
    statement: "a query must skip the shards that its conditions exclude, and list no shard twice",
    anomalies: { underPruning: "Under-pruning", duplicateShard: "Duplicate shard" },
  },
  oneReply: {
    class: "safety",
    statement: "the application must get only one reply to each request",
    anomalies: { repeatedReply: "Repeated reply" },
  },
  placement: {
    class: "safety",
    statement: "rows and index entries must be written and read on the shard that owns their key",
    anomalies: { wrongShard: "Wrong shard" },
  },
  validResults: {
    class: "progress",
    statement: "each function returns what its stub describes",
    isImplicit: true,
    anomalies: {
      invalidResult: "Invalid result",
      invalidRewrite: "Invalid rewrite",
      missingSortColumn: "Missing sort column",
      wrongEstimate: "Wrong estimate",
    },
  },
  wellFormedMessages: {
    class: "progress",
    statement: "a node must send each message when, where and in the form that protocol.ts specifies",
    aboutForm: true,
    anomalies: { malformedMessage: "Malformed message" },
  },
  linearJoin: {
    class: "cost",
    statement: "a hash join must run in linear time",
    anomalies: { slowJoin: "Slow join" },
  },
  selectiveHedging: {
    class: "cost",
    statement: "a Fetch must be hedged at most once, and only if it is still unanswered after hedgeDelayMs",
    anomalies: { needlessHedge: "Needless hedge" },
  },
  traffic: {
    class: "cost",
    statement: "a node must send only the requests that it needs, and repeat only those that are unanswered",
    anomalies: { needlessRequest: "Needless request" },
  },
});
