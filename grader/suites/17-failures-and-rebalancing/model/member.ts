import {
  type Choices,
  checkNode,
  fail,
  ModelBase,
  maxBatchMs,
  type NodeDriver,
  type NodeModel,
} from "#engine/testkit/index.ts";
import { app, type NodeId } from "#lib/sim";
import { formatMessage } from "#lib/trace";
import type {
  Ack,
  Exercise,
  MemberConfig,
  MemberMessage,
  MemberUpdate,
  Ping,
} from "#protocol/17-failures-and-rebalancing";
import { anomalies } from "../rules.ts";
import { drawConfig, type MemberFeatures } from "./config.ts";
import { GossipRules } from "./gossip-rules.ts";
import { ProbeRules } from "./probe-rules.ts";
import { drawUpdate } from "./updates.ts";

/** A PingReq that the member has received. */
interface RelayRequest {
  readonly origin: NodeId;
  readonly seq: number;
  readonly target: NodeId;
  readonly atMs: number;
  isRelayed: boolean;
  isAnswered: boolean;
}

/** Tests a member with generated sequences of events. */
export function checkMember(work: Exercise, features: MemberFeatures, runs: number): void {
  checkNode<MemberMessage>((random, node) => new MemberModel(work, random, node, features), { runs });
}

/** The contract of a SWIM member. */
export class MemberModel
  extends ModelBase<Exercise, MemberMessage, MemberFeatures>
  implements NodeModel<MemberMessage>
{
  readonly self: NodeId;
  readonly peers: readonly NodeId[];
  readonly config: MemberConfig;
  readonly probeRules: ProbeRules;
  readonly timeScaleMs;
  readonly events;
  readonly faultWeights;
  /** The peers that answer nothing, directly or through a relay. */
  readonly #downPeers = new Set<NodeId>();
  /** The number of times that the member has sent each Ack that it has had a reason to send. */
  readonly #ackCounts = new Map<string, number>();
  /** The requests that the member relayed as its own origin, keyed by the seq that it chose. */
  readonly #renamedRequests = new Map<number, RelayRequest>();
  /** The probes that peers have asked the member to relay, by origin and seq. */
  readonly #requestedProbes = new Set<string>();
  #requests: RelayRequest[] = [];
  #gossip: GossipRules | undefined;
  #hasUsedDisk = false;

  constructor(work: Exercise, random: Choices, node: NodeDriver<MemberMessage>, features: MemberFeatures) {
    super(work, random, node, features);
    node.gradesMinorRules = features.gradesMinorRules ?? false;
    this.config = drawConfig(random, features);
    this.self = random.pick(this.config.members);
    this.peers = this.config.members.filter((id) => id !== this.self);
    this.probeRules = new ProbeRules(this.self, this.config, node);
    this.probeRules.requiresReports = !features.pingsOnly;
    this.timeScaleMs = Math.ceil(this.config.periodMs / 3);
    for (const id of this.peers) if (random.chance(0.35)) this.#downPeers.add(id);
    const hasPeers = () => this.peers.length > 0;
    this.events = {
      ping: { weight: features.gossip ? 4 : 1, isEnabled: hasPeers, run: () => this.#ping() },
      requestRelay: {
        weight: features.relaying ? 2 : 0,
        isEnabled: () => this.peers.length > 1 && !this.probeRules.isPingDue(),
        run: () => this.#requestRelay(),
      },
      relayAfterTimeout: {
        weight: features.relaying ? 1 : 0,
        isEnabled: () => this.peers.length > 1 && this.probeRules.probes.length > 0,
        run: () => this.#relayAfterTimeout(),
      },
      ackLate: {
        weight: features.pingsOnly ? 0 : 1,
        isEnabled: () => this.probeRules.probes.length > 0,
        run: () => this.#ackLate(),
      },
      failOrRecover: { weight: 0.5, isEnabled: hasPeers, run: () => this.#toggle(random.pick(this.peers)) },
    };
    // The member acts on timers, so time has to pass more often than it does by default.
    const crashWeights = features.crashes
      ? { crash: 12, crashInHandler: 4 }
      : { crash: 0, crashInHandler: 0 };
    this.faultWeights = { deliver: 200, wait: 100, healthyPeriod: 70, outage: 1, ...crashWeights };
  }

  createNode() {
    return new this.work.Member(this.config);
  }

  #toggle(id: NodeId): void {
    if (!this.#downPeers.delete(id)) this.#downPeers.add(id);
    this.node.note(id, this.#downPeers.has(id) ? "stops responding" : "responds again");
  }

  /** Sequence numbers are unique only per origin, so a peer's may equal one of the member's own. */
  #drawSeq(): number {
    const probe = this.probeRules.probes.at(-1);
    return this.random.pick([0, 1, ...(probe ? [probe.seq, probe.seq, ...probe.checks.values()] : [])]);
  }

  #drawUpdates(from: NodeId, probability: number): MemberUpdate[] {
    const random = this.random;
    const gossip = this.#gossip;
    if (!gossip || !random.chance(probability)) return [];
    const subjects = random.list(1, Math.min(3, this.config.maxPiggybacked), () =>
      random.pick(this.config.members),
    );
    return [...new Set(subjects)].map((id) => {
      const update = drawUpdate(random, id, gossip.getIncarnation(id));
      return id === from ? { ...update, status: "alive" } : update;
    });
  }

  #ping(): void {
    const from = this.random.pick(this.peers);
    const origin = this.random.pick(this.peers);
    this.node.deliver(from, {
      type: "Ping",
      seq: this.#drawSeq(),
      origin,
      updates: this.#drawUpdates(from, 0.8),
    });
  }

  #requestRelay(): void {
    const from = this.random.pick(this.peers);
    const target = this.random.pick(this.peers.filter((id) => id !== from));
    let seq = this.#drawSeq();
    // The drawn number may be the member's own, which can be too large to increment.
    for (let next = 2; this.#requestedProbes.has(`${from} ${seq}`); next++) seq = next;
    this.#requestedProbes.add(`${from} ${seq}`);
    this.node.deliver(from, { type: "PingReq", seq, target, updates: this.#drawUpdates(from, 0.3) });
  }

  /** Loses all of one period's Pings, so that the only Ack in that period is one that the member forwards. */
  #relayAfterTimeout(): void {
    const { periodMs, ackTimeoutMs } = this.config;
    const timeoutMs = this.probeRules.probes.at(-1)!.sentMs + periodMs + ackTimeoutMs;
    this.node.runOutage(timeoutMs + 3 * maxBatchMs - this.node.nowMs);
    this.#requestRelay();
    this.node.runHealthy(4 * maxBatchMs);
  }

  /** Acks one of this period's Pings only after the next period's Pings have had their replies. */
  #ackLate(): void {
    const { target, seq, checks, sentMs } = this.probeRules.probes.at(-1)!;
    const [from, lateSeq] = this.random.pick([[target, seq] as const, ...checks]);
    const timeoutMs = sentMs + this.config.periodMs + this.config.ackTimeoutMs;
    this.node.runHealthy(timeoutMs + 4 * maxBatchMs - this.node.nowMs);
    this.node.deliver(from, { type: "Ack", seq: lateSeq, origin: this.self, updates: [] });
  }

  onStart(): void {
    // A member may persist its list, in which case the model doesn't know what it has recovered.
    if (this.config.maxPiggybacked > 0)
      this.#gossip = new GossipRules(this.self, this.config, this.node, this.#hasUsedDisk);
    this.probeRules.onStart(this.#gossip, !this.#hasUsedDisk);
    this.#requests = [];
    this.#renamedRequests.clear();
  }

  onDiskEffect(): void {
    this.#hasUsedDisk = true;
  }

  onPeerReceive(peer: NodeId, message: MemberMessage): void {
    if (this.options.pingsOnly) return;
    if (this.#downPeers.has(peer) || (message.type !== "Ping" && message.type !== "PingReq")) return;
    if (message.type === "PingReq" && this.#downPeers.has(message.target)) return;
    const origin = message.type === "Ping" ? message.origin : this.self;
    this.node.enqueue(peer, {
      type: "Ack",
      seq: message.seq,
      origin,
      updates: this.#drawUpdates(peer, 0.2),
    });
  }

  onDeliver(from: NodeId, message: MemberMessage): void {
    if (this.probeRules.isSuspended || !("updates" in message)) return;
    for (const update of message.updates) this.#gossip?.onUpdate(update);
    if (message.type === "Ping") this.#expectAck(from, message, `a Ping from ${from}`);
    else if (message.type === "PingReq") this.#expectRelay(from, message.seq, message.target);
    else if (message.origin !== this.self) {
      const request = this.#requests.find(
        ({ origin, seq }) => origin === message.origin && seq === message.seq,
      );
      this.#expectForward(from, message, request, this.config.periodMs);
    } else {
      const request = this.#renamedRequests.get(message.seq);
      this.#renamedRequests.delete(message.seq);
      if (!request) return this.probeRules.onAck(message.seq);
      // By then, the origin's period is over.
      this.#expectForward(from, request, request, this.config.periodMs - this.config.ackTimeoutMs);
    }
  }

  /** A relay with a table may forget a request in a crash, once it is answered, or after `keepMs`. */
  #expectForward(
    from: NodeId,
    probe: Pick<Ack, "seq" | "origin">,
    request: RelayRequest | undefined,
    keepMs: number,
  ): void {
    const isRequired =
      request?.isRelayed === true && !request.isAnswered && this.node.nowMs < request.atMs + keepMs;
    if (request) request.isAnswered = true;
    this.#expectAck(probe.origin, probe, `an Ack from ${from}`, isRequired);
  }

  #expectAck(
    to: NodeId,
    { seq, origin }: Pick<Ack, "seq" | "origin">,
    cause: string,
    isRequired = true,
  ): void {
    const key = `${to} ${seq} ${origin}`;
    const count = this.#ackCounts.get(key) ?? 0;
    this.#ackCounts.set(key, count);
    this.node.expectWithin(
      0,
      () => !isRequired || this.probeRules.isSuspended || this.#ackCounts.get(key) !== count,
      anomalies.missingAck.of(to, seq),
      () =>
        `${this.self} received ${cause} for ${origin}'s probe ${seq}. ` +
        `Expected it to send ${to} an Ack with that seq and origin, but it sent none`,
    );
  }

  #expectRelay(origin: NodeId, seq: number, target: NodeId): void {
    const request = { origin, seq, target, atMs: this.node.nowMs, isRelayed: false, isAnswered: false };
    // A relay with a table may ignore a duplicate of a request.
    const isDuplicate = this.#requests.some((other) => other.origin === origin && other.seq === seq);
    this.#requests.push(request);
    this.node.expectWithin(
      0,
      () => request.isRelayed || isDuplicate || this.probeRules.isSuspended,
      anomalies.missingRelay.of(origin, target),
      () =>
        `${this.self} received a PingReq for ${target} from ${origin}. Expected a Ping to ${target}, but it sent none`,
    );
  }

  onSend(to: NodeId, message: MemberMessage): void {
    if (this.probeRules.isSuspended) return;
    // A mistake in a later step's messages should fail that step, and not this one.
    if (message.type === "ProbeFailed" && this.options.pingsOnly) return;
    if (message.type === "PingReq" && this.options.directOnly) return;
    const reject = (reason: string, anomaly = anomalies.misdirectedMessage) =>
      fail(anomaly.of(to), `${this.self} sent ${to} ${formatMessage(message)}. ${reason}`);
    if (message.type === "Ping" || message.type === "PingReq" || message.type === "Ack") {
      if (!this.peers.includes(to)) reject("Expected it to go to another member");
      if (message.type === "Ping") this.#onPing(to, message);
      else if (message.type === "PingReq") this.probeRules.onPingReq(to, message);
      else {
        const key = `${to} ${message.seq} ${message.origin}`;
        const count =
          this.#ackCounts.get(key) ??
          reject(
            "Expected an Ack only for a Ping from that member, or to forward an Ack to its origin",
            anomalies.unfoundedAck,
          );
        this.#ackCounts.set(key, count + 1);
      }
      this.#gossip?.onGossip(to, message.type, message.updates);
    } else if (to !== app) reject("Expected reports to go to its application");
    else if (message.type === "ProbeFailed") this.probeRules.onProbeFailed(message.node);
    else if (this.#gossip) this.#gossip.onReport(message);
    else reject("Expected only ProbeFailed, because maxPiggybacked is 0", anomalies.malformedMessage);
  }

  #onPing(to: NodeId, { seq, origin }: Ping): void {
    const requests = this.#requests.filter(({ target }) => target === to);
    if (origin !== this.self) {
      const matches = requests.filter((request) => request.origin === origin && request.seq === seq);
      if (matches.length === 0)
        fail(
          anomalies.malformedMessage.of(origin, seq),
          `${this.self} sent ${to} a Ping with origin ${origin} and seq ${seq}, but had received no such PingReq. ` +
            `Expected ${this.self} as the origin of its own probes`,
        );
      for (const request of matches) request.isRelayed = true;
      return;
    }
    const request = requests.find(
      ({ isRelayed, atMs }) => !isRelayed && atMs + maxBatchMs >= this.node.nowMs,
    );
    if (!request) return this.probeRules.onPing(to, seq);
    // This may be a relayed Ping under the member's own name, or a probe that happens to have the same target.
    if (this.probeRules.isPingDue()) this.probeRules.suspend();
    const rival = this.#renamedRequests.get(seq);
    const isTaken = (rival && rival.origin !== request.origin) || this.probeRules.probes.at(-1)?.seq === seq;
    if (isTaken && !this.probeRules.isSuspended)
      fail(
        anomalies.ambiguousRelay.of(request.origin, seq),
        `${this.self} relayed ${request.origin}'s probe of ${to} with itself as the origin ` +
          `and seq ${seq}, which another probe is using, so their Acks look alike. ` +
          `Expected ${request.origin} as the origin, or an unused seq`,
      );
    request.isRelayed = true;
    this.#renamedRequests.set(seq, request);
  }

  finish(): void {
    const { periodMs, suspicionTimeoutMs } = this.config;
    this.node.runHealthy(periodMs + (this.#gossip ? suspicionTimeoutMs : this.peers.length * periodMs));
  }
}
