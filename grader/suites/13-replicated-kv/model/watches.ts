import { assertThat, fail, maxBatchMs } from "#engine/testkit/index.ts";
import type { NodeId } from "#lib/sim";
import { formatComparison, formatValue } from "#lib/trace";
import type { Change, Watch } from "#protocol/13-replicated-kv";
import { anomalies } from "../rules.ts";
import { isEqual } from "./kv-state.ts";
import type { ModelLog } from "./log.ts";
import type { ServerView } from "./server-view.ts";

/** A position in one Watch. Once it has been replaced, only changes that were already batched can follow. */
interface Cursor {
  readonly watch: Watch;
  readonly next: number;
  readonly replacedMs?: number;
}

/** The rules for one incarnation's watches. */
export class WatchContract {
  readonly #log: ModelLog;
  readonly #view: ServerView;
  /** Every position that a client could be in, oldest Watch first. A change doesn't say which Watch it is for. */
  readonly #cursors = new Map<NodeId, Cursor[]>();

  constructor(log: ModelLog) {
    this.#log = log;
    this.#view = log.view;
  }

  onWatch(client: NodeId, watch: Watch): void {
    const replaced = this.#listCursors(client).map((cursor) => ({
      replacedMs: this.#view.node.nowMs,
      ...cursor,
    }));
    this.#cursors.set(client, [...replaced, { watch: { ...watch }, next: watch.fromRevision }]);
    this.#expectChanges(client);
  }

  onProgress(): void {
    for (const client of this.#cursors.keys()) this.#expectChanges(client);
  }

  #listCursors(client: NodeId): Cursor[] {
    const { nowMs } = this.#view.node;
    return (this.#cursors.get(client) ?? []).filter(
      ({ replacedMs = nowMs }) => nowMs <= replacedMs + maxBatchMs,
    );
  }

  /** Returns the next change for a cursor, among those up to `maxRevision`. */
  #findNext({ watch, next }: Cursor, maxRevision: number): Change | undefined {
    const { changes } = this.#log.state;
    for (let i = Math.max(0, next - 1); i < maxRevision; i++)
      if (changes[i]!.key.startsWith(watch.prefix)) return changes[i];
    return undefined;
  }

  #expectChanges(client: NodeId): void {
    const { revision } = this.#view.applied;
    const getCursor = () => this.#cursors.get(client)!.at(-1)!;
    const { watch } = getCursor();
    const isDone = (cursor: Cursor) => cursor.watch === watch && !this.#findNext(cursor, revision);
    this.#view.node.expectWithin(
      0,
      () => getCursor().watch !== watch || this.#cursors.get(client)!.some(isDone),
      anomalies.stalledWatch.of(client),
      () =>
        `${describeWatch(client, watch)}, and n1's store has reached revision ${revision}. ` +
        `Expected ${formatValue(this.#findNext(getCursor(), revision), 200)}, got nothing`,
    );
  }

  checkChanges(client: NodeId, changes: readonly Change[]): void {
    assertThat(
      Array.isArray(changes),
      anomalies.malformedMessage.of(client),
      `n1 sent ${client} Changes. Expected an array of changes, got ${formatValue(changes)}`,
    );
    for (const change of changes) this.#checkChange(client, change);
  }

  #checkChange(client: NodeId, change: Change): void {
    const cursors = this.#listCursors(client);
    const { revision } = this.#view.applied;
    const matches = cursors.filter((cursor) => isEqual(this.#findNext(cursor, revision), change));
    const first = matches[0];
    const last = cursors.at(-1);
    if (!first) {
      const expected = last && this.#findNext(last, revision);
      const watches = last ? [{ sender: client, type: "Watch", fromRevision: last.watch.fromRevision }] : [];
      fail(
        anomalies.wrongChange.citing(...watches).of(client, change?.key),
        `${last ? describeWatch(client, last.watch) : `${client} has no watch`}, ` +
          `and n1's store has reached revision ${revision}. As its next change, ` +
          `expected ${expected ? formatComparison(change, expected) : `nothing, got ${formatValue(change)}`}`,
      );
    }
    const updated = cursors.slice(cursors.indexOf(first)).flatMap((cursor) => {
      // The change may have been for an earlier Watch, in which case this one hasn't begun.
      const isUnstarted = cursor.watch !== first.watch && cursor.next === cursor.watch.fromRevision;
      const advanced = matches.includes(cursor) ? [{ ...cursor, next: change.revision + 1 }] : [];
      return isUnstarted ? [cursor, ...advanced] : advanced;
    });
    this.#cursors.set(client, updated);
  }
}

function describeWatch(client: NodeId, { prefix, fromRevision }: Watch): string {
  return `${client} watches the prefix ${JSON.stringify(prefix)} from revision ${fromRevision}`;
}
