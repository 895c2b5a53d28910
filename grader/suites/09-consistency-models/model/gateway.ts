import type { DeclaredAnomaly } from "#engine/course/rules.ts";
import {
  assertEqual,
  assertThat,
  type Choices,
  drawJson,
  drawKeys,
  drawNodeIds,
  fail,
  ModelBase,
  maxBatchMs,
  type NodeDriver,
  type NodeModel,
} from "#engine/testkit/index.ts";
import { app, canonical, type Json, type NodeId } from "#lib/sim";
import { formatValue } from "#lib/trace";
import type {
  Exercise,
  GatewayConfig,
  GatewayMessage,
  Get,
  Put,
  Read,
  Reply,
  Write,
  WriteId,
} from "#protocol/09-consistency-models";
import { assertDeps, type Session } from "../directed/sessions.ts";
import { anomalies } from "../rules.ts";
import { guarantees } from "../scenarios/users.ts";
import { includes } from "./posts.ts";

interface PendingRequest {
  readonly request: Write | Read;
  readonly session: Session;
  readonly startMs: number;
  readonly incarnation: number;
  /** The replica and opId of the first Put. */
  firstPut?: string;
  sendCount: number;
  /** What the replicas answer, once one of them has been asked. */
  result?: { readonly write: WriteId | null; readonly value: Json };
  isAnswered: boolean;
}

/** The contract of a gateway that serves several sessions at once. */
export class GatewayModel extends ModelBase<Exercise, GatewayMessage> implements NodeModel<GatewayMessage> {
  readonly self = "g1";
  readonly peers;
  readonly timeScaleMs;
  readonly events;
  readonly faultWeights;
  readonly replyTypes = ["GetReply", "PutReply"];
  readonly #config: GatewayConfig;
  readonly #keys: readonly string[];
  readonly #sessions: readonly Session[];
  readonly #pending = new Set<PendingRequest>();
  /** The requests whose Reply may have overtaken a Get or Put that is still waiting in a batch. */
  #ended: { readonly open: PendingRequest; readonly atMs: number }[] = [];
  readonly #byOpId = new Map<string, PendingRequest>();
  readonly #lastSeqs = new Map<NodeId, number>();
  /** The writes that replicas have named so far. */
  readonly #writes: { readonly write: WriteId; readonly key: string }[] = [];
  #lastId = 0;

