import type { Operation } from "#lib/history";
import type { Json } from "#lib/sim";
import { toMapKey } from "../map-key.ts";
import type { Verdict, Witness } from "../verdict.ts";
import type { Model } from "./model.ts";
import { type QueueInput, queue } from "./models.ts";
import { QueueExplainer, type QueueItem, type QueueOperation } from "./queue-explanation.ts";

/**
 * Checks a FIFO queue for linearizability in O(n log n) time. This requires the `step` of {@link queue}, and values that
 * are distinct and not null, so that each dequeue identifies its enqueue. Otherwise it returns undefined, and the caller
 * must fall back to a search.
 *
 * Such a history is linearizable if and only if it has none of four violations (Henzinger, Sezgin and Vafeiadis,
 * "Aspect-Oriented Linearizability Proofs", CONCUR 2013):
 *
 * 1. A value is dequeued that hasn't been enqueued.
 * 2. A value is dequeued twice.
 * 3. One value is enqueued before another, but the other is dequeued first.
 * 4. A dequeue finds the queue empty, although at every instant of that dequeue some value must have been in it.
 *
 * Each is found by sorting. For other algorithms with this bound, see Lee and Mathur (arXiv 2410.04581) and Abdulla and
 * others ("Efficient Linearizability Monitoring", PLDI 2025).
 *
 * `operations` are the queue's operations that didn't fail. `all` is the whole history, used only for explanations.
 */
export function checkQueue<Input, Output, State>(
  operations: readonly Operation<Input, Output>[],
  model: Model<Input, Output, State>,
  key: string | undefined,
  all: readonly Operation<Input, Output>[],
): Verdict | undefined {
  if ((model.step as unknown) !== queue.step) return undefined;
  const queueModel = model as unknown as Model<QueueInput, Json, readonly Json[]>;
  const own = operations as readonly QueueOperation[];
  const byValue = createItems(own, queueModel.initial);
  if (!byValue) return undefined;
  const explainer = new QueueExplainer(queueModel, key, all as readonly QueueOperation[]);
  const dequeues = own.filter(({ input }) => input.type !== "enqueue");
  const completed = dequeues
    .filter(({ outcome }) => outcome === "ok")
    .sort((a, b) => (a.returnedAt as number) - (b.returnedAt as number));
  const unmatched = matchDequeues(completed, byValue, explainer);
  if (unmatched) return { ok: false, witness: unmatched };
  // An enqueue with an unknown outcome may never have happened, and it constrains nothing unless its value was seen.
  const items = [...byValue.values()]
    .filter(({ enqueuedBy, dequeue }) => dequeue || enqueuedBy < Number.POSITIVE_INFINITY)
    .sort((a, b) => a.enqueuedBy - b.enqueuedBy || 0);
  assignUnknownDequeues(
    items,
    dequeues.filter(({ outcome }) => outcome !== "ok"),
  );
  const witness = findOvertaking(items, explainer) ?? findFalseEmpty(items, completed, explainer);
  return witness ? { ok: false, witness } : { ok: true };
}

/** Returns an item for each value, keyed by `toMapKey`, or undefined if a value is null or appears twice. */
function createItems(
  operations: readonly QueueOperation[],
  initial: readonly Json[],
): Map<unknown, QueueItem> | undefined {
  const items = new Map<unknown, QueueItem>();
  const add = (
    value: Json,
    enqueue: QueueOperation | undefined,
    enqueuedFrom: number,
    enqueuedBy: number,
  ) => {
    const id = toMapKey(value ?? null);
    if (id === null || items.has(id)) return false;
    const staysUntil = Number.POSITIVE_INFINITY;
    items.set(id, { value, enqueue, enqueuedFrom, enqueuedBy, staysUntil, dequeue: undefined });
    return true;
  };
  // The initial values count as enqueued one after another, before the history begins.
  const start = operations.reduce((min, { invokedAt }) => Math.min(min, invokedAt), 0) - initial.length;
  if (!initial.every((value, i) => add(value, undefined, start + i, start + i))) return undefined;
  for (const operation of operations) {
    const { input, outcome, invokedAt, returnedAt } = operation;
    const end = outcome === "ok" ? (returnedAt as number) : Number.POSITIVE_INFINITY;
    if (input.type === "enqueue" && !add(input.value, operation, invokedAt, end)) return undefined;
  }
  return items;
}

