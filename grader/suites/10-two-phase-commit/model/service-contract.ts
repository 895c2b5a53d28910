import type { DeclaredAnomaly } from "#engine/course/rules.ts";
import { assertThat, fail, maxBatchMs, type NodeDriver } from "#engine/testkit/index.ts";
import { app, canonical, type NodeId } from "#lib/sim";
import { formatComparison, formatMessage, formatValue } from "#lib/trace";
import type { Balance, SagaEvent, SagaResult, ServiceMessage } from "#protocol/10-two-phase-commit";
import { anomalies } from "../rules.ts";
import { type BalanceRead, describeInput, type ServiceInput } from "./service-history.ts";

/** Both directions between the service and one peer. */
export class PeerLink {
  /** The peer's events, in order. */
  readonly inputs: ServiceInput[] = [];
  readonly delivered = new Set<number>();
  /** The number of the peer's events that have been delivered without a gap. */
  deliveredCount = 0;
  /** The highest `seq` that the service has acknowledged. */
  appliedCount = 0;
  /** The `seq` of every `EventAck` that the service has sent. */
  readonly acks: number[] = [];
  /** The cause of each of the service's events, by `seq`. */
  readonly published = new Map<number, ServiceInput>();
  /** The highest acknowledgment that the service has ever received. */
  ackedCount = 0;
  /** The time at which this incarnation learned that each event was acknowledged, by `seq` − 1. */
  ackedAtMs: number[] = [];
  /** Changes whenever the relay sends its oldest event, or learns something that changes which one that is. */
  relayVersion = 0;
}

/**
 * The rules for a service's messages. An input may take effect at any time from its delivery until a message reveals
 * it, so the rules that depend on the order of transactions are checked afterward, by `checkAccount`.
 */
export class ServiceContract {
  readonly inputs: ServiceInput[] = [];
  readonly reads: BalanceRead[] = [];
  readonly links = new Map<NodeId, PeerLink>();
  readonly #bySaga = new Map<string, ServiceInput[]>();
  readonly #resultCounts = new Map<string, number>();
  readonly #self: NodeId;
  readonly #retryMs: number;
  readonly #node: NodeDriver<ServiceMessage>;
  #openReads: BalanceRead[] = [];
  #tick = 0;
  /** The number of inputs that have become possible. */
  #openedCount = 0;

  constructor(self: NodeId, peers: readonly NodeId[], retryMs: number, node: NodeDriver<ServiceMessage>) {
    this.#self = self;
    this.#retryMs = retryMs;
    this.#node = node;
    for (const peer of peers) this.links.set(peer, new PeerLink());
  }

  getLink(peer: NodeId): PeerLink {
    return this.links.get(peer) as PeerLink;
  }

  /** Returns the service's inputs for a saga: the `execute`, and then the `compensate` or `complete` if there is one. */
  listInputs(sagaId: string): readonly ServiceInput[] {
    return this.#bySaga.get(sagaId) ?? [];
  }

  add(input: ServiceInput): void {
    this.inputs.push(input);
    this.#bySaga.set(input.sagaId, [...this.listInputs(input.sagaId), input]);
    this.links.get(input.sender)?.inputs.push(input);
  }

  onStart(): void {
    this.#openReads = [];
    for (const [peer, link] of this.links) {
      link.ackedAtMs = [];
      this.#expectRelay(peer, link);
    }
  }

  onDeliver(from: NodeId, message: ServiceMessage): void {
    if (message.type === "StartSaga") this.#onStartSaga(message.sagaId);
    else if (message.type === "SagaEvent") this.#onEvent(from, message.seq);
    else if (message.type === "EventAck") {
      const link = this.getLink(from);
      if (message.seq <= link.ackedAtMs.length) return;
      while (link.ackedAtMs.length < message.seq) link.ackedAtMs.push(this.#node.nowMs);
      link.ackedCount = Math.max(link.ackedCount, message.seq);
      this.#expectRelay(from, link);
    } else if (message.type === "GetBalance") {
      const read = { account: message.account, balance: 0, from: ++this.#tick, until: Infinity };
      this.#openReads.push(read);
      this.#node.expectWithin(
        0,
        () => read.until < Infinity,
        anomalies.missingResult.of(read.account),
        () => `${this.#self} got GetBalance for ${formatValue(read.account)}. Expected a Balance, got none`,
      );
    }
  }

  #onStartSaga(sagaId: string): void {
    const inputs = this.listInputs(sagaId);
    const last = inputs.at(-1) as ServiceInput;
    if (last.until < Infinity && (last.seq > 0 || last.output?.to === app))
      this.#expectResult(sagaId, `StartSaga was repeated for ${formatValue(sagaId)}, which has finished`);
    this.#open(inputs[0] as ServiceInput, true);
  }

