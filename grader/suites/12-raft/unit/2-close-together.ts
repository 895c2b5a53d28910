/*
 * A design may put off what it sends for a few ms. Here, a new term begins in just these ms.
 */
import { app } from "#lib/sim";
import { assertThat } from "../../../testkit/index.ts";
import { HonestFollower } from "./honest-follower.ts";
import { brings, Leader, slow } from "./replication-harness.ts";
import { command, logOf, messagesIn, type RaftClass, ServerHarness } from "./server-harness.ts";

export function confirmsToTheSender(Raft: RaftClass): void {
  const n1 = new ServerHarness(Raft).withLog(logOf(1, 1));
  const after2 = { prevLogIndex: 2, prevLogTerm: 1, leaderCommit: 0 };
  n1.node.receive("n10", { type: "AppendEntries", term: 2, ...after2, entries: [command(2, "x")] });
  for (const { message } of messagesIn(n1.append({ term: 3, ...after2 }, "n2"), "AppendEntriesReply", "n2"))
    assertThat(
      !message.success || message.matchIndex <= 2,
      `n10, the leader of term 2, sends n1 entry 3. In the same ms, n2, the leader of term 3, sends a heartbeat with prevLogIndex = 2. n2's entry 3 may be another one, but n1 tells n2 that their logs are equal up to ${message.matchIndex}`,
    );
}

export function sendsAtOnceInALaterTerm(Raft: RaftClass): void {
  const { n1, term } = Leader.of(Raft, [], slow);
  n1.node.receive(app, { type: "Propose", command: "x" });
  n1.append({ term: term + 1 });
  const leader = new Leader(n1);
  const followers = leader.others.map((id) => new HonestFollower(id, leader.before));
  n1.serve(followers, 0, leader.first);
  const { index, sent } = leader.propose("y");
  assertThat(
    brings(sent, "n10", index),
    `n1 led term ${term}, and lost that term in the same ms in which its application proposed x. Now n1 leads term ${leader.term}, and its application proposes y: n1 should send n10 this entry within 10 ms, but it doesn't`,
  );
}
