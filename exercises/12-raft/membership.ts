import { todo } from "#lib/exercise";
import type { NodeId } from "#lib/sim";
import type { AddServer, Entry, RaftContext, RemoveServer } from "#protocol/12-raft";
import type { Raft } from "./raft.ts";

/**
 * Returns the members of the last Configuration in `entries`, or `before` if
 * there is none.
 */
export function latestMembers(before: readonly NodeId[], entries: readonly Entry[]): readonly NodeId[] {
  return todo("12.5");
}

/**
 * Adds or removes one server by appending a Configuration entry, which is
 * replicated like a command (thesis §4.1). The members keep their order, and a
 * new one goes last.
 *
 * A non-leader replies `Refused` with "not leader". A leader replies `Refused`
 * with "not now" if:
 * - its latest Configuration entry is still uncommitted;
 * - it has yet to commit an entry from its own term (Ongaro, raft-dev, 2015);
 * - the change would have no effect, or would remove the only member.
 *
 * Every server uses the latest configuration in its log, committed or not, for
 * counting votes, committing entries and addressing requests. The leader thus
 * stops sending to a removed member at once, except in response to its late
 * replies. It sends a new one AppendEntries within 10 ms, with the same initial
 * guesses as after an election.
 *
 * Truncating a Configuration entry reverts to the previous configuration. Every
 * server reports each committed one with `ApplyConfiguration`, and a snapshot
 * records the one in effect at its last entry.
 *
 * A server handles requests, and votes, whether or not it or the sender is in
 * its configuration. A member may be removed and added again with its disk
 * intact. What it acknowledged in the current term may still count, but nothing
 * from an earlier term does.
 *
 * A joining server starts no elections while its configuration is empty. While
 * it is catching up through configurations that omit it, it may start them or
 * not, but its own vote doesn't count.
 *
 * A leader that removes itself (thesis §4.2.2) carries on, sending entries and
 * snapshots but not counting itself, until its latest configuration is
 * committed. It then steps down, and later entries may be lost. It doesn't step
 * down on committing an older configuration that omits it, since it has been
 * added back. If it is deposed early, it must still start elections, in which
 * its own vote doesn't count. It may stop once it knows that its removal is
 * committed.
 *
 * A removed server gets no heartbeats, so it may keep starting elections. You
 * needn't defend against that until 12.7. In randomized runs, the grader shuts
 * such a server down once its removal commits, and after the faults stop, it
 * delivers the server's RequestVote only if no other log is more up-to-date.
 */
export function onMembershipChange(raft: Raft, ctx: RaftContext, request: AddServer | RemoveServer): void {
  todo("12.5");
}
