/* Questions for exams, with their model answers. No handout has this file. */

import { askToBreak, askWhichBreaks, type ShortAnswerTemplate } from "#quiz/short-answer.ts";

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
          trigger:
            "a reader starts after the commit timestamp is issued, and reads the secondary before it is locked",
          harm: "a snapshot with only half of the transfer",
          fix: `Ask for the commit timestamp only once every key is locked.`,
          mistakes: `A reader whose timestamp is below the commit timestamp, which sees neither write.`,
        },
        {
          change: `Once it has the commit timestamp, a gateway sends the Commits for all its keys together.`,
          run: [
            `${g} locks both rows, sends both Commits, and dies. Only the one for ${y} arrives.`,
            `An audit at ${other} meets the lock on ${x}, waits for its TTL, and rolls the primary back.`,
            `${x} holds 100 and ${y} holds ${100 + amount}, which violates atomicity.`,
          ],
          trigger:
            "the secondary commits while the primary's Commit is lost or slow, and another gateway rolls the primary back",
          harm: "a transfer that is half committed for good",
          fix: `Commit the primary alone, and the secondaries only after it has replied Committed.`,
          mistakes: `Losing only the secondary's Commit, which lock resolution rolls forward.`,
        },
      ],
      [
        {
          change: `A gateway answers the application as soon as the primary replies Committed, even if the secondaries
            are still locked.`,
          reason: `The primary's commit is the commit point, and the secondaries' rows are durable in their intents. A
            later reader of ${y} meets the lock, and waits or rolls it forward, so it can't see the old balance.`,
        },
        {
          change: `The lock TTL is cut to ${draw.random.between(2, 9)} ms, which is less than a healthy commit takes.`,
          reason: `The TTL decides only when to send the primary a Rollback. Whichever of that and the Commit arrives
            first is final, and both gateways follow it, so a wrong guess costs only a retry.`,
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
    return askToBreak(
      draw,
      `A database runs Percolator. The gateway ${g} is moving money from ${x}, the primary, to ${y}, with start
        timestamp ${ts}. The gateway ${other} runs audits.`,
      [
        {
          change: `when a lock's TTL has passed, a gateway sends a Get to the primary. If that is Locked too, it sends
            its Rollback to the secondary alone.`,
          run: [
            `${g} locks both rows, and sends the Commit for ${x}, which is slow.`,
            `An audit waits out the TTL at ${y}, finds ${x} still locked, and rolls ${y} back.`,
            `The Commit arrives, and ${x} commits. Half of the transfer is lost, which violates atomicity.`,
          ],
          trigger:
            "the holder is only slow, and commits its primary after the secondary has been rolled back",
          harm: "a transfer that is half committed for good",
          fix: `Send the Rollback to the primary, which settles the outcome for good, and then roll the secondary back
            or forward as its reply says.`,
          mistakes: `A holder that has died before committing, for which this does no harm. A longer TTL isn't a fix.`,
        },
        {
          change: `a gateway that rolls a secondary forward gets a new commit timestamp for it from the oracle.`,
          run: [
            `${g} commits ${x} at ${ts + 1}, and dies with ${y} still locked.`,
            `An audit at ${ts + 2} reads the new ${x}, and meets the lock on ${y}.`,
            `It learns that the primary has committed, and commits ${y} at ${ts + 3}.`,
            `It then reads the old ${y}. It has seen half of the transfer, which is read skew, and violates its
              consistent snapshot.`,
          ],
          trigger:
            "the holder commits only its primary, and a reader's start timestamp falls between the two commit timestamps",
          harm: "a snapshot with only half of the transfer",
          fix: `Commit the secondary with the holder's own commit timestamp, which the primary's reply carries.`,
          mistakes: `A reader that starts after the lock was resolved, which sees both writes.`,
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
          marks: [`A Prewrite without a row for ${y}, at the serializable level only, and write skew.`],
        },
        {
          ask: `The transaction is serializable, and has been told Prewritten for all its keys. ${bob}'s has start
            timestamp ${ts + 1}. What happens to a Get of ${y} from it now, to a Prewrite of ${y} now, and to that
            Prewrite after ${ann}'s has committed everywhere at ${ts + 2}?`,
          answer: `The Get is answered, since a read lock can't change the row. The Prewrite is told Locked, since a
            read lock is exclusive. Afterward it succeeds, since a read lock leaves no version to conflict with.`,
          marks: [`All three outcomes.`],
        },
        {
          ask: `Suppose instead that the Prewrite of ${x} gets WriteConflict. What has the shard compared? What does the
            gateway do, and what would it do if the transaction were a single request?`,
          answer: `The newest version of ${x} was committed after the start timestamp, ${ts}. The application has seen
            that snapshot, so the gateway rolls back and reports a SerializationFailure. It would run a single request
            again by itself, on a fresh snapshot.`,
          marks: [
            `A commit timestamp against the start timestamp, and a failure in one case but a retry in the other.`,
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
        gateways are healthy.`,
      table: [
        `${older}   startTs ${ts + 9}   priorityTs ${ts}   holds A (its primary) and C, needs D`,
        `${younger}   startTs ${ts + 4}   priorityTs ${ts + 4}   holds B (its primary) and D, needs C`,
      ].sort(),
      tasks: [
        {
          ask: `Under wound-wait, what does each gateway do? Say which command goes to which key.`,
          answer: `${older}'s transaction is older, by priorityTs, so its gateway at once sends a Rollback to B, the
            primary of ${younger}'s. When that is answered Aborted, it sends one to D, and prewrites D again.
            ${younger}'s gateway waits, learns of the abort, and
            retries.`,
          marks: [`${older} wounds ${younger} by a Rollback that goes to B first, while ${younger} waits.`],
        },
        {
          ask: `Argue that wound-wait can't deadlock, and explain why it doesn't go by startTs.`,
          answer: `Only a younger transaction waits for an older one, so the waits can't form a cycle. A retry gets a
            new startTs, so going by that would make it the youngest each time, and it could starve.`,
          marks: [`Both the impossibility of a cycle, and starvation.`],
        },
      ],
      mistakes: `Letting the older transaction wait. Removing the lock without settling the outcome at the primary.`,
    };
  },
};

export const templates = [percolator, resolution, isolation, woundWait];
