import { defineRules } from "../../course/rules.ts";

export const { rules, anomalies } = defineRules({
  agreement: {
    class: "safety",
    invariant: [1, "agreement on placement"],
    statement: "everyone who knows the same members assigns a key to the same node",
    anomalies: {
      unstableHash: "Nondeterministic hash",
      divergentRings: "Divergent rings",
      tokenCollision: "Token collision",
    },
  },
  monotonicity: {
    class: "cost",
    invariant: [2, "monotonicity"],
    statement: "keys move only to a node that joins or from one that leaves",
    anomalies: { needlessMovement: "Needless movement" },
  },
  balance: {
    class: "cost",
    invariant: [3, "balance"],
    statement: "the keys are divided into about equal shares",
    anomalies: {
      skew: "Skew",
      collisions: "Too many collisions",
      unbalancedTable: "Unbalanced table",
      unevenSplit: "Uneven split",
    },
  },
  distinctReplicas: {
    class: "safety",
    invariant: [4, "distinct replicas"],
    statement: "a preference list never contains the same node twice",
    anomalies: { colocatedReplicas: "Co-located replicas" },
  },
  coverage: {
    class: "safety",
    invariant: [5, "coverage"],
    statement: "every key belongs to exactly one shard",
    anomalies: { orphanedSlot: "Orphaned slot", misplacedKey: "Misplaced key", gap: "Gap or overlap" },
  },
  mapVersions: {
    class: "safety",
    invariant: [6, "monotonic map versions"],
    statement: "each version identifies one map, and the map never goes back to an older version",
    anomalies: {
      lostMapUpdate: "Lost map update",
      wrongMap: "Wrong map",
      reusedVersion: "Reused version",
      staleAssign: "Stale Assign applied",
    },
  },
  durability: {
    class: "safety",
    invariant: [7, "durability"],
    statement: "an acknowledged write is never lost",
    anomalies: {
      lostWrite: "Lost write",
      prematureHandover: "Premature Handover",
      reusedRowVersion: "Reused row version",
      writeAfterHandover: "Write after the Handover",
    },
  },
  atMostOnce: {
    class: "safety",
    invariant: [8, "at-most-once writes"],
    statement: "a write is applied at most once, however often it is retransmitted",
    anomalies: {
      appliedTwice: "Write applied twice",
      unrecognizedDuplicate: "Duplicate not recognized",
      wrongSession: "Wrong session",
    },
  },
  singleOwnership: {
    class: "safety",
    invariant: [9, "single ownership"],
    statement: "at most one server serves a shard at any time",
    anomalies: { secondOwner: "Second owner" },
  },
  cutover: {
    class: "safety",
    invariant: [10, "no premature cutover"],
    statement: "a shard is durable on its server before the map names that server",
    anomalies: { prematureCutover: "Premature cutover", prematureCopy: "Unfinished copy" },
  },
  liveness: {
    class: "progress",
    invariant: [11, "liveness"],
    statement: "once the faults stop, every migration finishes and every operation completes",
    anomalies: {
      missingReply: "Missing reply",
      missingRequest: "Missing request",
      missingLookup: "Missing GetMap",
      missingRetransmission: "Missing retransmission",
      stuckOperation: "Stuck operation",
      unavailableShard: "Unavailable shard",
      stalledMigration: "Stalled migration",
      revivedMigration: "Revived migration",
    },
  },
  correctResults: {
    class: "safety",
    invariant: [12, "correct results"],
    statement: "reads and scans return what was written, and each reply is true and relayed once",
    anomalies: {
      wrongValue: "Wrong value",
      wrongScan: "Wrong scan",
      wrongSalt: "Wrong salting",
      alteredCommand: "Altered command",
      wrongReply: "Wrong reply",
      repeatedReply: "Repeated reply",
      falseMoved: "False Moved",
    },
  },
  validResults: {
    class: "progress",
    statement: "each function returns what its stub describes",
    anomalies: {
      invalidHash: "Invalid hash",
      invalidOwner: "Invalid owner",
      invalidList: "Invalid preference list",
      wrongShardList: "Wrong shard list",
      reusedShardId: "Reused shard ID",
      invalidResult: "Invalid result",
    },
  },
  routing: {
    class: "progress",
    statement: "a router sends each request to the owner in the newest map that it has seen",
    anomalies: { staleMap: "Stale map", misroutedRequest: "Misrouted request" },
  },
  wellFormedMessages: {
    class: "progress",
    statement: "each message has the cause, the fields and the recipient that the protocol gives it",
    anomalies: {
      malformedMessage: "Malformed message",
      unexpectedMessage: "Unexpected message",
      wrongMapVersion: "Wrong map version",
      prematureAck: "Premature acknowledgment",
      wrongMigration: "Wrong migration",
    },
    overrides: {
      "Premature acknowledgment":
        "The acknowledgments that can lose data have safety anomalies of their own.",
    },
  },
  localScans: {
    class: "cost",
    statement: "a scan reads exactly the shards that overlap its range",
    anomalies: { wrongShardsRead: "Wrong shards read" },
  },
  cachedMap: {
    class: "cost",
    statement: "a router asks for the map only if its own is missing or rejected, and only once at a time",
    anomalies: { needlessLookup: "Needless GetMap" },
  },
  speed: {
    class: "cost",
    statement: "a lookup takes logarithmic time, and a scan does no work for other shards",
    anomalies: { slowLookup: "Slow lookup", slowScan: "Slow scan" },
  },
  traffic: {
    class: "cost",
    statement: "a node sends only what is needed, and retransmits it only after retryMs",
    anomalies: {
      prematureRetransmission: "Premature retransmission",
      needlessRetransmission: "Needless retransmission",
      needlessReply: "Needless reply",
      oversizedBatch: "Oversized batch",
    },
  },
  cleanup: {
    class: "cost",
    statement: "a dropped shard leaves no rows or sessions on the disk",
    anomalies: { leftoverData: "Leftover data" },
  },
});
