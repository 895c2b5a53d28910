/* Questions for exams, with their model answers. No handout has this file. */

import { askToBreak, askWhichBreaks, type ShortAnswerTemplate } from "#quiz/short-answer.ts";

const recovery: ShortAnswerTemplate = {
  name: "10.4/recovery",
  points: 4,
  make(draw) {
    const [c, p, q] = draw.random.shuffle(draw.nodes);
    const harm = "one participant that commits and another that aborts";
    return askWhichBreaks(
      draw,
      `A bank runs two-phase commit with presumed abort. ${c} is the coordinator, and ${p} and ${q} are the participants.`,
      [
        {
          change: `On Commit, a participant writes its changes, sends Ack, and then syncs.`,
          run: [
            `Both vote yes, and ${c} commits. ${q} commits and acknowledges.`,
            `${p} sends its Ack, and crashes before the sync. It restarts in doubt.`,
            `${c} has both Acks, and deletes its commit record.`,
            `${p} inquires, and ${c}, knowing nothing, answers Abort. ${p} aborts what ${q} committed, which violates
              atomicity.`,
          ],
          trigger:
            "a participant crashes between its Ack and its sync, and the coordinator then forgets the transaction",
          harm: `${harm}, by way of an inquiry that is answered Abort`,
          fix: `A participant makes its commit durable before it sends Ack, since an Ack means that it will never ask
            again.`,
          mistakes: `Stopping at the crash: the prepare record survives, so nothing is lost until the inquiry is
            answered wrongly.`,
        },
        {
          change: `The coordinator answers an Inquire from its disk alone: Commit if it finds a commit record, and
            otherwise Abort. Answering changes nothing else.`,
          run: [
            `${p} votes yes. ${q}'s yes is slow.`,
            `${p} inquires. There is no commit record yet, so it is told Abort, and aborts.`,
            `${q}'s yes arrives before the vote timeout, and ${c} commits.`,
            `${q} commits what ${p} aborted, which violates atomicity.`,
          ],
          trigger:
            "a participant that has voted yes inquires while the coordinator is still collecting votes",
          harm,
          fix: `While it is collecting a transaction's votes, the coordinator doesn't answer an inquiry about it. It
            could also abort the transaction for good, and then answer.`,
          mistakes: `An inquiry after a crash of the coordinator or after the last Ack, for which Abort is harmless.`,
        },
      ],
      [
        {
          change: `The coordinator doesn't sync after deleting a commit record.`,
          reason: `A crash can only bring the record back. The coordinator then repeats Commit, and the participants,
            which have all committed, just acknowledge it again.`,
        },
        {
          change: `On Abort, a participant releases its locks without syncing.`,
          reason: `If a crash loses the abort, the participant is merely in doubt again. It inquires, and the
            coordinator, which has no commit record, answers Abort again.`,
        },
      ],
    );
  },
};

const coordinator: ShortAnswerTemplate = {
  name: "10.3/coordinator",
  points: 3,
  make(draw) {
    const [c, p, q] = draw.random.shuffle(draw.nodes);
    const harm = "one participant that commits, and another that inquires and is told Abort";
    const end = `${q} is in doubt, and inquires. ${c} has no record, so it answers Abort. ${q} aborts what ${p}
      committed, which violates atomicity.`;
    return askToBreak(
      draw,
      `A bank runs two-phase commit with presumed abort. ${c} is the coordinator, and ${p} and ${q} are the participants.`,
      [
        {
          change: `the coordinator counts a participant's Inquire as its Ack, once it has sent Commit in answer.`,
          run: [
            `Both vote yes, and ${c} commits. ${p} commits and acknowledges, but the Commit to ${q} is lost.`,
            `${q} inquires. ${c} answers Commit, and deletes the record. That Commit is lost too.`,
            end,
          ],
          trigger:
            "the answer to an Inquire is lost, or its receiver crashes before syncing, and the record is deleted",
          harm,
          fix: `Keep the record until every participant has said that its commit is durable, which only an Ack does.`,
          mistakes: `Leaving ${q} waiting forever: it asks again.`,
        },
        {
          change: `the coordinator writes and syncs a commit record when the first Ack arrives.`,
          run: [
            `Both vote yes. ${c} sends Commit to ${p}, which commits.`,
            `${c} crashes before ${q} gets a Commit, and before any Ack arrives. It restarts.`,
            end,
          ],
          trigger: "the coordinator crashes after one Commit has got through, and before any Ack arrives",
          harm,
          fix: `Sync the commit record after the last yes, and before anyone is told of the commit. That is the commit
            point.`,
          mistakes: `Leaving ${q} waiting forever: it asks. Having the restarted coordinator ask for votes again,
            although it knows nothing of the transaction.`,
        },
      ],
    );
  },
};

