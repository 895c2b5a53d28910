import { defineRules } from "#engine/course/rules.ts";

export const { rules, anomalies } = defineRules({
  agreement: {
    class: "safety",
    invariant: [1, "agreement on placement"],
    statement: "everyone who knows the same members must assign a key to the same node",
    anomalies: {
      unstableHash: "Nondeterministic hash",
      divergentRings: "Divergent rings",
      nonmember: "Key on a nonmember",
      tokenCollision: "Token collision",
    },
    specifics: { nonmember: "a key must be assigned only to nodes that are members" },
  },
  monotonicity: {
    class: "cost",
    invariant: [2, "monotonicity"],
    statement: "a key must move only to a node that joins, or from one that leaves",
    anomalies: { needlessMovement: "Needless movement", reorderedNodes: "Reordered nodes" },
    specifics: {
      reorderedNodes:
        "when a node joins or leaves, the others must keep their order in every preference list",
    },
  },
  balance: {
    class: "cost",
    invariant: [3, "balance"],
    statement: "the keys must be divided into about equal shares",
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
    statement: "a preference list must never contain the same node twice",
    anomalies: { colocatedReplicas: "Co-located replicas" },
  },
  coverage: {
    class: "safety",
    invariant: [5, "coverage"],
    statement: "every key must belong to exactly one shard",
    anomalies: { orphanedSlot: "Orphaned slot", misplacedKey: "Misplaced key", gap: "Gap or overlap" },
    specifics: { misplacedKey: "a key must be in the shard whose range contains it" },
  },
  mapVersions: {
    class: "safety",
    invariant: [6, "monotonic map versions"],
    statement: "each version must identify one map, and the map must never go back to an older version",
    anomalies: {
      lostMapUpdate: "Lost map update",
      wrongMap: "Wrong map",
      reusedVersion: "Reused version",
    },
    specifics: {
      wrongMap: "the directory must report only the maps and versions that its successful updates created",
    },
  },
  durability: {
    class: "safety",
    invariant: [7, "durability"],
    statement: "an acknowledged write must never be lost",
    anomalies: {
      lostWrite: "Lost write",
      prematureHandover: "Premature Handover",
      reusedRowVersion: "Reused row version",
      writeAfterHandover: "Write after the Handover",
    },
    specifics: {
      prematureHandover:
        "a shard must not be handed over until its target has acknowledged every row, or a write could be lost",
      reusedRowVersion:
        "each value of a row must have a version of its own, so that the target can keep the newest",
      writeAfterHandover: "a shard's rows must not change on the source once it has sent the Handover",
    },
  },
  atMostOnce: {
    class: "safety",
    invariant: [8, "at-most-once writes"],
    statement: "a write must be applied at most once, however often it is retransmitted",
    anomalies: {
      appliedTwice: "Write applied twice",
      unrecognizedDuplicate: "Duplicate not recognized",
      wrongSession: "Wrong session",
    },
    specifics: {
      unrecognizedDuplicate: "a retransmitted write must get its original reply, and not be applied again",
      wrongSession: "a shard's sessions must move with it, so that its new owner recognizes duplicates",
    },
  },
  singleOwnership: {
    class: "safety",
    invariant: [9, "single ownership"],
    statement: "two servers must never serve a shard at the same time",
    anomalies: { secondOwner: "Second owner" },
  },
  cutover: {
    class: "safety",
    invariant: [10, "no premature cutover"],
    statement: "a shard must be durable on its server before the map names that server",
    anomalies: { prematureCutover: "Premature cutover", prematureCopy: "Unfinished copy" },
  },
  liveness: {
    class: "progress",
    invariant: [11, "liveness"],
    statement:
      "nodes must reply and retransmit, so that every migration and operation finishes once the faults stop",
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
    specifics: { revivedMigration: "a migration must stay finished once its source has dropped the shard" },
  },
  correctResults: {
    class: "safety",
    invariant: [12, "correct results"],
    statement: "reads and scans must return what was written",
    anomalies: {
      wrongValue: "Wrong value",
      wrongScan: "Wrong scan",
      wrongSalt: "Wrong salting",
      alteredCommand: "Altered command",
      wrongReply: "Wrong reply",
      repeatedReply: "Repeated reply",
      falseMoved: "False Moved",
    },
    specifics: {
      alteredCommand: "a router must forward a command unchanged",
      wrongReply: "a reply must report the result of its own request",
      repeatedReply: "the application must get only one reply to each request",
      falseMoved: "a move must not be reported unless it has happened",
      wrongSalt:
        "a key must always get the same salted key, which no other key has and which a scan covers exactly once",
    },
  },
  compareAndSwap: {
    class: "safety",
    statement:
      "an Assign must be a compare-and-swap, which takes effect only if the map still has its expectedVersion",
    anomalies: { staleAssign: "Stale Assign applied" },
  },
  validResults: {
    class: "progress",
    statement: "each function returns what its stub describes",
    isImplicit: true,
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
    statement: "a router must send each request to the owner in the newest map that it has seen",
    anomalies: { staleMap: "Stale map", misroutedRequest: "Misrouted request" },
  },
  wellFormedMessages: {
    class: "progress",
    statement: "a node must send each message when, where and in the form that protocol.ts specifies",
    aboutForm: true,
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
  inclusiveTokens: {
    class: "convention",
    statement: "a key must belong to the first token at or after its hash",
    anomalies: { skippedToken: "Skipped token" },
  },
  localScans: {
    class: "cost",
    statement: "a scan must read exactly the shards that overlap its range",
    anomalies: { wrongShardsRead: "Wrong shards read" },
  },
  cachedMap: {
    class: "cost",
    statement:
      "a router must ask for the map only if its own is missing or rejected, and only once at a time",
    anomalies: { needlessLookup: "Needless GetMap" },
  },
  speed: {
    class: "cost",
    statement: "a lookup must take logarithmic time",
    anomalies: { slowLookup: "Slow lookup", slowScan: "Slow scan" },
    specifics: { slowScan: "a scan must do no work for shards outside its range" },
  },
  traffic: {
    class: "cost",
    statement: "a node must send only what is needed, and retransmit it only after retryMs",
    anomalies: {
      prematureRetransmission: "Premature retransmission",
      needlessRetransmission: "Needless retransmission",
      needlessReply: "Needless reply",
      oversizedBatch: "Oversized batch",
    },
  },
  cleanup: {
    class: "cost",
    statement: "a dropped shard must leave no rows or sessions on the disk",
    anomalies: { leftoverData: "Leftover data" },
  },
});
