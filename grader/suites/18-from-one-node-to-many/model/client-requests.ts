import { AssertionFailure, fail, maxBatchMs, type NodeDriver } from "#engine/testkit/index.ts";
import { formatValue } from "#lib/trace";
import type { Done, GatewayMessage, Get, Put, Row, Write } from "#protocol/18-from-one-node-to-many";
import { anomalies } from "../rules.ts";
import type { GatewayMode } from "../scenarios/operator.ts";
import { describeCall, type StoreCall, type StoreCalls, type StoreName } from "./store-calls.ts";

/** A Get or Put that has had no Done. */
export interface OpenRequest {
  readonly message: Get | Put;
  readonly arrivedMs: number;
  /** The index of the first store call that was made after the request arrived. */
  readonly firstCall: number;
  /** The phases and stages whose rules the request may follow. Around a change of step, there are several. */
  modes: GatewayMode[];
  /** Whether the request had certainly started when a later step arrived, which must then wait for it. */
  mustDrain: boolean;
  /** Whether the gateway has crashed since. It may then forget the request, or finish it. */
  isLost: boolean;
  write?: StoreCall;
  /** The last step that arrived while the request was open, and the earlier mode in which the request may have started. */
  overlap?: { readonly step: number; readonly mode: GatewayMode };
  /** Set if a SetPhaseOk may have overtaken its Done in a batch. It has the values that were justified at that moment. */
  heldDone?: { readonly values: readonly (string | null)[]; readonly untilMs: number };
}

const readsOldStore = (mode: GatewayMode) => mode === "old" || mode === "dualWrite";
const writesOldStore = (mode: GatewayMode) => mode !== "freeze" && mode !== "newOnly";
const mayRead = ({ modes }: OpenRequest, store: StoreName) =>
  modes.some((mode) => readsOldStore(mode) === (store === "old"));
const quote = (text: unknown) => JSON.stringify(text) ?? "undefined";

export function describeRequest({ message, modes }: OpenRequest): string {
  const value = message.type === "Put" ? ` = ${quote(message.value)}` : "";
  return `a ${message.type} of ${quote(message.key)}${value} in ${modes.join(" or ")}`;
}

/** The rules for Gets and Puts: which store calls each may make, and which replies justify its Done. */
export class ClientRequests {
  readonly open: OpenRequest[] = [];
  /** The open Gets of each key. A gateway that stops retransmitting has thousands, and each is looked up after every event. */
  readonly #gets = new Map<string | undefined, OpenRequest[]>();
  readonly #node: NodeDriver<GatewayMessage>;
  readonly #calls: StoreCalls;

  constructor(node: NodeDriver<GatewayMessage>, calls: StoreCalls) {
    this.#node = node;
    this.#calls = calls;
  }

  add(message: Get | Put, modes: GatewayMode[]): OpenRequest {
    const arrivedMs = this.#node.nowMs;
    const firstCall = this.#calls.all.length;
    const request = { message, arrivedMs, firstCall, modes, mustDrain: false, isLost: false };
    this.open.push(request);
    if (message.type === "Get") this.#gets.getOrInsert(message.key, []).push(request);
    return request;
  }

  /** The model never has two identical Puts open, so a Write belongs to at most one. */
  findPut({ key, value }: Pick<Write, "key" | "value">): OpenRequest | undefined {
    return this.open.find(
      ({ message }) => message.type === "Put" && message.key === key && message.value === value,
    );
  }

  listGets(key: string | undefined): readonly OpenRequest[] {
    return this.#gets.get(key) ?? [];
  }

