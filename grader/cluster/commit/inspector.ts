/*
 * Observes and holds commits in any learner's database. The messages between its nodes are the learner's own design, but
 * chapter 14's `Gateway` and `Shard` have fixed interfaces, so the inspector wraps those as they are imported. No Node APIs.
 */

import { resolveImportedFile } from "#engine/course/layers.ts";
import { getLoadedSubmission, type InProcessSubmission } from "#engine/runner/worker/module-loader.ts";
import type { SubmissionExports } from "#engine/runner/worker/submission-exports.ts";
import type { Context, Node, NodeId } from "#lib/sim";
import type { SqlRow } from "#lib/sql";
import type {
  Command,
  Exercise,
  GatewayConfig,
  GatewayMessage,
  Intent,
  Key,
  Reply,
  Shard,
  Timestamp,
} from "#protocol/14-distributed-sql";
import { sequencesTable } from "../sql/key-layout.ts";
import {
  type CommitPhase,
  type CommitProgress,
  commitPhases,
  formatKey,
  type KeyReport,
  type ShardQuery,
} from "./phases.ts";

const gatewayChapter = "14-distributed-sql";
/** Only a handler of the gateway can send its messages, so a timer checks whether they have been released. */
const releaseTimer = "$release";
const releasePollMs = 10;
const maxRememberedCommits = 200;

type GatewayContext = Context<GatewayMessage, unknown>;
type Outgoing = readonly [to: NodeId, message: GatewayMessage];

interface ObservedCommit {
  readonly primary: Key;
  /** The keys that have given each of these replies. */
  readonly replies: { readonly [type in "Prewritten" | "Committed"]: Set<Key> };
  readonly keys: Set<Key>;
  readonly progress: CommitProgress[];
  commitTs?: Timestamp;
  holdAfter: CommitPhase | undefined;
}

/** The inspector of one incarnation of one node. */
export class DatabaseInspector {
  readonly #onProgress: (progress: CommitProgress) => void;
  readonly #commits = new Map<Timestamp, ObservedCommit>();
  readonly #locks = new Map<Key, Intent>();
  readonly #versions = new Map<Key, Map<Timestamp, SqlRow>>();
  /** The locks that have been released, as "startTs key". */
  readonly #released = new Set<string>();
  readonly #heldMessages: Outgoing[] = [];
  #holdAfter: CommitPhase | undefined;
  #isHolding = false;

  /** `onProgress` is called inside the node's handler, so act on it only once that event's effects have been applied. */
  constructor(onProgress: (progress: CommitProgress) => void) {
    this.#onProgress = onProgress;
  }

