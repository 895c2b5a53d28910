import { fail, maxBatchMs, type NodeDriver } from "#engine/testkit/index.ts";
import type { NodeId } from "#lib/sim";
import { pluralize } from "#lib/text";
import type {
  Down,
  MemberConfig,
  MemberMessage,
  MemberUpdate,
  Up,
} from "#protocol/17-failures-and-rebalancing";
import { anomalies } from "../rules.ts";
import { checkUpdates, formatUpdate, formatUpdates, getRank } from "./updates.ts";

/** The time in which a member may postpone reading one message, and then postpone sending the result. */
export const slackMs = 2 * maxBatchMs;

/** What the member should believe about one peer. */
interface PeerView {
  state: MemberUpdate;
  changedMs: number;
  /** The time at which the current suspicion expires, or the previous one did. */
  expiryMs: number;
  /** The times at which the last two probes of this peer end. */
  probeEndsMs: readonly number[];
  /** The time of the last change that was caused by a message. */
  learnedMs: number;
  isReportedDown: boolean;
  /** Set when two changes race. The outcome may depend on batching, so the state is unknown from then on. */
  isUnknown: boolean;
}

/** The rules of 17.4 for one incarnation of a member: what it gossips, and what it reports as Down and Up. */
export class GossipRules {
  /** The highest incarnation that the member has announced for itself. */
  #ownIncarnation = 0;
  /** An accusation that the member has yet to answer. */
  #accusation: { readonly update: MemberUpdate; readonly atMs: number } | undefined;
  readonly #self: NodeId;
  readonly #config: MemberConfig;
  readonly #node: NodeDriver<MemberMessage>;
  readonly #views = new Map<NodeId, PeerView>();
  /** The number of times that each update has been piggybacked, keyed by its text. */
  readonly #sendCounts = new Map<string, number>();

  constructor(self: NodeId, config: MemberConfig, node: NodeDriver<MemberMessage>, isUnknown: boolean) {
    this.#self = self;
    this.#config = config;
    this.#node = node;
    const never = { changedMs: -Infinity, expiryMs: -Infinity, probeEndsMs: [], learnedMs: -Infinity };
    for (const id of config.members.filter((member) => member !== self)) {
      const state = { node: id, status: "alive", incarnation: 0 } as const;
      this.#views.set(id, { state, ...never, isReportedDown: false, isUnknown });
    }
  }

