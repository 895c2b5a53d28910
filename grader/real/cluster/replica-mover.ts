import type { NodeId } from "#lib/sim";
import type { GroupId, GroupPlacement, MoveReplica, ReplicaMoved } from "#protocol/19-your-database";
import { UsageError } from "../../course/chapters.ts";

/** The interval at which a move is requested again, each time from another node. */
export const moveRetryMs = 250;

/** Tracks where a SQL store's replicas are, and admits only the moves that chapter 19 allows. It does no I/O. */
export class ReplicaMover {
  /** The requests that the caller must keep sending. */
  pending: readonly MoveReplica[] = [];
  readonly #completed: MoveReplica[] = [];
  readonly #members: Map<GroupId, readonly NodeId[]>;

  constructor(placement: GroupPlacement) {
    this.#members = new Map(Object.entries(placement));
  }

  /** The members of each group that has no move in progress. */
  get placement(): GroupPlacement {
    return Object.fromEntries(
      [...this.#members].filter(([group]) => !this.pending.some((move) => move.group === group)),
    );
  }

  formatStatus(): string[] {
    const groups = [...this.#members].map(
      ([group, members]) => `${group} on ${members.toSorted().join(" ")}`,
    );
    return [groups.join(", "), ...this.pending.map(({ requestId }) => `"${requestId}" is in progress`)];
  }

  /** Returns the commands that would move a node's replicas to some of `nodes`. */
  suggestMoves(from: NodeId, nodes: readonly NodeId[]): string[] {
    return Object.entries(this.placement).flatMap(([group, members]) => {
      const to = nodes.find((id) => !this.#hasJoined(group, id));
      return to && members.includes(from) ? [`move ${group} ${from} ${to}`] : [];
    });
  }

  #hasJoined(group: GroupId, id: NodeId): boolean {
    return (
      this.#members.get(group)!.includes(id) ||
      this.#completed.some((move) => move.group === group && move.from === id)
    );
  }

  /** @throws UsageError if the move isn't allowed. */
  start(group: GroupId, from: NodeId, to: NodeId): void {
    const members = this.#members.get(group);
    if (!members)
      throw new UsageError(
        `Unknown group "${group}": expected one of ${[...this.#members.keys()].join(", ")}.`,
      );
    if (this.pending.some((move) => move.group === group))
      throw new UsageError(`A replica of ${group} is already moving. Wait until that move is complete.`);
    if (!members.includes(from))
      throw new UsageError(`${from} has no replica of ${group}: expected one of ${members.join(", ")}.`);
    if (this.#hasJoined(group, to))
      throw new UsageError(`${to} is or was a member of ${group}. Choose a node that has never been one.`);
    // No move can be made twice, so the command is a unique ID.
    const requestId = `move ${group} ${from} ${to}`;
    this.pending = [...this.pending, { type: "MoveReplica", requestId, group, from, to }];
  }

  /** Records an acknowledgment. Returns the command that it completes, unless it is a duplicate. */
  confirm({ requestId }: ReplicaMoved): string | undefined {
    const move = this.pending.find((candidate) => candidate.requestId === requestId);
    if (!move) return undefined;
    this.pending = this.pending.filter((other) => other !== move);
    this.#completed.push(move);
    this.#members.set(move.group, [
      ...this.#members.get(move.group)!.filter((id) => id !== move.from),
      move.to,
    ]);
    return requestId;
  }
}
