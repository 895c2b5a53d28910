/* Questions for exams, with their model answers. No handout has this file. */

import type { ShortAnswerTemplate } from "#quiz/short-answer.ts";

const attack: ShortAnswerTemplate = {
  name: "20.3/attack",
  points: 2,
  make({ shared, random }) {
    const [subject, message, record] = shared.pick([
      ["Raft", "a RequestVoteReply that grants a vote", "the reply's term and its vote for that candidate"],
      ["Paxos acceptor", "a PromiseReply", "its promise of the reply's ballot"],
      ["participant in two-phase commit", "a yes vote", "its prepare record for that transaction"],
    ] as const);
    return {
      setting: `A colleague's ${subject} has passed ${1000 * random.between(2, 9)} simulated runs, each with every kind
        of random fault. You suspect that it sends ${message} before it syncs.`,
      tasks: [
        {
          ask: `Write an invariant that notices this even in a run without faults. Name the two events that it is about,
            and say exactly what must be on the disk.`,
          answer: `A precedence: before a node sends ${message}, there must be an action in which that same node makes
            ${record} durable.`,
          marks: [
            `An order between the send and the sync of ${record}, in any words, on the same node. The invariant may also
              allow a later state that supersedes this one.`,
          ],
        },
        {
          ask: `Say what swarm testing is, and why it can find more than the colleague's runs.`,
          answer: `Each run uses only a few kinds of fault, because faults suppress one another: a node that keeps
            crashing never gets far enough to show another bug.`,
          marks: [`A subset of the faults for each run, because one fault can hide another's effect.`],
        },
      ],
      mistakes: `Raising the rate of random crashes. An invariant about the eventual harm, which a run without faults
        never shows.`,
    };
  },
};

const blackBox: ShortAnswerTemplate = {
  name: "20.2/black-box",
  points: 1,
  make({ random, people: [ann] }) {
    return {
      setting: `${ann} is testing a bank for linearizability, and has recorded the calls and replies of
        ${random.between(3, 6)} concurrent clients. The checker also needs a sequential specification.`,
      tasks: [
        {
          ask: `What is that, and what does its one function take and return? What does the checker search for with it?`,
          answer: `It is a model of the bank on one thread. Its step takes a state and an operation, and returns the
            next state and the output. The checker searches for an order of the operations that respects real time, and
            in which the model gives the observed outputs.`,
          marks: [
            `A step from a state to a state and an output, and an order that both respects real time and explains the
              outputs.`,
          ],
        },
      ],
      mistakes: `Comparing the results with one replay in the order of the replies, although overlapping operations may
        go in either order.`,
    };
  },
};

export const templates = [attack, blackBox];
