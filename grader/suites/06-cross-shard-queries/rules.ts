import { defineRules } from "../../course/rules.ts";

export const { rules, anomalies } = defineRules({
  safePruning: {
    class: "safety",
    invariant: [1, "safe pruning"],
    statement: "a query goes to every shard that could hold a matching row",
    anomalies: { overPruning: "Over-pruning" },
  },
  correctResults: {
    class: "safety",
    invariant: [2, "correct results"],
    statement: "a result is what the unsharded table would return",
    anomalies: { wrongResult: "Wrong result", partialResult: "Partial result" },
  },
  pushdown: {
    class: "cost",
    invariant: [3, "pushdown"],
    statement: "a shard ships no more rows than the result could need",
    anomalies: { tooLittlePushdown: "Too little pushdown" },
  },
  deadline: {
    class: "progress",
    invariant: [4, "retries and deadline"],
    statement:
      "the router retries the shards that haven't replied, and replies to each query by its deadline",
    anomalies: {
      missingSelect: "Missing Select",
      missingResult: "Missing result",
      missedDeadline: "Missed deadline",
      wrongFailure: "Wrong QueryFailed",
    },
  },
  completeness: {
    class: "safety",
    invariant: [5, "index completeness"],
    statement: "at every instant, each row's email has an index entry",
    anomalies: { missingEntry: "Missing index entry", unsafeDelete: "Unsafe IndexDelete" },
  },
  correctLookups: {
    class: "safety",
    invariant: [6, "correct lookups"],
    statement: "a Find returns exactly the users who have the email, and reflects every acknowledged Save",
    anomalies: {
      wrongLookup: "Wrong lookup",
      lostWrite: "Lost write",
      unrequestedWrite: "Unrequested write",
    },
  },
  cheapLookups: {
    class: "cost",
    invariant: [7, "cheap lookups"],
    statement: "a Find reads only the rows that the index lists, and a Save deletes the entry it makes stale",
    anomalies: { unlistedRead: "Unlisted Read", staleEntry: "Stale index entry" },
  },
  liveness: {
    class: "progress",
    invariant: [8, "liveness"],
    statement: "as long as it stays up and its shards reply, an indexer replies to each request",
    anomalies: { missingRetry: "Missing retry", stuckOperation: "Stuck operation" },
  },
  correctJoins: {
    class: "safety",
    invariant: [9, "correct joins"],
    statement: "a join returns each matching pair exactly once",
    anomalies: { wrongJoin: "Wrong join", incorrectPlan: "Incorrect plan" },
  },
  cheapestPlan: {
    class: "cost",
    invariant: [10, "cheapest plan"],
    statement: "a join moves as few rows as possible",
    anomalies: { costlyPlan: "Costly plan" },
  },
  hedging: {
    class: "progress",
    invariant: [11, "hedging"],
    statement: "a slow request is hedged to the other replica, budget permitting, and the first reply wins",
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
    statement: "the hedger sends at most one hedge per ten Fetches",
    anomalies: { budgetExceeded: "Budget exceeded" },
  },
  effectivePruning: {
    class: "cost",
    invariant: [13, "effective pruning"],
    statement: "a query goes to no shard that its conditions exclude, and lists no shard twice",
    anomalies: { underPruning: "Under-pruning", duplicateShard: "Duplicate shard" },
  },
  oneReply: {
    class: "safety",
    statement: "the application gets only one reply to each request",
    anomalies: { repeatedReply: "Repeated reply" },
  },
  placement: {
    class: "safety",
    statement: "rows and index entries are written and read on the shard that owns their key",
    anomalies: { wrongShard: "Wrong shard" },
  },
  validResults: {
    class: "progress",
    statement: "each function returns what its stub describes",
    anomalies: {
      invalidResult: "Invalid result",
      invalidRewrite: "Invalid rewrite",
      missingSortColumn: "Missing sort column",
      wrongEstimate: "Wrong estimate",
    },
  },
  wellFormedMessages: {
    class: "progress",
    statement: "each message has the fields and the recipient that protocol.ts gives it",
    anomalies: { malformedMessage: "Malformed message" },
  },
  linearJoin: {
    class: "cost",
    statement: "a hash join runs in linear time",
    anomalies: { slowJoin: "Slow join" },
  },
  selectiveHedging: {
    class: "cost",
    statement: "a Fetch is hedged at most once, and only if it is still unanswered after hedgeDelayMs",
    anomalies: { needlessHedge: "Needless hedge" },
  },
  traffic: {
    class: "cost",
    statement: "a node sends only the requests that it needs, and repeats only those that are unanswered",
    anomalies: { needlessRequest: "Needless request" },
  },
});
