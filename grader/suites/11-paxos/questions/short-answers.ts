/* Questions for exams, with their model answers. No handout has this file. */

import type { ShortAnswerTemplate } from "#quiz/short-answer.ts";

const define: ShortAnswerTemplate = {
  name: "11.1/define",
  points: 2,
  make({ random, nodes, people: [ann, bob] }) {
    const low = random.between(2, 6);
    const high = low + random.between(1, 3);
    const [a, b, c] = random.shuffle(nodes);
    return {
      setting: `Five Paxos acceptors are deciding who gets a seat. The proposer of ballot ${high + 2} has these three
        promises. The only earlier ballots were ${low} and ${high}.`,
      table: [
        `${a}   accepted ${ann} in ballot ${low}`,
        `${b}   accepted ${ann} in ballot ${low}`,
        `${c}   accepted ${bob} in ballot ${high}`,
      ].sort(),
      tasks: [
        {
          ask: `Define consensus by its three properties.`,
          answer: `Agreement: no two nodes decide differently. Validity: a decided value was proposed by some node.
            Termination: every node that doesn't crash eventually decides.`,
          marks: [`All three meanings, whatever they are called.`],
        },
        {
          ask: `Whom must the proposer propose? Argue that the other can't have been chosen.`,
          answer: `${bob}, who has the highest ballot. Ballot ${high} could propose ${bob} only because a majority had
            promised it and reported no vote. Those three then reject ballot ${low}, so ${ann} can have at most two
            votes in it.`,
          marks: [`${bob}, with an argument from the promises that ballot ${high} must have had.`],
        },
      ],
      mistakes: `${ann}, for having more votes. "The highest ballot wins", which is the rule and not the argument.`,
    };
  },
};

const flp: ShortAnswerTemplate = {
  name: "11.1/flp",
  points: 2,
  make({ shared, nodes: [p, q], people: [ann] }) {
    const [claim, verdict] = shared.pick([
      [
        `by the FLP theorem, Paxos must sometimes choose two values`,
        `Paxos keeps agreement under any timing, and gives up guaranteed termination instead.`,
      ],
      [
        `Paxos refutes the FLP theorem, since it always decides while a majority is up`,
        `Paxos is sure to decide only if one proposer is left alone for long enough, which is an assumption about time.`,
      ],
    ] as const);
    return {
      setting: `${ann} claims that ${claim}.`,
      tasks: [
        {
          ask: `State the theorem precisely, with its assumptions, and define the property of consensus that it says
            can't be guaranteed along with the other two.`,
          answer: `In the asynchronous model, no deterministic algorithm solves consensus if even one node may crash.
            One that guarantees agreement and validity has a run without termination, which requires every node that
            doesn't crash to decide eventually.`,
          marks: [`Asynchronous, deterministic, one possible crash, and termination with its meaning.`],
        },
        {
          ask: `Judge the claim. Support your verdict with a run of the proposers ${p} and ${q} in which nobody crashes.`,
          answer: `It is false. ${verdict} ${p} gets promises for ballot 1, and ${q} for 2. ${p}'s Accept is rejected,
            so it prepares 3, which gets ${q}'s Accept rejected, and so on forever, with nothing chosen.`,
          marks: [`False, with dueling proposers whose Prepares spoil each other's Accepts.`],
        },
      ],
      mistakes: `"Consensus is impossible", without the assumptions. Confusing FLP with CAP.`,
    };
  },
};

export const templates = [define, flp];
