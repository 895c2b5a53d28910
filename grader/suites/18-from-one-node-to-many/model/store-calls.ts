import { fail, maxBatchMs, type NodeDriver } from "#engine/testkit/index.ts";
import { canonical } from "#lib/sim";
import { formatMessage } from "#lib/trace";
import type { GatewayMessage, Reply, Row, RpcRequest } from "#protocol/18-from-one-node-to-many";
import { anomalies } from "../rules.ts";

export type StoreName = "old" | "new";

/** A request that the gateway has sent to a store, with all of its retransmissions. */
export interface StoreCall {
  readonly store: StoreName;
  readonly request: RpcRequest;
  /** The key that the request is about. A Scan has none. */
  readonly key: string | undefined;
  /** The number of calls that were made before this one. */
  readonly index: number;
  /** The rows in each reply that has reached the gateway. The store executes a duplicate Read again. */
  readonly replies: (readonly Row[])[];
  /** The last incarnation that sent the request, and when that incarnation got its first reply. */
  incarnation: number;
  repliedMs: number | undefined;
  sendCount: number;
  /** Whether the gateway has sent the same request under a new ID, which is harmless except for a Write. */
  isReplaced?: boolean;
}

export function describeCall({ store, request }: Pick<StoreCall, "store" | "request">): string {
  const { id: _, ...body } = request;
  return `${formatMessage(body)} to the ${store} store`;
}

/** The rules for request IDs and retransmissions, and a record of what the stores have told the gateway. */
export class StoreCalls {
  readonly all: StoreCall[] = [];
  /** The calls that the current incarnation is waiting for. */
  readonly pending = new Set<StoreCall>();
  readonly #byId = new Map<string, StoreCall>();
  /** The highest version of each key that a reply from the new store has shown. */
  readonly #newVersions = new Map<string, number>();
  readonly #node: NodeDriver<GatewayMessage>;
  readonly #retryMs: number;
  readonly #isNeeded: (call: StoreCall) => boolean;

  /** @param isNeeded Returns false for a call that the gateway may abandon. */
  constructor(node: NodeDriver<GatewayMessage>, retryMs: number, isNeeded: (call: StoreCall) => boolean) {
    this.#node = node;
    this.#retryMs = retryMs;
    this.#isNeeded = isNeeded;
  }

  find(id: string): StoreCall | undefined {
    return this.#byId.get(id);
  }

  /** Returns whether the new store has told the gateway that it has this row, or a newer one. */
  isReplicated({ key, version }: Row): boolean {
    return (this.#newVersions.get(key) ?? 0) >= version;
  }

  hasPending(key: string): boolean {
    for (const call of this.pending) if (call.key === key) return true;
    return false;
  }

  onSend(store: StoreName, request: RpcRequest): StoreCall {
    const { incarnation, nowMs } = this.#node;
    const call = this.#byId.get(request.id) ?? this.#addCall(store, request);
    if (call.store !== store || !isSameRequest(call.request, request))
      fail(
        anomalies.idCollision.of(request.id),
        `g1 used the ID ${JSON.stringify(request.id)} for ${describeCall(call)}, ` +
          `and${call.incarnation < incarnation ? ", after a crash," : ""} again for ` +
          `${describeCall({ store, request })}. Expected a new ID for each request`,
      );
    if (call.incarnation < incarnation) {
      call.incarnation = incarnation;
      call.repliedMs = undefined;
    }
    call.sendCount++;
    if (call.repliedMs === undefined) {
      this.pending.add(call);
      this.#expectRetransmission(call);
    } else if (this.#node.gradesMinorRules && nowMs > call.repliedMs + 2 * maxBatchMs) {
      fail(
        anomalies.needlessRetransmission.of(request.id),
        `g1 sent ${describeCall(call)} with the ID ${JSON.stringify(request.id)}, although ` +
          `that ID had got a reply ${nowMs - call.repliedMs} ms earlier. Expected no more retransmissions`,
      );
    }
    return call;
  }

  #addCall(store: StoreName, request: RpcRequest): StoreCall {
    if (typeof request.id !== "string" || (request.type === "PutIfNewer" && !request.row))
      fail(
        anomalies.malformedMessage.of("g1"),
        `g1 sent the ${store} store a malformed request: ${formatMessage(request)}`,
      );
    const call: StoreCall = {
      store,
      request,
      key:
        request.type === "Scan" ? undefined : request.type === "PutIfNewer" ? request.row.key : request.key,
      index: this.all.length,
      replies: [],
      incarnation: this.#node.incarnation,
      repliedMs: undefined,
      sendCount: 0,
    };
    for (const other of this.#node.gradesMinorRules || request.type === "Write" ? [] : this.pending)
      other.isReplaced ||=
        other.key === call.key &&
        other.store === store &&
        isSameRequest({ ...other.request, id: request.id }, request);
    this.all.push(call);
    this.#byId.set(request.id, call);
    return call;
  }

  /** Allows two intervals, which a design with one periodic timer may need. */
  #expectRetransmission(call: StoreCall): void {
    const { sendCount } = call;
    const maxMs = 2 * this.#retryMs;
    this.#node.expectAtPace(
      maxMs,
      () =>
        call.sendCount > sendCount ||
        call.repliedMs !== undefined ||
        call.isReplaced ||
        !this.#isNeeded(call),
      anomalies.noRetransmission.of(call.request.id),
      () =>
        `g1 sent ${describeCall(call)} ${sendCount === 1 ? "once" : `${sendCount} times`}, ` +
        `and got no reply. Expected it to resend the request every ${this.#retryMs} ms, ` +
        `whatever its clock and its other requests do, but it didn't for ${maxMs} ms`,
    );
  }

  /** Returns the call that a reply completes, or undefined if the reply is a duplicate or comes from before a crash. */
  onReply({ id, rows }: Reply): StoreCall | undefined {
    const call = this.#byId.get(id) as StoreCall;
    call.replies.push(rows);
    for (const row of call.store === "new" ? rows : [])
      if (!this.isReplicated(row)) this.#newVersions.set(row.key, row.version);
    if (!this.pending.delete(call)) return undefined;
    call.repliedMs = this.#node.nowMs;
    return call;
  }
}

/** Compares the JSON text first, because that is much faster and almost always enough. */
function isSameRequest(a: RpcRequest, b: RpcRequest): boolean {
  return a === b || JSON.stringify(a) === JSON.stringify(b) || canonical(a) === canonical(b);
}
