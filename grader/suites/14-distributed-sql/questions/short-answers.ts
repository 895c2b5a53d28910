/* Questions for exams, with their model answers. No handout has this file. */

import { askWhichBreaks, type ShortAnswerTask, type ShortAnswerTemplate } from "#quiz/short-answer.ts";

const wholeTransactions: ShortAnswerTask = {
  ask: `In correct Percolator, a reader whose start timestamp is above a transaction's commit timestamp sees all of
    its writes. Argue this, from the order of the gateway's phases and from what a reader does at each key.`,
  answer: `The commit timestamp is requested after every key is locked, and the oracle's timestamps rise, so the
    reader started after that too. At each key it finds the new version, or else the lock. A lock makes it wait, or
    ask the primary and roll the key forward with the same commit timestamp.`,
  marks: [
    `All locks precede the reader's start, so it finds a version or a lock, and a lock makes it wait for the version or
      roll it forward. Half a point for showing, from the oracle's order, that every lock was taken before the reader
      started.`,
  ],
};

const percolator: ShortAnswerTemplate = {
  name: "14.4/percolator",
  points: 4,
  make(draw) {
    const [g, other] = draw.nodes;
    const [x, y] = draw.random.shuffle(["A", "B", "C", "D"]);
    const ts = draw.random.between(10, 80);
    const amount = 10 * draw.random.between(2, 8);
    return askWhichBreaks(
      draw,
      `A database runs Percolator. The gateway ${g} is moving ${amount} from ${x}, the primary, to ${y}, with start
        timestamp ${ts}. Both rows hold 100, on different shards.`,
      [
        {
          change: `A gateway asks for the commit timestamp as soon as the primary is prewritten. It still waits for
            every Prewritten before it commits.`,
          run: [
            `${x} is locked, and ${g} gets the commit timestamp ${ts + 1}. The Prewrite for ${y} is slow.`,
            `An audit starts at ${ts + 2}, finds no lock on ${y}, and reads 100.`,
            `${y} is locked, and the transfer commits at ${ts + 1}.`,
            `The audit reads ${100 - amount} from ${x}. It has seen half of the transfer, which is read skew, and
              violates its consistent snapshot.`,
          ],
          marks: [
            `A reader whose start timestamp is above the commit timestamp reads the secondary before it is locked, and
              so isn't made to wait.`,
            `It then sees the new primary, because a Get returns the newest version that was committed at or below the
              reader's start timestamp.`,
          ],
          followUp: wholeTransactions,
          mistakes: `A reader whose timestamp is below the commit timestamp, which sees neither write.`,
        },
        {
          change: `Once it has the commit timestamp, a gateway sends the Commits for all its keys together.`,
          run: [
            `${g} locks both rows, sends both Commits, and dies. Only the one for ${y} arrives.`,
            `An audit at ${other} meets the lock on ${x}, waits for its TTL, and rolls the primary back.`,
            `${x} holds 100 and ${y} holds ${100 + amount}, which violates atomicity.`,
          ],
          marks: [
            `Only the secondary's Commit arrives. Another transaction meets the primary's lock, and waits out its TTL
              or wounds its holder. Half a point for saying that whichever transaction meets the lock resolves it.`,
            `That gateway's Rollback succeeds, because the primary alone decides the outcome, and nothing undoes the
              secondary. Half a point for saying that the primary alone decides the outcome.`,
          ],
          followUp: wholeTransactions,
          mistakes: `Losing only the secondary's Commit, which lock resolution rolls forward.`,
        },
      ],
      [
        {
          change: `A gateway answers the application as soon as the primary replies Committed, even if the secondaries
            are still locked.`,
          reason: `The primary's commit is the commit point, and the secondaries' rows are durable in their intents. A
            later reader of ${y} meets the lock, and waits or rolls it forward, so it can't see the old balance.`,
          mark: `The new row is already in the secondary's intent, and a reader that meets it waits or rolls it
            forward. Half a point for saying that the Prewrite has already stored the new row.`,
        },
        {
          change: `The lock TTL is cut to ${draw.random.between(2, 9)} ms, which is less than a healthy commit takes.`,
          reason: `The TTL decides only when to send the primary a Rollback. Whichever of that and the Commit arrives
            first is final, and both gateways follow it, so a wrong guess costs only a retry.`,
          mark: `The Rollback and the Commit race at the primary, and the loser is told the outcome, and follows it.
            Half a point for saying that an expired TTL leads only to a Rollback at the primary.`,
        },
      ],
    );
  },
};

