/*
 * Requests to the stores, each of which takes effect once. An ID includes the
 * boot count, which is written under group commit, so a request made just after
 * a start waits for that sync.
 */
import type { Context, NodeId } from "#lib/sim";
import type { GatewayMessage, Reply, Row, RpcRequest } from "#protocol/18-from-one-node-to-many";
import type { GroupCommit } from "./group-commit.ts";

/** Each pending request has a timer, named by the request's ID. */
export type GatewayContext = Context<GatewayMessage, string>;

/** A request that has no ID yet. */
type RequestBody = RpcRequest extends infer Each
  ? Each extends RpcRequest
    ? Omit<Each, "id">
    : never
  : never;

/** Receives the rows in a store's reply. */
export type Callback = (ctx: GatewayContext, rows: readonly Row[]) => void;

interface PendingCall {
  readonly store: NodeId;
  readonly request: RpcRequest;
  readonly callback: Callback;
}

/** Sends requests to the stores, retransmits them, and matches replies. */
export class RpcClient {
  readonly #retryMs: number;
  readonly #commit: GroupCommit;
  readonly #pending = new Map<string, PendingCall>();
  #bootCount = 0;
  #count = 0;

  constructor(retryMs: number, commit: GroupCommit) {
    this.#retryMs = retryMs;
    this.#commit = commit;
  }

  /** Prepares to issue IDs. Call it at every start. */
  start(ctx: GatewayContext): void {
    // Stores remember IDs from before our crash, and would discard a new Write
    // that reused one.
    this.#bootCount = (ctx.disk.get<number>("bootCount") ?? 0) + 1;
    this.#commit.write(ctx, "bootCount", this.#bootCount);
  }

  /** Sends a request until the store replies, then runs `callback` once. */
  call(ctx: GatewayContext, store: NodeId, request: RequestBody, callback: Callback): void {
    const id = `${ctx.self}/${this.#bootCount}/${++this.#count}`;
    this.#pending.set(id, { store, request: { ...request, id }, callback });
    // Until the boot count is durable, the next start could issue this ID too.
    this.#commit.whenDurable(ctx, "bootCount", (ctx) => this.transmit(ctx, id));
  }

  /** Sends a pending request, and schedules its retransmission. */
  transmit(ctx: GatewayContext, id: string): void {
    const pending = this.#pending.get(id);
    if (!pending) return;
    ctx.send(pending.store, pending.request);
    ctx.setTimer(id, this.#retryMs);
  }

  /** Completes the request that a reply belongs to, if it is still pending. */
  onReply(ctx: GatewayContext, { id, rows }: Reply): void {
    const pending = this.#pending.get(id);
    if (!pending) return;
    this.#pending.delete(id);
    ctx.cancelTimer(id);
    pending.callback(ctx, rows);
  }
}
