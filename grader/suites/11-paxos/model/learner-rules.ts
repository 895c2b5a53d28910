import type { NodeDriver } from "#engine/testkit/index.ts";
import { fail } from "#engine/testkit/index.ts";
import type { NodeId } from "#lib/sim";
import { formatValue } from "#lib/trace";
import { type LeaderMessage, noOp } from "#protocol/11-paxos";
import { anomalies } from "../rules.ts";
import type { BallotRules, ReplyEffect } from "./ballot-rules.ts";

/** The contract of l1 as a learner. `BallotRules.learnable` bounds what it may know, and this class what it must. */
export class LearnerRules {
  readonly #others: readonly NodeId[];
  /** How often the node must send CatchUp, if the test covers that. */
  readonly #catchUpMs: number | undefined;
  readonly #rules: BallotRules;
  readonly #node: NodeDriver<LeaderMessage>;
  /** The slots that this incarnation has learned, with the time and the source. */
  #learned = new Map<number, { readonly atMs: number; readonly isOwn: boolean }>();
  #lastApplied = 0;
  /** The position of the latest message of each kind, such as "l2 CatchUp" or "l2 7" for Chosen, among all sent. */
  readonly #lastSent = new Map<string, number>();
  #sendCount = 0;
  #requests: { readonly from: NodeId; readonly fromSlot: number; readonly atMs: number }[] = [];

  constructor(
    others: readonly NodeId[],
    catchUpMs: number | undefined,
    rules: BallotRules,
    node: NodeDriver<LeaderMessage>,
  ) {
    this.#others = others;
    this.#catchUpMs = catchUpMs;
    this.#rules = rules;
    this.#node = node;
  }

