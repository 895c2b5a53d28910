import type { KvInput } from "#lib/check";
import type { LogMessage } from "#lib/log";
import { type AnyNode, app, type DiskImage, type Json } from "#lib/sim";
import type { Report } from "#protocol/12-raft";
import type { Entry, Exercise, NotLeader, Operation, Reply as ServerReply } from "#protocol/13-replicated-kv";
import {
  type CompositeContext,
  type CompositeProgram,
  createCompositeNode,
  NodeComponent,
  type NodeStatus,
} from "../composite-node.ts";
import { ReplicatedLog, raftParts } from "./raft-log.ts";
import type { StoreConfig, StoreDefinition, StoreReply, StoreRequest } from "./store.ts";

/** After so many entries, the server saves its state, and the log forgets them. */
const snapshotInterval = 10_000;

/** The server of chapter 13, and its log. */
class SessionProgram implements CompositeProgram {
  readonly components: readonly NodeComponent[];
  readonly #log: ReplicatedLog;
  readonly #server: NodeComponent;
  readonly #canSave: boolean;
  /** The latest term that the server has been told of. */
  #term = 0;

  constructor(config: StoreConfig, getImage: (part: string) => DiskImage) {
    const { modules, self, members, isImplemented } = config;
    const { Server } = modules["13-replicated-kv"] as Exercise;
    this.#canSave = isImplemented("12.4");
    const onReport = (ctx: CompositeContext, report: Report) => this.#onReport(ctx, report);
    this.#log = new ReplicatedLog({ name: "log", config, members, image: getImage("log"), onReport });
    this.#server = new NodeComponent(new Server({ reads: "log", driftPerMille: 0 }) as AnyNode, {
      name: "server",
      self,
      peers: [],
      image: getImage("server"),
      onOutput: (ctx, message, to) => {
        if (to === app) this.#toLog(ctx, message as LogMessage<Entry>);
        else forwardReply(ctx, to, message as ServerReply | NotLeader);
      },
    });
    // The server comes first, because the log tells it things from the start.
    this.components = [this.#server, this.#log];
  }

  get status(): NodeStatus {
    return this.#log.status;
  }

  onRequest(ctx: CompositeContext, message: unknown): void {
    const { client, seq, input } = message as StoreRequest;
    const { type: op, ...rest } = input as KvInput;
    this.#notifyLeaderChange(ctx);
    this.#server.receive(ctx, client, {
      type: "Request",
      client,
      seq,
      operation: { op, ...rest } as Operation,
    });
  }

  /** Raft tells only the leader who leads, and the server must know. */
  #notifyLeaderChange(ctx: CompositeContext): void {
    const { leader, term } = this.#log;
    if (leader === null || term <= this.#term) return;
    this.#term = term;
    this.#toServer(ctx, { type: "Leads", term, leader });
  }

  #toServer(ctx: CompositeContext, message: LogMessage<Entry>): void {
    this.#server.receive(ctx, app, message);
  }

  #toLog(ctx: CompositeContext, message: LogMessage<Entry>): void {
    if (message.type === "Propose") {
      this.#log.receive(ctx, app, { type: "Propose", command: message.entry as unknown as Json });
    }
    if (message.type === "Saved") {
      this.#log.receive(ctx, app, { type: "Compact", lastIncludedIndex: message.index, data: message.state });
    }
  }

  #onReport(ctx: CompositeContext, report: Report): void {
    this.#notifyLeaderChange(ctx);
    switch (report.type) {
      case "Apply":
        this.#toServer(ctx, {
          type: "Apply",
          index: report.index,
          entry: report.command as unknown as Entry,
        });
        if (this.#canSave && report.index % snapshotInterval === 0) this.#toServer(ctx, { type: "Save" });
        return;
      case "Restore":
        return this.#toServer(ctx, { type: "Restore", index: report.lastIncludedIndex, state: report.data });
      case "Refused": {
        if (report.request.type !== "Propose") return;
        return this.#toServer(ctx, { type: "Refused", entry: report.request.command as unknown as Entry });
      }
    }
  }
}

function forwardReply(ctx: CompositeContext, client: string, message: ServerReply | NotLeader): void {
  const { type } = message;
  const storeReply: StoreReply | undefined =
    type === "Reply"
      ? { type: "Done", client, output: message.result }
      : type === "NotLeader"
        ? { type: "Redirect", client, leader: message.leader }
        : undefined;
  if (storeReply) ctx.send(app, storeReply);
}

export const sessionStore: StoreDefinition = {
  slug: "13-replicated-kv",
  language: "keys",
  requires: { "12-raft": raftParts, "13-replicated-kv": ["13.1", "13.2", "13.3"] },
  createNode: (config) => createCompositeNode((_, getImage) => new SessionProgram(config, getImage)),
};
