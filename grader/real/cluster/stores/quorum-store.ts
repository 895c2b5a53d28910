import type { KvInput } from "#lib/check";
import { type AnyNode, app, type DiskImage } from "#lib/sim";
import type { Answer, Exercise, ReplicaConfig, Request } from "#protocol/04-quorum-store";
import { type MachineContext, nodeOf, Part, type Program, type Standing } from "../composite-node.ts";
import type { Ask, Reply, Store, StorePlan } from "./store.ts";

const retryMs = 200;

/** Every node has every key, and every node coordinates. So there is no leader, and each door serves every client. */
class QuorumStore implements Program {
  readonly parts: readonly Part[];
  readonly standing: Standing = { type: "Standing", text: "serves", rank: 0, isReady: true };
  readonly #replica: Part;
  /** The client of each open operation. */
  readonly #clients = new Map<number, string>();
  #count = 0;

  constructor({ works, self, members, has }: StorePlan, image: DiskImage) {
    const { Replica } = works["04-quorum-store"] as Exercise;
    const majority = Math.floor(members.length / 2) + 1;
    const config: ReplicaConfig = {
      replicas: members,
      w: majority,
      r: majority,
      retryMs,
      timeoutMs: 10 * retryMs,
      readRepair: has("04.3"),
      graceMs: null,
      spares: [],
      sloppy: false,
      handOffMs: retryMs,
      compareMs: has("04.6") ? 5_000 : null,
      writeBack: has("04.7"),
    };
    this.#replica = new Part(new Replica(config) as AnyNode, {
      name: "replica",
      self,
      peers: members,
      image,
      hear: (ctx, message) => this.#hear(ctx, message as Answer),
    });
    this.parts = [this.#replica];
  }

  ask(ctx: MachineContext, message: unknown): void {
    const { client, input } = message as Ask;
    const id = ++this.#count;
    this.#clients.set(id, client);
    this.#replica.receive(ctx, app, requestFor(id, input as KvInput));
  }

  #hear(ctx: MachineContext, { type, id, outcome, ...answer }: Answer): void {
    const client = this.#clients.get(id);
    if (client === undefined) return;
    this.#clients.delete(id);
    const output = type === "ReadReply" && "value" in answer ? answer.value : null;
    const reply: Reply = outcome === "ok" ? { type: "Done", client, output } : { type: "Unknown", client };
    ctx.send(app, reply);
  }
}

function requestFor(id: number, input: KvInput): Request {
  switch (input.type) {
    case "put":
      return { type: "Put", id, key: input.key, value: String(input.value) };
    case "delete":
      return { type: "Delete", id, key: input.key };
    default:
      return { type: "Get", id, key: input.key };
  }
}

export const quorumStore: Store = {
  slug: "04-quorum-store",
  speaks: "keys",
  needs: { "04-quorum-store": ["04.1", "04.2", "04.4"] },
  node: (plan) => nodeOf((_, imageOf) => new QuorumStore(plan, imageOf("replica"))),
};
