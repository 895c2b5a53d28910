import type { CompiledSubmission } from "#engine/compiler/submission.ts";
import type { NodeId } from "#lib/sim";
import type {
  ControllerConfig,
  ControllerMessage,
  DatabaseConfig,
  GroupPlacement,
} from "#protocol/19-your-database";
import type { ClientRequest, ClientResponse } from "./api/store-client.ts";
import type { GroupOutages } from "./commit/outages.ts";
import type { CommitPhase, CommitProgress, KeyReport, ShardQuery } from "./commit/phases.ts";
import type { NodeStatus } from "./composite-node.ts";
import type { LinkFault, PortMap } from "./peer-links.ts";
import type { EngineCallMessage, EngineReplyMessage } from "./sql/engine-relay.ts";

/** The configuration that all node processes of a store share. */
export interface StoreProcessConfig {
  readonly slug: string;
  readonly submissions: readonly CompiledSubmission[];
  /** The bundled source of each chapter's protocol module, by chapter slug. */
  readonly protocols: { readonly [slug: string]: string };
  /** The parts that are implemented, such as "12.1". */
  readonly implemented: readonly string[];
  readonly electionMs: number;
  /** The folder that holds the nodes' disk files. */
  readonly folder: string;
  /** The initial members of a SQL store's groups, if an earlier run has chosen them. */
  readonly founders?: GroupPlacement | undefined;
  /** Whether the nodes leave their client ports closed. */
  readonly refusesClients?: boolean;
}

/** The configuration of a node in a supervised cluster. */
export interface ClusterNodeConfig extends StoreProcessConfig {
  readonly self: NodeId;
  /** Every node that the cluster has ever had. One that has been replaced has no ports. */
  readonly members: readonly NodeId[];
  /** The ports on which nodes listen for each other. */
  readonly peerPorts: PortMap;
  /** The random string by which the nodes of this cluster recognize each other. */
  readonly peerSecret: string;
  /** The ports on which nodes listen for clients. */
  readonly clientPorts: PortMap;
  /** The password that clients must give. */
  readonly password: string;
}

/** The configuration of the process that runs 19.9's controller. */
export interface ControllerProcessConfig extends StoreProcessConfig {
  readonly controller: ControllerConfig;
}

/** An IPC message that carries a message between that controller and `node`, in either direction. */
export interface ControllerEnvelope {
  readonly type: "relay";
  readonly node: NodeId;
  readonly message: ControllerMessage;
}

/** A message from a node to its chapter's extension of the console, which knows its other fields. */
export interface NodeReport {
  readonly type: string;
}

/** The phase after which gateways must hold the next commit, if any. `id` tells one aim from the next. */
export interface CommitHold {
  readonly id: number;
  readonly after: CommitPhase | undefined;
}

/** The first IPC message that a node process receives. */
export type NodeProcessConfig = ClusterNodeConfig | ControllerProcessConfig;

/**
 * A later IPC message to a node process: the faults on its outgoing links, a request to freeze until a byte arrives on
 * its standard input, a response from the SQL engine, or news, a query or an instruction from the console.
 */
export type SupervisorMessage =
  | { readonly linkFaults: { readonly [to: NodeId]: LinkFault } }
  | { readonly pause: true }
  | { readonly hold: CommitHold }
  | { readonly outages: GroupOutages; readonly ranges: DatabaseConfig["shards"] }
  | { readonly inspect: ShardQuery; readonly ledGroup: string | undefined; readonly queryId: number }
  | { readonly execute: ClientRequest; readonly queryId: number }
  | EngineReplyMessage
  | { readonly listLinks: true; readonly queryId: number }
  | { readonly instruction: object };

/** A node's resource usage since its process started. */
export interface NodeMetrics {
  readonly syncs: number;
  readonly messages: number;
  readonly cpuMs: number;
}

/** An IPC message from a node process to its supervisor. */
export type NodeProcessMessage =
  | { readonly type: "ready" }
  | EngineCallMessage
  | { readonly type: "status"; readonly status: NodeStatus }
  | { readonly type: "report"; readonly report: NodeReport }
  | { readonly type: "metrics"; readonly metrics: NodeMetrics }
  | { readonly type: "held"; readonly holdId: number; readonly progress: readonly CommitProgress[] }
  | {
      readonly type: "answer";
      readonly queryId: number;
      readonly answer: readonly KeyReport[] | ClientResponse | readonly NodeId[];
    }
  /** The process is about to exit. Only a crash can be the fault of the submission. */
  | { readonly type: "crashed" | "disk failed" | "disk full" | "port busy"; readonly reason: string }
  /** Carries one line of the submission's console output. */
  | { readonly type: "printed"; readonly line: string };
