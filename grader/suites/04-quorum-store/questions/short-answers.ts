/* Questions for exams, with their model answers. No handout has this file. */

import { askWhichBreaks, type ShortAnswerTask, type ShortAnswerTemplate } from "#quiz/short-answer.ts";

const uniqueVersions: ShortAnswerTask = {
  ask: `What does a version consist of? Say how a correct coordinator keeps its versions unique, even if it crashes.`,
  answer: `It is a counter, with the coordinator's ID to break ties. The coordinator chooses a counter above both
    those that it has read and the highest that it has used, and syncs it before sending the row.`,
  marks: [
    `A counter and an ID, and the coordinator's own highest counter, which is durable before it is used. Half a point for
      the coordinator's own highest counter, kept on its disk.`,
  ],
};

const coordinator: ShortAnswerTemplate = {
  name: "04.2/coordinator",
  alsoNeeds: "04.3",
  points: 4,
  make(draw) {
    const [a, b, c, d, e] = draw.nodes;
    const [ann, bob] = draw.people;
    const n = draw.random.between(4, 40);
    return askWhichBreaks(
      draw,
      `A Dynamo-style store has the replicas ${a}, ${b} and ${c}, with W = R = 2 and read repair. ${d} and ${e} only
        coordinate. The newest version of x has the counter ${n}.`,
      [
        {
          change: `A Put's counter is always one more than the highest that its read phase found.`,
          run: [
            `${ann} and ${bob} put different values through ${d} at the same time. Both read phases find ${n}, so both
              writes get (${n + 1}, ${d}).`,
            `${ann}'s reaches ${a} first, and ${bob}'s reaches ${b} and ${c} first. Each replica takes the second for a
              duplicate, and acknowledges it.`,
            `Two values have one version, so reads can return either, and read repair never settles it. That violates
              unique versions, and so convergence.`,
          ],
          marks: [
            `Two writes through the same coordinator, whose read phases find the same counter, so that both the counter
              and the coordinator's ID are equal.`,
            `Replicas that keep whichever came first, since only a higher version replaces a row, so that they go on
              disagreeing.`,
          ],
          followUp: uniqueVersions,
          mistakes: `Using two coordinators, whose IDs break the tie.`,
        },
        {
          change: `Read repair gives the value that it sends a version of its own, chosen as for a Put.`,
          run: [
            `A Get at ${e} finds the old value with counter ${n} on ${a}, and a stale row on ${c}. Its repair,
              (${n + 1}, ${e}), is slow.`,
            `${ann} puts a new value through ${d}, as (${n + 1}, ${d}), and is told ok.`,
            `The repair reaches ${c}, and wins the tie, since ${e} sorts after ${d}.`,
            `${bob} reads from ${b} and ${c}, and gets the old value. A read must return the latest acknowledged write
              or a newer one, so a write is lost.`,
          ],
          marks: [
            `A repair of an old value whose version beats that of a client's newer write, by its counter or by the
              coordinator's ID.`,
            `A replica that takes the repair for its higher version, and a later read quorum that returns the old value.
              Half a point for a replica that replaces an acknowledged write with the repair, because of its version.`,
          ],
          followUp: uniqueVersions,
          mistakes: `A run without a competing write, in which the new version does no harm.`,
        },
      ],
      [
        {
          change: `A replica acknowledges a ReplicaWrite that it has discarded because of its version.`,
          reason: `An ack says only that the replica will never return anything older. It has a newer row, so it is in
            the state that it would be in had the two writes arrived in order.`,
          mark: `The replica has a version at least as high, and that is all that a read quorum needs of it.`,
        },
        {
          change: `In its write phase, a Put ignores a late response to its read phase, even one with a higher version
            than its own.`,
          reason: `The read quorum overlaps every write that was acknowledged before the Put began, so the Put's version
            beats all of those. The higher one belongs to a concurrent write, and either of the two may win.`,
          mark: `The overlap of the quorums, from which the higher version can't have been acknowledged before the Put
            began.`,
        },
      ],
    );
  },
};

