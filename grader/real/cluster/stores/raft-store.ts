import { type KvInput, kv } from "#lib/check";
import { app, type DiskImage, type Json } from "#lib/sim";
import type { Request as RaftRequest, Report } from "#protocol/12-raft";
import { type MachineContext, nodeOf, type Program, type Standing } from "../composite-node.ts";
import { Log, raftParts } from "./raft-log.ts";
import type { Ask, Reply, Store, StorePlan } from "./store.ts";

/** An entry of the log: what a client wants, and which life of which node has proposed it. */
interface Command {
  readonly by: string;
  readonly client: string;
  readonly input: KvInput;
}

/** After so many entries, a server gives Raft its state, and Raft forgets them. */
const entriesToCompact = 10_000;

/** Values by keys. Every request is an entry of the log, reads too, so all of them have one order. */
class RaftStore implements Program {
  readonly parts: readonly Log[];
  readonly #log: Log;
  readonly #life: string;
  readonly #canCompact: boolean;
  #values = new Map<string, Json>();
  /** The clients that wait for an entry that this node has proposed. */
  readonly #waiting = new Set<string>();

  constructor(plan: StorePlan, ctx: MachineContext, image: DiskImage) {
    const { members, has } = plan;
    this.#life = `${ctx.self}/${ctx.random.int(2 ** 31)}`;
    this.#canCompact = has("12.4");
    const hear = (now: MachineContext, report: Report) => this.#hear(now, report);
    this.#log = new Log({ name: "log", plan, members, image, hear });
    this.parts = [this.#log];
  }

  get standing(): Standing {
    return this.#log.standing;
  }

  ask(ctx: MachineContext, message: unknown): void {
    const { client, input } = message as Ask;
    this.#waiting.add(client);
    this.#tell(ctx, { type: "Propose", command: { by: this.#life, client, input } as unknown as Json });
  }

  #tell(ctx: MachineContext, request: RaftRequest): void {
    this.#log.receive(ctx, app, request);
  }

  #hear(ctx: MachineContext, report: Report): void {
    switch (report.type) {
      case "Refused": {
        if (report.request.type !== "Propose") return;
        const { client } = report.request.command as unknown as Command;
        const leader = this.#log.leads ? null : this.#log.leader;
        return this.#reply(ctx, { type: "NotHere", client, leader });
      }
      case "Restore":
        this.#values = new Map(report.data as [string, Json][]);
        return;
      case "Apply":
        return this.#apply(ctx, report.index, report.command as unknown as Command);
    }
  }

  #apply(ctx: MachineContext, index: number, { by, client, input }: Command): void {
    const { state, output = null } = kv.step(this.#values.get(input.key) ?? null, input);
    if (state === null) this.#values.delete(input.key);
    else this.#values.set(input.key, state);
    if (by === this.#life) this.#reply(ctx, { type: "Done", client, output });
    if (this.#canCompact && index % entriesToCompact === 0) {
      this.#tell(ctx, { type: "Compact", lastIncludedIndex: index, data: [...this.#values] });
    }
  }

  #reply(ctx: MachineContext, reply: Reply): void {
    if (this.#waiting.delete(reply.client)) ctx.send(app, reply);
  }
}

export const raftStore: Store = {
  slug: "12-raft",
  speaks: "keys",
  needs: { "12-raft": raftParts },
  node: (plan) => nodeOf((ctx, imageOf) => new RaftStore(plan, ctx, imageOf("log"))),
};
