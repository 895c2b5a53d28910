import type { KvInput } from "#lib/check";
import { type AnyNode, app, type DiskImage, type NodeId } from "#lib/sim";
import type { Done, Exercise, Get, Put, Question } from "#protocol/18-from-one-node-to-many";
import { type MachineContext, nodeOf, Part, type Program, type Standing } from "../composite-node.ts";
import type { Instruction } from "../operator.ts";
import { type Log, raftParts } from "./raft-log.ts";
import { Rows } from "./rows.ts";
import { askCopies, ShardReplica } from "./shard-replica.ts";
import type { Ask, Reply, Store, StorePlan } from "./store.ts";

const requestsInLife = 1e9;

/** The first machine is the old store. Each of the others has a copy of the new store, and a gateway. */
export function homesOf(store: "old" | "new", members: readonly NodeId[]): readonly NodeId[] {
  return store === "old" ? members.slice(0, 1) : members.slice(1);
}

function copyOf(name: "old" | "new", plan: StorePlan, ctx: MachineContext, image: DiskImage): Log {
  const rows = new Rows();
  const members = homesOf(name, plan.members);
  return new ShardReplica(ctx, { name, plan, members, image }, (question: Question) => rows.answer(question));
}

/** It has no gateway, so that it can be switched off when the move is over. */
class OldMachine implements Program {
  readonly parts: readonly [Log];
  readonly #gateways: readonly NodeId[];

  constructor(plan: StorePlan, ctx: MachineContext, imageOf: (part: string) => DiskImage) {
    this.parts = [copyOf("old", plan, ctx, imageOf("old"))];
    this.#gateways = homesOf("new", plan.members);
  }

  get standing(): Standing {
    return { type: "Standing", text: "is the old store", rank: 0, isReady: this.parts[0].leads };
  }

  ask(ctx: MachineContext, message: unknown): void {
    const { client } = message as Ask;
    ctx.send(app, { type: "NotHere", client, leader: ctx.random.pick(this.#gateways) } satisfies Reply);
  }
}

/** A gateway of chapter 18, and a copy of the new store. The machine's application speaks for the clients and for the operator. */
class NewMachine implements Program {
  readonly parts: readonly Part[];
  readonly #copy: Log;
  readonly #gateway: Part;
  /** The client of each open request. */
  readonly #clients = new Map<number, string>();
  #seq: number;

  constructor(plan: StorePlan, ctx: MachineContext, imageOf: (part: string) => DiskImage) {
    const { works, self, members, electionMs } = plan;
    const { Gateway } = works["18-from-one-node-to-many"] as Exercise;
    const config = { old: "old", new: "new", operator: "operator", retryMs: electionMs / 2 };
    this.#copy = copyOf("new", plan, ctx, imageOf("new"));
    this.#gateway = new Part(new Gateway(config) as AnyNode, {
      name: "gateway",
      self,
      peers: [self],
      image: imageOf("gateway"),
      hear: (now, message, to) => {
        if (to === "old" || to === "new") askCopies(now, to, homesOf(to, members), message);
        else if (to === config.operator) now.send(app, message);
        else this.#answer(now, message as Done);
      },
    });
    this.parts = [this.#copy, this.#gateway];
    // The chapter promises a gateway that no number comes twice, not even after a crash.
    this.#seq = ctx.disk.get<number>("unused") ?? 0;
    ctx.disk.set("unused", this.#seq + requestsInLife);
    ctx.disk.sync();
  }

  get standing(): Standing {
    return this.#copy.standing;
  }

  ask(ctx: MachineContext, message: unknown): void {
    const asked = message as Ask | Instruction;
    if (asked.type !== "Ask") return this.#gateway.receive(ctx, "operator", asked);
    this.#clients.set(++this.#seq, asked.client);
    this.#gateway.receive(ctx, app, requestFor(this.#seq, asked.input as KvInput));
  }

  #answer(ctx: MachineContext, { seq, value }: Done): void {
    const client = this.#clients.get(seq);
    this.#clients.delete(seq);
    if (client !== undefined) ctx.send(app, { type: "Done", client, output: value } satisfies Reply);
  }
}

function requestFor(seq: number, input: KvInput): Get | Put {
  if (input.type === "get") return { type: "Get", seq, key: input.key };
  return { type: "Put", seq, key: input.key, value: input.type === "put" ? String(input.value) : null };
}

export const move: Store = {
  slug: "18-from-one-node-to-many",
  speaks: "keys",
  nodeCount: 4,
  needs: { "18-from-one-node-to-many": ["18.3", "18.4", "18.5"], "12-raft": raftParts },
  node(plan) {
    const Machine = homesOf("old", plan.members).includes(plan.self) ? OldMachine : NewMachine;
    return nodeOf((ctx, imageOf) => new Machine(plan, ctx, imageOf));
  },
};
