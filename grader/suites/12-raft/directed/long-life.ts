import { checkLongLife, type LongOutage } from "#engine/testkit/index.ts";
import type { NodeId } from "#lib/sim";
import type { Apply, Exercise, RaftMessage } from "#protocol/12-raft";
import { config, numberedIds } from "../scenarios/config.ts";
import { ClusterObserver } from "../scenarios/observer.ts";

const members = numberedIds(3);

/** Again and again, n2 gets n1's vote and falls silent, so that n1 has to win the next term. */
export function checkElectionLife({ Raft }: Exercise): void {
  checkLongLife<RaftMessage>(() => {
    let lastTerm = 0;
    return {
      server: "n1",
      nodes: { n1: () => new Raft({ ...config, members }) },
      peers: ["n2", "n3"],
      client: "n2",
      respond(message) {
        if ("term" in message) lastTerm = Math.max(lastTerm, message.term);
        if (message.type === "RequestVote")
          return { type: "RequestVoteReply", term: message.term, voteGranted: true };
        if (message.type !== "AppendEntries") return undefined;
        const matchIndex = message.prevLogIndex + message.entries.length;
        return { type: "AppendEntriesReply", term: message.term, success: true, matchIndex, hintIndex: 0 };
      },
      operations: {
        *election() {
          const term = lastTerm + 1;
          // A new leader may append a no-op, so n2 claims a log that is at least as good.
          const request = {
            type: "RequestVote",
            term,
            lastLogIndex: 2 * lastTerm,
            lastLogTerm: lastTerm,
          } as const;
          yield { request, reply: { type: "RequestVoteReply" }, ok: { voteGranted: true } };
          yield { reply: (message) => message.type === "AppendEntries" && message.term > term };
        },
      },
      outages: [
        {
          description: "every vote for n1 was lost",
          drops: ({ type }, _from, to) => type === "RequestVoteReply" && to === "n1",
        },
      ],
      timeoutMs: 400,
      batchSize: 1,
      outageSize: 70,
    };
  });
}

const outages = {
  lostReplies: {
    description: "every AppendEntriesReply was lost",
    drops: ({ type }) => type === "AppendEntriesReply",
  },
  partition: { description: "no server could reach another", drops: () => true },
} satisfies { readonly [name: string]: LongOutage<RaftMessage> };

interface ReplicationOptions {
  /** Whether the outage is a crash of both followers, instead of the faults of the network. */
  readonly crashes?: boolean;
  /** Whether a follower also falls far behind under one leader, while the logs are checked. */
  readonly lags?: boolean;
  readonly compacts?: boolean;
  readonly maxEntries?: number;
}

/** A command counts as served once all three servers have applied it. */
export function checkReplicationLife(
  { Raft }: Exercise,
  { crashes = false, lags = false, compacts = false, maxEntries = 1_000_000 }: ReplicationOptions = {},
): void {
  checkLongLife<RaftMessage>(() => {
    const appliedIndexes = new Map(members.map((id) => [id, 0]));
    let leader = { id: "n1", term: 0 };
    let followers: NodeId[] = [];
    const findFollowers = () => {
      followers = members.filter((id) => id !== leader.id);
    };
    const lostFollower: LongOutage<RaftMessage> = {
      description: "one follower was unreachable",
      begin: findFollowers,
      drops: (_message, from, to) => from === followers[0] || to === followers[0],
    };
    // The follower still hears the leader, so it starts no election.
    const lag: LongOutage<RaftMessage> = {
      description: "every reply from one follower was lost",
      begin: findFollowers,
      drops: (_message, from) => from === followers[0],
      scale: 2.5,
    };
    const servers = Object.fromEntries(members.map((id) => [id, members]));
    const crash: LongOutage<RaftMessage> = {
      description: "both followers were down",
      begin: findFollowers,
      get crashed() {
        return followers;
      },
    };
    return {
      server: "n1",
      nodes: Object.fromEntries(
        members.map((id) => [id, () => new Raft({ ...config, members, maxEntries })]),
      ),
      respond(message, id) {
        if (message.type === "BecameLeader" && message.term > leader.term)
          leader = { id, term: message.term };
        if (message.type === "Restore") appliedIndexes.set(id, message.lastIncludedIndex);
        if (message.type !== "Apply") return undefined;
        const { index } = message;
        appliedIndexes.set(id, index);
        return compacts && index % 3 === 0
          ? { type: "Compact", lastIncludedIndex: index, data: index }
          : undefined;
      },
      operations: {
        *command(id) {
          const command = `c${id}`;
          const { index } = (yield {
            from: [leader.id],
            request: { type: "Propose", command },
            reply: (message) =>
              message.type === "Refused" || (message.type === "Apply" && message.command === command),
            ok: { type: "Apply" },
          }) as Apply;
          yield { reply: () => members.every((member) => (appliedIndexes.get(member) ?? 0) >= index) };
        },
      },
      outages: crashes
        ? [crash]
        : [outages.lostReplies, lostFollower, outages.partition, ...(lags ? [lag] : [])],
      invariants: lags ? [new ClusterObserver({ servers, isDurable: false }).invariant()] : [],
      losses: [{ operation: "command", message: { type: "AppendEntries" } }],
      timeoutMs: 500,
    };
  });
}