const inversion: ShortAnswerTemplate = {
  name: "04.3/inversion",
  points: 3,
  make({ random, nodes, people: [ann, bob] }) {
    const [w, r] = random.pick([
      [3, 3],
      [4, 2],
      [4, 3],
    ] as const);
    const [holder, ...others] = random.shuffle(nodes);
    const list = (names: readonly unknown[]) => names.join(", ");
    return {
      setting: `Chapter 4's store has the replicas ${nodes[0]} to ${nodes[4]}, with W = ${w}, R = ${r} and read
        repair. Its vendor claims that it is linearizable.`,
      tasks: [
        {
          ask: `Give a run with a single write that refutes the claim. Explain why it isn't linearizable, and why read
            repair doesn't save it.`,
          answer: [
            `${ann}'s write of a new value reaches only ${holder}, and is still in progress.`,
            `${bob} reads from ${list([holder, ...others.slice(0, r - 1)])}, and gets the new value. Read repair doesn't
              wait for acks, and its messages are slow.`,
            `${bob} then reads from ${list(others.slice(-r))}, and gets the old value.`,
            `The write would have to take effect before the first read ends, and also after the second begins.`,
          ],
          marks: [
            `An unfinished write, and two reads of ${r} replicas, one after the other, that return the new value and
              then the old.`,
            `Both explanations: no single instant fits the write, and the repairs can be late or lost, or miss the
              replicas that the second read uses. Half a point for the explanation by instants, or the same argument by real-time order.`,
          ],
        },
        {
          ask: `Exactly which change makes the claim true, with the same W and R? What does it cost?`,
          answer: `Write-back, as in ABD: a read returns a row only once ${w} replicas have it, with its original
            version. That can take a second round trip, and a read can now fail for want of a write quorum.`,
          marks: [
            `A read that returns a row only once a write quorum has it, and any real cost. Also accept N − R + 1
              replicas, which is ${6 - r}. Half a point for that rule without a cost.`,
          ],
        },
      ],
      mistakes: `A read that misses an acknowledged write, which these quorums rule out. Two reads that overlap, which
        may go in either order.`,
    };
  },
};

const tombstone: ShortAnswerTemplate = {
  name: "04.3/tombstone",
  points: 2,
  make({ random, nodes, people: [ann, bob] }) {
    const [a, b, c] = random.shuffle(nodes.slice(0, 3));
    const [, , , d, e] = nodes;
    const n = random.between(4, 40);
    const used = n + random.between(3, 9);
    const version = `(${used + 1}, ${d})`;
    return {
      setting: `Chapter 4's store has the replicas ${nodes.slice(0, 3).join(", ")}, with W = R = 2 and read repair. ${d} and
        ${e} are coordinators, and store no rows. These things happen, in order.`,
      items: [
        `All three replicas store x with the version (${n}, ${e}).`,
        `${d} tries to write x with the version (${used}, ${d}). The write reaches no replica, and times out.`,
        `${c} goes down.`,
        `${ann} deletes x through ${d}.`,
      ],
      tasks: [
        {
          ask: `How does ${d} choose a version for the delete? Exactly what does ${a} store for x afterward?`,
          answer: `A read phase asks a quorum for their versions, and finds the counter ${n}. ${d} chooses a counter
            above both that and its own ${used}. The write phase stores a tombstone, which is a row with no value, and
            the version ${version}.`,
          marks: [
            `A read phase for the version, and then a tombstone with ${d}'s ID and a counter above ${used}. Half a point
              for the read phase, which asks a quorum for their versions.`,
          ],
        },
        {
          ask: `${c} returns, and a write of x that is newer than the delete reaches only ${c}. ${bob} then sends ${e} a
            Get of x. ${a}, ${b} and ${c} respond in that order, all before the timeout. What does ${e} send after each
            response, and with which version?`,
          answer: `It sends nothing after the first. After the second, it tells ${bob} that there is no value. After the
            third, it sends both ${a} and ${b} a ReplicaWrite with ${c}'s row and that row's original version. ${bob} gets
            no second reply.`,
          marks: [
            `One reply, with no value, after two responses. After the late one, repairs of both ${a} and ${b}, with the
              row's own version. Half a point for those two repairs with that version.`,
          ],
        },
      ],
      mistakes: `Removing the row. The word "tombstone" earns nothing by itself. The counter ${n + 1}, which the write
        that timed out would beat if it turned up. Ignoring the late response, waiting for it, or giving the repairs a new
        version.`,
    };
  },
};

