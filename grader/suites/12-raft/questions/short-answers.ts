/* Questions for exams, with their model answers. No handout has this file. */

import { askToBreak, askWhichBreaks, type ShortAnswerTemplate } from "#quiz/short-answer.ts";

const completeness: ShortAnswerTemplate = {
  name: "12.2/completeness",
  points: 4,
  make({ shared, random, nodes }) {
    const [leader, winner] = random.shuffle(nodes);
    const term = random.between(3, 7);
    const later = term + random.between(3, 5);
    const index = random.between(11, 60);
    const [change, effect] = shared.pick([
      [
        `a server accepted AppendEntries from an earlier term than its own`,
        `The second step fails. The witness could vote first, and store the entry afterward, so its vote would say
          nothing about the entry. The third step fails too, since a deposed leader's request could remove the entry
          from the witness. Accept either.`,
      ],
      [
        `voters compared only the lengths of logs`,
        `The last step fails. ${winner}'s log could be longer because of uncommitted entries from a term before ${term},
          and lack the entry.`,
      ],
      [
        `a follower truncated its log after prevLogIndex on every request that it accepted`,
        `The third step fails. A delayed request could remove the entry from the witness before it votes.`,
      ],
    ] as const);
    return {
      setting: `In a Raft cluster of five, ${leader} creates entry ${index} in term ${term}, and commits it in that
        term. Later, ${winner} wins term ${later}. You may assume Log Matching, and that the leaders of all the terms in
        between had the entry.`,
      tasks: [
        {
          ask: `Argue that ${winner} has the entry. Say which of Raft's rules each step relies on.`,
          answer: [
            `A majority stored the entry in term ${term}, and a majority voted for ${winner}, so some server, the
              witness, did both.`,
            `It stored the entry first, because after voting in term ${later} it would have rejected term ${term} as stale.`,
            `It still had the entry when it voted, because a follower truncates only what conflicts with a leader's log,
              and those leaders had it.`,
            `By the election restriction, ${winner}'s log was at least as up-to-date. If both ended in the same term,
              ${winner}'s was at least as long, and so contains the witness's. Otherwise it ended in a higher term,
              whose leader had the entry, so by Log Matching ${winner} has it too.`,
          ],
          marks: [
            `A server that is in both the majority that stored the entry and the one that voted.`,
            `That server had the entry when it voted, with a reason from stale terms or from the rule for truncation.`,
            `The election restriction, with both of its cases.`,
          ],
        },
        {
          ask: `Which step of your argument would fail if ${change}, and how?`,
          answer: effect,
          marks: [`The claim that becomes false, and why, however the student has numbered the steps.`],
        },
      ],
      mistakes: `"Majorities overlap, so the leader has it", which earns only the first point. Saying that the winner
        fetches what it lacks, as in Paxos.`,
    };
  },
};

const election: ShortAnswerTemplate = {
  name: "12.1/election",
  points: 3,
  make(draw) {
    const [a, b, c] = draw.random.shuffle(draw.nodes.slice(0, 3));
    const t = draw.random.between(3, 9);
    const harm = "two leaders in the same term";
    return askToBreak(
      draw,
      `A Raft cluster has the servers ${draw.nodes.slice(0, 3).join(", ")}. All are followers in term ${t}, with equal
        logs.`,
      [
        {
          change: `a server clears votedFor whenever it accepts an AppendEntries, as well as when its term rises.`,
          run: [
            `${a} and ${c} both become candidates in term ${t + 1}. ${b} votes for ${a}, which wins.`,
            `${a}'s heartbeat reaches ${b}, which forgets its vote. Nothing from ${a} reaches ${c}.`,
            `${c}'s request reaches ${b}, which grants it. ${c} wins term ${t + 1} too, which violates Election Safety.`,
          ],
          trigger: "the winner's AppendEntries reaches a voter before a rival's request of the same term",
          harm,
          fix: `A server forgets its vote only when its term rises.`,
          mistakes: `Two leaders in different terms, which Raft allows.`,
        },
        {
          change: `a candidate counts every RequestVoteReply that has voteGranted set, once for each sender.`,
          run: [
            `${a} campaigns in term ${t + 1}. ${b} votes for it, but the reply is slow.`,
            `${a} times out, and campaigns in term ${t + 2}. Those requests are lost.`,
            `${c} times out until it is in term ${t + 2} too, and wins it with ${b}'s vote.`,
            `The old reply arrives, and ${a} leads term ${t + 2} too, which violates Election Safety.`,
          ],
          trigger:
            "a vote from an earlier term arrives late, and its sender has backed a rival in the current term",
          harm,
          fix: `A candidate counts only votes for its current term, and starts each election's count afresh.`,
          mistakes: `Two leaders in different terms, which Raft allows. A duplicated reply, which this code counts once.`,
        },
      ],
    );
  },
};