  #onEvent(peer: NodeId, seq: number): void {
    const link = this.getLink(peer);
    const isDue = seq <= link.appliedCount + 1;
    link.delivered.add(seq);
    while (link.delivered.has(link.deliveredCount + 1)) {
      const input = link.inputs[link.deliveredCount++] as ServiceInput;
      this.#open(input, isDue && input.seq === seq);
    }
    if (!isDue) return;
    const ackCount = link.acks.length;
    const kind = seq <= link.appliedCount ? "a duplicate of one that it has acknowledged" : "the next one";
    this.#node.expectWithin(
      0,
      () => link.acks.slice(ackCount).some((acked) => acked >= seq),
      anomalies.missingEventAck.of(peer, seq),
      () =>
        `${this.#self} got event ${seq} from ${peer}, which is ${kind}. ` +
        `Expected an EventAck for at least ${seq}, got ${formatValue(link.acks.slice(ackCount))}`,
    );
  }

  /** Records that an input's transaction has become possible. If `isDue`, it must also run now. */
  #open(input: ServiceInput, isDue: boolean): void {
    if (input.from < Infinity) return;
    const isIdle = this.inputs.every((other) => other.from === Infinity || other.output);
    input.from = ++this.#tick;
    input.incarnation = this.#node.incarnation;
    const openedCount = ++this.#openedCount;
    const isClear = input.allowed.every(({ to }) => {
      const link = this.links.get(to);
      return !link || link.ackedAtMs.length >= link.published.size;
    });
    if (!isDue || !isIdle || !isClear) return;
    this.#node.expectWithin(
      0,
      // Another input in the same batch may get ahead of this one in the outbox.
      () => input.output !== undefined || this.#openedCount > openedCount,
      anomalies.missingOutput.of(input.sagaId),
      () =>
        `${this.#self} got ${describeInput(input)}, with no earlier event to wait for. ` +
        `Expected ${describeAllowed(input)} right away, got nothing`,
    );
  }

  #expectResult(sagaId: string, situation: string): void {
    const count = this.#resultCounts.get(sagaId);
    this.#node.expectWithin(
      0,
      () => this.#resultCounts.get(sagaId) !== count,
      anomalies.missingResult.of(sagaId),
      () => `${situation}. Expected a SagaResult, got none`,
    );
  }

  #expectRelay(peer: NodeId, link: PeerLink): void {
    const version = ++link.relayVersion;
    const oldest = link.ackedCount + 1;
    if (!link.published.has(oldest)) return;
    this.#node.expectWithin(
      this.#retryMs,
      () => link.relayVersion !== version,
      anomalies.stalledRelay.of(peer, oldest),
      () =>
        `${peer} hasn't acknowledged event ${oldest}. Expected ${this.#self} to resend it within ${this.#retryMs} ms, but it didn't`,
    );
  }

  onSend(to: NodeId, message: ServiceMessage): void {
    const link = this.links.get(to);
    if (link && message.type === "SagaEvent") this.#onPublish(to, link, message);
    else if (link && message.type === "EventAck") this.#onAcknowledge(to, link, message.seq);
    else if (to === app && message.type === "SagaResult") this.#onResult(message);
    else if (to === app && message.type === "Balance") this.#onBalance(message);
    else
      fail(
        anomalies.misdirectedMessage.of(to),
        `${this.#self} sent ${to} ${formatMessage(message)}. ` +
          "Expected SagaEvent and EventAck to go to other services, and SagaResult and Balance to app",
      );
  }

  /** Returns the input that an output belongs to, and records that its transaction has committed. */
  #findCause(to: NodeId, action: string, sagaId: string): ServiceInput {
    const inputs = this.listInputs(sagaId).filter(({ from }) => from < Infinity);
    const matches = (output: { to: NodeId; action: string }) => output.to === to && output.action === action;
    const cause = inputs.findLast(({ allowed }) => allowed.some(matches));
    const summary = () => `${this.#self} sent ${action} for ${formatValue(sagaId)} to ${to}`;
    if (!cause) {
      const early = this.listInputs(sagaId).find(({ allowed }) => allowed.some(matches));
      const last = inputs.at(-1);
      fail(
        (early ? anomalies.outOfOrder : anomalies.wrongOutput).of(sagaId, to),
        early
          ? `${summary()}. Expected ${describeInput(early)} to wait until it and all earlier events had arrived`
          : `${summary()}. Expected ${last ? `${describeAllowed(last)}, after ${describeInput(last)}` : "nothing for that saga"}`,
      );
    }
    if (cause.output && !matches(cause.output)) {
      fail(
        anomalies.repeatedInput.of(sagaId),
        `${summary()}, but it had already answered ${describeInput(cause)} with ${cause.output.action}. ` +
          "Expected one transaction with one output",
      );
    }
    cause.output ??= cause.allowed.find(matches) as NonNullable<ServiceInput["output"]>;
    cause.until = Math.min(cause.until, ++this.#tick);
    return cause;
  }

  #onPublish(peer: NodeId, link: PeerLink, { seq, action, sagaId, steps }: SagaEvent): void {
    const cause = this.#findCause(peer, action, sagaId);
    const reject = (anomaly: DeclaredAnomaly, rest: string) => {
      const summary = `${this.#self} sent ${peer} ${action} for ${formatValue(sagaId)} as event ${seq}`;
      fail(anomaly.of(sagaId, peer), `${summary}${rest}`);
    };
    if (!Number.isInteger(seq) || seq < 1)
      reject(anomalies.malformedMessage, ". Expected numbers to start at 1");
    if (canonical(steps) !== canonical(cause.steps))
      reject(anomalies.wrongOutput, `. Expected ${formatComparison(steps, cause.steps)}`);
    const earlier = link.published.get(seq) ?? cause;
    if (earlier !== cause)
      reject(
        anomalies.reusedNumber.citing({ receiver: peer, seq, sagaId: earlier.sagaId }),
        `, which was its number for ${formatValue(earlier.sagaId)}. Expected a new number, since ${peer} would discard this as a duplicate`,
      );
    if ((cause.outputSeq ?? seq) !== seq)
      reject(
        anomalies.repeatedInput,
        `, and earlier as event ${cause.outputSeq}. Expected one event for ${describeInput(cause)}, since ${peer} would apply both`,
      );
    // The acknowledgment may wait for one batch, and a message that was already queued for another.
    const ackedAtMs = link.ackedAtMs[seq - 1] ?? Infinity;
    if (this.#node.gradesMinorRules && this.#node.nowMs > ackedAtMs + 2 * maxBatchMs)
      reject(
        anomalies.leftoverEvent,
        `, ${this.#node.nowMs - ackedAtMs} ms after an EventAck that covered it. Expected it to have left the outbox`,
      );
    cause.outputSeq = seq;
    link.published.set(seq, cause);
    if (seq <= link.ackedCount + 1) this.#expectRelay(peer, link);
  }

  #onAcknowledge(peer: NodeId, link: PeerLink, seq: number): void {
    assertThat(
      Number.isInteger(seq) && seq <= link.deliveredCount,
      anomalies.prematureEventAck.of(peer, seq),
      `${this.#self} sent ${peer} an EventAck for ${seq}, but event ${link.deliveredCount + 1} hasn't arrived. ` +
        `Expected at most ${link.deliveredCount}, since ${peer} will delete everything up to that number`,
    );
    link.acks.push(seq);
    while (link.appliedCount < seq) {
      const input = link.inputs[link.appliedCount++] as ServiceInput;
      input.until = Math.min(input.until, ++this.#tick);
      // A crash may lose a result, which the application then has to ask for.
      if (input.allowed[0]?.to === app && !input.output && input.incarnation === this.#node.incarnation)
        this.#expectResult(input.sagaId, `${this.#self} applied ${describeInput(input)}`);
    }
  }

  #onResult({ sagaId, outcome }: SagaResult): void {
    this.#findCause(app, outcome, sagaId);
    this.#resultCounts.set(sagaId, (this.#resultCounts.get(sagaId) ?? 0) + 1);
  }

  #onBalance({ account, balance }: Balance): void {
    const read = this.#openReads.find((other) => other.account === account && other.until === Infinity);
    assertThat(
      read !== undefined,
      anomalies.strayResult.of(account),
      `${this.#self} sent a Balance for ${formatValue(account)}. Expected exactly one for each GetBalance`,
    );
    this.reads.push(Object.assign(read, { balance, until: ++this.#tick }));
  }
}

/** Returns a phrase such as "execute to p2 or compensate to p3". */
export function describeAllowed({ allowed }: ServiceInput): string {
  return allowed.map(({ action, to }) => `${action} to ${to}`).join(" or ");
}
