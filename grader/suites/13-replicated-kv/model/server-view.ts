import { maxBatchMs, type NodeDriver } from "#engine/testkit/index.ts";
import type { NodeId } from "#lib/sim";
import type { ServerMessage } from "#protocol/13-replicated-kv";

export type ServerDriver = NodeDriver<ServerMessage>;

export const self = "n1";

/** A term, and the time at which the server was told of it. */
export interface Leadership {
  readonly term: number;
  readonly leader: NodeId | null;
  readonly sinceMs: number;
}

/** A position in the log, the store's revision there, and the time at which the server was given it. */
export interface Progress {
  readonly index: number;
  readonly revision: number;
  readonly atMs: number;
}

/** The messages that the log has given one incarnation, which may not have looked at the last few ms of them. */
export class ServerView {
  readonly node: ServerDriver;
  readonly leaderships: Leadership[] = [{ term: 0, leader: null, sinceMs: Number.NEGATIVE_INFINITY }];
  readonly progress: Progress[] = [{ index: 0, revision: 0, atMs: Number.NEGATIVE_INFINITY }];
  /** The last term in which a proposal was refused, from which the server may infer that it has been deposed. */
  refusedIn: Leadership | undefined;

  constructor(node: ServerDriver) {
    this.node = node;
  }

  get current(): Leadership {
    return this.leaderships.at(-1)!;
  }

  get applied(): Progress {
    return this.progress.at(-1)!;
  }

  /** Whether the server has had time to learn of the current term. */
  get isSettled(): boolean {
    return this.current.sinceMs + maxBatchMs <= this.node.nowMs;
  }

  /** Returns whether the server has every reason to believe that it still leads this term. */
  isLeading(leadership = this.current): boolean {
    return leadership === this.current && leadership.leader === self && this.refusedIn !== leadership;
  }

  /** Returns whether a message that the server sends now could have been decided while `leader` led. */
  mayBelieveIn(leader: NodeId | null): boolean {
    const first = this.leaderships.findLastIndex(({ sinceMs }) => sinceMs + maxBatchMs < this.node.nowMs);
    return this.leaderships.slice(first).some((leadership) => leadership.leader === leader);
  }

  /** Returns the index that the server must have applied by the time `ms`. */
  getMinIndexAt(ms: number): number {
    return this.progress.findLast(({ atMs }) => atMs + maxBatchMs <= ms)!.index;
  }
}