const replication: ShortAnswerTemplate = {
  name: "12.2/replication",
  points: 4,
  make(draw) {
    const [a, b, c] = draw.nodes;
    const i = draw.random.between(5, 40);
    const t = draw.random.between(2, 7);
    return askWhichBreaks(
      draw,
      `A Raft cluster has the servers ${a}, ${b} and ${c}. ${a} leads term ${t}, and all have committed entries 1 to
        ${i}. In any AppendEntries, a leader may send fewer entries than it has, even none.`,
      [
        {
          change: `A leader raises its commit index to the highest index that a majority of the servers match. It
            appends no no-op.`,
          run: [
            `${a} appends x at index ${i + 1}, sends it to nobody, and crashes.`,
            `${c} wins term ${t + 1} with ${b}'s vote, appends y at ${i + 1}, and crashes too.`,
            `${a} returns, wins term ${t + 2} with ${b}'s vote, copies x to ${b}, commits and applies it, and crashes.`,
            `${c} returns and wins term ${t + 3}, since its last term, ${t + 1}, beats ${b}'s ${t}. It overwrites x,
              which violates Leader Completeness.`,
          ],
          trigger:
            "a leader commits an entry from an earlier term, while another server has a conflicting entry from a term in between",
          harm: "that server's election, and the loss of the committed entry",
          fix: `A leader counts replicas only for an entry of its own term. Earlier entries are committed along with
            that one.`,
          mistakes: `Electing a server that the election restriction would stop. Blaming the missing no-op, which is
            optional.`,
        },
        {
          change: `A follower that accepts an AppendEntries raises its commit index to the lesser of leaderCommit and
            the last index of its own log.`,
          run: [
            `${a} appends x and y, at ${i + 1} and ${i + 2}. x reaches ${b}, y reaches nobody, and ${a} is cut off.`,
            `${b} wins term ${t + 1}, and with ${c} commits z at ${i + 2}.`,
            `The network heals. ${b} sends ${a} a request with no entries, prevLogIndex ${i + 1} and leaderCommit
              ${i + 2}. It passes the check, and nothing in it conflicts with y.`,
            `${a} applies y at ${i + 2}, where the others applied z. That violates State Machine Safety.`,
          ],
          trigger: `a follower has a leftover entry beyond the end of a request that passes the consistency check, and
            leaderCommit covers that index`,
          harm: "two servers that apply different commands at one index",
          fix: `Take the lesser of leaderCommit and the index at which the request ends, and never lower the commit index.`,
          mistakes: `A request that includes the conflicting entry, which truncates the leftover first.`,
        },
      ],
      [
        {
          change: `A leader ignores hintIndex, and lowers nextIndex by one after a rejection, though never to matchIndex
            or below.`,
          reason: `nextIndex is only a guess. The consistency check decides what a follower accepts, and only matchIndex
            counts toward a commit, so the repair merely takes more round trips.`,
        },
        {
          change: `A follower keeps any entries beyond the end of an AppendEntries that has no conflict, even if they
            come from a deposed leader.`,
          reason: `It acknowledges and commits only as far as the request's end, so such entries are neither counted nor
            applied. They are truncated when a request conflicts with them.`,
        },
      ],
    );
  },
};

