/* Questions for exams, with their model answers. No handout has this file. */

import {
  askWhichBreaks,
  type SafeChange,
  type ShortAnswerTask,
  type ShortAnswerTemplate,
} from "#quiz/short-answer.ts";

const electionSafety = "Election Safety: no term has two leaders.";
const leaderCompleteness = "Leader Completeness: the leader of every later term has each committed entry.";
const stateMachineSafety = "State Machine Safety: no two servers apply different commands at the same index.";

/** Says how far a run must go, since a damaged log does its harm only later. */
const harm = `A run ends in harm only once the wrong server leads, or a state machine is in the wrong state.`;

/** Asks which property a run violates, and where its proof breaks down. */
function askForProperty(property: string, step: string): ShortAnswerTask {
  return {
    ask: `Name and state the safety property of Raft that your run violates. Outline why it holds in correct Raft, and
      say which step of that argument the unsafe decision removes.`,
    answer: `${property} ${step}`,
    marks: [
      `The property's name and meaning, the argument, and the step. Accept another of Raft's properties if the run
        violates it, and another step if it fails in the student's run. Half a point for the property's name together
        with its meaning.`,
    ],
  };
}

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
            `A server that is in both majorities, and that stored the entry before it voted, since afterward it would
              have rejected the earlier term. The overlap alone earns nothing.`,
            `That server still had the entry when it voted, since a follower truncates only at a conflict with a
              leader's log.`,
            `The election restriction, with both of its cases. Half a point for comparing last terms and then lengths,
              with an argument for one of the cases.`,
          ],
        },
        {
          ask: `Which step of your argument would fail if ${change}, and how?`,
          answer: effect,
          marks: [`The claim that becomes false, and why, however the student has numbered the steps.`],
        },
      ],
      mistakes: `"Majorities overlap, so the leader has it", which skips every rule of Raft. Saying that the winner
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
    return askWhichBreaks(
      draw,
      `A Raft cluster has the servers ${draw.nodes.slice(0, 3).join(", ")}. All are followers in term ${t}, with equal
        logs.`,
      [
        {
          change: `A server clears votedFor whenever it accepts an AppendEntries, as well as when its term rises.`,
          run: [
            `${a} and ${c} both become candidates in term ${t + 1}. ${b} votes for ${a}, which wins.`,
            `${a}'s heartbeat reaches ${b}, which forgets its vote. Nothing from ${a} reaches ${c}.`,
            `${c}'s request reaches ${b}, which grants it. ${c} wins term ${t + 1} too, which violates Election Safety.`,
          ],
          marks: [
            `Two candidates in one term, and a voter that grants the second its vote because votedFor is empty again, so
              that each has a majority, counting its own vote.`,
          ],
          followUp: askForProperty(
            electionSafety,
            `Two majorities share a server, and a server votes only once in a term. The decision removes the second step.`,
          ),
          mistakes: `Two leaders in different terms, which Raft allows.`,
        },
        {
          change: `A candidate counts every RequestVoteReply that has voteGranted set, once for each sender.`,
          run: [
            `${a} campaigns in term ${t + 1}. ${b} votes for it, but the reply is slow.`,
            `${a} times out, and campaigns in term ${t + 2}. Those requests are lost.`,
            `${c} times out until it is in term ${t + 2} too, and wins it with ${b}'s vote.`,
            `The old reply arrives, and ${a} leads term ${t + 2} too, which violates Election Safety.`,
          ],
          marks: [
            `A candidate that times out into a new term and then counts a vote from the old one, while that voter is
              free to back a rival because the term has risen. Half a point for a candidate that counts a vote from its
              own earlier term.`,
          ],
          followUp: askForProperty(
            electionSafety,
            `Two majorities of one term's votes share a server, which votes only once in a term. The decision removes
              the first step, since the votes needn't be from one term.`,
          ),
          mistakes: `Two leaders in different terms, which Raft allows. A duplicated reply, which this code counts once.`,
        },
      ],
      [
        {
          change: `A follower that hasn't voted in its term gives that term's vote to a candidate whose log is up-to-date
            enough, even if it has already heard from the term's leader.`,
          reason: `The leader has the votes of a majority, and none of those servers votes again in that term. The rival
            can collect only the rest, which are too few.`,
          mark: `The leader's majority has used up its votes for the term.`,
        },
        {
          change: `A leader that is cut off goes on accepting commands for as long as it hears of no later term, even
            after the others have elected a new leader.`,
          reason: `The two lead different terms. The old one needs a majority in order to commit a new command, and any
            majority includes a server that has voted in the later term, and so rejects the earlier one.`,
          mark: `Every majority includes a server that has moved on to the later term, and so rejects the old leader's
            entries. Half a point for saying that a server rejects a request with a stale term.`,
        },
      ],
    );
  },
};

