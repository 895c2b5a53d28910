import { assertThat, fail, maxBatchMs, type NodeDriver } from "#engine/testkit/index.ts";
import type { Anomaly, NodeId } from "#lib/sim";
import type { MemberConfig, MemberMessage, PingReq } from "#protocol/17-failures-and-rebalancing";
import { anomalies } from "../rules.ts";
import { type GossipRules, slackMs } from "./gossip-rules.ts";
import { UsedSeqs } from "./used-seqs.ts";

/** One protocol period, as seen from outside the member. */
export interface ProbeRecord {
  readonly seq: number;
  readonly target: NodeId;
  readonly sentMs: number;
  readonly relays: NodeId[];
  /** The seq of the health-check Ping that each peer was sent. */
  readonly checks: Map<NodeId, number>;
  ackedMs?: number;
  isHealthy?: boolean;
  isReported?: boolean;
}

/** The rules for a member's own probes (17.1) and health checks (17.7). */
export class ProbeRules {
  /** The probes of the current incarnation. */
  probes: ProbeRecord[] = [];
  /** Set when the model can no longer tell what the member's Pings are for, which ends all checks. */
  isSuspended = false;
  /** Whether a probe that gets no Ack must be reported. */
  requiresReports = true;
  #gossip: GossipRules | undefined;
  #isFresh = true;
  readonly #self: NodeId;
  readonly #peerIds: readonly NodeId[];
  readonly #config: MemberConfig;
  readonly #node: NodeDriver<MemberMessage>;
  readonly #usedSeqs = new UsedSeqs();

  constructor(self: NodeId, config: MemberConfig, node: NodeDriver<MemberMessage>) {
    this.#self = self;
    this.#config = config;
    this.#node = node;
    this.#peerIds = config.members.filter((id) => id !== self);
  }

