/* How SQL tables map to the keys of chapter 14's store. */

import type { GatewayConfig } from "#protocol/14-distributed-sql";

/** The replica group that issues timestamps. It also stores the catalog and the sequences. */
export const metadataGroup = "time";

/** The tables of the store that hold the list of DDL statements, and the last value of each sequence. */
export const catalogTable = "meta-catalog";
export const sequencesTable = "meta-sequences";

/** Every SQL table is hash-partitioned into these. Partition 2 is on shard s2. */
export const partitions = [1, 2, 3] as const;

/** The initial range map. It keeps each partition's rows ("2.users/7") on the same shard as its list of IDs ("/2.users"). */
export const shardRanges: GatewayConfig["shards"] = [
  ["", "s1"],
  ["/2", "s2"],
  ["/3", "s3"],
  ["/meta", metadataGroup],
  ["1", "s1"],
  ["2", "s2"],
  ["3", "s3"],
  ["meta", metadataGroup],
];

/** The replica groups, and the number of replicas in each. */
export const replicaGroups = [...new Set(shardRanges.map(([, group]) => group))];
export const replicationFactor = 3;

/**
 * The range map with the splits that the console has completed. A process belongs to one cluster, and uses this only to
 * describe it: the database does its own routing.
 */
export const knownLayout = { ranges: shardRanges };

/** Returns the groups, including those that came from splits. */
export function listGroups(): string[] {
  return [...new Set(knownLayout.ranges.map(([, group]) => group))];
}

/** Returns the group that stores a key. */
export function getGroup(key: string, ranges = knownLayout.ranges): string {
  return ranges.findLast(([from]) => from <= key)![1];
}

/** Returns the partition of a primary key. For a non-negative integer, that is 1 plus its remainder modulo 3. */
export function getPartition(id: string): number {
  return 1 + (new TextEncoder().encode(id).reduce((sum, byte) => sum + byte, 0) % partitions.length);
}

/** Returns the name in the store of one partition of a SQL table. */
export function getPartitionTable(storageName: string, partition: number): string {
  return `${partition}.${encodeURIComponent(storageName)}`;
}
