import { assertThat, fail, maxBatchMs } from "#engine/testkit/index.ts";
import type { Anomaly, NodeId } from "#lib/sim";
import { formatComparison, formatValue } from "#lib/trace";
import type { Change, Watch } from "#protocol/13-replicated-kv";
import { anomalies } from "../rules.ts";
import { isEqual } from "./kv-state.ts";
import type { ModelLog } from "./log.ts";
import type { ServerView } from "./server-view.ts";

/** One Watch, and what its client has been sent since it arrived. A change doesn't say which Watch it is for. */
interface Subscription {
  readonly watch: Watch;
  /** The revisions that may have been sent for this Watch. */
  readonly sent: Set<number>;
  /** The revisions that have been counted against this Watch, which allows each once. */
  readonly counted: Set<number>;
  /** Every matching change before this revision is in `sent`. */
  next: number;
  /** From then on, only changes that were already batched can follow. */
  replacedMs?: number;
}

/** A change that came too early, unless it has overtaken the one before it in a batch. */
interface Gap {
  readonly client: NodeId;
  readonly anomaly: Anomaly;
  readonly text: string;
  isFilled(): boolean;
}

/** The rules for one incarnation's watches. */
export class WatchContract {
  readonly #log: ModelLog;
  readonly #view: ServerView;
  /** Each client's subscriptions, oldest first. */
  readonly #subscriptions = new Map<NodeId, Subscription[]>();
  #gaps: Gap[] = [];

  constructor(log: ModelLog) {
    this.#log = log;
    this.#view = log.view;
  }

  onWatch(client: NodeId, watch: Watch): void {
    const replaced = this.#listSubscriptions(client);
    for (const subscription of replaced) subscription.replacedMs ??= this.#view.node.nowMs;
    const added: Subscription = { watch, sent: new Set(), counted: new Set(), next: watch.fromRevision };
    this.#subscriptions.set(client, [...replaced, added]);
    this.#expectChanges(client);
  }

  onProgress(): void {
    for (const client of this.#subscriptions.keys()) this.#expectChanges(client);
  }

  #listSubscriptions(client: NodeId): Subscription[] {
    const { nowMs } = this.#view.node;
    return (this.#subscriptions.get(client) ?? []).filter(
      ({ replacedMs = nowMs }) => nowMs <= replacedMs + maxBatchMs,
    );
  }

  /** Returns the first change that a subscription lacks, among those up to `maxRevision`. */
  #findNext(subscription: Subscription, maxRevision: number): Change | undefined {
    for (; subscription.next <= maxRevision; subscription.next++) {
      const change = this.#log.state.changes[subscription.next - 1];
      if (change && isMatch(subscription.watch, change) && !subscription.sent.has(change.revision))
        return change;
    }
    return undefined;
  }

  /** Returns whether a subscription has been sent the last change that it needs before this one, if there is any. */
  #hasPredecessor({ watch, sent }: Subscription, { revision }: Change): boolean {
    for (let earlier = revision - 1; earlier >= Math.max(1, watch.fromRevision); earlier--)
      if (isMatch(watch, this.#log.state.changes[earlier - 1]!)) return sent.has(earlier);
    return true;
  }

  #expectChanges(client: NodeId): void {
    const { revision } = this.#view.applied;
    const subscription = this.#subscriptions.get(client)!.at(-1)!;
    // A later change that did leave describes the failure better.
    const findGap = () => this.#gaps.find((gap) => gap.client === client);
    this.#view.node.expectWithin(
      0,
      () => subscription.replacedMs !== undefined || !this.#findNext(subscription, revision),
      () => findGap()?.anomaly ?? anomalies.stalledWatch.of(client),
      () =>
        findGap()?.text ??
        `${describeWatch(client, subscription.watch)}, and n1's store has reached revision ${revision}. ` +
          `Expected ${formatValue(this.#findNext(subscription, revision), 200)}, got nothing`,
    );
  }

  checkChanges(client: NodeId, changes: readonly Change[]): void {
    assertThat(
      Array.isArray(changes),
      anomalies.malformedMessage.of(client),
      `n1 sent ${client} Changes. Expected an array of changes, got ${formatValue(changes)}`,
    );
    // Batching can reorder whole messages, but not the changes within one.
    const isAscending = changes.every(
      (change, i) => i === 0 || change?.revision > (changes[i - 1]?.revision ?? 0),
    );
    const mayOvertake = isAscending && this.#view.node.mayBeHoldingMessages;
    for (const [i, change] of changes.entries()) this.#checkChange(client, change, i === 0 && mayOvertake);
    this.#gaps = this.#gaps.filter((gap) => !gap.isFilled());
  }

  #checkChange(client: NodeId, change: Change, mayOvertake: boolean): void {
    const subscriptions = this.#listSubscriptions(client);
    const revision = change?.revision;
    const stored =
      revision <= this.#view.applied.revision ? this.#log.state.changes[revision - 1] : undefined;
    const isStored = stored !== undefined && isEqual(stored, change);
    const matches = subscriptions.filter(({ watch }) => isStored && isMatch(watch, change));
    const owners = matches.filter(({ counted }) => !counted.has(revision));
    const isFilled = () => matches.some((subscription) => this.#hasPredecessor(subscription, change));
    if (owners.length === 0 || !isFilled()) {
      const { anomaly, text } = this.#blame(client, change, subscriptions.at(-1));
      if (owners.length === 0 || !mayOvertake) fail(anomaly, text);
      this.#gaps.push({ client, anomaly, text, isFilled });
      this.#view.node.expectWithin(0, isFilled, anomaly, () => text);
    }
    // The oldest Watch is the first to run out of time, so this leaves the most room for the others.
    owners[0]!.counted.add(revision);
    for (const { sent } of matches) sent.add(revision);
  }

  #blame(client: NodeId, change: Change, last: Subscription | undefined): Pick<Gap, "anomaly" | "text"> {
    const { revision } = this.#view.applied;
    const expected = last && this.#findNext(last, revision);
    const watches = last ? [{ sender: client, type: "Watch", fromRevision: last.watch.fromRevision }] : [];
    return {
      anomaly: anomalies.wrongChange.citing(...watches).of(client, change?.key),
      text:
        `${last ? describeWatch(client, last.watch) : `${client} has no watch`}, ` +
        `and n1's store has reached revision ${revision}. As its next change, ` +
        `expected ${expected ? formatComparison(change, expected) : `nothing, got ${formatValue(change)}`}`,
    };
  }
}

function isMatch({ prefix, fromRevision }: Watch, { key, revision }: Change): boolean {
  return revision >= fromRevision && key.startsWith(prefix);
}

function describeWatch(client: NodeId, { prefix, fromRevision }: Watch): string {
  return `${client} watches the prefix ${JSON.stringify(prefix)} from revision ${fromRevision}`;
}
