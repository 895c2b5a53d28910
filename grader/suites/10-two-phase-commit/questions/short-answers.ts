/* Questions for exams, with their model answers. No handout has this file. */

import { askWhichBreaks, type ShortAnswerTemplate } from "#quiz/short-answer.ts";

const recovery: ShortAnswerTemplate = {
  name: "10.4/recovery",
  points: 4,
  make(draw) {
    const [c, p, q] = draw.random.shuffle(draw.nodes);
    const followUp = {
      ask: `State the rule of presumed abort. Argue that, in the correct protocol, it never gives a participant that is
        in doubt the wrong outcome.`,
      answer: `A transaction that the coordinator knows nothing about has aborted. It isn't collecting that
        transaction's votes, so it can't commit it later. Nor has it committed it, since a commit record is synced
        before anyone is told, and kept until every participant's commit is durable.`,
      marks: [`The rule, and why the transaction can neither have committed already nor commit later.`],
    };
    return askWhichBreaks(
      draw,
      `A bank runs two-phase commit with presumed abort. ${c} is the coordinator, and ${p} and ${q} are the participants.`,
      [
        {
          change: `A participant doesn't sync when it records that a transaction has committed.`,
          run: [
            `Both vote yes, and ${c} commits. ${q} commits and acknowledges.`,
            `${p} sends its Ack, and crashes. Only its prepare record was synced, so it restarts in doubt.`,
            `${c} has both Acks, and deletes its commit record.`,
            `${p} inquires, and ${c}, knowing nothing, answers Abort. ${p} aborts what ${q} committed, which violates
              atomicity.`,
          ],
          marks: [
            `A participant that has sent its Ack restarts with its prepare record, and so is in doubt and inquires.`,
            `The coordinator has deleted its record after the last Ack, and so answers Abort, although the other
              participant has committed.`,
          ],
          followUp,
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
          marks: [
            `A participant that is in doubt inquires while the coordinator is still collecting votes, and so has no record.`,
            `It obeys the Abort, while its yes still counts, so the coordinator and the other participant commit.`,
          ],
          followUp,
          mistakes: `An inquiry after a crash of the coordinator or after the last Ack, for which Abort is harmless.`,
        },
      ],
      [
        {
          change: `The coordinator doesn't sync when it deletes a commit record.`,
          reason: `A crash can only bring the record back. The coordinator then repeats Commit, and the participants,
            which have all committed, just acknowledge it again.`,
          mark: `A restarted coordinator repeats Commit for each record, and a participant's own record makes it only
            acknowledge that.`,
        },
        {
          change: `A participant doesn't sync when it records that a transaction has aborted.`,
          reason: `If a crash loses the abort, the participant is merely in doubt again. It inquires, and the
            coordinator, which has no commit record, answers Abort again.`,
          mark: `The participant is in doubt again and inquires, and a coordinator without a record gives the same outcome.`,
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
    const followUp = {
      ask: `A correct coordinator restarts. Which records of transactions can it find on its disk, and what do they
        contain? What does it do for each, and until when?`,
      answer: `Only a commit record, which lists the participants. It sends all of them Commit until each has sent an
        Ack, and then deletes the record. An undecided or aborted transaction has left nothing.`,
      marks: [`Commit records only, with the participants, and Commit to all of them until the last Ack.`],
    };
    return askWhichBreaks(
      draw,
      `A bank runs two-phase commit with presumed abort. ${c} is the coordinator, and ${p} and ${q} are the participants.`,
      [
        {
          change: `The coordinator counts a participant's Inquire as its Ack, once it has sent Commit in answer.`,
          run: [
            `Both vote yes, and ${c} commits. ${p} commits and acknowledges, but the Commit to ${q} is lost.`,
            `${q} inquires. ${c} answers Commit, and deletes the record. That Commit is lost too.`,
            `${q} inquires again. ${c} has no record, so it answers Abort. ${q} aborts what ${p} committed, which
              violates atomicity.`,
          ],
          marks: [
            `A lost answer to an Inquire, a record that is deleted once all have acknowledged, and a second Inquire that
              is answered Abort for want of a record.`,
          ],
          followUp,
          mistakes: `Leaving ${q} waiting forever: it asks again.`,
        },
        {
          change: `The coordinator numbers its transactions. After a restart, it continues from the highest number that
            it has ever put in a commit record.`,
          run: [
            `${c} gives a transfer the next number. Only ${p} gets the Prepare, and votes yes.`,
            `${c} crashes. It writes nothing before it commits, so it gives the same number to a second transfer.`,
            `${p} has a prepare record with that number, so it takes the new Prepare for a duplicate, and repeats its yes.
              ${q} votes yes too.`,
            `${c} commits. ${p} commits its half of the first transfer, and ${q} its half of the second, which violates
              atomicity.`,
          ],
          marks: [
            `A number that is reused because an undecided transaction leaves no record, and a node that then confuses
              the two. For example, an old vote counts for the new transaction, or a participant that is in doubt about the
              old one inquires and is told Commit, or a late Abort for the old one aborts the new one.`,
          ],
          followUp,
          mistakes: `Stopping at the repeated number, without showing what a participant does with it.`,
        },
      ],
      [
        {
          change: `When the votes time out, the coordinator tells only the application. It writes nothing to its disk,
            sends the participants nothing, and forgets the transaction.`,
          reason: `A participant that has voted yes keeps its locks, and inquires until it is answered. The coordinator
            knows nothing about the transaction, so by presumed abort it answers Abort, which is what it decided.`,
          mark: `A participant in doubt inquires, and a coordinator that knows nothing answers Abort.`,
        },
        {
          change: `If an Inquire arrives after its transaction's last Ack, the coordinator answers Abort, even though
            the transaction has committed.`,
          reason: `An Ack means that its sender's commit is durable, so no participant can be in doubt again. The
            Inquire is an old one, and its sender, which has committed, ignores the answer.`,
          mark: `An Ack follows a synced commit, and a participant that is no longer in doubt ignores an Abort.`,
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
        `If a crash loses it, and ${p} had prepared, it is in doubt again. It inquires, and ${c}, which has no commit record, answers Abort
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
          ask: `When may ${c} forget a transaction that commits, and when one that aborts? Argue that ${write} needn't
            be forced.`,
          answer: `It may forget a commit once every participant has sent its Ack, and an abort at once, because it answers
            Abort to an inquiry about a transaction that it doesn't know. ${reason}`,
          marks: [`Both times, and what happens after a crash loses that write.`],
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