const resolution: ShortAnswerTemplate = {
  name: "14.5/resolution",
  points: 3,
  make(draw) {
    const [g, other] = draw.nodes;
    const [x, y] = draw.random.shuffle(["A", "B", "C", "D"]);
    const ts = draw.random.between(10, 80);
    const followUp = {
      ask: `A correct gateway resolves an expired lock on ${y}. Which command does it send first, and to which key? What
        does it send after each of the two possible replies, with which timestamps?`,
      answer: `It sends ${x} a Rollback under the holder's start timestamp, ${ts}. After Aborted, it sends ${y} the
        same. After Committed, it sends ${y} a Commit, with the commit timestamp from that reply.`,
      marks: [
        `A Rollback at the primary, rather than a query, and both continuations, with the holder's own timestamps. Half
          a point for the Rollback at the primary.`,
      ],
    };
    return askWhichBreaks(
      draw,
      `A database runs Percolator. The gateway ${g} is moving money from ${x}, the primary, to ${y}, with start
        timestamp ${ts}. The gateway ${other} runs audits.`,
      [
        {
          change: `When a secondary's lock outlives its TTL, a gateway reads the primary. If that is still locked by the
            same transaction, the gateway removes the secondary's lock, and carries on.`,
          run: [
            `${g} locks both rows, and sends the Commit for ${x}, which is slow.`,
            `An audit waits out the TTL at ${y}, finds ${x} still locked, and rolls ${y} back.`,
            `The Commit arrives, and ${x} commits. Half of the transfer is lost, which violates atomicity.`,
          ],
          marks: [
            `A holder that already has every Prewritten, and whose Commit of the primary still succeeds, because the
              read left nothing there to stop it. That is the commit point, so the secondary's write is lost. Half a
              point for saying that the holder commits its primary without looking at the secondary again.`,
          ],
          followUp,
          mistakes: `A holder that has died before committing, for which this does no harm.`,
        },
        {
          change: `When a secondary's lock outlives its TTL, a gateway reads the primary. If the transaction has neither
            a lock nor a version there, the gateway removes the secondary's lock, and carries on.`,
          run: [
            `${g} sends both Prewrites together. ${y} is locked, but the one for ${x} is slow.`,
            `An audit waits out the TTL at ${y}, finds nothing at ${x}, and rolls ${y} back. Its read leaves no record
              at ${x}.`,
            `The Prewrite locks ${x}. ${g} now has both Prewrittens, so it commits ${x}, which is the commit point.`,
            `The new ${y} is gone. Half of the transfer is lost, which violates atomicity.`,
          ],
          marks: [
            `Prewrites that are sent in parallel, and a late one that still locks the primary, because the read left
              nothing there to stop it. The holder then commits without the secondary. Half a point for saying that the
              Prewrites are sent in parallel, so that a secondary can be locked first.`,
          ],
          followUp,
          mistakes: `A primary that has already been rolled back, for which this does no harm.`,
        },
      ],
      [
        {
          change: `The lock TTL is 0, so a gateway starts to resolve a lock as soon as it meets it, even if the holder
            is healthy and about to commit.`,
          reason: `Resolving starts with a Rollback at the primary. Whichever of that and the holder's Commit arrives
            first is final, and the loser is told so, and follows it. A hasty gateway causes only retries.`,
          mark: `The attempt to abort races with the Commit at the primary, which records the winner for good. Half a
            point for saying that resolving starts with a Rollback at the primary.`,
        },
      ],
    );
  },
};

