import { type KvInput, kv } from "#lib/check";
import { app, type DiskImage, type Json } from "#lib/sim";
import type { Request as RaftRequest, Report } from "#protocol/12-raft";
import {
  type CompositeContext,
  type CompositeProgram,
  createCompositeNode,
  type NodeStatus,
} from "../composite-node.ts";
import { ReplicatedLog, raftParts } from "./raft-log.ts";
import type { StoreConfig, StoreDefinition, StoreReply, StoreRequest } from "./store.ts";

/** An entry of the log: what a client wants, and which life of which node has proposed it. */
interface Command {
  readonly proposer: string;
  readonly client: string;
  readonly input: KvInput;
}

/** After so many entries, a server gives Raft its state, and Raft forgets them. */
const snapshotInterval = 10_000;

/** Values by keys. Every request is an entry of the log, reads too, so all of them have one order. */
class RaftProgram implements CompositeProgram {
  readonly components: readonly ReplicatedLog[];
  readonly #log: ReplicatedLog;
  readonly #incarnation: string;
  readonly #canCompact: boolean;
  #values = new Map<string, Json>();
  /** The clients that wait for an entry that this node has proposed. */
  readonly #waiting = new Set<string>();

  constructor(config: StoreConfig, ctx: CompositeContext, image: DiskImage) {
    const { members, isImplemented } = config;
    this.#incarnation = `${ctx.self}/${ctx.random.int(2 ** 31)}`;
    this.#canCompact = isImplemented("12.4");
    const onReport = (logCtx: CompositeContext, report: Report) => this.#onReport(logCtx, report);
    this.#log = new ReplicatedLog({ name: "log", config, members, image, onReport });
    this.components = [this.#log];
  }

  get status(): NodeStatus {
    return this.#log.status;
  }

  onRequest(ctx: CompositeContext, message: unknown): void {
    const { client, input } = message as StoreRequest;
    this.#waiting.add(client);
    this.#sendToLog(ctx, {
      type: "Propose",
      command: { proposer: this.#incarnation, client, input } as unknown as Json,
    });
  }

  #sendToLog(ctx: CompositeContext, request: RaftRequest): void {
    this.#log.receive(ctx, app, request);
  }

  #onReport(ctx: CompositeContext, report: Report): void {
    switch (report.type) {
      case "Refused": {
        if (report.request.type !== "Propose") return;
        const { client } = report.request.command as unknown as Command;
        const leader = this.#log.isLeader ? null : this.#log.leader;
        return this.#reply(ctx, { type: "Redirect", client, leader });
      }
      case "Restore":
        this.#values = new Map(report.data as [string, Json][]);
        return;
      case "Apply":
        return this.#apply(ctx, report.index, report.command as unknown as Command);
    }
  }

  #apply(ctx: CompositeContext, index: number, { proposer, client, input }: Command): void {
    const { state, output = null } = kv.step(this.#values.get(input.key) ?? null, input);
    if (state === null) this.#values.delete(input.key);
    else this.#values.set(input.key, state);
    if (proposer === this.#incarnation) this.#reply(ctx, { type: "Done", client, output });
    if (this.#canCompact && index % snapshotInterval === 0) {
      this.#sendToLog(ctx, { type: "Compact", lastIncludedIndex: index, data: [...this.#values] });
    }
  }

  #reply(ctx: CompositeContext, reply: StoreReply): void {
    if (this.#waiting.delete(reply.client)) ctx.send(app, reply);
  }
}

export const raftStore: StoreDefinition = {
  slug: "12-raft",
  language: "keys",
  requires: { "12-raft": raftParts },
  createNode: (config) =>
    createCompositeNode((ctx, getImage) => new RaftProgram(config, ctx, getImage("log"))),
};
