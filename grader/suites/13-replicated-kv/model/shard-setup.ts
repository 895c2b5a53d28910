import type { NodeId } from "#lib/sim";
import { type ShardConfig, shardCount, shardOf } from "#protocol/13-replicated-kv";
import { type Choices, drawKeys, drawNodeIds } from "../../../testkit/index.ts";

/** The parts of the contract that a test exercises, besides requests. */
export interface ShardFeatures {
  readonly moves?: true;
  /** Duplicates of requests, messages and entries, however old. */
  readonly duplicates?: true;
  readonly failovers?: true;
  readonly snapshots?: true;
}

interface ShardLayout {
  readonly groups: ShardConfig["groups"];
  readonly keys: readonly string[];
  readonly clients: readonly NodeId[];
  /** The group that each shard starts at. */
  readonly owners: Map<number, string>;
}

/** Draws the groups, keys and clients of a run. */
export function drawLayout(random: Choices): ShardLayout {
  const names = ["A", "B", "E"].slice(0, random.pick([2, 3, 3]));
  const listServers = (name: string) =>
    ["1", "2", "3", "4"].slice(0, random.between(2, 4)).map((n) => name.toLowerCase() + n);
  const groups: ShardConfig["groups"] = Object.fromEntries(names.map((name) => [name, listServers(name)]));
  const keys = drawKeys(random, random.between(2, 4), { allowUnusual: true, allowInherited: true });
  // Appending "x" leaves a key in the same shard.
  const allKeys = [...keys, `${keys[0]}x`];
  const clients = drawNodeIds(random, 3, "c");
  // Some groups start with no shards, or just one.
  const owners = new Map(Array.from({ length: shardCount }, (_, shard) => [shard, "B"]));
  for (const key of keys) owners.set(shardOf(key), random.pick(names));
  return { groups, keys: allKeys, clients, owners };
}
