/* Questions for exams, with their model answers. No handout has this file. */

import { askWhichBreaks, type ShortAnswerTemplate } from "#quiz/short-answer.ts";

const oracle: ShortAnswerTemplate = {
  name: "19.3/oracle",
  points: 2,
  make({ shared, random, nodes: [a, b, c], people: [ann, bob] }) {
    const size = 100 * random.between(2, 9);
    const [design, run] = shared.pick([
      [
        `the leader of term t counts in memory from ${size} × t. No term needs ${size} timestamps`,
        `${a} leads term 1 and is cut off, and ${b} wins term 2. ${ann}'s deposit commits at ${2 * size + 2}. ${bob}
          then begins at ${a}, which issues ${size + 1}.`,
      ],
      [
        `each node reserves ${size} timestamps at a time through the log, and hands them out as requests arrive`,
        `${a} reserves 1 to ${size}, and ${b} the next ${size}. ${ann}'s deposit commits at ${size + 2}. ${bob} then
          begins at ${a}, which hands out 1.`,
      ],
    ] as const);
    return {
      setting: `The database of chapter 19 has its timestamp oracle in a Raft group on ${a}, ${b} and ${c}. To make it
        faster, a colleague changes it so that ${design}.`,
      tasks: [
        {
          ask: `Give a run of two transactions that this design breaks, and say why the second reads what it does. Name
            and state the guarantee about transactions that is lost.`,
          answer: `${run} ${bob}'s snapshot has only the versions committed up to that number, so it lacks the finished
            deposit. That violates strict serializability: the transactions must behave as if they had run one at a
            time, in an order in which one that finished before another began comes first.`,
          marks: [
            `A later transaction whose start timestamp is below an earlier one's commit timestamp, so that its snapshot
              lacks the write, and strict serializability (also called external consistency). Half a point for that
              guarantee's name with its meaning, or for the run with the timestamps' freshness or monotonicity stated.`,
          ],
        },
        {
          ask: `The course's oracle saves work by batching. At what moment does a request get its number, and which
            requests may share a batch?`,
          answer: `A batch is one entry in the oracle's log, and the numbers are chosen when that entry is applied. It
            serves only the requests that were already waiting when it was sent.`,
          marks: [
            `Numbers that are chosen when an entry is applied, and no request that joins a batch after it was sent.
              Accept another way of batching that keeps timestamps fresh. Half a point for choosing the numbers when the
              entry is applied.`,
          ],
        },
      ],
      mistakes: `Looking for a timestamp that is issued twice: they are all unique.`,
    };
  },
};

const snapshot: ShortAnswerTemplate = {
  name: "19.1/snapshot",
  points: 3,
  make(draw) {
    const [a, b, c] = draw.nodes;
    const ts = draw.random.between(10, 80);
    const followUp = {
      ask: `State the condition that chapter 19 sets for any snapshot. Besides the newest rows, name three kinds of
        state that a shard's snapshot must therefore preserve.`,
      answer: `A state machine that is restored from it must reply to every future sequence of commands exactly as the
        original would. That takes the locks with their intents, the old versions, and the records of rollbacks and
        commits.`,
      marks: [
        `The same replies to all future commands, and any three of locks, old versions, rollback records and commit
          records, in any words. Half a point for the condition about replies.`,
      ],
    };
    return askWhichBreaks(
      draw,
      `In the database of chapter 19, a Raft group on ${a}, ${b} and ${c} replicates the shard of row A. Transaction
        ${ts} writes A, and a row B in another group. A replica's snapshot is a list of commands,
        which it replays into an empty shard.`,
      [
        {
          change: `A snapshot leaves out each Rollback that found no lock to remove.`,
          run: [
            `The Prewrite for A, the primary, is slow. A reader that is stuck at B sends A a Rollback, is told Aborted,
              and rolls B back.`,
            `The group compacts its log and restarts, without the rollback record.`,
            `The Prewrite arrives and succeeds. The gateway already has B's Prewritten, so it commits A. Half of the
              transaction has committed, which violates atomicity.`,
          ],
          marks: [
            `A Rollback that overtakes its Prewrite and is answered Aborted, a restored replica that grants that
              Prewrite, and then half a commit, or replicas that disagree about the lock. Half a point for saying that
              such a Rollback leaves a record, which is what refuses the late Prewrite.`,
          ],
          followUp,
          mistakes: `A Rollback that arrives after the Prewrite, which this snapshot keeps. A Prewrite that nobody goes
            on to commit.`,
        },
      ],
      [
        {
          change: `A snapshot leaves out each Prewrite that was answered Locked.`,
          reason: `A shard remembers nothing about such a Prewrite, and its gateway just sends it again. The shard is
            deterministic, so the other commands rebuild the same state. In contrast, even a Rollback that finds no lock
            leaves a rollback record.`,
          mark: `The refused Prewrite leaves nothing in the shard, so replaying the other commands rebuilds the same state.`,
        },
      ],
    );
  },
};