  constructor(work: Exercise, random: Choices, node: NodeDriver<GatewayMessage>, hasCrashes: boolean) {
    super(work, random, node);
    this.peers = drawNodeIds(random, random.pick([3, 1, 2, 5]));
    const retryMs = random.pick([100, 30]);
    const enabled = guarantees.filter(() => !random.chance(0.4));
    this.#config = {
      replicas: this.peers,
      guarantees: enabled,
      retryMs,
      deadlineMs: random.size(25, 700) * (retryMs / 10),
    };
    this.timeScaleMs = retryMs;
    this.#keys = drawKeys(random, 3, { allowUnusual: true });
    this.#sessions = random.list(1, 4, () => ({ token: null, steps: [] }));
    this.events = {
      request: {
        weight: 1,
        isEnabled: () => this.#pending.size < this.#sessions.length,
        run: () => this.#request(),
      },
    };
    this.faultWeights = { outage: 5, deliver: 250, ...(hasCrashes ? {} : { crash: 0, crashInHandler: 0 }) };
  }

  createNode() {
    return new this.work.Gateway(this.#config);
  }

  #request(): void {
    const random = this.random;
    const session = random.pick(
      this.#sessions.filter((idle) => ![...this.#pending].some((open) => open.session === idle)),
    );
    const fields = { id: ++this.#lastId, key: random.pick(this.#keys), token: session.token };
    const request: Read | Write = random.chance(0.5)
      ? { type: "Write", ...fields, value: drawJson(random) }
      : { type: "Read", ...fields };
    // A Get or Put doesn't name its request, so those in flight must differ in their contents.
    if (this.#findPending(request)) return;
    const { nowMs: startMs, incarnation } = this.node;
    const open = { request, session, startMs, incarnation, sendCount: 0, isAnswered: false };
    this.#pending.add(open);
    this.#expectTransmission(open, 0);
    const { deadlineMs } = this.#config;
    this.#expect(
      open,
      deadlineMs,
      () => false,
      anomalies.missedDeadline,
      `Expected a Reply at its deadline, ${deadlineMs} ms later, got none`,
    );
    this.node.deliver(app, request);
  }

  #findPending(message: Read | Write | Get | Put): PendingRequest | undefined {
    return [...this.#pending].find(({ request }) => summarize(request) === summarize(message));
  }

  #expect(
    open: PendingRequest,
    ms: number,
    isMet: () => boolean,
    anomaly: DeclaredAnomaly,
    text: string,
  ): void {
    this.node[anomaly === anomalies.missingRetry ? "expectAtPace" : "expectWithin"](
      ms,
      () => !this.#pending.has(open) || isMet(),
      anomaly.of(open.request.key),
      () => `g1 received ${describe(open)} at ${open.startMs} ms. ${text}`,
    );
  }

  #expectTransmission(open: PendingRequest, ms: number): void {
    const count = open.sendCount;
    const text =
      count === 0
        ? "Expected a request to a replica, got none"
        : `No replica responded. Expected a retransmission every ${this.#config.retryMs} ms, got none for ${ms} ms`;
    this.#expect(
      open,
      ms,
      () => open.sendCount > count || open.isAnswered,
      count === 0 ? anomalies.stalledRequest : anomalies.missingRetry,
      text,
    );
  }

  onSend(to: NodeId, message: GatewayMessage): void {
    this.#ended = this.#ended.filter(({ atMs }) => this.node.nowMs <= atMs + maxBatchMs);
    this.#checkSend(to, message);
    if (!this.node.mayBeHoldingMessages) this.#ended = [];
  }

  #checkSend(to: NodeId, message: GatewayMessage): void {
    if (message.type === "Reply") return this.#onReply(message);
    assertThat(
      message.type === "Get" || message.type === "Put",
      anomalies.unexpectedMessage.of("g1"),
      `g1 sent ${message.type}. Expected only Get, Put and Reply`,
    );
    const open = this.#identify(message);
    const isPending = open !== undefined && this.#pending.has(open);
    const isOvertaken = this.#ended.some((ended) => summarize(ended.open.request) === summarize(message));
    if (!isPending && !isOvertaken && this.node.gradesMinorRules)
      fail(
        anomalies.needlessRequest.of(message.key),
        `g1 sent a ${message.type} of ${formatValue(message.key)}, which matches no request in flight. ` +
          "Expected nothing to be sent after a request's Reply",
      );
    if (!open) return;
    this.#byOpId.set(message.opId, open);
    if (message.type === "Put") {
      const target = `Put ${message.opId} to ${to}`;
      open.firstPut ??= target;
      assertThat(
        target === open.firstPut,
        anomalies.duplicateWrite.of(message.key),
        `for a single Write, g1 sent ${open.firstPut} and ${target}, and both could be applied. ` +
          "Expected the same replica and opId every time",
      );
    }
    if (!isPending) return;
    assertDeps(this.#config.guarantees, open.session, message, this.node.gradesMinorRules);
    open.sendCount++;
    this.#expectTransmission(open, 2 * this.#config.retryMs);
  }

  /** Returns the request that a message serves, which may have ended. A Get that serves none is harmless. */
  #identify(message: Get | Put): PendingRequest | undefined {
    const { opId, key } = message;
    const open = this.#findPending(message);
    const owner = this.#byOpId.get(opId);
    const isRetry =
      owner?.incarnation === this.node.incarnation && summarize(owner.request) === summarize(message);
    const hasJustEnded = this.#ended.some((ended) => ended.open === owner);
    if (isRetry && (owner === open || hasJustEnded || open?.sendCount !== 0)) return owner;
    if (owner && open)
      fail(
        anomalies.reusedOpId.of(opId),
        `${formatValue(opId)} identifies both ${describe(owner)} and ${describe(open)}. A replica or a late reply would confuse the two`,
      );
    if (open || message.type === "Get") return open;
    const ended = [...this.#byOpId.values()].findLast(
      ({ request }) => summarize(request) === summarize(message),
    );
    return (
      ended ??
      fail(
        anomalies.wrongValue.of(key),
        `g1 sent a Put of ${formatValue(key)} = ${formatValue(message.value)}, which no user wrote`,
      )
    );
  }

  onPeerReceive(replica: NodeId, message: GatewayMessage): void {
    const { type, opId } = message as Get | Put;
    const open = this.#byOpId.get(opId);
    if (!open) return;
    if (type === "Put") {
      if (!open.result) {
        const write = this.#createWrite(replica);
        this.#writes.push({ write, key: open.request.key });
        open.result = { write, value: null };
      }
      this.node.enqueue(replica, { type: "PutReply", opId, write: open.result.write! });
      return;
    }
    open.result ??= this.#drawRead(message as Get);
    this.node.enqueue(replica, { type: "GetReply", opId, ...open.result });
  }

  /** Draws what a key holds, which may be older than the writes that the session has seen under other keys. */
  #drawRead({ key, deps }: Get): { write: WriteId | null; value: Json } {
    const random = this.random;
    const mustExist = this.#writes.some((each) => each.key === key && includes(deps ?? {}, each.write));
    if (!mustExist && random.chance(0.15)) return { write: null, value: null };
    const newest = this.#createWrite(random.pick(this.peers));
    const seq = random.between(1, newest.seq);
    const isRuledOut = this.#writes.some(
      (each) =>
        each.write.node === newest.node &&
        (each.key === key ? each.write.seq >= seq : each.write.seq === seq),
    );
    const write = isRuledOut ? newest : { ...newest, seq };
    this.#writes.push({ write, key });
    return { write, value: drawJson(random) };
  }

  /** Returns a replica's next write ID. Other sessions write too, so the numbers have gaps. */
  #createWrite(node: NodeId): WriteId {
    const seq = (this.#lastSeqs.get(node) ?? 0) + this.random.between(1, 6);
    this.#lastSeqs.set(node, seq);
    return { node, seq };
  }

  onDeliver(from: NodeId, message: GatewayMessage): void {
    const open = "opId" in message ? this.#byOpId.get(message.opId) : undefined;
    if (!open) return;
    open.isAnswered = true;
    this.#expect(
      open,
      0,
      () => false,
      anomalies.stalledRequest,
      `${from} has responded. Expected a Reply, got none`,
    );
  }

  #onReply({ id, outcome, value, token }: Reply): void {
    const open = [...this.#pending].find(({ request }) => request.id === id);
    assertThat(
      open !== undefined,
      anomalies.strayReply.of("g1"),
      `g1 sent a Reply for request ${id}, which isn't in flight. Expected exactly one per request`,
    );
    this.#pending.delete(open);
    this.#ended.push({ open, atMs: this.node.nowMs });
    const { request, session, result } = open;
    session.token = token;
    if (outcome === "ok") {
      assertThat(
        open.isAnswered && result !== undefined,
        anomalies.falseSuccess.of(request.key),
        `g1 replied "ok" to ${describe(open)}, which no replica has answered`,
      );
      if (request.type === "Read" || this.node.gradesMinorRules)
        assertEqual(
          value,
          result.value,
          (request.type === "Read" ? anomalies.wrongValue : anomalies.unusualReply).of(request.key),
          `a replica has answered ${describe(open)}. The value in g1's Reply`,
        );
      if (result.write)
        session.steps.push({ action: request.type === "Read" ? "read" : "wrote", write: result.write });
      return;
    }
    if (outcome === "fail" && open.firstPut)
      fail(
        anomalies.falseFailure.of(request.key),
        `g1 had sent ${open.firstPut} for ${describe(open)}, which a replica may apply. Expected the outcome "unknown", got "fail"`,
      );
    const ageMs = this.node.nowMs - open.startMs;
    const { deadlineMs } = this.#config;
    assertThat(
      ageMs >= deadlineMs,
      anomalies.prematureTimeout.of(request.key),
      `g1 ended ${describe(open)} with "${outcome}" after ${ageMs} ms. Expected it to keep trying for ${deadlineMs} ms`,
    );
    if (!this.node.gradesMinorRules) return;
    assertEqual(
      [outcome, value],
      [request.type === "Read" ? "fail" : "unknown", null],
      anomalies.unusualReply.of(request.key),
      `the deadline of ${describe(open)} passed. The outcome and value of its Reply`,
    );
  }

  onCrash(): void {
    this.#pending.clear();
    this.#ended = [];
  }

  finish(): void {
    if (this.random.chance(0.5)) this.node.runOutage(this.#config.deadlineMs + 2 * this.#config.retryMs);
    else this.node.runHealthy(3 * this.#config.retryMs);
  }
}

function describe({ request }: PendingRequest): string {
  return `request ${request.id} (a ${request.type} of ${formatValue(request.key)})`;
}

/** Returns the part of a request that its Get or Put repeats. */
function summarize(request: Read | Write | Get | Put): string {
  return canonical("value" in request ? [request.key, request.value] : [request.key]);
}
