/* Questions for exams, with their model answers. No handout has this file. */

import { askWhichBreaks, type ShortAnswerTemplate } from "#quiz/short-answer.ts";

const manager: ShortAnswerTemplate = {
  name: "03.7/manager",
  points: 4,
  make(draw) {
    const [a, b, c, d, e] = draw.nodes;
    const epoch = draw.random.between(3, 9);
    const followUp = {
      ask: `In a correct failover, how many of these servers must be fenced, by which formula? Exactly how does the
        manager then compare their logs?`,
      answer: `It fences n − syncFollowers, here four. It prefers the log whose last entry has the highest epoch, and
        among those, the longest.`,
      marks: [`The formula, and the last entry's epoch before the length.`],
    };
    return askWhichBreaks(
      draw,
      `A failover manager looks after the servers ${a} to ${e}. ${a} leads epoch ${epoch}, with syncFollowers = 1.`,
      [
        {
          change: `If a Promote goes unanswered, the manager sends the same message to another fenced server whose log
            is as up to date.`,
          run: [
            `The manager gets epoch ${epoch + 1}, and fences ${b} to ${e}, whose logs are equal.`,
            `${b} gets the Promote and starts to lead, but its reply is lost.`,
            `The manager sends the Promote to ${c}, which leads epoch ${epoch + 1} too.`,
            `That violates one leader per epoch. The two can log different entries with the same epoch and LSN, and no
              server can tell which to reject.`,
          ],
          marks: [
            `A new epoch and a fenced quorum, and then a Promote that arrives although its reply doesn't.`,
            `Two leaders in one epoch, and why fencing can't stop either: a server rejects only older epochs.`,
          ],
          followUp,
          mistakes: `Letting the first server crash before it gets the Promote, which does no harm.`,
        },
        {
          change: `The manager chooses the new leader once it has three Fenced replies.`,
          run: [
            `${a} acknowledges a write that only it and ${b} have, and crashes.`,
            `${c}, ${d} and ${e} are the first to reply Fenced for epoch ${epoch + 1}, and the manager promotes ${c}.`,
            `${b} follows ${c}, and truncates the write. That violates the durability of acknowledged writes.`,
          ],
          marks: [
            `A write that is acknowledged with only two copies, as syncFollowers = 1 allows, and three Fenced replies
              from the other servers.`,
            `The manager promotes the most up to date of those three. Then a holder truncates the write when it follows,
              or a read at the new leader misses it.`,
          ],
          followUp,
          mistakes: `Calling it safe because three is a majority.`,
        },
      ],
      [
        {
          change: `The manager sends no Fence to the old leader.`,
          reason: `The manager still fences a quorum, here all four followers. They reject the old epoch, and the old
            leader can't acknowledge a write without one of them. Every write that it did acknowledge is on one of them
            too.`,
          mark: `The old leader needs a follower in order to acknowledge a write, and all four reject its epoch.`,
        },
        {
          change: `The manager reports the new leader as soon as it has the Promoted reply, before any server has
            replied Following.`,
          reason: `A quorum is already fenced, so the old leader can acknowledge nothing, and the new one has every
            acknowledged write. Until it has a follower, it merely can't acknowledge new ones.`,
          mark: `The fenced quorum has disarmed the old leader, and the new one acknowledges nothing without a follower.`,
        },
      ],
    );
  },
};