const safeReplicationChanges: readonly SafeChange[] = [
  {
    change: `A follower truncates its log at a conflict without checking whether it has committed the entries that
      it removes.`,
    reason: `It accepts requests only from a leader of its own term or a later one. By Leader Completeness, that
      leader has every entry that the follower has committed, so none of those can conflict.`,
    mark: `Stale terms are rejected, and any other leader has the committed entries. Half a point for using Leader
      Completeness, by name or by meaning.`,
  },
  {
    change: `A follower keeps any entries beyond the end of an AppendEntries that has no conflict, even if they
      come from a deposed leader.`,
    reason: `It acknowledges and commits only as far as the request's end, so such entries are neither counted nor
      applied. They are truncated when a request conflicts with them.`,
    mark: `Both the acknowledgment and the commit index stop at the request's end. Half a point for either of the two.`,
  },
];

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
        ${i}. In any AppendEntries, a leader may send fewer entries than it has, even none. ${harm}`,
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
          marks: [
            `A leader commits an entry from an earlier term, while another server has a conflicting entry from a term
              in between. Half a point for a leader that commits an entry from an earlier term by counting its replicas.`,
            `That server wins an election because its last term is higher than its voter's, although it lacks the
              committed entry. The run needn't go on to overwrite it.`,
          ],
          followUp: askForProperty(
            leaderCompleteness,
            `Some server both stored the entry and voted for the later leader. It still had the entry when it voted, so
              by the election restriction the leader has it too. The decision removes the last step: if the entry is
              from an old term, a log can be more up-to-date without having it.`,
          ),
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
          marks: [
            `A follower has a deposed leader's entry beyond the end of a request, and keeps it, because the request
              passes the consistency check and has no conflict. Half a point for saying that a follower truncates only
              at a conflict.`,
            `A leader that could win its election has committed another entry at that index, and its leaderCommit makes
              the follower apply the leftover.`,
          ],
          followUp: askForProperty(
            stateMachineSafety,
            `Every later leader has the committed entries, and a follower applies only entries that the consistency
              check and Log Matching show to be the leader's. The decision removes the second step, since the check
              covers nothing beyond the request's end.`,
          ),
          mistakes: `A request that includes the conflicting entry, which truncates the leftover first.`,
        },
      ],
      safeReplicationChanges,
    );
  },
};

const safePersistenceChanges: readonly SafeChange[] = [
  {
    change: `A server never syncs its commit index, so a crash can make it forget that an entry is committed, even
      one that it has applied. (There are no snapshots.)`,
    reason: `A committed entry is synced on a majority, so the election restriction puts it in every later
      leader's log, whoever knows that it is committed. The server learns the commit index again, and replays the
      same entries into a state machine that the crash has emptied.`,
    mark: `The election restriction protects the entry without using the commit index, and the server replays its log.
      Half a point for the argument from the election restriction.`,
  },
  {
    change: `A leader sends a new entry to its followers just before it syncs it, so a crash can leave them with
      an entry that the leader has lost.`,
    reason: `A leader that crashes restarts as a follower, and never leads that term again, so it can't create a
      different entry with the same index and term. Log Matching still holds. (As before, it counts its own copy only
      once that is synced.)`,
    mark: `A crash ends the leader's time in office for that term, so no other entry gets the same index and term. Half
      a point for saying that it can never lead that term again.`,
  },
];

const persistence: ShortAnswerTemplate = {
  name: "12.3/persistence",
  points: 4,
  make(draw) {
    const [a, b, c, d, e] = draw.nodes;
    const i = draw.random.between(5, 40);
    const t = draw.random.between(2, 7);
    return askWhichBreaks(
      draw,
      `A Raft cluster has the servers ${a} to ${e}, which can crash and restart. ${a} leads term ${t}, and all logs end
        at index ${i - 1}. ${harm}`,
      [
        {
          change: `A server writes its term to disk only when it casts a vote.`,
          run: [
            `${a} is cut off. ${c} wins term ${t + 1} with the votes of ${d} and ${e}.`,
            `${c} commits x at index ${i}, on itself, ${b} and ${d}. ${b} didn't vote, so it restarts after a crash in
              term ${t}.`,
            `${a} reaches ${b} with its own y at ${i}. Term ${t} doesn't look stale, so ${b} replaces x.`,
            `${a} wins a later term with the votes of ${b} and ${e}, since its log is at least as up-to-date as theirs.
              It lacks x.`,
          ],
          marks: [
            `A server learns of a term without voting in it, acknowledges an entry, restarts, and lets the old leader
              replace the entry, because that leader's term no longer looks stale. Half a point for a server that learns
              of a term from an AppendEntries, and so forgets it in a crash.`,
            `A vote that the election restriction allows, with the logs compared, for a leader that lacks the committed
              entry.`,
          ],
          followUp: askForProperty(
            leaderCompleteness,
            `Some server both stored the entry and voted for the later leader. It still had the entry when it voted, so
              by the election restriction the leader has it too. The decision removes the middle step, which needs that
              server to reject earlier terms.`,
          ),
          mistakes: `A server that votes twice in one term: votes are still saved.`,
        },
        {
          change: `A follower syncs its log only when an AppendEntries has changed the log's length.`,
          run: [
            `${a} appends y at index ${i}, gets it to ${b} alone, and is cut off.`,
            `${c} wins term ${t + 1} with the votes of ${d} and ${e}. ${b} learns of that term, and saves it.`,
            `${c} sends x, at index ${i}, to ${b} and ${d}. ${b} replaces the conflicting y, so its log is as long as before,
              and it doesn't sync. Both acknowledge, and ${c} commits x.`,
            `${b} crashes, and restarts with y. ${a} wins a later term with the votes of ${b} and ${e}, since its log is at
              least as up-to-date as theirs. It lacks x.`,
          ],
          marks: [
            `A follower replaces a deposed leader's conflicting entry, and its unsynced acknowledgment completes a
              majority. Half a point for a conflict that replaces entries without changing the log's length.`,
            `A vote that the election restriction allows, with the logs compared, for a leader that lacks the committed
              entry.`,
          ],
          followUp: askForProperty(
            leaderCompleteness,
            `Some server both stored the entry and voted for the later leader. It still had the entry when it voted, so
              by the election restriction the leader has it too. The decision removes the middle step, since a crash can
              take the entry away.`,
          ),
          mistakes: `A run in which three other servers have synced the entry, so that it survives.`,
        },
      ],
      safePersistenceChanges,
    );
  },
};