  onStart(): void {
    this.#learned = new Map();
    this.#lastApplied = 0;
    for (const peer of this.#others) this.#expectCatchUp(peer);
  }

  onDeliver(from: NodeId, message: LeaderMessage, effect: ReplyEffect): void {
    if (message.type === "Chosen") {
      this.#rules.learnable.set(message.slot, message.value);
      this.#learn(message.slot, false);
    } else if ("CatchUp" === message.type) {
      this.#requests = [
        ...this.#requests.filter(({ atMs }) => !this.#rules.isSettled(atMs)),
        { from, fromSlot: message.fromSlot, atMs: this.#node.nowMs },
      ];
      const slots = [...this.#learned.keys()].filter((slot) => slot >= message.fromSlot);
      this.#expectChosen(from, slots, `${from} sent CatchUp from slot ${message.fromSlot}`);
    } else if (message.type === "Accepted" && effect === "slot chosen" && !this.#learned.has(message.slot)) {
      this.#learn(message.slot, true);
      for (const peer of this.#others)
        this.#expectChosen(peer, [message.slot], "a quorum has accepted l1's proposal");
    } else if (effect === "preempted") {
      // A node that batches may step down before it has counted the latest replies.
      for (const [slot, { atMs, isOwn }] of this.#learned)
        if (isOwn && !this.#rules.isSettled(atMs)) this.#learned.delete(slot);
    }
  }

  #learn(slot: number, isOwn: boolean): void {
    if (this.#learned.has(slot)) return;
    const learned = this.#learned.set(slot, { atMs: this.#node.nowMs, isOwn });
    const end = findFirstMissing((candidate) => learned.has(candidate));
    const findUnapplied = () => {
      for (let next = this.#lastApplied + 1; next < end && learned.has(next); next++)
        if (this.#rules.learnable.get(next) !== noOp) return next;
      return undefined;
    };
    this.#node.expectWithin(
      0,
      () => findUnapplied() === undefined,
      anomalies.missingApply.of("l1"),
      () =>
        `l1 has learned every slot up to ${end - 1}. Expected it to apply ` +
        `${formatValue(this.#rules.learnable.get(findUnapplied() ?? 0))} from slot ${findUnapplied()}, but it didn't`,
    );
  }

  #expectChosen(peer: NodeId, slots: readonly number[], reason: string): void {
    const since = this.#sendCount;
    const findUnsent = () =>
      slots.find((slot) => this.#learned.has(slot) && (this.#lastSent.get(`${peer} ${slot}`) ?? 0) <= since);
    this.#node.expectWithin(
      0,
      () => findUnsent() === undefined,
      anomalies.missingChosen.of("l1", peer),
      () =>
        `${reason}. Expected l1 to send ${peer} Chosen for slot ${findUnsent()}, ` +
        `which holds ${formatValue(this.#rules.learnable.get(findUnsent() ?? 0))}, but it didn't`,
    );
  }

  #expectCatchUp(peer: NodeId): void {
    const periodMs = this.#catchUpMs;
    if (periodMs === undefined) return;
    const since = this.#sendCount;
    this.#node.expectAtPace(
      2 * periodMs,
      () => (this.#lastSent.get(`${peer} CatchUp`) ?? 0) > since,
      anomalies.missingCatchUp.of("l1", peer),
      () =>
        `l1 sent ${peer} no CatchUp for ${2 * periodMs} ms. ` +
        `Expected one every ${periodMs} ms, whatever its role and whatever else arrives`,
    );
  }

  onSend(to: NodeId, message: LeaderMessage): void {
    if (message.type === "Apply" || message.type === "Chosen")
      this.#rules.assertLearnable(message.slot, message.value);
    if (message.type === "Apply") return this.#onApply(message.slot);
    this.#lastSent.set(`${to} ${message.type === "Chosen" ? message.slot : message.type}`, ++this.#sendCount);
    if (message.type === "Chosen") return this.#checkWanted(to, message.slot);
    if (message.type !== "CatchUp" || this.#catchUpMs === undefined) return;
    const min = findFirstMissing((slot) => this.#rules.isSettled(this.#learned.get(slot)?.atMs));
    const max = findFirstMissing((slot) => this.#rules.learnable.has(slot));
    if (message.fromSlot > max || (message.fromSlot < min && this.#node.gradesMinorRules))
      fail(
        (message.fromSlot > max ? anomalies.skippedGap : anomalies.oversizedCatchUp).of("l1", to),
        `l1 sent CatchUp from slot ${message.fromSlot}. ` +
          `Expected ${message.fromSlot < min ? min : max}, the first slot that it hasn't learned`,
      );
    if (this.#others.includes(to)) this.#expectCatchUp(to);
  }

  #checkWanted(to: NodeId, slot: number): void {
    if (!this.#node.gradesMinorRules) return;
    const recent = this.#requests.filter(({ from, atMs }) => from === to && !this.#rules.isSettled(atMs));
    const isNews =
      !this.#rules.isSettled(this.#learned.get(slot)?.atMs) ||
      !this.#rules.isSettled(this.#rules.latest?.proposals.get(slot)?.quorumMs ?? -Infinity);
    if (recent.length > 0 && !isNews && recent.every(({ fromSlot }) => slot < fromSlot))
      fail(
        anomalies.oversizedCatchUp.of("l1", to),
        `${to} sent CatchUp from slot ${recent[0]?.fromSlot}, ` +
          `and l1 answered with Chosen for slot ${slot}. Expected only the slots that were asked for`,
      );
  }

  #onApply(slot: number): void {
    const { learnable } = this.#rules;
    if (slot <= this.#lastApplied)
      fail(
        anomalies.outOfOrder.of("l1"),
        `l1 applied slot ${slot} after slot ${this.#lastApplied}. Expected each slot once, in order`,
      );
    if (learnable.get(slot) === noOp)
      fail(
        anomalies.appliedNoOp.of("l1"),
        `l1 applied the no-op in slot ${slot}. Expected it to skip no-ops`,
      );
    for (let skipped = this.#lastApplied + 1; skipped < slot; skipped++) {
      if (learnable.get(skipped) === noOp) continue;
      const contents = learnable.has(skipped)
        ? `holds ${formatValue(learnable.get(skipped))}`
        : "it hasn't learned";
      fail(
        anomalies.outOfOrder.of("l1"),
        `l1 applied slot ${slot}, but skipped slot ${skipped}, which ${contents}`,
      );
    }
    this.#lastApplied = slot;
  }
}

function findFirstMissing(isPresent: (slot: number) => boolean): number {
  let slot = 1;
  while (isPresent(slot)) slot++;
  return slot;
}