  /** Requires a request to finish or to make its next store call, unless it may wait. */
  expectProgress(request: OpenRequest, mayWait: (request: OpenRequest) => boolean): void {
    if (request.isLost) return;
    this.#node.expectWithin(
      maxBatchMs,
      () => this.#calls.hasPending(request.message.key) || !this.open.includes(request) || mayWait(request),
      anomalies.stalledRequest.of(request.message.key),
      () =>
        `g1 received ${describeRequest(request)}, and isn't waiting for any reply about that key. ` +
        "Expected a request to a store or a Done, got neither",
    );
  }

  /** Returns whether some Get may be served by this Read. */
  needsRead({ key, store }: StoreCall): boolean {
    return this.listGets(key).some((get) => mayRead(get, store));
  }

  /** Checks a retransmission too, since the gateway may have acknowledged a freeze in the meantime. */
  checkWrite(call: StoreCall): void {
    const put = this.findPut(call.request as Write);
    if (call.sendCount > 1 && (put?.write !== call || this.#mayBeDone(put))) return;
    if (!put)
      fail(
        anomalies.duplicateWrite.of(call.key, call.request.id),
        `g1 sent ${describeCall(call)} with a new ID, but no such Put is in flight`,
      );
    if (put.write && put.write !== call)
      fail(
        anomalies.duplicateWrite.of(call.key, put.write.request.id, call.request.id),
        `for ${describeRequest(put)}, g1 sent Writes with the IDs ${quote(put.write.request.id)} ` +
          `and ${quote(call.request.id)}, and a store would apply both. Expected one ID`,
      );
    put.write = call;
    if (call.store === "old" ? put.modes.some(writesOldStore) : put.modes.includes("newOnly")) return;
    const stage = put.modes.includes("newOnly") ? "a Write to the new store" : "it to wait";
    fail(
      anomalies.twoSources.of(call.key),
      `for ${describeRequest(put)}, g1 sent a Write to the ${call.store} store. Expected ` +
        `${put.modes.some(writesOldStore) ? "a Write to the old store" : stage}${this.#explainWrongMode()}`,
    );
  }

  /** After a crash, the likeliest reason for following the wrong rules is a step that wasn't durable. */
  #explainWrongMode(): string {
    return this.#node.incarnation > 1 ? ". g1 has restarted, so check what it restores" : "";
  }

  onDone({ seq, value }: Done): void {
    const request = this.open.find(({ message }) => message.seq === seq);
    if (!request)
      fail(
        anomalies.duplicateResponse.of(seq),
        `g1 sent Done for request ${formatValue(seq)}, which isn't in flight. Expected at most one Done per request`,
      );
    const isHeld =
      this.#mayBeDone(request) &&
      (request.message.type === "Put" || request.heldDone?.values.includes(value));
    if (!isHeld) this.#checkFreshDone(request, value);
    this.open.splice(this.open.indexOf(request), 1);
    const { key } = request.message;
    this.#gets.set(
      key,
      this.listGets(key).filter((get) => get !== request),
    );
  }

  /** Runs at a SetPhaseOk. Returns whether the request may have finished by now, with its Done still waiting in a batch. */
  allowHeldDone(request: OpenRequest): boolean {
    if (this.#mayBeDone(request)) return true;
    if (request.isLost || !this.#node.mayBeHoldingMessages) return false;
    const calls = this.#calls.all.slice(request.firstCall).filter(({ key }) => key === request.message.key);
    const seen = new Set(calls.flatMap(({ replies }) => replies.map(([row]) => row?.value ?? null)));
    const values = [...seen].filter((value) => this.#isDoneAllowed(request, value));
    if (values.length > 0) request.heldDone = { values, untilMs: this.#node.nowMs + maxBatchMs };
    return values.length > 0;
  }

  #mayBeDone({ heldDone, isLost }: OpenRequest): boolean {
    return heldDone !== undefined && !isLost && this.#node.nowMs <= heldDone.untilMs;
  }

  #checkFreshDone(request: OpenRequest, value: string | null): void {
    const { overlap } = request;
    if (
      overlap &&
      !this.#isDoneAllowed(request, value) &&
      this.#isDoneAllowed({ ...request, modes: [overlap.mode] }, value)
    )
      fail(
        anomalies.notDrained
          .citing({ type: "SetPhaseOk", step: overlap.step, mark: "too early" })
          .of(request.message.key),
        `g1 acknowledged step ${overlap.step} (${request.modes.join()}) while a request was in flight, ` +
          `and then finished it as ${describeRequest({ ...request, modes: [overlap.mode] })}. ` +
          "Expected SetPhaseOk to wait for every request that follows the earlier rules",
      );
    this.#checkDone(request, value);
  }

  #isDoneAllowed(request: OpenRequest, value: string | null): boolean {
    try {
      this.#checkDone(request, value);
      return true;
    } catch (error) {
      if (error instanceof AssertionFailure) return false;
      throw error;
    }
  }

  #checkDone(request: OpenRequest, value: string | null): void {
    if (request.message.type === "Get") this.#checkGetDone(request, value);
    else this.#checkPutDone(request);
  }

  #checkPutDone(put: OpenRequest): void {
    const row = put.write?.replies[0]?.[0];
    if (!row)
      fail(
        anomalies.earlyAcknowledgment.of(put.message.key),
        `g1 sent Done for ${describeRequest(put)} before a store had replied to its Write`,
      );
    if (!put.modes.includes("old")) this.#checkReplicated(put, row);
  }

  /** A Get may use any Read that was sent after it arrived, or a newer row that the new store has shown since. */
  #checkGetDone(get: OpenRequest, value: string | null): void {
    const calls = this.#calls.all.slice(get.firstCall).filter(({ key }) => key === get.message.key);
    const listRows = (isWanted: (call: StoreCall) => boolean) =>
      calls.filter(isWanted).flatMap(({ replies }) => replies.map(([row]) => row));
    const read = listRows(({ request, store }) => request.type === "Read" && mayRead(get, store));
    if (read.length === 0 && listRows(({ request }) => request.type === "Read").length > 0)
      fail(
        anomalies.wrongStore.of(get.message.key),
        `g1 answered ${describeRequest(get)} after a reply from only the ${mayRead(get, "old") ? "new" : "old"} store. ` +
          `Expected it to read the other one${this.#explainWrongMode()}`,
      );
    if (read.length === 0)
      fail(
        anomalies.possiblyStaleRead.of(get.message.key),
        `g1 answered ${describeRequest(get)} with ${quote(value)}. ` +
          "Expected it to wait for the reply to a Read that it sent to that phase's store after the Get arrived",
      );
    const minVersion = Math.min(...read.map((row) => row?.version ?? 0));
    const newer = listRows(({ request }) => request.type !== "Read").filter(
      (row) => row !== undefined && row.version > minVersion,
    );
    const matches = [...read, ...newer].filter((row) => (row?.value ?? null) === value);
    if (matches.length === 0)
      fail(
        anomalies.wrongResult.of(get.message.key),
        `for ${describeRequest(get)}: expected ${quote(read[0]?.value ?? null)}, which the store returned, got ${quote(value)}`,
      );
    if (get.modes.includes("old") || matches.some((row) => !row || this.#calls.isReplicated(row))) return;
    this.#checkReplicated(get, matches[0] as Row);
  }

  #checkReplicated(request: OpenRequest, row: Row): void {
    if (this.#calls.isReplicated(row)) return;
    fail(
      anomalies.unreplicatedRow.of(row.key),
      `g1 sent Done for ${describeRequest(request)} when, for all it knew, the new store still lacked ${formatValue(row)}. ` +
        `A gateway in phase new could still return an older value${this.#explainWrongMode()}`,
    );
  }
}
