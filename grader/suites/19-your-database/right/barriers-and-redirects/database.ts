import { Component, type ComponentTimeout, type HostContext } from "#lib/component";
import { app, type Node, type NodeId } from "#lib/sim";
import type { GatewayMessage } from "#protocol/14-distributed-sql";
import type { DatabaseConfig, DatabaseRequest, GroupId } from "#protocol/19-your-database";
import { Gateway } from "#work/14-distributed-sql";
import type { GroupTimer, Job, PeerMessage } from "./messages.ts";
import { Replica } from "./replica.ts";
import { Router } from "./router.ts";
import { type Outcome, Transactions } from "./transactions.ts";

export class Database implements Node<unknown, unknown> {
  /** Without a lease, every read and timestamp waits for a barrier. */
  protected readonly leaseMs: number = 0;
  readonly #config: DatabaseConfig;
  readonly #groups = new Map<GroupId, { readonly replica: Replica; readonly router: Router }>();
  readonly #gateway: Component<GatewayMessage>;
  readonly #transactions: Transactions;

  constructor(config: DatabaseConfig) {
    this.#config = config;
    this.#gateway = new Component<GatewayMessage>("gateway", createGateway(config), (ctx, to, message) => {
      if (to === app) this.#transactions.onOutcome(ctx, message as Outcome);
      else this.#route(ctx, to, { caller: "gateway", operation: message as Job["operation"] });
    });
    this.#transactions = new Transactions(this.#gateway);
  }

  onStart(ctx: HostContext): void {
    for (const group of Object.keys(this.#config.groups)) {
      const replica = new Replica(this.#config, group, ctx.self, this.leaseMs);
      this.#groups.set(group, { replica, router: new Router(this.#config, group) });
      replica.raft.start(ctx);
    }
    this.#transactions.start(ctx);
    this.#gateway.start(ctx);
  }

  onMessage(ctx: HostContext, from: NodeId, message: unknown): void {
    if (from === app) this.#onClientRequest(ctx, message as DatabaseRequest);
    else this.#onPeerMessage(ctx, from, message as PeerMessage);
  }

  onTimer(ctx: HostContext, value: unknown): void {
    const timer = value as ComponentTimeout | GroupTimer;
    if (timer.type === "ComponentTimeout")
      return (this.#groups.get(timer.component)?.replica.raft ?? this.#gateway).fireTimer(ctx, timer);
    const { replica, router } = this.#groups.get(timer.group)!;
    if (timer.type === "Flush") router.flush(ctx);
    else if (timer.type === "Probe") router.probe(ctx);
    else replica.leader?.propose(ctx);
  }

  #onClientRequest(ctx: HostContext, request: DatabaseRequest): void {
    switch (request.type) {
      case "Call": {
        const [, group] = this.#config.shards.findLast(([first]) => first <= request.command.key)!;
        return this.#route(ctx, group, {
          caller: "app",
          operation: request.command,
          callId: request.requestId,
        });
      }
      case "GetTimestamp":
        return this.#route(ctx, this.#config.oracle, { caller: "app", operation: request });
      case "MoveReplica":
        return this.#route(ctx, request.group, { caller: "app", operation: request });
      case "Execute":
        return this.#gateway.receive(ctx, app, request);
      case "Transact":
        return this.#transactions.onTransact(ctx, request);
    }
  }

  #route(ctx: HostContext, group: GroupId, job: Omit<Job, "origin">): void {
    this.#groups.get(group)!.router.send(ctx, { ...job, origin: ctx.self });
  }

  #onPeerMessage(ctx: HostContext, from: NodeId, message: PeerMessage): void {
    const { replica, router } = this.#groups.get(message.group)!;
    switch (message.type) {
      case "Raft":
        return replica.onRpc(ctx, from, message.rpc);
      case "Jobs":
        return replica.leader ? replica.leader.onJobs(ctx, message.jobs) : replica.redirect(ctx, from);
      case "Probe":
        return replica.redirect(ctx, from);
      case "Redirect":
        return router.onRedirect(ctx, message.hint);
      case "Answers":
        router.endSearch(ctx);
        for (const { caller, result } of message.answers) {
          if (caller === "app") ctx.send(app, result);
          else this.#gateway.receive(ctx, message.group, result as GatewayMessage);
        }
    }
  }
}

/** A gateway may time locks with `ctx.now`, which jumps in this chapter, so give it the monotonic clock. */
function createGateway(config: DatabaseConfig): Node<GatewayMessage, unknown> {
  const gateway: Node<GatewayMessage, unknown> = new Gateway(config);
  return {
    onStart: (ctx) => gateway.onStart?.({ ...ctx, now: ctx.monotonicNow }),
    onMessage: (ctx, from, message) => gateway.onMessage({ ...ctx, now: ctx.monotonicNow }, from, message),
    onTimer: (ctx, timer) => gateway.onTimer?.({ ...ctx, now: ctx.monotonicNow }, timer),
  };
}
