/* Questions for exams, with their model answers. No handout has this file. */

import { askToBreak, type ShortAnswerTemplate } from "#quiz/short-answer.ts";

const oracle: ShortAnswerTemplate = {
  name: "19.3/oracle",
  points: 2,
  make({ shared, random, nodes: [a, b, c], people: [ann, bob] }) {
    const size = 100 * random.between(2, 9);
    const [design, run, fix] = shared.pick([
      [
        `the leader of term t count in memory from ${size} × t. No term needs ${size} timestamps`,
        `${a} leads term 1 and is cut off, and ${b} wins term 2. ${ann}'s deposit commits at ${2 * size + 2}. ${bob}
          then begins at ${a}, which issues ${size + 1}.`,
        `Choose each number when an entry of the log is applied. It is also right to keep the ranges, and have the
          leader confirm that it still leads, by ReadIndex or a lease, before it answers.`,
      ],
      [
        `each node reserve ${size} timestamps at a time through the log, and hand them out as requests arrive`,
        `${a} reserves 1 to ${size}, and ${b} the next ${size}. ${ann}'s deposit commits at ${size + 2}. ${bob} then
          begins at ${a}, which hands out 1.`,
        `A batch may serve only the requests that were already waiting when it was sent.`,
      ],
    ] as const);
    return {
      setting: `The database of chapter 19 has its timestamp oracle in a Raft group on ${a}, ${b} and ${c}. To make it
        faster, a colleague has ${design}.`,
      tasks: [
        {
          ask: `Define serializability and strict serializability. Which property must the oracle's timestamps have for
            the second?`,
          answer: `The committed transactions behave as if they had run one at a time, and for the second, in an order
            in which one that finished before another began comes first. Each timestamp must be unique, and above every
            one that a client had received when it was requested.`,
          marks: [`A serial order, real time, and timestamps that are fresh.`],
        },
        {
          ask: `Give a run of two transactions that this design breaks. Say what the second one reads and why, and fix
            the design.`,
          answer: `${run} ${bob}'s snapshot has only the versions committed up to that number, so it lacks the finished
            deposit. ${fix}`,
          marks: [
            `A later transaction whose snapshot lacks an earlier commit, and any fix that makes the timestamps fresh.`,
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
    const fix = `A snapshot must hold everything that can affect a later reply: all versions, all intents, and the
      record of every commit and rollback.`;
    return askToBreak(
      draw,
      `In the database of chapter 19, a Raft group on ${a}, ${b} and ${c} replicates the shard of row A. Transaction
        ${ts} writes A, and a row B in another group.`,
      [
        {
          change: `a shard's snapshot keeps only the commands that were answered Prewritten or Committed, and the
            Rollbacks that removed an intent.`,
          run: [
            `The Prewrite for A, the primary, is slow. A reader that is stuck at B sends A a Rollback, is told Aborted,
              and rolls B back.`,
            `The group compacts its log and restarts, without the rollback record.`,
            `The Prewrite arrives and succeeds. The gateway already has B's Prewritten, so it commits A. Half of the
              transaction has committed, which violates atomicity.`,
          ],
          trigger:
            "a Rollback overtakes its Prewrite, and a replica is restored from a snapshot between the two",
          harm: "a transaction that is prewritten after it was reported aborted, so that it half commits or the replicas disagree",
          fix,
          mistakes: `A Rollback that arrives after the Prewrite, which this snapshot keeps.`,
        },
        {
          change: `a shard's snapshot keeps only the commands of transactions that have an outcome at that key.`,
          run: [
            `Transaction ${ts} prewrites A and its primary, B, and commits B.`,
            `A's group compacts its log and restarts, without the intent.`,
            `The Commit finds nothing to commit at A. Half of the transaction is lost, which violates atomicity.`,
          ],
          trigger: "a replica is restored from a snapshot that was taken between a Prewrite and its Commit",
          harm: "a committed transaction that lacks its write to A",
          fix,
          mistakes: `Making A the primary, in which case the transaction merely aborts if every replica has lost the
            intent.`,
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
      setting: `In the database of chapter 19, a client has SQL run exactly once by sending any node a Transact, with
        the client's name and a sequence number, seq. That node submits SQL to its own gateway in messages called
        Execute. ${ann} sends a payment with seq ${seq} to the node ${a}, hears nothing, and sends it again to the node
        ${b}. Both nodes are up, and work on it at the same time.`,
      tasks: [
        {
          ask: `A node sends two Executes for a new Transact. What does each contain, and what makes them one transaction?`,
          answer: `The first reads ${ann}'s session row. The second has the payment, and writes ${seq} to that row. They
            are the steps of an interactive transaction: the second names the startTs that the first reported.`,
          marks: [`A read of the session, a write of it along with the payment, and one startTs for both.`],
        },
        {
          ask: `${a} starts at timestamp ${ts}, and ${b} at ${ts + 1}. ${a} commits at ${ts + 2}, just before ${b}'s
            second Execute. Whatever the payment's SQL is, which command at which key is sure to be refused, and why
            doesn't ${b}'s gateway just retry?`,
          answer: `The Prewrite of the session row, which has a version at ${ts + 2}, after ${ts + 1}. A gateway doesn't
            retry a step that names its startTs, since its application has acted on that snapshot. It reports a
            SerializationFailure.`,
          marks: [`A write conflict on the session row, and no retry because the snapshot has been seen.`],
        },
        {
          ask: `What does ${ann} finally get from ${b}, in place of the payment's results? If ${b} had lost to another
            client instead, which value would it carry over to its next attempt, and what for?`,
          answer: `${b} reads the session again, finds ${seq}, and reports success with null for the results, which the
            session doesn't keep. It would carry over ${ts + 1}, as the priorityTs, so that the payment keeps its age
            for wound-wait.`,
          marks: [`Success without results, and the first startTs as the priority.`],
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
            transaction to meet ${y}'s lock sends a Rollback to ${x}, is told
            ${hasSpread ? `Committed, and rolls ${y} forward` : `Aborted, and rolls ${y} back`}.`,
          marks: [`The commit point, the outcome, and a later transaction that learns it from the primary.`],
        },
        {
          ask: `Both Raft and two-phase commit make nodes agree. Explain why neither could do the other's job here.`,
          answer: `A group's replicas hold the same data, so a majority can speak for the rest. Two-phase commit among
            them would stop whenever one was down. Groups hold different data, so a majority of them mustn't outvote one
            that can't lock its row.`,
          marks: [`A majority for the same data, and unanimity for different data.`],
        },
      ],
      mistakes: `Placing the commit point at the gateway, or at the leader's append. Expecting a recovery process to
        look for locks.`,
    };
  },
};

export const templates = [oracle, snapshot, exactlyOnce, commitPoint];
