/*
 * A follower's commit index shows only in the requests that it sends once it leads. These runs check that one field, without
 * the model of a whole server, so that a mistake in the leader's later steps doesn't fail the follower's.
 */

import { assertThat, checkDirectedRuns, type NodeModel, type RunContext } from "#engine/testkit/index.ts";
import type { AppendEntries, Entry, Exercise, RaftMessage } from "#protocol/12-raft";
import { self, threeMembers } from "../model/setup.ts";
import { anomalies } from "../rules.ts";
import { config as clusterConfig } from "../scenarios/config.ts";

const config = { ...clusterConfig, members: threeMembers };

/** Starts a server whose peers grant every vote, and collects the AppendEntries that it sends. */
function startServer(work: Exercise, run: RunContext) {
  const requests: AppendEntries[] = [];
  const { node } = run.startNode<RaftMessage, NodeModel<RaftMessage>>((_random, driver) => ({
    self,
    peers: config.members.filter((id) => id !== self),
    timeScaleMs: config.heartbeatMs,
    events: {},
    createNode: () => new work.Raft(config),
    onSend(_to, message) {
      if (message.type === "AppendEntries") requests.push(message);
    },
    onPeerReceive(peer, message) {
      if (message.type === "RequestVote")
        driver.enqueue(peer, { type: "RequestVoteReply", term: message.term, voteGranted: true });
    },
  }));
  return { node, requests };
}

/** Follows a long request with a short one, whose `leaderCommit` is older or newer, and then elects the server. */
export function checkCommitIndexKept(work: Exercise): void {
  const log = [1, 2, 3, 4, 5].map((index): Entry => ({ type: "Command", term: 1, command: `v${index}` }));
  const header = { type: "AppendEntries", term: 1, prevLogIndex: 0, prevLogTerm: 0 } as const;
  checkDirectedRuns(
    [1, 4].map((leaderCommit) => (run) => {
      const { node, requests } = startServer(work, run);
      run.step("n1 got entries 1 to 5 with leaderCommit 3");
      node.deliver("n2", { ...header, entries: log, leaderCommit: 3 });
      node.advance(config.heartbeatMs);
      run.step(`it got entries 1 and 2 again, with leaderCommit ${leaderCommit}`);
      node.deliver("n2", { ...header, entries: log.slice(0, 2), leaderCommit });
      run.step("it timed out, and got every vote that it asked for");
      node.runHealthy(3 * config.electionMaxMs, () => requests.length > 0);
      assertThat(
        requests.length > 0,
        anomalies.noLeader.of(self),
        "expected n1 to win an election and send a heartbeat, but it sent none",
      );
      for (const { leaderCommit: actual } of requests)
        assertThat(
          actual === 3,
          (actual > 3 ? anomalies.prematureCommit : anomalies.staleCommitIndex).of(self),
          "as a follower, n1 learned that its log was committed through entry 3, and now it leads. " +
            `Expected leaderCommit 3 in its heartbeat, got ${actual}`,
        );
    }),
  );
}
