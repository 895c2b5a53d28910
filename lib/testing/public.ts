/* What a test of your own can use. This is the main entry point of the package that `npm run build:testing` builds. */

export {
  agreement,
  type CounterInput,
  counter,
  type KvInput,
  kv,
  type Model,
  never,
  precedence,
  type QueueInput,
  queue,
  type RegisterInput,
  register,
} from "#lib/check";
export {
  type AimedFault,
  type FaultAim,
  type FaultKind,
  faultKinds,
  type OutgoingMessage,
} from "#lib/nemesis";
export type { Random } from "#lib/random";
export {
  app,
  type Context,
  type Json,
  type Node,
  type NodeAction,
  type NodeId,
  type SafetyProperty,
} from "#lib/sim";
export { always, defineCluster, replicas, sometimes } from "./builders.ts";
export { ClusterFailure, type FailedClusterRun } from "./cluster-failure.ts";
export { type DrivenCluster, driveCluster } from "./drive-cluster.ts";
export { type ExploreClusterOptions, exploreCluster } from "./explore-cluster.ts";
export { type FuzzClusterOptions, fuzzCluster } from "./fuzz-cluster.ts";
export type { FuzzSummary } from "./fuzz-summary.ts";
export type {
  AppMessage,
  ClusterSnapshot,
  ClusterSpec,
  FaultPlan,
  NodeFactories,
  SnapshotProperty,
  SoughtSituation,
  WorkloadContext,
} from "./spec.ts";
