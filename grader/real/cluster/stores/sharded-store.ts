import type { KvInput } from "#lib/check";
import { type AnyNode, app, type DiskImage, type NodeId } from "#lib/sim";
import type { Done, Exercise, Request, ShardId, shardOf, WrongShard } from "#protocol/05-partitioning";
import { type MachineContext, nodeOf, Part, type Program, type Standing } from "../composite-node.ts";
import type { Ask, Reply, Store, StorePlan } from "./store.ts";

const shards: readonly ShardId[] = ["s0", "s1", "s2", "s3"];

/** The servers of chapter 05. Each shard stays on one machine and has no copy. As in Redis Cluster, a client is sent to its key's machine. */
class ShardedStore implements Program {
  readonly parts: readonly Part[];
  readonly standing: Standing;
  readonly #server: Part;
  readonly #members: readonly NodeId[];
  readonly #shardOf: typeof shardOf;

  constructor({ works, self, members, electionMs }: StorePlan, image: DiskImage) {
    const work = works["05-partitioning"] as Exercise & { readonly shardOf: typeof shardOf };
    this.#members = members;
    this.#shardOf = work.shardOf;
    const here = shards.filter((shard) => this.#homeOf(shard) === self);
    const config = { mover: "mover", shards: here, rowsPerMessage: 10, retryMs: electionMs };
    this.#server = new Part(new work.Server(config) as AnyNode, {
      name: "server",
      self,
      peers: members,
      image,
      hear: (ctx, message, client) => ctx.send(app, replyFor(client, message as Done | WrongShard)),
    });
    this.parts = [this.#server];
    this.standing = {
      type: "Standing",
      text: `has ${here.join(", ") || "no shard"}`,
      rank: 0,
      isReady: true,
    };
  }

  ask(ctx: MachineContext, message: unknown): void {
    const { client, seq, input } = message as Ask & { readonly input: Exclude<KvInput, { type: "cas" }> };
    const { type: op, key } = input;
    const home = this.#homeOf(this.#shardOf(key));
    if (home !== ctx.self) return ctx.send(app, { type: "NotHere", client, leader: home } satisfies Reply);
    const value = input.type === "put" ? String(input.value) : null;
    const request: Request = { type: "Request", client, seq, op, key, value, version: 1 };
    this.#server.receive(ctx, client, request);
  }

  #homeOf(shard: ShardId): NodeId {
    return this.#members[Math.floor((shards.indexOf(shard) * this.#members.length) / shards.length)]!;
  }
}

function replyFor(client: string, said: Done | WrongShard): Reply {
  return said.type === "Done"
    ? { type: "Done", client, output: said.value }
    : { type: "NotHere", client, leader: null };
}

export const shardedStore: Store = {
  slug: "05-partitioning",
  speaks: "keys",
  nodeCount: shards.length,
  needs: { "05-partitioning": ["05.5"] },
  node: (plan) => nodeOf((_, imageOf) => new ShardedStore(plan, imageOf("server"))),
};
