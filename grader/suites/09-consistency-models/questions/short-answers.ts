/* Questions for exams, with their model answers. No handout has this file. */

import type { ShortAnswerTemplate } from "#quiz/short-answer.ts";

const tellApart: ShortAnswerTemplate = {
  name: "09.1/tell-apart",
  points: 2,
  make({ shared, random, people: [ann, bob] }) {
    const [x, y] = random.shuffle(["x", "y", "z"]);
    const [weak, strong, half, definition, history] = shared.pick([
      [
        "sequentially consistent",
        "linearizable",
        "sequential consistency, with one order of all operations that respects program order",
        `Both need one order of all operations in which each read returns the latest write. Sequential consistency makes
          it respect each session's program order, and linearizability also real time.`,
        `${ann} writes ${x} = 1. After that has returned, ${bob} reads ${x} = 0. The read can go first in a sequential
          order, but real time forbids that.`,
      ],
      [
        "causally consistent",
        "sequentially consistent",
        "either model, if it says what part program order plays",
        `Under causal consistency, a read reflects every write from which a chain of program order and reads of writes
          leads to it. Sequential consistency needs one order of all operations that respects each session's program
          order, and in which each read returns the latest write.`,
        `${ann} writes ${x} = 1 and reads ${y} = 0. ${bob} writes ${y} = 1 and reads ${x} = 0. No chain leads from
          either write to the other's read, but any single order has one of the writes first, and its value would be read.`,
      ],
    ] as const);
    return {
      setting: `${ann} and ${bob} each have a session with a store in which ${x} and ${y} start at 0.`,
      tasks: [
        {
          ask: `Define what it means for a history to be ${weak}, and to be ${strong}.`,
          answer: definition,
          marks: [
            `Both definitions, precise enough to tell the two apart. Half a point for a definition of ${half}.`,
          ],
        },
        {
          ask: `Give a history that is ${weak} but not ${strong}, and explain both halves.`,
          answer: history,
          marks: [
            `Any such history, with a reason for each half. Half a point for such a history, with the reason that it is
              ${weak}.`,
          ],
        },
      ],
      mistakes: `A session that misses its own write, which violates both models.`,
    };
  },
};

const sessionGuarantee: ShortAnswerTemplate = {
  name: "09.2/session-guarantee",
  points: 2,
  make({ random, people: [ann, bob] }) {
    const [story, guarantee, set] = random.pick([
      [
        `${ann} writes a new price, and then, without reading anything, writes a banner that announces it.`,
        `Monotonic writes: a write follows its session's earlier writes in the write order, and is visible only if they
          are too.`,
        "write set, the writes that the session has made",
      ],
      [
        `${ann} reads a new price that ${bob} has written, and then writes a banner that announces it.`,
        `Writes follow reads: a write follows the writes that its session has read in the write order, and is visible
          only if they are too.`,
        "read set, the writes that the session's reads have returned",
      ],
    ] as const);
    return {
      setting: `Any of a store's ${random.between(3, 7)} replicas accepts writes. ${story} A visitor, who stays with one
        replica, reads the banner, and then reads the old price.`,
      tasks: [
        {
          ask: `Which of the four session guarantees is violated? Name it and define it.`,
          answer: guarantee,
          marks: [
            `The name, and a definition that says which earlier writes must be visible with the later one. Half a point
              for the name.`,
          ],
        },
        {
          ask: `Provide it with a session token. What does the token hold, in what form, and which requests wait for what?`,
          answer: `It holds the ${set}, as a version vector with the highest number for each replica. Each write carries
            that as its dependencies, and the replica applies those first.`,
          marks: [
            `The right set, as a vector, and that it is the session's writes that wait. Half a point for the right set, as
              a vector with a number for each replica.`,
          ],
        },
      ],
      mistakes: `Read your writes or monotonic reads, which restrict only what the session itself sees. A single number,
        which needs a leader.`,
    };
  },
};

export const templates = [tellApart, sessionGuarantee];