const choosePolicy: ShortAnswerTemplate = {
  name: "03.2/choose-policy",
  points: 3,
  make({ shared, random, nodes: [leader, ...followers] }) {
    const count = random.between(2, 3);
    const trips = random.shuffle([
      random.between(2, 9),
      random.between(20, 40),
      random.between(60, 90),
      random.between(120, 200),
    ]);
    const [threat, stage, reason] = shared.pick([
      [
        `. Assume that the others never crash or lose power, then or later`,
        "written",
        "a follower that never crashes doesn't lose what is in its memory",
      ],
      [
        `, while all the others lose power for a moment`,
        "flushed",
        "only a synced entry survives a loss of power, and nobody needs it to be applied",
      ],
    ] as const);
    return {
      setting: `The leader ${leader} has four followers. No acknowledged write may be lost if any ${count} of the five
        servers are destroyed at once${threat}. Writes should be as fast as that allows, whichever followers happen to
        be slow.`,
      table: followers.map((name, i) => `${name}   round trip ${trips[i]} ms`),
      tasks: [
        {
          ask: `Choose a synchronous replication policy, in the notation that the course borrows from PostgreSQL. Why is
            the other form of policy worse here?`,
          answer: `ANY ${count} (${followers.join(", ")}). A write is then on ${count + 1} servers, and usually takes
            ${trips.toSorted((x, y) => x - y)[count - 1]} ms. FIRST ${count} would wait for particular followers as long
            as they are connected, even when they are slow.`,
          marks: [`ANY ${count} over all four followers, and a reason against FIRST.`],
        },
        {
          ask: `Name the three stages that an entry goes through on a follower. Which is the earliest that meets the
            requirement, and why?`,
          answer: `Written, flushed and applied. The leader need only wait for ${stage}, because ${reason}.`,
          marks: [`All three stages, in any words, and "${stage}" with its reason.`],
        },
        {
          ask: `Under your policy, how many servers must a failover fence? Give both things that this number ensures.`,
          answer: `5 − ${count} = ${5 - count}. One of them has each acknowledged write, and the remaining ${count} are
            too few to acknowledge a new one.`,
          marks: [`Five minus the student's own count, and both reasons.`],
        },
      ],
      mistakes: `Forgetting that the leader has the write too. Fencing "a majority" whatever the policy.`,
    };
  },
};

const fencing: ShortAnswerTemplate = {
  name: "03.7/fencing",
  points: 3,
  make({ shared, random, nodes, people: [ann] }) {
    const [a, b, c] = random.shuffle(nodes.slice(0, 3));
    const epoch = random.between(3, 9);
    const [flaw, lapse] = shared.pick([
      [
        `a server changes its epoch only when it gets a Promote or a Follow. It still replies to every Fence`,
        `${c} replies Fenced, but stays in epoch ${epoch}.`,
      ],
      [
        `a server writes nothing to its disk when it gets a Fence`,
        `${c} replies Fenced, crashes, and restarts in epoch ${epoch}.`,
      ],
    ] as const);
    return {
      setting: `${a} leads epoch ${epoch}, with the followers ${b} and ${c}, and syncFollowers = 1. The failover manager
        is correct, but the servers have a flaw: ${flaw}.`,
      tasks: [
        {
          ask: `List the steps that a correct server takes when it gets a Fence, and say what its reply contains. Which
            messages does it treat differently afterward?`,
          answer: `It durably records the epoch, steps down if it leads, and only then describes its log. From then on
            it rejects older epochs.`,
          marks: [`A durable refusal of older epochs, followed by a reply that describes the log.`],
        },
        {
          ask: `Give a run in which these servers lose an acknowledged write. Say how the manager chooses the new
            leader, and what removes the write.`,
          answer: [
            `The manager can't reach ${a}, and fences the others for epoch ${epoch + 1}. ${b} replies Fenced. ${lapse}`,
            `${a} sends ${ann}'s write to ${c}, which stores it, so ${a} acknowledges it.`,
            `The manager promotes ${b}, by the replies that it has. ${c} follows ${b}, and truncates the write.`,
          ],
          marks: [
            `A write that is stored by a server that has already replied Fenced, a leader that is chosen by the logs in
              those replies, and a follower that truncates the write.`,
          ],
        },
        {
          ask: `With correct servers, the manager needn't reach ${a}. Explain why, and why that is no longer true if
            syncFollowers is 0.`,
          answer: `${a} can't acknowledge a write without a follower, so fencing both followers disarms it, and one of
            them has each acknowledged write. With syncFollowers = 0, it acknowledges by itself, so a write may be on
            ${a} alone.`,
          marks: [`Both halves: a leader that depends on fenced followers, and one that doesn't.`],
        },
      ],
      mistakes: `Thinking that fencing works by telling the old leader to stop. A write that was acknowledged before the
        Fence, which the replies reveal.`,
    };
  },
};

