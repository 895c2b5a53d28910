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
      setting: `A colleague's ${subject} has passed ${1000 * random.between(2, 9)} simulated runs with random faults.
        You suspect that a crash at the wrong moment could make it go back on ${message}.`,
      tasks: [
        {
          ask: `Write an invariant that would notice such a bug even in a run without faults. Say which events it is
            about, at which node, and exactly which state they involve.`,
          answer: `A precedence: before a node sends ${message}, there must be an action in which that same node makes
            ${record} durable.`,
          marks: [
            `Before a node sends the message, that same node must have synced ${record}. Accept any wording, and an
              invariant that also allows a later state that supersedes this one. Half a point for requiring exactly that
              state to be durable, if the order or the node is unclear.`,
          ],
        },
        {
          ask: `Say what swarm testing is, and why it finds bugs that raising the rate of faults would miss.`,
          answer: `Each run uses only a few kinds of fault, because faults suppress one another: a node that keeps
            crashing never gets far enough to show another bug.`,
          marks: [
            `A subset of the faults for each run, because one fault can hide another's effect. Half a point for saying
              that each run uses only some kinds of fault.`,
          ],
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
        ${random.between(3, 6)} concurrent clients. One deposit timed out.`,
      tasks: [
        {
          ask: `What else must ${ann} give the checker, and what does it search for? Where may it place that deposit?`,
          answer: `It needs a sequential specification, a model of the bank on one thread. It searches for an order of
            the operations that respects real time, and in which the model gives the observed outputs. The deposit may
            go anywhere after its call, even long after the timeout, or nowhere.`,
          marks: [
            `A sequential model, an order that respects real time and explains the outputs, and a deposit that may take
              effect even after its timeout, or never. Half a point for the model together with both conditions on the
              order.`,
          ],
        },
      ],
      mistakes: `Comparing the results with one replay in the order of the replies, although overlapping operations may
        go in either order. Requiring the deposit to take effect before its timeout or not at all.`,
    };
  },
};

export const templates = [attack, blackBox];
