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
        `Each number must be chosen when an entry of the log is applied.`,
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
          marks: [`A later transaction whose snapshot lacks an earlier commit, and the fix.`],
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
  make(draw) {
    const [a, b] = draw.random.shuffle(draw.nodes);
    const [ann] = draw.people;
    const seq = draw.random.between(2, 30);
    const harm = "a payment that commits twice";
    return askToBreak(
      draw,
      `The database of chapter 19 runs on nodes that include ${a} and ${b}. ${ann} is about to make a payment, in a
        Transact with seq ${seq}.`,
      [
        {
          change: `each Execute of a Transact gets a snapshot of its own.`,
          run: [
            `${a} checks ${ann}'s session, finds that ${seq} is new, and is then slow.`,
            `${ann} retries at ${b}, which also finds it new. ${b} pays, records ${seq}, and commits.`,
            `${a}'s second Execute gets a fresh snapshot, so nothing conflicts, and it pays too. That violates
              exactly-once execution.`,
          ],
          trigger: "two nodes both check the session before either has committed",
          harm,
          fix: `Make the check and the payment one interactive transaction, with the check's startTs. After a
            SerializationFailure, go back to the check.`,
          mistakes: `A retry that arrives after the commit, which the check catches. Relying on a WriteConflict, after
            which the gateway just runs the payment again.`,
        },
        {
          change: `after a SerializationFailure, a node repeats only the second Execute of the Transact, on a fresh
            snapshot.`,
          run: [
            `${ann}'s request reaches both ${a} and ${b}, and both find that ${seq} is new.`,
            `${b} pays, records ${seq}, and commits. ${a}'s attempt conflicts on the session's row, and fails.`,
            `${a} repeats the payment without the check, and commits. That violates exactly-once execution.`,
          ],
          trigger: "two nodes both check the session, and the failure of one is caused by the other's commit",
          harm,
          fix: `After a failure, go back to reading the session, and pay only if the request is still new in that snapshot.`,
          mistakes: `Reporting success after any failure, which loses the payment if the conflict was with another client.`,
        },
      ],
    );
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
