import { defineRules } from "../../course/rules.ts";

export const { rules, anomalies } = defineRules({
  linearizableShards: {
    class: "safety",
    invariant: [1, "linearizable shards"],
    statement: "a group replies as one shard that never fails would",
    anomalies: {
      staleRead: "Stale read",
      missingLock: "Missing lock",
      forgottenOutcome: "Forgotten outcome",
      wrongReply: "Wrong reply",
    },
  },
  monotonicTimestamps: {
    class: "safety",
    invariant: [2, "monotonic timestamps"],
    statement: "a timestamp is unique, and greater than all that were received before it was requested",
    anomalies: { duplicateTimestamp: "Duplicate timestamp", staleTimestamp: "Stale timestamp" },
  },
  serializability: {
    class: "safety",
    invariant: [3, "strict serializability"],
    statement: "transactions are atomic and strictly serializable, unless they ask for snapshot isolation",
    anomalies: {
      wrongTotal: "Wrong total",
      wrongResults: "Wrong results",
      isolationViolation: "Isolation violation",
    },
  },
  exactlyOnce: {
    class: "safety",
    invariant: [4, "exactly-once execution"],
    statement: "an acknowledged transaction takes effect exactly once, however often it is sent",
    anomalies: { duplicateExecution: "Duplicate execution", lostTransaction: "Lost transaction" },
  },
  availability: {
    class: "progress",
    invariant: [5, "availability"],
    statement: "a request is answered while a majority of each group that it needs is reachable",
    anomalies: { unanswered: "Unanswered request", stalledMove: "Stalled move" },
  },
  stableLeadership: {
    class: "progress",
    invariant: [6, "stable leadership"],
    statement: "a removed replica doesn't force elections on its former group",
    anomalies: { disruptedGroup: "Disrupted group" },
  },
  boundedStorage: {
    class: "cost",
    invariant: [7, "bounded storage"],
    statement: "timestamps, and calls that change nothing, don't make a disk grow without bound",
    anomalies: { growingDisk: "Growing disk" },
  },
  clientProtocol: {
    class: "progress",
    statement: "a node sends its clients the messages that protocol.ts describes",
    anomalies: {
      malformedReply: "Malformed reply",
      missingResults: "Missing results",
      noLeader: "No leader reported",
    },
  },
  placement: {
    class: "progress",
    statement: "replicas are spread evenly over distinct nodes, and move only to a node that joins",
    anomalies: {
      invalidPlacement: "Invalid placement",
      unstablePlacement: "Unstable placement",
      unevenPlacement: "Uneven placement",
    },
  },
  leaderCache: {
    class: "cost",
    statement: "a node remembers which replica leads each group",
    anomalies: { excessMessages: "Excess messages" },
  },
  batching: {
    class: "cost",
    statement: "timestamp requests that arrive together share their syncs",
    anomalies: { excessSyncs: "Excess syncs" },
  },
});
