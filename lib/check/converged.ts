import { canonical, type Json, MisuseError, type NodeId } from "#lib/sim";
import type { Verdict, Witness } from "./verdict.ts";

/** The data on one replica, by key. A missing key is different from a key whose value is null. */
export type ReplicaContents = { readonly [key: string]: Json };

/** A key on which two replicas disagree. `operations` is always empty. */
export interface DivergenceWitness extends Witness {
  /** The first key, in lexicographic order, on which the replicas disagree. */
  readonly key: string;
  /** Two replicas that disagree on `key`. */
  readonly nodes: readonly [NodeId, NodeId];
}

/**
 * Checks that all replicas hold the same data, as eventual consistency requires (Vogels, "Eventually Consistent", CACM
 * 52(1), 2009). Call it after faults have stopped and the replicas have had time to catch up.
 *
 * Each replica is compared with the first one, so the running time is linear in the size of the data.
 *
 * @throws {MisuseError} If `replicas` is empty.
 * @example
 * ```ts
 * converged(new Map([["n1", { x: 1 }], ["n2", { x: 2 }]])).ok; // false
 * ```
 */
export function converged(replicas: ReadonlyMap<NodeId, ReplicaContents>): Verdict<DivergenceWitness> {
  const [first, ...others] = replicas;
  if (!first)
    throw new MisuseError(
      "converged() needs at least one replica. Pass a Map from each node's ID to its data.",
    );
  const [firstNode, expected] = first;
  let mismatch: { key: string; node: NodeId; contents: ReplicaContents } | undefined;
  for (const [node, contents] of others) {
    for (const key of new Set([...Object.keys(expected), ...Object.keys(contents)])) {
      if (serializeEntry(expected, key) === serializeEntry(contents, key)) continue;
      if (!mismatch || key < mismatch.key) mismatch = { key, node, contents };
    }
  }
  if (!mismatch) return { ok: true };
  const { key, node, contents } = mismatch;
  const text = `Replicas diverged: ${firstNode} has ${formatEntry(expected, key)}, but ${node} has ${formatEntry(contents, key)}.`;
  return { ok: false, witness: { text, operations: [], key, nodes: [firstNode, node] } };
}

function serializeEntry(contents: ReplicaContents, key: string): string | undefined {
  return Object.hasOwn(contents, key) ? canonical(contents[key]) : undefined;
}

function formatEntry(contents: ReplicaContents, key: string): string {
  return Object.hasOwn(contents, key) ? `${key} = ${JSON.stringify(contents[key])}` : `no value for ${key}`;
}
