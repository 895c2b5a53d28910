/*
 * A gateway with group commit. The first request after a start claims a new
 * incarnation number, which stays in memory until a timer writes and syncs it.
 * The requests that arrive meanwhile share that sync, and later ones go out at
 * once.
 */
import { app, type Context, type Json, type Node, type NodeId } from "#lib/sim";
import type {
  GatewayConfig,
  GatewayMessage,
  GetReply,
  Guarantee,
  PutReply,
  Read,
  Reply,
  VersionVector,
  Write,
  WriteId,
} from "#protocol/09-consistency-models";

type Timer = { readonly type: "Flush" } | { readonly type: "Retry" | "Deadline"; readonly opId: string };

type GatewayContext = Context<GatewayMessage, Timer>;

/** A session token: the writes that the session has made, and has read. */
type Session = {
  readonly writes: VersionVector;
  readonly reads: VersionVector;
};

/** A request that has had no Reply yet. */
interface Operation {
  readonly request: Read | Write;
  readonly session: Session;
  /** The position in `config.replicas` of the replica to ask next. */
  target: number;
}

const batchMs = 2;

/** The guarantees that make each kind of request wait for each set. */
const waitsFor = {
  Read: { writes: "read your writes", reads: "monotonic reads" },
  Write: { writes: "monotonic writes", reads: "writes follow reads" },
} as const satisfies Record<string, Record<keyof Session, Guarantee>>;

/** A web server that provides session guarantees over lagging replicas. */
export class Gateway implements Node<GatewayMessage, Timer> {
  readonly #config: GatewayConfig;
  readonly #operations = new Map<string, Operation>();
  /** This is 0 until the first request claims a number. */
  #incarnation = 0;
  #isDurable = false;
  #count = 0;

  constructor(config: GatewayConfig) {
    this.#config = config;
  }

  onMessage(ctx: GatewayContext, _from: NodeId, message: GatewayMessage): void {
    switch (message.type) {
      case "Read":
      case "Write":
        return this.#begin(ctx, message);
      case "GetReply":
      case "PutReply":
        return this.#onAnswer(ctx, message);
    }
  }

  onTimer(ctx: GatewayContext, timer: Timer): void {
    switch (timer.type) {
      case "Flush":
        return this.#flush(ctx);
      case "Retry":
        return this.#transmit(ctx, timer.opId);
      case "Deadline":
        return this.#giveUp(ctx, timer.opId);
    }
  }

  #begin(ctx: GatewayContext, request: Read | Write): void {
    if (this.#incarnation === 0) this.#claimIncarnation(ctx);
    const opId = `${ctx.self}.${this.#incarnation}.${++this.#count}`;
    const session = parseToken(request.token);
    const target = ctx.random.int(this.#config.replicas.length);
    this.#operations.set(opId, { request, session, target });
    ctx.setTimer({ type: "Deadline", opId }, this.#config.deadlineMs);
    // Until the incarnation is durable, the next one could use this ID too.
    if (this.#isDurable) this.#transmit(ctx, opId);
  }

  #claimIncarnation(ctx: GatewayContext): void {
    this.#incarnation = (ctx.disk.get<number>("incarnation") ?? 0) + 1;
    ctx.setTimer({ type: "Flush" }, batchMs);
  }

  /** Makes the incarnation durable, and sends the requests that waited. */
  #flush(ctx: GatewayContext): void {
    ctx.disk.set("incarnation", this.#incarnation);
    ctx.disk.sync();
    this.#isDurable = true;
    for (const opId of this.#operations.keys()) this.#transmit(ctx, opId);
  }

  /** A Get moves on to another replica each time, but a Put never does. */
  #transmit(ctx: GatewayContext, opId: string): void {
    const operation = this.#operations.get(opId);
    if (!operation) return;
    const { replicas, retryMs } = this.#config;
    const { request } = operation;
    const replica = replicas[operation.target]!;
    const common = { opId, key: request.key, deps: this.#depsOf(operation) };
    if (request.type === "Write") {
      ctx.send(replica, { type: "Put", ...common, value: request.value });
    } else {
      ctx.send(replica, { type: "Get", ...common });
      operation.target = (operation.target + 1) % replicas.length;
    }
    ctx.setTimer({ type: "Retry", opId }, retryMs);
  }

  #depsOf({ request, session }: Operation): VersionVector {
    let deps: VersionVector = {};
    for (const set of ["writes", "reads"] as const) {
      if (!this.#config.guarantees.includes(waitsFor[request.type][set])) continue;
      for (const [node, seq] of Object.entries(session[set])) deps = including(deps, { node, seq });
    }
    return deps;
  }

  #onAnswer(ctx: GatewayContext, answer: GetReply | PutReply): void {
    const operation = this.#operations.get(answer.opId);
    if (!operation) return;
    const { request, session } = operation;
    const isRead = answer.type === "GetReply";
    const set = isRead ? "reads" : "writes";
    this.#end(ctx, answer.opId, {
      type: "Reply",
      id: request.id,
      outcome: "ok",
      value: isRead ? answer.value : null,
      token: { ...session, [set]: including(session[set], answer.write) },
    });
  }

  #giveUp(ctx: GatewayContext, opId: string): void {
    const operation = this.#operations.get(opId);
    if (!operation) return;
    const { type, id, token } = operation.request;
    const outcome = type === "Read" ? "fail" : "unknown";
    this.#end(ctx, opId, { type: "Reply", id, outcome, value: null, token });
  }

  #end(ctx: GatewayContext, opId: string, reply: Reply): void {
    this.#operations.delete(opId);
    ctx.cancelTimer({ type: "Retry", opId });
    ctx.cancelTimer({ type: "Deadline", opId });
    ctx.send(app, reply);
  }
}

function parseToken(token: Json): Session {
  return token === null ? { writes: {}, reads: {} } : (token as Session);
}

/** Returns a vector that also covers `write`, if there is one. */
function including(vector: VersionVector, write: WriteId | null): VersionVector {
  if (!write || (vector[write.node] ?? 0) >= write.seq) return vector;
  return { ...vector, [write.node]: write.seq };
}
