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

const chooseIsolation: ShortAnswerTemplate = {
  name: "14.7/choose-isolation",
  points: 3,
  make({ shared, random, people: [ann, bob] }) {
    const n = random.between(5, 30);
    const [work, level, run, mechanism] = shared.pick([
      [
        `Each of two teams has a row with its number of desks, and together they may have ${2 * n + 1}. A transaction
          reads both rows, and if there is room, adds a desk to its own team's row.`,
        `Serializable. Snapshot isolation permits write skew.`,
        `Both rows hold ${n}. ${ann} and ${bob} each read both, see room, and write ${n + 1} to different rows. Both
          commit, which makes ${2 * n + 2}.`,
        `Read locks: a transaction that writes also prewrites the keys that it only read. One of the two then meets the
          other's lock, or a version committed after its start timestamp, and has to start over.`,
      ],
      [
        `Each item has a row with its stock. A transaction reads one row, lets the application subtract 1, and writes
          the result to that row. No sale may go uncounted.`,
        `Snapshot isolation. Read committed permits a lost update.`,
        `The stock is ${n}. ${ann} and ${bob} each read it, and each write ${n - 1}. Both commit, so two sales count as
          one.`,
        `First committer wins: a shard answers a Prewrite with WriteConflict if the key has a version committed after
          the transaction's start timestamp.`,
      ],
      [
        `One transaction at a time moves stock between two warehouses' rows. A report reads the rows in two statements,
          and must find the true total.`,
        `Snapshot isolation. Read committed permits read skew.`,
        `Both rows hold ${n}. ${ann}'s report reads the first. ${bob} moves 2 to the second, and commits. The report
          reads ${n + 2} there, and counts ${2 * n + 2}.`,
        `MVCC: every Get returns the newest version committed at or before the report's start timestamp, and waits for
          an intent that might commit before then.`,
      ],
    ] as const);
    return {
      setting: work,
      tasks: [
        {
          ask: `Choose the weakest of chapter 14's three isolation levels that will do. Name the anomaly that rules out
            the level below it.`,
          answer: level,
          marks: [`Both the level and the anomaly.`],
        },
        {
          ask: `Give a run with that anomaly, which the lower level allows.`,
          answer: run,
          marks: [`Any interleaving that breaks the requirement, and that the lower level really allows.`],
        },
        {
          ask: `Which rule of the course's Percolator database stops your run? Say what a shard compares or stores.`,
          answer: mechanism,
          marks: [`The mechanism, in terms of timestamps, versions or intents.`],
        },
      ],
      mistakes: `Choosing serializable just to be safe. A run with a dirty read, which all three levels prevent. "It
        uses locks", with no more detail.`,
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
        `${older}   startTs ${ts + 9}   priorityTs ${ts}`,
        `${younger}   startTs ${ts + 4}   priorityTs ${ts + 4}`,
      ].sort(),
      tasks: [
        {
          ask: `Under wound-wait, what does each gateway do? Say which command goes to which key.`,
          answer: `${older}'s transaction is older, by priorityTs, so its gateway at once sends a Rollback to the
            primary of ${younger}'s, and then clears the lock. ${younger}'s gateway waits, learns of the abort, and
            retries.`,
          marks: [`${older} wounds ${younger} by a Rollback at the primary, while ${younger} waits.`],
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

export const templates = [percolator, resolution, chooseIsolation, woundWait];