  /** `isFresh` says that the member can't have recovered an unfinished round from its disk. */
  onStart(gossip: GossipRules | undefined, isFresh: boolean): void {
    this.probes = [];
    this.#gossip = gossip;
    this.#isFresh = isFresh;
    if (this.#peerIds.length > 0) this.#expectProbe();
  }

  /** Ends all checks, for a run that the model can no longer follow. */
  suspend(): void {
    this.isSuspended = true;
    this.#gossip?.suspend();
  }

  /** Returns whether a probe or a health check could be starting now. */
  isPingDue(): boolean {
    const { periodMs, ackTimeoutMs, localHealth } = this.#config;
    const ageMs = this.#getAge(this.probes.at(-1));
    return ageMs >= periodMs - maxBatchMs || (!!localHealth && Math.abs(ageMs - ackTimeoutMs) <= maxBatchMs);
  }

  onPing(to: NodeId, seq: number): void {
    const { periodMs, localHealth } = this.#config;
    const probe = this.probes.at(-1);
    const isNewPeriod = !probe || this.#getAge(probe) >= periodMs - maxBatchMs;
    const isRetransmission = !isNewPeriod && to === probe.target && seq === probe.seq;
    if (isRetransmission || (!isNewPeriod && !localHealth)) {
      assertThat(
        !this.#node.gradesMinorRules,
        anomalies.extraPing.of(to, seq),
        `${this.#self} pinged ${to} only ${this.#getAge(probe)} ms after it probed ${probe.target}. ` +
          `Expected one probe per period of ${periodMs} ms`,
      );
      // With several probes in one period, there is no telling which of them a report is about.
      if (!isRetransmission) this.suspend();
      return;
    }
    if ((isNewPeriod || ![...probe.checks.values()].includes(seq)) && !this.#usedSeqs.add(seq))
      fail(
        anomalies.reusedSeq.of(seq),
        `${this.#self}'s Ping to ${to} has seq ${seq}, as an earlier one did, so an Ack for ` +
          "that one would count for this one. Expected a new seq, even after a restart or a clock jump",
      );
    if (isNewPeriod) return this.#onProbe(to, seq);
    this.#checkHelper(probe, "a health-check Ping", to, [...probe.checks.keys()]);
    probe.checks.set(to, seq);
  }

  #onProbe(target: NodeId, seq: number): void {
    const { periodMs, ackTimeoutMs, indirectChecks, localHealth } = this.#config;
    const round = this.probes.slice(this.probes.length - (this.probes.length % this.#peerIds.length));
    const first = round.find((earlier) => earlier.target === target);
    if (this.#isFresh && first)
      fail(
        anomalies.repeatedTarget.citing({ type: "Ping", seq: first.seq }).of(target),
        `${this.#self} has probed ${round.length} of its ${this.#peerIds.length} peers in this round, ` +
          `and now probes ${target} again. Expected it to probe each peer once per round`,
      );
    const probe: ProbeRecord = { seq, target, sentMs: this.#node.nowMs, relays: [], checks: new Map() };
    this.probes.push(probe);
    this.#gossip?.onProbeStart(target);
    this.#expectProbe();
    const others = this.#peerIds.filter((id) => id !== target);
    const expectHelpers = (
      name: string,
      anomaly: Anomaly,
      getCount: () => number,
      getExpected: () => number,
    ) =>
      this.#expect(
        ackTimeoutMs,
        () => probe.ackedMs !== undefined || getCount() >= getExpected(),
        anomaly,
        () =>
          `${this.#self}'s probe of ${target} has had no Ack for ackTimeoutMs, ` +
          `and indirectChecks is ${indirectChecks}. ` +
          `The number of members that got ${name}: expected ${getExpected()}, got ${getCount()}`,
      );
    // A member may skip relays that it doesn't list as alive. That is decided at the ack timeout.
    const countRelays = () =>
      this.#gossip && this.#getAge(probe) >= ackTimeoutMs - maxBatchMs
        ? others.filter((id) => this.#gossip?.isSurelyAlive(id)).length
        : others.length;
    expectHelpers(
      "a PingReq",
      anomalies.missingIndirectProbe.of(target, seq),
      () => probe.relays.length,
      () => Math.min(indirectChecks, countRelays()),
    );
    if (localHealth)
      expectHelpers(
        "a health-check Ping",
        anomalies.missingHealthCheck.of(target, seq),
        () => probe.checks.size,
        () => Math.min(indirectChecks, others.length),
      );
    if (!localHealth || others.length === 0) this.#expectReport(probe, periodMs, "");
  }

  onPingReq(to: NodeId, { seq, target }: PingReq): void {
    const probe = this.probes.at(-1);
    if (probe?.seq !== seq || probe.target !== target)
      fail(
        anomalies.malformedMessage.of(target, seq),
        `${this.#self} sent a PingReq for ${target} with seq ${seq}. Expected those of its ` +
          `current probe${probe ? `, ${probe.target} and ${probe.seq}` : ", but it has none"}`,
      );
    this.#checkHelper(probe, "a PingReq", to, probe.relays);
    if (!probe.relays.includes(to)) probe.relays.push(to);
  }

  /** Checks a message that is sent because the direct Ping timed out. */
  #checkHelper(probe: ProbeRecord, name: string, to: NodeId, earlier: readonly NodeId[]): void {
    const { ackTimeoutMs, indirectChecks } = this.#config;
    const ageMs = this.#getAge(probe);
    const reject = (reason: string, anomaly = anomalies.needlessHelper) =>
      fail(
        anomaly.of(to, probe.target),
        `${this.#self} sent ${name} to ${to}, ${ageMs} ms into its probe of ${probe.target}. ${reason}`,
      );
    if (to === probe.target && probe.ackedMs === undefined)
      reject("Expected a member other than the target", anomalies.invalidHelper);
    if (!this.#node.gradesMinorRules) return;
    if (ageMs < ackTimeoutMs - maxBatchMs)
      reject(`Expected it to wait for ackTimeoutMs, which is ${ackTimeoutMs}`);
    if (this.#hasSeenAck(probe)) reject("Expected none, because the probe had been acked");
    if (earlier.includes(to)) reject("Expected distinct members, but it had already sent one there");
    if (earlier.length >= indirectChecks)
      reject(`Expected at most indirectChecks, which is ${indirectChecks}`);
  }

  onAck(seq: number): void {
    for (const probe of this.probes.slice(-2)) {
      if (probe.seq === seq) probe.ackedMs ??= this.#node.nowMs;
      if (probe.isHealthy || ![...probe.checks.values()].includes(seq)) continue;
      probe.isHealthy = true;
      const remainingMs = this.#config.periodMs - this.#getAge(probe);
      if (remainingMs > slackMs) this.#expectReport(probe, remainingMs, ", although its health check did");
    }
  }

  onProbeFailed(target: NodeId): void {
    const { periodMs, localHealth } = this.#config;
    const summary = `${this.#self} reported a failed probe of ${target}`;
    const recent = this.probes.slice(-2).filter((probe) => probe.target === target && !probe.isReported);
    const probe = recent.find((candidate) => Math.abs(this.#getAge(candidate) - periodMs) <= maxBatchMs);
    if (!probe)
      fail(
        anomalies.mistimedReport.of(target),
        `${summary}, ${recent.length > 0 ? `${this.#getAge(recent.at(-1))} ms after it began` : "but had none outstanding"}. ` +
          `Expected one report, at the end of the probe's period of ${periodMs} ms`,
      );
    if (this.#hasSeenAck(probe))
      fail(
        anomalies.wronglyFailedProbe.of(target, probe.seq),
        `${summary}, although an Ack with its seq, ${probe.seq}, arrived in time`,
      );
    if (localHealth && this.#peerIds.length > 1 && !probe.isHealthy)
      fail(
        anomalies.unhealthyAccuser.of(target),
        `${summary}, although no health check was acked in that period. Expected no report`,
      );
    probe.isReported = true;
    this.#gossip?.onProbeFailed(target);
  }

  #expectReport(probe: ProbeRecord, ms: number, detail: string): void {
    if (!this.requiresReports) return;
    this.#expect(
      ms,
      () => probe.isReported === true || probe.ackedMs !== undefined,
      anomalies.unreportedProbe.of(probe.target, probe.seq),
      () =>
        `${this.#self}'s probe of ${probe.target}, with seq ${probe.seq}, ` +
        `got no Ack of its own for a whole period${detail}. Expected ProbeFailed, got none`,
    );
  }

  #expectProbe(): void {
    const count = this.probes.length;
    const { periodMs } = this.#config;
    this.#expect(
      periodMs,
      () => this.probes.length > count,
      anomalies.missingProbe.of(this.#self),
      () => `${this.#self} started no probe for a whole period of ${periodMs} ms. Expected one per period`,
    );
  }

  #expect(ms: number, isMet: () => boolean, anomaly: Anomaly, describe: () => string): void {
    this.#node.expectWithin(ms, () => this.isSuspended || isMet(), anomaly, describe);
  }

  #hasSeenAck({ ackedMs = Infinity }: ProbeRecord): boolean {
    return ackedMs + slackMs < this.#node.nowMs;
  }

  #getAge(probe: ProbeRecord | undefined): number {
    return probe ? this.#node.nowMs - probe.sentMs : Infinity;
  }
}
