import type { AnyNode, NodeId } from "#lib/sim";
import type {
  ClusterSnapshot,
  ClusterSpec,
  NodeFactories,
  SnapshotProperty,
  SoughtSituation,
} from "./spec.ts";
import { checkFunction, checkInteger } from "./validation.ts";

/** Returns a description unchanged. It lets TypeScript infer the types of one that several tests share. */
export function defineCluster<Input, Output, State, Nodes extends NodeFactories>(
  spec: ClusterSpec<Input, Output, State, Nodes>,
): ClusterSpec<Input, Output, State, Nodes> {
  return spec;
}

/**
 * Returns the factories of `count` nodes of one kind, named n1, n2 and so on.
 *
 * @param create Gets the IDs of these nodes, and the ID of the one to create.
 * @param prefix Replaces the "n" in the IDs.
 * @example
 * const nodes = { server: () => new Server(), ...replicas(2, () => new Cache("server"), "cache") };
 */
export function replicas<N extends AnyNode>(
  count: number,
  create: (ids: readonly NodeId[], self: NodeId) => N,
  prefix = "n",
): { readonly [id: NodeId]: () => N } {
  checkInteger(count, "the number of replicas");
  checkFunction(create, "the second argument of replicas", "(ids) => new Replica(ids)");
  const ids = Object.freeze(Array.from({ length: count }, (_, i) => `${prefix}${i + 1}`));
  return Object.fromEntries(ids.map((id) => [id, () => create(ids, id)]));
}

/**
 * Creates an invariant over the state of the cluster, which must hold after every event.
 *
 * @param name The invariant as a statement.
 * @param holds Returns true if it holds, and otherwise false or a message. It must be pure.
 * @example
 * always<Worker>("at most one worker holds the lock", ({ nodes }) => nodes.filter((node) => node.hasLock).length <= 1);
 */
export function always<N = AnyNode>(
  name: string,
  holds: (cluster: ClusterSnapshot<N>) => boolean | string,
): SnapshotProperty {
  return { name, holds } as SnapshotProperty;
}

/**
 * Names a situation that a test is meant to reach, for the list of `invariants`. `fuzzCluster` and `exploreCluster` fail if no run
 * reaches it. This is a *sometimes assertion* in Antithesis, and a `sometimes` property in Stateright.
 *
 * @param name The situation as a statement.
 * @param isReached Returns whether the cluster is in that situation. It must be pure.
 * @example
 * sometimes<Replica>("the backup takes over", ({ node }) => node("n2")?.isPrimary === true);
 */
export function sometimes<N = AnyNode>(
  name: string,
  isReached: (cluster: ClusterSnapshot<N>) => boolean,
): SoughtSituation {
  return { name, isReached } as SoughtSituation;
}
