import { type Choices, drawKeys, drawNodeIds, maxBatchMs, type NodeDriver } from "#engine/testkit/index.ts";
import type { NodeId } from "#lib/sim";
import type { Message, ReplicaConfig } from "#protocol/04-quorum-store";
import { trickyKeys } from "../scenarios/rows.ts";

/** The longest that a node's messages may lag behind its inputs, since it may batch both. */
export const lagMs = 2 * maxBatchMs;

/** The allowance for a step in which a node sends itself a request and a response, and batches those too. */
export const slackMs = 3 * lagMs;

/** The faults and features that a model-based test exercises. Each number is the fraction of runs that enable the feature. */
export interface Features {
  readonly faults: "none" | "network" | "all";
  /** The node's role. A coordinator is usually a replica too, and the other two get no client requests. */
  readonly role: "replica" | "coordinator" | "fallback";
  /** Whether the node is a replica, which is otherwise random. */
  readonly isReplica?: boolean;
  /** The size of a write quorum, which is otherwise random. */
  readonly w?: number;
  /** Limits the workload to one of its events, so that a few short runs explore it thoroughly. */
  readonly focus?: "sequence" | "remoteDelete" | "crashInWrite";
  /** Replaces the workload with one Get, to which a replica responds shortly before or after the timeout. */
  readonly lateResponse?: "beforeTimeout" | "afterTimeout";
  readonly readRepair?: number;
  readonly deletes?: number;
  /** Applies only to runs with deletes. */
  readonly purging?: number;
  readonly hints?: number;
  readonly sloppy?: number;
  readonly antiEntropy?: number;
  readonly writeBack?: number;
  /** Whether a purge that is due must happen. That is a cost, which only 04.4 teaches. */
  readonly gradesPurges?: boolean;
  readonly gradesMinorRules?: boolean;
}

/** Everything that stays the same during a run. */
export interface RunSetup {
  readonly random: Choices;
  readonly node: NodeDriver<Message>;
  readonly config: ReplicaConfig;
  readonly self: NodeId;
  /** Every other node, each of which may coordinate writes of its own. */
  readonly peers: readonly NodeId[];
  readonly otherReplicas: readonly NodeId[];
  /** The other nodes that count toward R and W. */
  readonly otherMembers: readonly NodeId[];
  readonly isReplica: boolean;
  readonly hasDeletes: boolean;
  /** Whether the configuration lets tombstones be purged. */
  readonly isPurging: boolean;
  readonly gradesPurges: boolean;
  /** How late a purge may be. A delay harms no client, so only the test of costs and conventions allows none. */
  readonly purgeDelayMs: number;
  readonly keys: readonly string[];
}

/** IDs that are prefixes of each other. */
const similarIds = ["n1", "n11", "n12", "n2", "n21", "n10", "n22", "n3", "n31", "n13", "n4"];

/** Draws a cluster, and the place of the node under test in it. */
export function drawSetup(random: Choices, node: NodeDriver<Message>, features: Features): RunSetup {
  const isEnabled = (probability = 0) => random.chance(probability);
  const hasDeletes = isEnabled(features.deletes);
  const hasGracePeriod = hasDeletes && isEnabled(features.purging);
  const hasHints = isEnabled(features.hints);
  const n = random.pick([3, 3, 3, 3, 5, 5, 4, 4, 2, 7, hasGracePeriod || hasHints ? 3 : 1]);
  const count = 1 + n + (hasHints ? random.pick([2, 1, 1, 3]) : 0);
  const names = random.chance(0.5) ? similarIds.slice(0, count) : drawNodeIds(random, count);
  const outsider = names.at(-1);
  const ids = names.slice(0, -1);
  const replicas = random.shuffle(ids.slice(0, n));
  const fallbacks = ids.slice(n);
  const replicaShare = { replica: 1, coordinator: hasDeletes ? 1 : 0.65, fallback: 0.4 }[features.role];
  const isReplica = features.isReplica ?? random.chance(replicaShare);
  const self = isReplica ? random.pick(replicas) : (outsider as NodeId);
  if (features.role === "fallback") fallbacks.push(self);
  const drawQuorumSize = () => random.pick([Math.floor(n / 2) + 1, random.between(1, n)]);
  const retryMs = random.pick([50, 70, 120]);
  const timeoutMs = retryMs * random.between(5, 8) + random.pick([0, 17]);
  const config: ReplicaConfig = {
    replicas,
    w: features.w ?? (hasHints && random.chance(0.3) ? n : drawQuorumSize()),
    r: drawQuorumSize(),
    retryMs,
    timeoutMs,
    readRepair: isEnabled(features.readRepair),
    graceMs: hasGracePeriod ? timeoutMs + random.pick([100, 450]) : null,
    fallbacks,
    sloppy: hasHints && isEnabled(features.sloppy),
    handoffMs: retryMs * random.between(2, 4),
    antiEntropyMs: isEnabled(features.antiEntropy) ? 10 * retryMs : null,
    writeBack: isEnabled(features.writeBack),
  };
  const exceptSelf = (nodes: readonly NodeId[]) => nodes.filter((id) => id !== self);
  const keyCount = random.pick([1, 2, 2, 3]);
  return {
    random,
    node,
    config,
    self,
    peers: exceptSelf([...ids, outsider as NodeId, "p"]),
    otherReplicas: exceptSelf(replicas),
    otherMembers: exceptSelf(config.sloppy ? ids : replicas),
    isReplica,
    hasDeletes,
    isPurging: hasGracePeriod && !hasHints,
    gradesPurges: features.gradesPurges ?? false,
    purgeDelayMs: features.gradesMinorRules ? 0 : 2 * retryMs,
    keys: random.chance(0.4) ? random.shuffle(trickyKeys).slice(0, keyCount) : drawKeys(random, keyCount),
  };
}

/** Returns the map's entry for a key, creating it if necessary. */
export function getOrCreate<Key, Value>(map: Map<Key, Value>, key: Key, create: () => Value): Value {
  if (!map.has(key)) map.set(key, create());
  return map.get(key) as Value;
}
