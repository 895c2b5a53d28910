/* Questions for exams, with their model answers. No handout has this file. */

import type { ShortAnswerTemplate } from "#quiz/short-answer.ts";

const attack: ShortAnswerTemplate = {
  name: "20.3/attack",
  points: 2,
  make({ shared, random }) {
    const [subject, message, record] = shared.pick([
      ["Raft", "a RequestVoteReply that grants a vote", "the reply's term and its vote for that candidate"],
      ["Paxos acceptor", "a PromiseReply", "a promised ballot at least as high as the reply's"],
      ["participant in two-phase commit", "a yes vote", "its prepare record for that transaction"],
    ] as const);
    return {
      setting: `A colleague's ${subject} has passed ${1000 * random.between(2, 9)} simulated runs, each with every kind
        of random fault. You suspect that it sends ${message} before it syncs.`,
      tasks: [
        {
          ask: `Write an invariant that notices this even in a run without faults. Say exactly which state it is about,
            and which actions it compares.`,
          answer: `A precedence: before a node sends ${message}, there must be an action in which that same node makes
            ${record} durable.`,
          marks: [`An order between the send and the sync of ${record}, in any words, on the same node.`],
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
  points: 2,
  make({ shared, random }) {
    const [report, verdict] = shared.pick([
      [
        `drops every put that timed out from the history`,
        `It raises false alarms. A put that timed out may have taken effect, and a get that returns its value then looks
          impossible.`,
      ],
      [
        `records every put that timed out as if it had succeeded at its deadline`,
        `It raises false alarms. Such a put may take effect later or never, and a get that returns the old value then
          looks stale.`,
      ],
    ] as const);
    return {
      setting: `You are testing a key-value store for linearizability, and can see only its clients. A colleague's test
        runs ${random.between(3, 6)} clients under faults, and ${report}.`,
      tasks: [
        {
          ask: `What is a sequential specification, and what does a linearizability checker search for with it?`,
          answer: `It is a model of the store on one thread, which gives the next state and the output for each
            operation. The checker searches for an order of the operations that respects real time, and in which the
            model gives the observed outputs.`,
          marks: [`The model, and an order that both respects real time and explains the outputs.`],
        },
        {
          ask: `Judge the colleague's test, with an example. How should the checker treat those puts?`,
          answer: `${verdict} The checker must let it take effect at any time after its invocation, or not at all.`,
          marks: [`A correct run that the test rejects, and both "later" and "never".`],
        },
      ],
      mistakes: `Comparing the results with one replay in the order of the replies, although overlapping operations may
        go in either order.`,
    };
  },
};

export const templates = [attack, blackBox];
