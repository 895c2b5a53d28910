import { type Choices, drawJson, maxBatchMs, vary } from "#engine/testkit/index.ts";
import type { Json, NodeId } from "#lib/sim";
import type { RaftConfig } from "#protocol/12-raft";

/** The server under test. */
export const self = "n1";

/** The longest from an input's arrival to its last effect: it may be queued, and then its effects may be batched. */
export const lagMs = 2 * maxBatchMs;

/** The features in the order in which parts 12.1 to 12.7 add them. */
const features = [
  "election",
  "replication",
  "persistence",
  "compaction",
  "batching",
  "membership",
  "membershipInBatches",
  "preVote",
] as const;

export type RaftFeature = (typeof features)[number];

/** Returns whether the parts up to the one that adds `through` include a feature. */
export function includesFeature(through: RaftFeature, feature: RaftFeature): boolean {
  // The scripts of 12.6 need a whole log to fit in one message, so only its last tests limit the batches.
  if (through === "membership" && feature === "batching") return false;
  return features.indexOf(feature) <= features.indexOf(through);
}

/** The options with which a test runs the model. */
export interface RaftModelOptions {
  /** The latest feature to exercise. All the earlier ones are exercised with it. */
  readonly through: RaftFeature;
  /** The role in which the server spends most of its time. By default, it changes roles often. */
  readonly role?: "follower" | "candidate" | "leader";
  /** Keeps the server from crashing, although it should survive crashes by now. */
  readonly withoutCrashes?: boolean;
  /** Whether to check costs and conventions. Part 12.5 checks flow control regardless. */
  readonly gradesMinorRules?: boolean;
  /** Whether to check flow control, without the other costs and conventions. */
  readonly gradesFlowControl?: boolean;
  /** Whether to fail on disk writes and syncs that change no persistent state, which is a cost too. */
  readonly checksDiskUse?: boolean;
  /** Fixes some of the settings that each run would otherwise draw. The run may rename the members (see `getId`). */
  readonly config?: Partial<RaftConfig>;
  /** Fixes the state machine's state, and so the data of every snapshot. */
  readonly snapshotData?: Json;
  /** Gives the state machine a different state after every entry, instead of drawing a few. */
  readonly hasDistinctStates?: boolean;
  /** Gives the other servers IDs that are prefixes of each other in every run, instead of in some. */
  readonly hasConfusableIds?: boolean;
}

/** The parameters of one run. */
export interface RaftSetup extends RaftModelOptions {
  readonly has: { readonly [feature in RaftFeature]: boolean };
  readonly config: RaftConfig;
  /** Whether to check how promptly and how much a leader sends. */
  readonly gradesFlowControl: boolean;
  /** The cluster's initial configuration. It differs from `config.members` if the server is waiting to be added. */
  readonly founders: readonly NodeId[];
  /** All other servers, including those outside the configuration. */
  readonly peerIds: readonly NodeId[];
  /** The most entries that a peer appends at once. */
  readonly maxBurst: number;
  /** Returns the ID that this run uses for the server that a script calls `plainId`, such as "n2". */
  getId(plainId: NodeId): NodeId;
  /** Returns the state machine's state after an entry. */
  getState(index: number): Json;
}

/** The other servers, as scripts name them. */
const plainIds = ["n2", "n3", "n4", "n5", "n6", "n7", "n8", "n9"];

/** The IDs that a generated run gives them instead. Some are prefixes of others, which exposes substring comparisons. */
const confusableIds = ["n10", "n2", "n20", "n200", "n21", "n201", "n210", "n100"];

/** Clusters for scripts that fix their members. */
export const threeMembers = [self, ...plainIds.slice(0, 2)];
export const fourMembers = [self, ...plainIds.slice(0, 3)];
export const fiveMembers = [self, ...plainIds.slice(0, 4)];
export const sixMembers = [self, ...plainIds.slice(0, 5)];

const timings = [
  { electionMinMs: 150, electionMaxMs: 300, heartbeatMs: 50 },
  { electionMinMs: 200, electionMaxMs: 260, heartbeatMs: 80 },
  { electionMinMs: 400, electionMaxMs: 1000, heartbeatMs: 120 },
];

const falsyValues = new Map<number, Json>([
  [2, null],
  [5, 0],
  [7, ""],
  [9, false],
]);

/** Returns a different value for each number. Some are those that JavaScript treats as false. */
export function createDistinctValue(prefix: string, number: number): Json {
  return falsyValues.has(number) ? (falsyValues.get(number) as Json) : vary(`${prefix}${number}`);
}

export function drawSetup(random: Choices, options: RaftModelOptions): RaftSetup {
  const flags = features.map((feature) => [feature, includesFeature(options.through, feature)]);
  const has = Object.fromEntries(flags) as RaftSetup["has"];
  const isConfusable = options.hasConfusableIds || random.isComplicated();
  const size = options.config?.members?.length || random.pick([3, 3, 3, 5, 5, 4, 4, 2, 2, 1, 7]);
  const drawnIds = options.config?.members ? confusableIds : random.shuffle(confusableIds);
  const ids = isConfusable ? drawnIds : plainIds;
  const getId = (plainId: NodeId) => ids[plainIds.indexOf(plainId)] ?? plainId;
  const fixedMembers = options.config?.members?.map(getId);
  const mayJoin = (has.membership || !has.replication) && !options.config?.members;
  const isJoining = mayJoin && random.chance(options.role === "follower" ? 0.25 : 0.06);
  const founders = isJoining
    ? ids.slice(0, size)
    : ids.slice(0, size - 1).toSpliced(random.int(size), 0, self);
  const states = random.list(3, 3, () => drawJson(random));
  return {
    ...options,
    has,
    gradesFlowControl:
      options.gradesFlowControl || options.gradesMinorRules || options.through === "batching",
    config: {
      ...random.pick(timings),
      maxEntries: has.batching ? random.pick([2, 1, 3, 10]) : 1_000_000,
      preVote: has.preVote,
      ...options.config,
      members: fixedMembers ?? (isJoining ? [] : founders),
    },
    founders: fixedMembers ?? founders,
    getId,
    peerIds: ids.slice(0, size + 1),
    maxBurst: random.chance(0.06) ? 120 : random.pick([2, 2, 3, 3, 4, 8]),
    getState(index) {
      if (options.snapshotData !== undefined) return options.snapshotData;
      if (options.hasDistinctStates) return createDistinctValue("state ", index);
      return index % 4 === 3 ? vary(`state ${index}`) : (states[index % 4] as Json);
    },
  };
}