const snapshots: ShortAnswerTemplate = {
  name: "12.4/snapshots",
  points: 3,
  make(draw) {
    const [a, b, c] = draw.nodes;
    const i = draw.random.between(10, 60);
    const followUp = {
      ask: `A correct follower gets an InstallSnapshot. What does it compare to decide whether to install it? If it
        does, what does it compare to decide which entries to keep?`,
      answer: `It installs a snapshot that ends after its commit index. It keeps the later entries if its log has the
        snapshot's last index with the same term, and otherwise none.`,
      marks: [
        `The commit index or the last applied index, and then the term of the entry at the snapshot's last index. Half
          a point for the comparison of the terms at that index.`,
      ],
    };
    return askWhichBreaks(
      draw,
      `A Raft cluster has the leader ${a} and the followers ${b} and ${c}. All have committed entries 1 to ${i}.
        ${harm}`,
      [
        {
          change: `A follower installs the snapshot in an InstallSnapshot whenever it ends later than the follower's own
            snapshot.`,
          run: [
            `${b} stores and applies entries through ${i + 4}, but its acknowledgments are lost. ${a} committed them
              with ${c}.`,
            `${a} compacts through ${i + 2}. It believes that ${b} needs entry ${i + 1}, so it sends the snapshot.`,
            `${b} has no snapshot that late, so it installs this one. Its state machine loses entries ${i + 3} and
              ${i + 4}, but an applied command must never be undone.`,
          ],
          marks: [
            `A leader that sends a snapshot because its nextIndex for the follower is in the compacted part of its log,
              and a follower that has applied more than that, and so goes back in time. Half a point for explaining how
              the leader's nextIndex comes to be behind what the follower has.`,
          ],
          followUp,
          mistakes: `Comparing with the end of the log, whose entries may be a deposed leader's.`,
        },
        {
          change: `A follower that installs the snapshot in an InstallSnapshot always starts again with an empty log.`,
          run: [
            `${b} stores entries through ${i + 4}, with commit index ${i}. Its acknowledgment is slow. ${c} has stored
              entries only through ${i + 2}.`,
            `${a} commits and compacts through ${i + 2}, and sends ${b} the snapshot. Then the acknowledgment arrives,
              and it commits through ${i + 4}.`,
            `${b} installs the snapshot, and discards entries ${i + 3} and ${i + 4}.`,
            `${a} crashes, and ${c} wins with ${b}'s vote, since their logs now end alike. It lacks those entries. That
              violates Leader Completeness.`,
          ],
          marks: [
            `A follower discards entries whose acknowledgment counts toward a commit, and the election restriction then
              lets it vote for a leader that lacks them. Half a point for a leader that commits on an acknowledgment of
              entries that the follower then discards.`,
          ],
          followUp,
          mistakes: `Always keeping the later entries, which may continue an abandoned history.`,
        },
      ],
      [
        {
          change: `A follower skips the consistency check of an AppendEntries whose prevLogIndex is before the end of
            its own snapshot. It takes only the entries that come after the snapshot.`,
          reason: `A snapshot holds only committed entries. By Leader Completeness, the leader of the follower's current
            term has them all, so the check could only have succeeded.`,
          mark: `A snapshot covers only committed entries, and a leader that isn't stale has those. Half a point for
            using Leader Completeness, by name or by meaning.`,
        },
      ],
    );
  },
};

export const templates = [completeness, election, replication, persistence, snapshots];
