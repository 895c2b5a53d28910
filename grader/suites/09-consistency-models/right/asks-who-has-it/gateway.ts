import { app, type Context, type Json, type Node, type NodeId } from "#lib/sim";
import type {
  Answer,
  GatewayConfig,
  GatewayMessage,
  Guarantee,
  Read,
  Write,
} from "#protocol/09-consistency-models";

/** `leftMs`: how long this request may still take. */
interface Timer {
  readonly op: string;
  readonly leftMs: number;
}

type Ctx = Context<GatewayMessage, Timer>;

/** A row for each replica: how many of its writes the session has written, and how many it has read. */
type Rows = readonly (readonly [replica: NodeId, wrote: number, read: number])[];

/** How many numbers a gateway reserves on its disk at once. */
const blockSize = 50;

/**
 * Another design: a request goes to the replica that took most of the writes that the request waits for, so that it seldom waits. If
 * this replica is silent, all replicas are asked for a Read. The disk is written once in 50 requests.
 */
export class Gateway implements Node<GatewayMessage, Timer> {
  readonly #config: GatewayConfig;
  readonly #open = new Map<string, { readonly request: Read | Write; readonly to: NodeId }>();
  #next = 0;
  #reserved = 0;

  constructor(config: GatewayConfig) {
    this.#config = config;
  }

  onStart(ctx: Ctx): void {
    this.#next = this.#reserved = ctx.disk.get<number>("reserved") ?? 0;
  }

  onMessage(ctx: Ctx, _from: NodeId, message: GatewayMessage): void {
    if (message.type === "Read" || message.type === "Write") {
      const op = JSON.stringify([this.#number(ctx), ctx.self]);
      this.#open.set(op, { request: message, to: this.#best(ctx, message) });
      this.#ask(ctx, op, [this.#open.get(op)!.to], this.#config.deadlineMs);
    } else if (message.type === "Found" || message.type === "Stored") {
      const request = this.#open.get(message.op)?.request;
      if (!request) return;
      const value = message.type === "Found" ? message.value : null;
      const { node = "", count = 0 } = message.write ?? {};
      const rows = new Map(rowsOf(request).map((row) => [row[0], row]));
      const [, wrote, read] = rows.get(node) ?? [node, 0, 0];
      if (message.type === "Stored") rows.set(node, [node, Math.max(wrote, count), read]);
      else if (message.write) rows.set(node, [node, wrote, Math.max(read, count)]);
      this.#answer(ctx, message.op, "ok", value, [...rows.values()]);
    }
  }

  onTimer(ctx: Ctx, { op, leftMs }: Timer): void {
    const open = this.#open.get(op);
    if (!open) return;
    const { request, to } = open;
    if (leftMs > 0) return this.#ask(ctx, op, request.type === "Read" ? this.#config.replicas : [to], leftMs);
    this.#answer(ctx, op, request.type === "Read" ? "fail" : "info", null, request.token);
  }

  #number(ctx: Ctx): number {
    if (this.#next === this.#reserved) {
      this.#reserved += blockSize;
      ctx.disk.set("reserved", this.#reserved);
      ctx.disk.sync();
    }
    return this.#next++;
  }

  #ask(ctx: Ctx, op: string, replicas: readonly NodeId[], leftMs: number): void {
    const { request } = this.#open.get(op)!;
    const after = Object.fromEntries(this.#awaited(request));
    for (const to of replicas) {
      if (request.type === "Read") ctx.send(to, { type: "Get", op, key: request.key, after });
      else ctx.send(to, { type: "Put", op, key: request.key, value: request.value, after });
    }
    const waitMs = Math.min(this.#config.retryMs, leftMs);
    ctx.setTimer({ op, leftMs: leftMs - waitMs }, waitMs);
  }

  #awaited(request: Read | Write): (readonly [NodeId, number])[] {
    const has = (guarantee: Guarantee) => this.#config.guarantees.includes(guarantee);
    const isRead = request.type === "Read";
    const forWrote = has(isRead ? "read your writes" : "monotonic writes");
    const forRead = has(isRead ? "monotonic reads" : "writes follow reads");
    return rowsOf(request)
      .map(([node, wrote, read]) => [node, Math.max(forWrote ? wrote : 0, forRead ? read : 0)] as const)
      .filter(([, count]) => count > 0);
  }

  #best(ctx: Ctx, request: Read | Write): NodeId {
    const awaited = this.#awaited(request).sort(([, a], [, b]) => b - a);
    return awaited[0]?.[0] ?? ctx.random.pick(this.#config.replicas);
  }

  #answer(ctx: Ctx, op: string, outcome: Answer["outcome"], value: Json, token: Json): void {
    const { id } = this.#open.get(op)!.request;
    this.#open.delete(op);
    ctx.send(app, { type: "Answer", id, outcome, value, token });
  }
}

function rowsOf({ token }: Read | Write): Rows {
  return (token ?? []) as unknown as Rows;
}
