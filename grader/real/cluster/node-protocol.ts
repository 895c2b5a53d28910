import type { NodeId } from "#lib/sim";
import type { CompiledSubmission } from "../../compiler/compile-files.ts";
import type { NodeStatus } from "./composite-node.ts";
import type { GatewayConfirmation, OperatorInstruction } from "./operator.ts";
import type { LinkFault, PortMap } from "./peer-links.ts";

/** The store that a process runs a node of. */
export interface StoreProcessConfig {
  readonly slug: string;
  readonly submissions: readonly CompiledSubmission[];
  /** For each of these chapters, the script of its protocol. */
  readonly protocols: { readonly [slug: string]: string };
  /** The parts that are written: "12.1". */
  readonly implemented: readonly string[];
  readonly electionMs: number;
  /** Where the disks are. */
  readonly folder: string;
}

export interface ClusterNodeConfig extends StoreProcessConfig {
  readonly self: NodeId;
  /** Where the processes hear each other, and where clients come in. */
  readonly peerPorts: PortMap;
  readonly clientPorts: PortMap;
}

/** Maelstrom tells the node the rest. */
export interface MaelstromNodeConfig extends StoreProcessConfig {
  readonly maelstrom: true;
}

/** What a process is told first. */
export type NodeProcessConfig = ClusterNodeConfig | MaelstromNodeConfig;

/** Later, it is told what is wrong on its way to others, and what the operator wants of its gateway. */
export type SupervisorMessage =
  | { readonly linkFaults: { readonly [to: NodeId]: LinkFault } }
  | OperatorInstruction;

export interface NodeMetrics {
  readonly syncs: number;
  readonly messages: number;
  readonly cpuMs: number;
}

export type NodeProcessMessage =
  | { readonly type: "ready" }
  | { readonly type: "status"; readonly status: NodeStatus }
  | { readonly type: "confirmed"; readonly confirmation: GatewayConfirmation }
  | { readonly type: "metrics"; readonly metrics: NodeMetrics }
  /** A line that the learner's code has printed. */
  | { readonly type: "printed"; readonly line: string }
  /** It ends, because of the learner's code unless that isn't written yet. */
  | { readonly type: "fault"; readonly reason: string; readonly isNotStarted: boolean };