const staleRead: ShortAnswerTemplate = {
  name: "03.5/stale-read",
  points: 2,
  make({ shared, random, nodes: [leader, near, far], people: [ann, bob] }) {
    const lsn = random.between(12, 70);
    const [source, run] = shared.pick([
      [
        `WriteAck`,
        `Monotonic reads. ${bob} writes x as entry ${lsn + 1}, which reaches only ${far}. ${ann} reads the new x there,
          and then, with a minLsn of at most ${lsn}, the old x at ${near}.`,
      ],
      [
        `ReadReply`,
        `Read-your-writes. ${ann} writes x as entry ${lsn + 1}, which hasn't reached ${near}, and then, with a minLsn of
          at most ${lsn}, reads the old x there.`,
      ],
    ] as const);
    return {
      setting: `${ann} has written a read router of a new design. It uses the leader ${leader} and its followers ${near}
        and ${far}, which are all at LSN ${lsn}. It sets minLsn to the highest LSN of any ${source} in the session.`,
      tasks: [
        {
          ask: `Name and define the two session guarantees that a correct read router provides.`,
          answer: `Read-your-writes: each read reflects all of the session's earlier completed writes. Monotonic reads:
            each read reflects every write that the session's earlier reads reflected.`,
          marks: [`Both names and both definitions.`],
        },
        {
          ask: `Which of them does ${ann}'s router violate? Explain with a run, and fix it.`,
          answer: `${run} The router must keep the highest LSN of both its writes and its reads.`,
          marks: [`The guarantee by name, a run with a lagging follower, and the fix.`],
        },
      ],
      mistakes: `Defining either guarantee as "sees the latest write", whoever made it. Sending every read to the
        leader, which gives up the followers.`,
    };
  },
};

const divergence: ShortAnswerTemplate = {
  name: "03.6/divergence",
  points: 2,
  make({ random, nodes }) {
    const [long, recent] = random.shuffle(nodes);
    const epoch = random.between(2, 6);
    const common = random.between(2, 4);
    const repeat = (value: number, count: number) => `${value} `.repeat(count);
    return {
      setting: `A cluster has five servers, and syncFollowers = 1. Every failover was done correctly, and the latest began
        epoch ${epoch + 1}. Each line shows the epochs of the entries in one server's log.`,
      table: [
        `${long}   ${repeat(epoch, common + random.between(3, 4))}`,
        `${recent}   ${repeat(epoch, common)}${repeat(epoch + 1, random.between(1, 2))}`,
      ].sort(),
      tasks: [
        {
          ask: `Can an entry that ${long} has and ${recent} lacks be an acknowledged write? Argue from the steps of the
            latest failover, and say how many servers had to take part in it.`,
          answer: `No. The failover fenced 5 − 1 = 4 servers, after which epoch ${epoch} could acknowledge nothing. An
            acknowledged write is on two servers, so one of the four had it, and the most up to date of them became the
            leader. That one began with only ${common} entries, so the later ones weren't acknowledged.`,
          marks: [
            `No, because fencing four servers both stopped the old epoch and gave the new leader every write that it had
              acknowledged.`,
          ],
        },
        {
          ask: `Both logs have epoch ${epoch} at LSN ${common}. Which rules of the protocol make them identical up to
            there?`,
          answer: `An epoch has one leader, which uses each LSN once. A follower takes an entry only when it has
            everything that precedes it in that leader's log.`,
          marks: [`Both one leader per epoch, and followers that take its entries only in order.`],
        },
      ],
      mistakes: `"The higher epoch wins", which is the rule and not the reason for it. Fencing only a majority.`,
    };
  },
};

export const templates = [manager, choosePolicy, fencing, staleRead, divergence];