const blocking: ShortAnswerTemplate = {
  name: "10.4/blocking",
  points: 3,
  make({ shared, random, nodes }) {
    const [c, p, q] = random.shuffle(nodes);
    const [guess, event] = shared.pick([
      [
        "commit",
        `${q}'s vote is lost, so ${c} times out, aborts, and tells the application so. Its Aborts are lost, and it crashes.`,
      ],
      [
        "abort",
        `${c} syncs its commit record, and tells the application that the transaction has committed. Its Commits are
          lost, and it crashes.`,
      ],
    ] as const);
    return {
      setting: `${c} coordinates two-phase commit for ${p} and ${q}. A colleague adds a rule: if ${c} has been silent
        for ${random.between(10, 60)} seconds, the participants compare notes, and if both are in doubt, both ${guess}.`,
      tasks: [
        {
          ask: `Say what "in doubt" means, and give a run that this rule breaks.`,
          answer: [
            `Both participants vote yes. Until they learn the outcome, they are in doubt.`,
            event,
            `Both are in doubt, so they ${guess}. That contradicts the coordinator's decision, and all nodes must decide
              the same.`,
          ],
          marks: [
            `In doubt as having voted yes without knowing the outcome, and a run in which the coordinator has decided
              the opposite.`,
          ],
        },
        {
          ask: `Name the commit point of two-phase commit, and use it to argue that no rule for these two participants
            can be safe unless it waits.`,
          answer: `It is the moment when the commit record is durable at ${c}. A crash just before it means abort, and
            one just after it means commit. The participants see the same in both runs, so any rule decides the same in
            both, and is wrong in one.`,
          marks: [
            `The coordinator's synced record, and two runs with different outcomes that the participants can't tell apart.`,
          ],
        },
        {
          ask: `Would three-phase commit be a safe fix on the course's network? Explain.`,
          answer: `No. It needs to know who is dead, and a partition looks like a crash. If only ${p} gets the
            pre-commit and is then cut off, it commits, while ${q} finds none and aborts.`,
          marks: [`No, because the two sides of a partition can decide differently.`],
        },
      ],
      mistakes: `"Two yes votes mean commit", which forgets the vote timeout. A longer timeout, or a new coordinator,
        which knows no more than the participants.`,
    };
  },
};

const forcedWrites: ShortAnswerTemplate = {
  name: "10.3/forced-writes",
  points: 2,
  make({ shared, random, nodes }) {
    const [c, p] = random.shuffle(nodes);
    const count = random.between(3, 7);
    const [write, reason] = shared.pick([
      [
        `${p}'s record of an abort`,
        `If a crash loses it, ${p} is in doubt again. It inquires, and ${c}, which has no commit record, answers Abort
          again.`,
      ],
      [
        `${c}'s deletion of a commit record`,
        `If a crash undoes it, ${c} repeats Commit. Every participant has committed already, and only acknowledges it
          again.`,
      ],
    ] as const);
    return {
      setting: `${c} coordinates two-phase commit with presumed abort for ${count} participants, one of which is ${p}.`,
      tasks: [
        {
          ask: `How many forced writes does a transaction that commits take in all? Say what each records, and which
            message has to wait for it.`,
          answer: `${2 * count + 1}. Each participant forces its prepare record before its yes vote, and its commit
            before its Ack. The coordinator forces its commit record before any Commit.`,
          marks: [`All three kinds, each with its message. Forgive a slip in the total.`],
        },
        {
          ask: `State the rule of presumed abort, and argue that ${write} needn't be forced.`,
          answer: `A transaction that the coordinator knows nothing about has aborted. ${reason}`,
          marks: [`The rule, and what happens after a crash loses that write.`],
        },
      ],
      mistakes: `Leaving out the participants' commits, although an Ack lets the coordinator forget. "A participant
        aborts when it times out."`,
    };
  },
};

const precedence: ShortAnswerTemplate = {
  name: "10.1/precedence",
  points: 2,
  make({ random }) {
    const [t, u, v] = random.shuffle(["t1", "t2", "t3"]);
    const [x, y, z] = random.shuffle(["x", "y", "z"]);
    const hasCycle = random.chance(0.5);
    const steps = [
      `${t} reads ${x}`,
      `${u} writes ${y}`,
      `${u} writes ${x}`,
      `${v} reads ${y}`,
      `${v} ${hasCycle ? "writes" : "reads"} ${z}`,
      `${t} reads ${z}`,
    ];
    return {
      setting: `Three transactions take these steps, and then all commit.`,
      table: steps.map((step, i) => `${i + 1}  ${step}`),
      tasks: [
        {
          ask: `Draw the precedence graph. Is the execution conflict serializable, and why?`,
          answer: hasCycle
            ? `${t} → ${u} on ${x}, ${u} → ${v} on ${y}, and ${v} → ${t} on ${z}. That is a cycle, so it isn't.`
            : `${t} → ${u} on ${x}, and ${u} → ${v} on ${y}. The two reads of ${z} don't conflict. There is no cycle, so
              it is.`,
          marks: [`Exactly these edges, and the verdict that follows from them.`],
        },
        {
          ask: `Define strict two-phase locking. Which is the first step that it wouldn't let through?`,
          answer: `A transaction locks each item before using it, no two hold conflicting locks, and each keeps all its
            locks until it commits or aborts. Step 3 can't happen, because ${t} still has its lock on ${x}.`,
          marks: [`Locks that are held to the end, for reads too, and step 3.`],
        },
      ],
      mistakes: `An edge between two reads. Describing two-phase commit. Step 4, which assumes that reads take no locks.`,
    };
  },
};

export const templates = [recovery, coordinator, blocking, forcedWrites, precedence];
