import type { KvInput } from "#lib/check";
import { type AnyNode, app, type DiskImage, type NodeId } from "#lib/sim";
import type { Done, Exercise, Get, Put, Question } from "#protocol/18-from-one-node-to-many";
import {
  type CompositeContext,
  type CompositeProgram,
  createCompositeNode,
  NodeComponent,
  type NodeStatus,
} from "../composite-node.ts";
import type { OperatorInstruction } from "../operator.ts";
import { type ReplicatedLog, raftParts } from "./raft-log.ts";
import { ShardReplica, sendToReplicas } from "./shard-replica.ts";
import type { StoreConfig, StoreDefinition, StoreReply, StoreRequest } from "./store.ts";
import { VersionedRowStore } from "./versioned-row-store.ts";

const seqsPerIncarnation = 1e9;

/** The first machine is the old store. Each of the others has a copy of the new store, and a gateway. */
export function placeStore(store: "old" | "new", members: readonly NodeId[]): readonly NodeId[] {
  return store === "old" ? members.slice(0, 1) : members.slice(1);
}

function createReplica(
  name: "old" | "new",
  config: StoreConfig,
  ctx: CompositeContext,
  image: DiskImage,
): ReplicatedLog {
  const rows = new VersionedRowStore();
  const members = placeStore(name, config.members);
  return new ShardReplica(ctx, { name, config, members, image }, (request: Question) => rows.handle(request));
}

/** It has no gateway, so that it can be switched off when the move is over. */
class OldStoreProgram implements CompositeProgram {
  readonly components: readonly [ReplicatedLog];
  readonly #gateways: readonly NodeId[];

  constructor(config: StoreConfig, ctx: CompositeContext, getImage: (part: string) => DiskImage) {
    this.components = [createReplica("old", config, ctx, getImage("old"))];
    this.#gateways = placeStore("new", config.members);
  }

  get status(): NodeStatus {
    return { type: "NodeStatus", text: "is the old store", rank: 0, isReady: this.components[0].isLeader };
  }

  onRequest(ctx: CompositeContext, message: unknown): void {
    const { client } = message as StoreRequest;
    ctx.send(app, { type: "Redirect", client, leader: ctx.random.pick(this.#gateways) } satisfies StoreReply);
  }
}

/** A gateway of chapter 18, and a copy of the new store. The machine's application speaks for the clients and for the operator. */
class GatewayProgram implements CompositeProgram {
  readonly components: readonly NodeComponent[];
  readonly #replica: ReplicatedLog;
  readonly #gateway: NodeComponent;
  /** The client of each open request. */
  readonly #clients = new Map<number, string>();
  #seq: number;

  constructor(config: StoreConfig, ctx: CompositeContext, getImage: (part: string) => DiskImage) {
    const { modules, self, members, electionMs } = config;
    const { Gateway } = modules["18-from-one-node-to-many"] as Exercise;
    const gatewayConfig = { old: "old", new: "new", operator: "operator", retryMs: electionMs / 2 };
    this.#replica = createReplica("new", config, ctx, getImage("new"));
    this.#gateway = new NodeComponent(new Gateway(gatewayConfig) as AnyNode, {
      name: "gateway",
      self,
      peers: [self],
      image: getImage("gateway"),
      onOutput: (gatewayCtx, message, to) => {
        if (to === "old" || to === "new") sendToReplicas(gatewayCtx, to, placeStore(to, members), message);
        else if (to === gatewayConfig.operator) gatewayCtx.send(app, message);
        else this.#reply(gatewayCtx, message as Done);
      },
    });
    this.components = [this.#replica, this.#gateway];
    // The chapter promises a gateway that no number comes twice, not even after a crash.
    this.#seq = ctx.disk.get<number>("unused") ?? 0;
    ctx.disk.set("unused", this.#seq + seqsPerIncarnation);
    ctx.disk.sync();
  }

  get status(): NodeStatus {
    return this.#replica.status;
  }

  onRequest(ctx: CompositeContext, message: unknown): void {
    const request = message as StoreRequest | OperatorInstruction;
    if (request.type !== "StoreRequest") return this.#gateway.receive(ctx, "operator", request);
    this.#clients.set(++this.#seq, request.client);
    this.#gateway.receive(ctx, app, toRequest(this.#seq, request.input as KvInput));
  }

  #reply(ctx: CompositeContext, { seq, value }: Done): void {
    const client = this.#clients.get(seq);
    this.#clients.delete(seq);
    if (client !== undefined) ctx.send(app, { type: "Done", client, output: value } satisfies StoreReply);
  }
}

function toRequest(seq: number, input: KvInput): Get | Put {
  if (input.type === "get") return { type: "Get", seq, key: input.key };
  return { type: "Put", seq, key: input.key, value: input.type === "put" ? String(input.value) : null };
}

export const migrationStore: StoreDefinition = {
  slug: "18-from-one-node-to-many",
  language: "keys",
  nodeCount: 4,
  requires: { "18-from-one-node-to-many": ["18.3", "18.4", "18.5"], "12-raft": raftParts },
  createNode(config) {
    const ProgramClass = placeStore("old", config.members).includes(config.self)
      ? OldStoreProgram
      : GatewayProgram;
    return createCompositeNode((ctx, getImage) => new ProgramClass(config, ctx, getImage));
  },
};