  /** Cancels the deadlines, for a run that the model can no longer follow. */
  suspend(): void {
    for (const view of this.#views.values()) view.isUnknown = true;
  }

  getIncarnation(id: NodeId): number {
    return this.#views.get(id)?.state.incarnation ?? this.#ownIncarnation;
  }

  isSurelyAlive(id: NodeId): boolean {
    const view = this.#getView(id);
    return this.#isSettled(view) && view.state.status === "alive";
  }

  onProbeStart(target: NodeId): void {
    const view = this.#getView(target);
    view.probeEndsMs = [...view.probeEndsMs.slice(-1), this.#node.nowMs + this.#config.periodMs];
  }

  onProbeFailed(target: NodeId): void {
    const view = this.#getView(target);
    if (this.#isNear(view.learnedMs)) view.isUnknown = true;
    if (view.state.status === "alive") this.#change(view, { ...view.state, status: "suspect" });
  }

  onUpdate(update: MemberUpdate): void {
    if (update.node === this.#self) {
      if (update.status !== "alive") this.#accusation = { update, atMs: this.#node.nowMs };
      return;
    }
    const view = this.#getView(update.node);
    if (getRank(update) <= getRank(view.state)) return;
    if (this.#isNear(view.expiryMs) || this.#isNear(view.changedMs)) view.isUnknown = true;
    view.learnedMs = this.#node.nowMs;
    this.#change(view, update);
  }

  onReport({ type, node: id }: Down | Up): void {
    if (!this.#views.has(id))
      fail(
        anomalies.malformedMessage.of(id),
        `${this.#self} reported ${type} for ${id}. Expected reports only about its peers`,
      );
    const view = this.#getView(id);
    view.isReportedDown = type === "Down";
    if (view.isUnknown) return;
    const summary = `${this.#self} reported ${type} for ${id}, whose state is ${formatUpdate(view.state)}`;
    if (type === "Up" && view.state.status === "dead")
      fail(anomalies.wrongPrecedence.of(id), `${summary}. Expected it to stay down`);
    if (type === "Up" || view.state.status === "dead") return;
    if (view.state.status === "alive") fail(anomalies.falsePositive.of(id), `${summary}. Expected no report`);
    if (!this.#isNear(view.expiryMs))
      fail(
        anomalies.prematureVerdict.of(id),
        `${summary}, after only ${this.#node.nowMs - view.changedMs} ms. ` +
          `Expected it to wait for suspicionTimeoutMs, which is ${this.#config.suspicionTimeoutMs}`,
      );
  }

  onGossip(to: NodeId, type: string, updates: readonly MemberUpdate[]): void {
    const { maxPiggybacked } = this.#config;
    checkUpdates(updates, to, this.#node.gradesMinorRules ? maxPiggybacked : undefined);
    const describe = () => `${this.#self}'s ${type} to ${to} carries ${formatUpdates(updates)}`;
    for (const sent of updates) {
      if (sent.node === this.#self) this.#onOwnUpdate(sent, describe);
      else this.#onPeerUpdate(sent, to, describe);
    }
    const hasRoom = updates.length < maxPiggybacked;
    if (hasRoom && this.#accusation && !this.#isNear(this.#accusation.atMs))
      fail(
        anomalies.missingRefutation.of(this.#self),
        `${describe()}. Expected it to refute ${formatUpdate(this.#accusation.update)}, which it has received`,
      );
    for (const id of hasRoom ? this.#views.keys() : [to]) {
      const view = this.#getView(id);
      if (getRank(view.state) === 0 || !this.#isSettled(view)) continue;
      const text = formatUpdate(view.state);
      if (id === to && view.state.status !== "alive" && updates[0]?.node !== to)
        fail(
          anomalies.uninformedSuspect.of(to),
          `${describe()}. Expected ${text} first, so that ${to} can refute it`,
        );
      if (hasRoom && !updates.some((update) => update.node === id)) this.#checkOmission(id, text, describe);
    }
  }

  /** An update may be left out once it has reached its limit, counting the messages that are still waiting in a batch. */
  #checkOmission(id: NodeId, text: string, describe: () => string): void {
    const { retransmitLimit } = this.#config;
    const count = this.#sendCounts.get(text) ?? 0;
    if (count >= retransmitLimit) return;
    const anomaly = anomalies.missingGossip.of(id);
    const times = pluralize(count, "time");
    const complaint = `${describe()}. Expected ${text}, which it has gossiped ${times} with a retransmitLimit of ${retransmitLimit}`;
    if (!this.#node.mayBeHoldingMessages) fail(anomaly, complaint);
    const isMet = () => this.#getView(id).isUnknown || (this.#sendCounts.get(text) ?? 0) >= retransmitLimit;
    this.#node.expectWithin(0, isMet, anomaly, () => complaint);
  }

  #onOwnUpdate(update: MemberUpdate, describe: () => string): void {
    if (update.status !== "alive")
      fail(anomalies.selfAccusation.of(this.#self), `${describe()}. Expected it to list itself as alive`);
    this.#ownIncarnation = Math.max(this.#ownIncarnation, update.incarnation);
    if (update.incarnation > (this.#accusation?.update.incarnation ?? 0)) this.#accusation = undefined;
  }

  #onPeerUpdate(update: MemberUpdate, to: NodeId, describe: () => string): void {
    const view = this.#getView(update.node);
    if (this.#isSettled(view) && getRank(update) !== getRank(view.state))
      fail(
        anomalies.wrongGossip.of(update.node),
        `${describe()}. Given the updates that it has received and the failures that it has reported, expected ${formatUpdate(view.state)}`,
      );
    if (update.node === to && update.status !== "alive") return;
    const text = formatUpdate(update);
    const count = (this.#sendCounts.get(text) ?? 0) + 1;
    this.#sendCounts.set(text, count);
    if (this.#node.gradesMinorRules && count > this.#config.retransmitLimit)
      fail(
        anomalies.excessGossip.of(update.node),
        `${describe()}, so it has gossiped ${text} ${count} times. ` +
          `Expected at most retransmitLimit, which is ${this.#config.retransmitLimit}`,
      );
  }

  #change(view: PeerView, state: MemberUpdate): void {
    const { nowMs } = this.#node;
    const { suspicionTimeoutMs } = this.#config;
    const id = state.node;
    const isSuspect = state.status === "suspect";
    view.state = state;
    view.changedMs = nowMs;
    view.expiryMs = isSuspect ? nowMs + suspicionTimeoutMs : -Infinity;
    // A Down from before this suspicion doesn't count for it.
    const isDue = (ms: number) => this.#node.nowMs >= nowMs + ms - slackMs;
    const expectReport = (ms: number, isDown: boolean, isSuperseded: () => boolean) =>
      this.#node.expectWithin(
        ms + maxBatchMs,
        () => view.isUnknown || isSuperseded() || (view.isReportedDown === isDown && isDue(ms)),
        anomalies.missingReport.of(id),
        () =>
          `${this.#self} has known ${formatUpdate(state)} for ${this.#node.nowMs - nowMs} ` +
          `ms${ms > 0 ? `, and suspicionTimeoutMs is ${ms}` : ""}. ` +
          `Expected it to report ${isDown ? "Down" : "Up"} for ${id}, but it hasn't`,
      );
    expectReport(0, state.status === "dead", () => view.state !== state);
    if (isSuspect) expectReport(suspicionTimeoutMs, true, () => view.learnedMs > nowMs);
  }

  /** Returns a peer's view, after applying the suspicion timeout if it has expired. */
  #getView(id: NodeId): PeerView {
    const view =
      this.#views.get(id) ??
      fail(anomalies.malformedMessage.of(id), `${this.#self} named ${id} as a peer. Expected another member`);
    if (view.state.status === "suspect" && this.#node.nowMs >= view.expiryMs) {
      view.state = { ...view.state, status: "dead" };
      view.changedMs = view.expiryMs;
    }
    return view;
  }

  /** Returns whether every correct member would agree on this peer's state right now. */
  #isSettled({ isUnknown, changedMs, expiryMs, probeEndsMs }: PeerView): boolean {
    return !isUnknown && ![changedMs, expiryMs, ...probeEndsMs].some((ms) => this.#isNear(ms));
  }

  #isNear(ms: number): boolean {
    return Math.abs(this.#node.nowMs - ms) <= slackMs;
  }
}
