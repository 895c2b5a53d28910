import type { KvInput } from "#lib/check";
import type { LogMessage } from "#lib/log";
import { type AnyNode, app, type DiskImage, type Json } from "#lib/sim";
import type { Report } from "#protocol/12-raft";
import type { Entry, Exercise, NotLeader, Operation, Reply as ServerReply } from "#protocol/13-replicated-kv";
import { type MachineContext, nodeOf, Part, type Program, type Standing } from "../composite-node.ts";
import { Log, raftParts } from "./raft-log.ts";
import type { Ask, Reply, Store, StorePlan } from "./store.ts";

/** After so many entries, the server saves its state, and the log forgets them. */
const entriesToSave = 10_000;

/** The server of chapter 13, and its log. */
class SessionStore implements Program {
  readonly parts: readonly Part[];
  readonly #log: Log;
  readonly #server: Part;
  readonly #canSave: boolean;
  /** The latest term that the server has been told of. */
  #term = 0;

  constructor(plan: StorePlan, imageOf: (part: string) => DiskImage) {
    const { works, self, members, has } = plan;
    const { Server } = works["13-replicated-kv"] as Exercise;
    this.#canSave = has("12.4");
    const hear = (ctx: MachineContext, report: Report) => this.#hearLog(ctx, report);
    this.#log = new Log({ name: "log", plan, members, image: imageOf("log"), hear });
    this.#server = new Part(new Server({ reads: "log", driftPerMille: 0 }) as AnyNode, {
      name: "server",
      self,
      peers: [],
      image: imageOf("server"),
      hear: (ctx, message, to) => {
        if (to === app) this.#toLog(ctx, message as LogMessage<Entry>);
        else reply(ctx, to, message as ServerReply | NotLeader);
      },
    });
    // The server comes first, because the log tells it things from the start.
    this.parts = [this.#server, this.#log];
  }

  get standing(): Standing {
    return this.#log.standing;
  }

  ask(ctx: MachineContext, message: unknown): void {
    const { client, seq, input } = message as Ask;
    const { type: op, ...rest } = input as KvInput;
    this.#tellOfLeader(ctx);
    this.#server.receive(ctx, client, {
      type: "Request",
      client,
      seq,
      operation: { op, ...rest } as Operation,
    });
  }

  /** Raft tells only the leader who leads, and the server must know. */
  #tellOfLeader(ctx: MachineContext): void {
    const { leader, term } = this.#log;
    if (leader === null || term <= this.#term) return;
    this.#term = term;
    this.#toServer(ctx, { type: "Leads", term, leader });
  }

  #toServer(ctx: MachineContext, message: LogMessage<Entry>): void {
    this.#server.receive(ctx, app, message);
  }

  #toLog(ctx: MachineContext, message: LogMessage<Entry>): void {
    if (message.type === "Propose") {
      this.#log.receive(ctx, app, { type: "Propose", command: message.entry as unknown as Json });
    }
    if (message.type === "Saved") {
      this.#log.receive(ctx, app, { type: "Compact", lastIncludedIndex: message.index, data: message.state });
    }
  }

  #hearLog(ctx: MachineContext, report: Report): void {
    this.#tellOfLeader(ctx);
    switch (report.type) {
      case "Apply":
        this.#toServer(ctx, {
          type: "Apply",
          index: report.index,
          entry: report.command as unknown as Entry,
        });
        if (this.#canSave && report.index % entriesToSave === 0) this.#toServer(ctx, { type: "Save" });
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

function reply(ctx: MachineContext, client: string, message: ServerReply | NotLeader): void {
  const { type } = message;
  const told: Reply | undefined =
    type === "Reply"
      ? { type: "Done", client, output: message.result }
      : type === "NotLeader"
        ? { type: "NotHere", client, leader: message.leader }
        : undefined;
  if (told) ctx.send(app, told);
}

export const sessionStore: Store = {
  slug: "13-replicated-kv",
  speaks: "keys",
  needs: { "12-raft": raftParts, "13-replicated-kv": ["13.1", "13.2", "13.3"] },
  node: (plan) => nodeOf((_, imageOf) => new SessionStore(plan, imageOf)),
};