const exactlyOnce: ShortAnswerTemplate = {
  name: "19.5/exactly-once",
  points: 3,
  make({ random, nodes, people: [ann] }) {
    const [a, b] = random.shuffle(nodes);
    const seq = random.between(2, 9);
    const ts = random.between(20, 80);
    return {
      setting: `The database of chapter 19 executes each Transact request exactly once. A Transact contains SQL
        statements, the client's name and a sequence number, seq. The node that receives it passes SQL to its own
        gateway, in messages called Execute. ${ann} sends a payment, as a Transact with seq ${seq}, to the node ${a}. No
        reply comes, so ${ann} sends the same Transact to the node ${b}. Both nodes now work on it at the same time.`,
      tasks: [
        {
          ask: `To carry out the payment, ${a} sends its gateway two Executes. What does each contain? How does the
            gateway know that they belong to one transaction?`,
          answer: `The first reads ${ann}'s session row. The second has the payment, and writes ${seq} to that row. They
            are the steps of an interactive transaction: the second names the startTs that the first reported.`,
          marks: [
            `A read of the session, a write of it along with the payment, and one startTs for both. Half a point for
              saying that the second Execute names the startTs of the first.`,
          ],
        },
        {
          ask: `${a}'s transaction starts at timestamp ${ts}, and ${b}'s at ${ts + 1}. ${a}'s commits at ${ts + 2}, and
            then ${b} sends its second Execute. One row is sure to make ${b}'s transaction fail, whatever the payment's
            SQL is. Which row, and how? Why doesn't ${b}'s gateway retry by itself?`,
          answer: `The session row. Its Prewrite conflicts with the version at ${ts + 2}. A gateway doesn't
            retry a step that names its startTs, since its application has acted on that snapshot. It reports a
            SerializationFailure.`,
          marks: [
            `A write conflict on the session row, and no retry because the snapshot has been seen. Half a point for the
              reason why the gateway doesn't retry.`,
          ],
        },
        {
          ask: `${b} then starts a new transaction for the same Transact. Which value does it keep from the failed one,
            and what is that value for? What does its reply to ${ann} contain?`,
          answer: `It keeps ${ts + 1} as the priorityTs, so that the payment keeps its age for wound-wait. It reads the
            session again, finds ${seq}, and reports success with null for the results, which the session doesn't keep.`,
          marks: [
            `Success without results, and the first startTs as the priority. Half a point for keeping the first startTs
              as the priority for wound-wait.`,
          ],
        },
      ],
      mistakes: `A table of requests in a node's memory, which the other node can't see. Relying on a conflict over the
        accounts, which depends on the SQL.`,
    };
  },
};

const commitPoint: ShortAnswerTemplate = {
  name: "19.4/commit-point",
  points: 2,
  make({ random, people: [ann] }) {
    const [x, y] = random.shuffle(["A", "B", "C", "D"]);
    const hasSpread = random.chance(0.5);
    return {
      setting: `In the database of chapter 19, ${ann}'s transfer has prewritten ${x}, its primary, and ${y}, which are
        in different groups of three. The leader of ${x}'s group appends the Commit, which reaches
        ${hasSpread ? "both followers" : "neither follower"}. Then its node, which also runs the gateway, is destroyed
        before it hears anything more.`,
      tasks: [
        {
          ask: `Where exactly is a transaction's commit point in this database? What becomes of the transfer, and who
            deals with ${y}, by which steps?`,
          answer: `It is when Raft commits the entry that commits the primary.
            ${hasSpread ? "Either follower has that entry, and commits it as leader." : "That entry is lost."} The next
            transaction to meet ${y}'s lock waits out its TTL or wounds its holder. It sends a Rollback to ${x}, is told
            ${hasSpread ? `Committed, and rolls ${y} forward` : `Aborted, and rolls ${y} back`}.`,
          marks: [
            `Raft's commit of the primary's Commit entry, the outcome, and a later transaction that learns it from the
              primary. Half a point for a later transaction that meets the lock, and learns the outcome from the primary.`,
          ],
        },
        {
          ask: `Both Raft and two-phase commit make nodes agree. Explain why neither could do the other's job here.`,
          answer: `A group's replicas hold the same data, so a majority can speak for the rest. Two-phase commit among
            them would stop whenever one was down. Groups hold different data, so a majority of them mustn't outvote one
            that can't lock its row.`,
          marks: [
            `A majority for the same data, and unanimity for different data. Half a point for saying that groups hold
              different data, so that a majority of them can't speak for the rest.`,
          ],
        },
      ],
      mistakes: `Placing the commit point at the gateway, or at the leader's append. Expecting a recovery process to
        look for locks.`,
    };
  },
};

export const templates = [oracle, snapshot, exactlyOnce, commitPoint];