const persistence: ShortAnswerTemplate = {
  name: "12.3/persistence",
  points: 4,
  make(draw) {
    const [a, b, c, d, e] = draw.nodes;
    const i = draw.random.between(5, 40);
    const t = draw.random.between(2, 7);
    const harm = "a committed entry that is overwritten, or that a later leader lacks";
    return askWhichBreaks(
      draw,
      `A Raft cluster has the servers ${a} to ${e}, which can crash and restart. ${a} leads term ${t}, and all logs end
        at index ${i - 1}.`,
      [
        {
          change: `A server writes its term to disk only when it casts a vote.`,
          run: [
            `${a} is cut off. ${c} wins term ${t + 1} with the votes of ${d} and ${e}.`,
            `${c} commits x at index ${i}, on itself, ${b} and ${d}. ${b} didn't vote, so it restarts after a crash in
              term ${t}.`,
            `${a} reaches ${b} with its own y at ${i}. Term ${t} doesn't look stale, so ${b} replaces x.`,
            `${a} wins a later term with the votes of ${b} and ${e}, without x. That violates Leader Completeness.`,
          ],
          trigger:
            "a server learns of a term without voting in it, acknowledges an entry, restarts, and then obeys the old leader",
          harm,
          fix: `A new term must be durable before the server sends any message in it, however it learned of the term.`,
          mistakes: `A server that votes twice in one term: votes are still saved.`,
        },
        {
          change: `A leader's matchIndex for itself is the end of its log, which it syncs only at the next heartbeat.`,
          run: [
            `${a} appends x at index ${i}. ${b} and ${c} store it and acknowledge, so ${a} commits and applies it.`,
            `${a} crashes before its sync, and restarts without x.`,
            `${d} wins term ${t + 1} with the votes of ${a} and ${e}, without x. That violates Leader Completeness.`,
          ],
          trigger: "the leader is needed for a bare majority, commits, and loses the entry in a crash",
          harm,
          fix: `A leader counts itself toward an entry's majority only once it has synced that entry.`,
          mistakes: `A run in which three followers have the entry, so that it survives.`,
        },
      ],
      [
        {
          change: `A server that restarts sets its commit index to 0. (There are no snapshots.)`,
          reason: `Being committed depends on what a majority has stored, and not on who knows it. The server learns the
            commit index again from a leader, or by committing as one, and replays the same entries into a state machine
            that the crash has emptied.`,
        },
        {
          change: `A server that restarts becomes a follower, even if it was the leader of the term on its disk.`,
          reason: `Its vote for itself in that term is durable, so the term can't get a second leader. The cluster only
            needs a new election, and the election restriction protects the committed entries.`,
        },
      ],
    );
  },
};

const snapshots: ShortAnswerTemplate = {
  name: "12.4/snapshots",
  points: 3,
  make(draw) {
    const [a, b, c] = draw.nodes;
    const i = draw.random.between(10, 60);
    return askToBreak(
      draw,
      `A Raft cluster has the leader ${a} and the followers ${b} and ${c}. All have committed entries 1 to ${i}.`,
      [
        {
          change: `a follower installs the snapshot in an InstallSnapshot whenever it ends later than the follower's own
            snapshot.`,
          run: [
            `${b} stores and applies entries through ${i + 4}, but its acknowledgments are lost. ${a} committed them
              with ${c}.`,
            `${a} compacts through ${i + 2}. It believes that ${b} needs entry ${i + 1}, so it sends the snapshot.`,
            `${b} has no snapshot that late, so it installs this one. Its state machine loses entries ${i + 3} and
              ${i + 4}, but an applied command must never be undone.`,
          ],
          trigger:
            "a snapshot reaches a follower that has applied more than it covers, because of lost acknowledgments or a delay",
          harm: "a state machine that goes back in time",
          fix: `Install a snapshot only if it ends after the commit index, or after the last applied entry. Acknowledge
            it either way.`,
          mistakes: `Comparing with the end of the log, whose entries may be a deposed leader's.`,
        },
        {
          change: `a follower that installs the snapshot in an InstallSnapshot always starts again with an empty log.`,
          run: [
            `${b} stores entries through ${i + 4}, with commit index ${i}. Its acknowledgment is slow. ${c} has stored
              entries only through ${i + 2}.`,
            `${a} commits and compacts through ${i + 2}, and sends ${b} the snapshot. Then the acknowledgment arrives,
              and it commits through ${i + 4}.`,
            `${b} installs the snapshot, and discards entries ${i + 3} and ${i + 4}.`,
            `${a} crashes, and ${c} wins with ${b}'s vote, without those entries. That violates Leader Completeness.`,
          ],
          trigger: "a follower has acknowledged entries beyond the end of a snapshot that it then installs",
          harm: "the loss of an entry that was committed on the strength of that acknowledgment",
          fix: `If the follower's log has the snapshot's last entry, with the same term, keep the entries after it.
            Discard them only otherwise.`,
          mistakes: `Always keeping the later entries, which may continue an abandoned history.`,
        },
      ],
    );
  },
};

export const templates = [completeness, election, replication, persistence, snapshots];