/** Gives each item the dequeue that returned it, and looks for violations 1 and 2. */
function matchDequeues(
  dequeues: readonly QueueOperation[],
  items: ReadonlyMap<unknown, QueueItem>,
  explainer: QueueExplainer,
): Witness | undefined {
  for (const dequeue of dequeues) {
    if (dequeue.output === null) continue;
    const item = items.get(toMapKey(dequeue.output));
    if (!item) return explainer.explainUnknownValue(dequeue);
    if (item.dequeue) return explainer.explainDuplicate(dequeue, item);
    if ((dequeue.returnedAt as number) < item.enqueuedFrom) return explainer.explainFuture(dequeue, item);
    item.dequeue = dequeue;
    item.staysUntil = dequeue.invokedAt;
  }
  return undefined;
}

/**
 * Lets the dequeues with unknown outcomes take the values that nobody received, the earliest dequeue taking the earliest
 * value. No other choice can do better: a value that was enqueued earlier blocks more of the others, and this order leaves
 * the queue possibly empty at every instant at which any order does.
 */
function assignUnknownDequeues(items: readonly QueueItem[], unknown: QueueOperation[]): void {
  unknown.sort((a, b) => a.invokedAt - b.invokedAt);
  const missing = items.filter(({ dequeue }) => !dequeue);
  for (const [i, item] of missing.slice(0, unknown.length).entries()) {
    item.dequeue = unknown[i] as QueueOperation;
    item.staysUntil = item.dequeue.invokedAt;
  }
}

/** Looks for violation 3. The items are sorted by `enqueuedBy`. */
function findOvertaking(items: readonly QueueItem[], explainer: QueueExplainer): Witness | undefined {
  const received = items
    .filter(({ dequeue }) => dequeue?.outcome === "ok")
    .sort((a, b) => a.enqueuedFrom - b.enqueuedFrom);
  let lastToLeave: QueueItem | undefined;
  let next = 0;
  for (const item of received) {
    for (let ahead = items[next]; ahead && ahead.enqueuedBy < item.enqueuedFrom; ahead = items[++next])
      if (!lastToLeave || ahead.staysUntil > lastToLeave.staysUntil) lastToLeave = ahead;
    if (lastToLeave && (item.dequeue?.returnedAt as number) < lastToLeave.staysUntil)
      return explainer.explainOvertaking(item, lastToLeave, items);
  }
  return undefined;
}

/** Looks for violation 4. The items are sorted by `enqueuedBy`. */
function findFalseEmpty(
  items: readonly QueueItem[],
  dequeues: readonly QueueOperation[],
  explainer: QueueExplainer,
): Witness | undefined {
  const empty = dequeues.filter(({ output }) => output === null).sort((a, b) => a.invokedAt - b.invokedAt);
  // This is the first instant, from the dequeue's invocation on, at which the queue may be empty.
  let emptyAt = Number.NEGATIVE_INFINITY;
  let next = 0;
  for (const dequeue of empty) {
    emptyAt = Math.max(emptyAt, dequeue.invokedAt);
    for (let item = items[next]; item && item.enqueuedBy < emptyAt; item = items[++next])
      emptyAt = Math.max(emptyAt, item.staysUntil);
    if ((dequeue.returnedAt as number) < emptyAt)
      return explainer.explainFalseEmpty(dequeue, listCover(items, dequeue), items);
  }
  return undefined;
}

/** Returns the fewest items of which one is in the queue at each instant of a dequeue, in order. */
function listCover(items: readonly QueueItem[], { invokedAt, returnedAt }: QueueOperation): QueueItem[] {
  const cover: QueueItem[] = [];
  let next = 0;
  for (let time = invokedAt; time <= (returnedAt as number);) {
    let last = items[next] as QueueItem;
    for (let item = items[next]; item && item.enqueuedBy < time; item = items[++next])
      if (item.staysUntil > last.staysUntil) last = item;
    cover.push(last);
    time = last.staysUntil;
  }
  return cover;
}