const phases: ShortAnswerTemplate = {
  name: "04.2/phases",
  points: 2,
  make({ shared, nodes: [a, b, c, d, e], people: [writer] }) {
    const isWritten = shared.chance(0.5);
    const w = isWritten ? 4 : 2;
    const r = 6 - w;
    return {
      setting: `Chapter 4's store has the replicas ${a} to ${e}, with W = ${w} and R = ${r}. All have the same row for x.
        ${d} and ${e} then go down, and stay down. ${writer} sends ${a} a Put of x, and no other fault occurs.`,
      tasks: [
        {
          ask: `Say what ${a} sends and waits for in each phase of a Put. How far does this Put get, and which replicas
            end up with its value?`,
          answer: `It sends every replica a ReplicaRead, and waits for R responses. It then sends every replica a
            ReplicaWrite, and waits for W acks. ${
              isWritten
                ? `This Put times out in the second phase, with three acks. Nothing is undone, so ${a}, ${b} and ${c} keep its value.`
                : "This Put times out in the first phase, with three responses, so no replica gets its value."
            }`,
          marks: [
            `Both phases with their quorums, the phase in which it stops, and the replicas. Half a point for both phases
              with their quorums.`,
          ],
        },
        {
          ask: `A colleague lets the first phase end after a single answer. Give a run, with all five
            up, in which one Put starts after another has returned, and is acknowledged but lost. Show their versions.`,
          answer: [
            `All replicas have x with the counter 1. A Put through ${b} gets the version (2, ${b}), reaches only ${w} replicas,
              and returns ok.`,
            `A Put through ${a}, which has used no counter yet, hears first from a replica that missed it. It chooses (2, ${a}).`,
            `Every replica acknowledges it, but (2, ${b}) is newer, so every Get returns the earlier value.`,
          ],
          marks: [
            `The later Put goes through another coordinator, misses the earlier one's replicas in its first phase, and
              gets a lower version. Half a point for such a run through a single coordinator, which would in fact remember
              its counter.`,
          ],
        },
      ],
      mistakes: "That a Put needs only W replicas. That a Put which times out is rolled back.",
    };
  },
};

const concurrentPuts: ShortAnswerTemplate = {
  name: "04.2/concurrent-puts",
  points: 1,
  overlaps: ["04.2/coordinator"],
  make({ random, nodes: [a, , c, d, e], people: [first, second] }) {
    const counter = random.between(11, 60);
    return {
      setting: `Chapter 4's store has the replicas ${a} to ${c}, and x has the counter ${counter}. ${first} puts x through
        ${e}, and ${second} through ${d}. Both coordinators choose the counter ${counter + 1}. ${first}'s write reaches
        every replica before ${second}'s does, and no message is lost.`,
      tasks: [
        {
          ask: `Whose value do the replicas keep, and by which rule? Exactly what does a replica reply to ${d}, and what is
            ${second} told?`,
          answer: `They keep ${first}'s, because the greater node ID wins when counters tie. A replica still acknowledges the
            version that it was sent, (${counter + 1}, ${d}), so ${second} is told ok.`,
          marks: [
            `The tie goes to the greater node ID, the discarded version is acknowledged, and the Put returns ok. Half a point
              for the rule about node IDs.`,
          ],
        },
      ],
      mistakes:
        "That the order of arrival decides. That the second write is rejected, or retried with a higher counter.",
    };
  },
};

const lateResponse: ShortAnswerTemplate = {
  name: "04.2/late-response",
  points: 1,
  make({ random, nodes: [a, , c, d] }) {
    return {
      setting: `Chapter 4's store has the replicas ${a} to ${c}, with W = R = 2. Its coordinator ${d} has a flaw: it takes
        each opId from a count in memory, which starts at ${100 * random.between(1, 9)}.`,
      tasks: [
        {
          ask: `Give a run in which a Get misses a Put that returned ok before the Get began. What does the course's
            coordinator keep on disk to prevent that, and when does it write it?`,
          answer: [
            `${d} starts its first Get of x. The responses are delayed, and ${d} crashes and restarts.`,
            "A Put of x through another coordinator returns ok.",
            `${d} starts another Get of x, with the same opId. Two of the old responses arrive, and it returns the old value.`,
            `The course's coordinator puts an incarnation number in each opId. It raises and syncs that number once, each
              time it starts.`,
          ],
          marks: [
            `A response from before a restart counts toward R, and the fix is a number that is raised and saved at each start.
              Half a point for that fix.`,
          ],
        },
      ],
      mistakes: "A run without a restart, in which no opId repeats.",
    };
  },
};

export const templates = [coordinator, inversion, tombstone, phases, concurrentPuts, lateResponse];