  /** Returns a new, observed instance of a chapter that `loadSubmission` has loaded. */
  instantiate(slug: string): SubmissionExports {
    const submission = getLoadedSubmission(slug) as InProcessSubmission;
    if (slug === gatewayChapter) return this.#wrap(submission.instantiate());
    const file = resolveImportedFile("index.ts", `#work/${gatewayChapter}`)!;
    return submission.instantiate({ [file]: (exports) => this.#wrap(exports) });
  }

  /**
   * Releases the gateway, and holds it again when a commit that begins after this call completes `phase`, if one is given.
   * A held gateway's messages and replies are delayed, as a network might delay them. The node's replicas keep running.
   */
  holdAfter(phase: CommitPhase | undefined): void {
    for (const commit of this.#commits.values()) commit.holdAfter = undefined;
    this.#holdAfter = phase;
    this.#isHolding = false;
  }

  /** Returns the phases that a recent commit has completed on this gateway. */
  listProgress(startTs: Timestamp | undefined): readonly CommitProgress[] {
    return this.#commits.get(startTs ?? Number.NaN)?.progress.slice() ?? [];
  }

  /** Returns what this node's replicas have applied, for the keys that a query selects, or else for all keys. */
  inspect(query?: ShardQuery): KeyReport[] {
    const keys = new Set([...this.#locks.keys(), ...(query?.type === "locks" ? [] : this.#versions.keys())]);
    return [...keys]
      .filter((key) => query?.type !== "versions" || formatKey(key) === query.row)
      .map((key) => ({
        key,
        lock: this.#locks.get(key),
        versions: [...(this.#versions.get(key) ?? [])].map(([commitTs, row]) => ({ commitTs, row })),
      }));
  }

  /** Patches instances instead of replacing them, since a learner may have added methods or subclasses. */
  #wrap(exports: SubmissionExports): SubmissionExports {
    const { Gateway, newShard } = exports as Partial<Exercise>;
    const observe = (gateway: Node<GatewayMessage, unknown>) => this.#observeGateway(gateway);
    return {
      ...exports,
      ...(newShard && { newShard: (...args: []) => this.#observeShard(newShard(...args)) }),
      ...(Gateway && {
        Gateway: class extends Gateway {
          constructor(...args: [GatewayConfig]) {
            super(...args);
            observe(this);
          }
        },
      }),
    };
  }

  #observeShard(shard: Shard): Shard {
    const apply = shard.apply.bind(shard);
    return Object.assign(Object.isExtensible(shard) ? shard : { ...shard }, {
      apply: (command: Command) => {
        const reply = apply(command);
        this.#recordApplied(command, reply);
        return reply;
      },
    });
  }

  /** Old commands are applied again from snapshots. After a split, the parent replays locks that the child has released. */
  #recordApplied(command: Command, reply: Reply): void {
    const { startTs, key } = command;
    if (this.#released.has(`${startTs} ${key}`)) return;
    if (command.type === "Prewrite" && reply.type === "Prewritten") this.#locks.set(key, { ...command });
    const lock = this.#locks.get(key);
    if (lock?.startTs !== startTs || (reply.type !== "Committed" && reply.type !== "Aborted")) return;
    this.#locks.delete(key);
    this.#released.add(`${startTs} ${key}`);
    if (reply.type === "Committed" && lock.row)
      this.#versions.set(key, (this.#versions.get(key) ?? new Map()).set(reply.commitTs, lock.row));
  }

  #observeGateway(gateway: Node<GatewayMessage, unknown>): void {
    const onMessage = gateway.onMessage.bind(gateway);
    const onTimer = gateway.onTimer?.bind(gateway);
    gateway.onMessage = (ctx, from, message) =>
      this.#handle(ctx, (inner) => onMessage(inner, from, message), message);
    gateway.onTimer = (ctx, timer) =>
      this.#handle(ctx, (inner) => timer === releaseTimer || onTimer?.(inner, timer));
  }

  #handle(ctx: GatewayContext, handler: (ctx: GatewayContext) => void, received?: GatewayMessage): void {
    const changed = new Set([received && this.#recordMessage(received)]);
    const { self, disk, random, now, monotonicNow } = ctx;
    handler({
      self,
      now,
      monotonicNow,
      random,
      disk,
      clock: () => ctx.clock(),
      setTimer: (timer, delayMs) => ctx.setTimer(timer, delayMs),
      cancelTimer: (timer) => ctx.cancelTimer(timer),
      log: (text) => ctx.log(text),
      send: (to, message) => {
        changed.add(this.#recordMessage(message));
        this.#heldMessages.push([to, { ...message }]);
      },
    });
    for (const startTs of changed) if (startTs !== undefined) this.#advance(startTs);
    if (this.#isHolding) ctx.setTimer(releaseTimer, releasePollMs);
    else for (const [to, message] of this.#heldMessages.splice(0)) ctx.send(to, message);
  }

  /** Returns the start timestamp of the transaction that a message to or from the gateway belongs to, if any. */
  #recordMessage(message: GatewayMessage): Timestamp | undefined {
    if (!("key" in message)) return undefined;
    const { type, startTs, key } = message;
    // A sequence advances in a transaction of its own, which isn't the commit that the user means.
    if (type === "Prewrite" && !this.#commits.has(startTs) && !message.primary.includes(sequencesTable)) {
      const replies = { Prewritten: new Set<Key>(), Committed: new Set<Key>() };
      const { primary } = message;
      this.#commits.set(startTs, {
        primary,
        keys: new Set([primary]),
        replies,
        progress: [],
        holdAfter: this.#holdAfter,
      });
      if (this.#commits.size > maxRememberedCommits) this.#commits.delete(this.#commits.keys().next().value!);
    }
    const commit = this.#commits.get(startTs);
    if (!commit) return undefined;
    if (type === "Prewrite") commit.keys.add(key);
    else if (type === "Commit") commit.commitTs = message.commitTs;
    else if (type === "Prewritten" || type === "Committed") commit.replies[type].add(key);
    return startTs;
  }

  #advance(startTs: Timestamp): void {
    const commit = this.#commits.get(startTs);
    if (!commit) return;
    const { primary, keys, replies, commitTs, progress } = commit;
    const isComplete = {
      read: true,
      prewrite: replies.Prewritten.size === keys.size,
      timestamp: commitTs !== undefined,
      primary: replies.Committed.has(primary),
      secondaries: replies.Committed.size === keys.size,
    };
    for (const phase of commitPhases.slice(progress.length)) {
      if (!isComplete[phase]) return;
      const isHeld = phase === commit.holdAfter && !this.#isHolding;
      this.#isHolding ||= isHeld;
      progress.push({ phase, startTs, commitTs, primary, keys: [...keys], isHeld });
      this.#onProgress(progress.at(-1)!);
    }
  }
}
