/* What chapters 14 and 19 share to put a gateway behind the SQL front end and the console. */

import type { Json } from "#lib/sim";
import type { Execute, GatewayConfig } from "#protocol/14-distributed-sql";
import type { GroupPlacement } from "#protocol/19-your-database";
import type { NodeStatus } from "../composite-node.ts";
import { metadataGroup, shardRanges } from "../sql/key-layout.ts";
import type { SqlInput, SqlOutput, StoreNodeConfig, StoreRequest, StoreSuccess } from "./store.ts";

/** Returns the configuration of every gateway in a cluster. */
export function getGatewayConfig({ electionMs }: StoreNodeConfig): GatewayConfig {
  return { shards: shardRanges, oracle: metadataGroup, retryMs: electionMs / 2, lockTtlMs: 3 * electionMs };
}

/** Converts a client's request to the gateway's. */
export function toExecute({ client, seq, input }: StoreRequest): Execute {
  return { ...(input as SqlInput), type: "Execute", requestId: `${client}/${seq}` };
}

/** Addresses the gateway's reply to the client that its request ID names. */
export function toStoreResponse(reply: SqlOutput): StoreSuccess {
  const client = reply.requestId.slice(0, reply.requestId.lastIndexOf("/"));
  return { type: "Done", client, output: reply as unknown as Json };
}

/** Returns the status of a node that leads the groups in `terms`. */
export function describeLeaders(
  terms: NonNullable<NodeStatus["terms"]>,
  isReady: boolean,
  placement: GroupPlacement,
): NodeStatus {
  const led = Object.keys(terms);
  const text = led.length > 0 ? `leads ${led.join(", ")}` : isReady ? "serves" : "knows no leader";
  return { type: "NodeStatus", text, rank: led.length, isReady, terms, placement };
}
