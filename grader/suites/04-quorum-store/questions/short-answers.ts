/* Questions for exams, with their model answers. No handout has this file. */

import { askToBreak, askWhichBreaks, type ShortAnswerTemplate } from "#quiz/short-answer.ts";

const coordinator: ShortAnswerTemplate = {
  name: "04.2/coordinator",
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
          trigger:
            "one coordinator gives two writes the same counter, because they overlap or because the first reached too few replicas",
          harm: "replicas that hold different values under one version",
          fix: `The coordinator also keeps the highest counter that it has used, chooses one above both, and syncs it
            before sending the row.`,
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
          trigger: "a repair of an old value gets a higher version than a client's newer write",
          harm: "a read that misses an acknowledged write",
          fix: `A repair carries the row's original version. Only a client's write creates a version.`,
          mistakes: `A run without a competing write, in which the new version does no harm.`,
        },
      ],
      [
        {
          change: `A replica acknowledges a ReplicaWrite that it has discarded because of its version.`,
          reason: `An ack says only that the replica will never return anything older. It has a newer row, so it is in
            the state that it would be in had the two writes arrived in order.`,
        },
        {
          change: `In its write phase, a Put ignores a late response to its read phase, even one with a higher version
            than its own.`,
          reason: `The read quorum overlaps every write that was acknowledged before the Put began, so the Put's version
            beats all of those. The higher one belongs to a concurrent write, and either of the two may win.`,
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
      setting: `A Dynamo-style store has the replicas ${nodes[0]} to ${nodes[4]}, with W = ${w}, R = ${r} and read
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
            `Both explanations: no single instant fits the write, and the repairs can arrive after the second read.`,
          ],
        },
        {
          ask: `Which change to the protocol makes the claim true, with the same W and R? What does it cost?`,
          answer: `Write-back, as in ABD: a read returns a row only once ${w} replicas have it, with its original
            version. That can take a second round trip, and a read can now fail for want of a write quorum.`,
          marks: [`A read that waits until a write quorum has the row, and either cost.`],
        },
      ],
      mistakes: `A read that misses an acknowledged write, which these quorums rule out. Two reads that overlap, which
        may go in either order.`,
    };
  },
};

const purge: ShortAnswerTemplate = {
  name: "04.3/purge",
  points: 3,
  make(draw) {
    const [a, b, c] = draw.random.shuffle(draw.nodes.slice(0, 3));
    const [ann, bob] = draw.people;
    const harm = "a read that returns the deleted value, which is called resurrection";
    const fix = `Keep a tombstone for as long as an older row could turn up, whether from a replica that missed the
      delete or in a delayed message. Both sources must be covered.`;
    const end = `Any row beats no row, so ${bob} gets the deleted value. A read must reflect the latest acknowledged
      write, which was the delete.`;
    return askToBreak(
      draw,
      `A Dynamo-style store has the replicas ${draw.nodes.slice(0, 3).join(", ")}, with W = R = 2 and read repair.`,
      [
        {
          change: `a tombstone is purged everywhere as soon as a write quorum has acknowledged it.`,
          run: [
            `All three replicas have x. ${ann} deletes it while ${c} is down, and is told ok.`,
            `${a} and ${b} purge their tombstones, and ${c} comes back with the old row.`,
            `${bob} reads from ${b} and ${c}. ${end}`,
          ],
          trigger:
            "an older row outlives the tombstones, on a replica that missed the delete or in a message",
          harm,
          fix,
          mistakes: `Letting "no row" win, which loses any write that missed a replica. Waiting for all replicas, which
            overlooks delayed messages.`,
        },
        {
          change: `a tombstone is purged everywhere as soon as all three replicas have acknowledged it.`,
          run: [
            `${ann} writes x, and the network holds on to a duplicate of the ReplicaWrite for ${c}.`,
            `${ann} deletes x. All three replicas acknowledge the tombstone, and purge it.`,
            `The duplicate reaches ${c}, which has no version to compare it with, and stores it.`,
            `${bob} reads from ${b} and ${c}. ${end}`,
          ],
          trigger: "an older write or repair arrives after the purge",
          harm,
          fix,
          mistakes: `A replica that missed the delete, which this rule covers. Letting "no row" win, which loses any
            write that missed a replica.`,
        },
      ],
    );
  },
};

export const templates = [coordinator, inversion, purge];