const isolation: ShortAnswerTemplate = {
  name: "14.7/isolation",
  points: 3,
  make({ random, people: [ann, bob] }) {
    const [x, y] = random.shuffle(["A", "B", "C", "D"]);
    const ts = random.between(10, 80);
    return {
      setting: `In the course's Percolator database, ${ann}'s interactive transaction has start timestamp ${ts}. Its
        first request reads the rows ${x} and ${y}, and its last request updates ${x}. Ignore the catalog row.`,
      tasks: [
        {
          ask: `Which Prewrites does the gateway send at the serializable level, and which at snapshot isolation? Name
            the anomaly that the difference prevents.`,
          answer: `At both levels, one for ${x} with the new row. At the serializable level, also one for ${y} with no
            row, which is a read lock. It prevents write skew.`,
          marks: [
            `A Prewrite without a row for ${y}, at the serializable level only, and write skew. Half a point for that
              Prewrite.`,
          ],
        },
        {
          ask: `The transaction is serializable, and has been told Prewritten for all its keys. ${bob}'s, also
            serializable, starts at ${ts + 1}, reads ${y}, and updates a third row. Which of its commands, if any, must
            wait? Can it commit once ${ann}'s has, at ${ts + 2}, and why?`,
          answer: `Its Get of ${y} is answered, since a read lock can't change the row. Its Prewrite of ${y} must wait,
            since even two read locks exclude each other. Afterward it succeeds and can commit, since a read lock leaves
            no version to conflict with.`,
          marks: [
            `Only the Prewrite of ${y} waits, and it then succeeds because ${y} has no new version. Half a point for
              saying that ${bob}'s read lock has to wait for ${ann}'s.`,
          ],
        },
        {
          ask: `Suppose instead that the Prewrite of ${x} gets WriteConflict. What has the shard compared? What does the
            gateway do, and what would it do if the transaction were a single request?`,
          answer: `The newest version of ${x} was committed after the start timestamp, ${ts}. The application has seen
            that snapshot, so the gateway rolls back and reports a SerializationFailure. It would run a single request
            again by itself, on a fresh snapshot.`,
          marks: [
            `A commit timestamp against the start timestamp, and a failure in one case but a retry in the other. Half a
              point for comparing the commit timestamp of the row's newest version with the start timestamp.`,
          ],
        },
      ],
      mistakes: `Shared locks that are taken at the time of the read, as in two-phase locking. A WriteConflict with a
        read lock that has been released.`,
    };
  },
};

const woundWait: ShortAnswerTemplate = {
  name: "14.6/wound-wait",
  points: 2,
  make({ random, people: [ann, bob] }) {
    const ts = random.between(10, 60);
    const [older, younger] = random.shuffle([ann, bob]);
    return {
      setting: `Two transactions in the course's Percolator database each hold a lock that the other needs. Both
        gateways are healthy, and every lock is for a write.`,
      table: [
        `${older}   startTs ${ts + 9}   priorityTs ${ts}   holds A (its primary) and C, needs D`,
        `${younger}   startTs ${ts + 4}   priorityTs ${ts + 4}   holds B (its primary) and D, needs C`,
      ].sort(),
      tasks: [
        {
          ask: `Under wound-wait, what does each gateway do? Say which command goes to which key.`,
          answer: `${older}'s transaction is older, by priorityTs, so its gateway at once sends a Rollback to B, the
            primary of ${younger}'s. When that is answered Aborted, it sends one to D, and prewrites D again.
            ${younger}'s gateway waits, and repeats its Prewrite of C. Once ${older} has committed, that gets
            WriteConflict, and it retries.`,
          marks: [
            `${older} wounds ${younger} by a Rollback that goes to B first, while ${younger} waits. Half a point for a
              Rollback that goes to the victim's primary before the contested key.`,
          ],
        },
        {
          ask: `In another run, ${younger}'s transaction doesn't need C. It commits at ${ts + 10}, but its gateway
            stalls with D still locked. What does ${older}'s gateway do about D, and what becomes of ${older}'s attempt?`,
          answer: `Its Rollback to B is answered Committed, so it sends D a Commit with the timestamp ${ts + 10}. That
            version is newer than its own startTs, ${ts + 9}, so its Prewrite of D gets WriteConflict, and it has to
            start over.`,
          marks: [
            `It learns the outcome from B, rolls D forward, and then meets a write conflict there. Half a point for
              learning the outcome from B and committing D on the holder's behalf.`,
          ],
        },
      ],
      mistakes: `Letting the older transaction wait. Removing the lock without settling the outcome at the primary.
        Undoing a transaction that has passed its commit point.`,
    };
  },
};

export const templates = [percolator, resolution, isolation, woundWait];
