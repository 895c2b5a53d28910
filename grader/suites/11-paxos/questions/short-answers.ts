/* Questions for exams, with their model answers. No handout has this file. */

import type { ShortAnswerTemplate } from "#quiz/short-answer.ts";

const define: ShortAnswerTemplate = {
  name: "11.1/define",
  points: 1,
  make({ shared, random, people: [ann] }) {
    const [rule, verdict] = shared.pick([
      [
        `every node at once decides ${random.between(2, 9)}`,
        `validity, since nobody may have proposed that number`,
      ],
      [
        `every node sends its number to all the others, and decides the lowest once it has them all`,
        `termination, since the others wait forever for a node that crashes before sending`,
      ],
    ] as const);
    return {
      setting: `Each of ${random.between(3, 7)} nodes proposes a number, and one may crash. In ${ann}'s algorithm, ${rule}.`,
      tasks: [
        {
          ask: `Define consensus by its three properties, and say which of them this algorithm lacks.`,
          answer: `Agreement: no two nodes decide differently. Validity: a decided value was proposed by some node.
            Termination: every node that doesn't crash eventually decides. It lacks ${verdict}.`,
          marks: [
            `All three meanings, whatever they are called, and the one that is lacking. Validity may also be given as
              "if all propose the same value, it is decided". Half a point for all three meanings alone.`,
          ],
        },
      ],
      mistakes: `"A majority agrees", which is a method and not a property. Requiring a crashed node to decide.`,
    };
  },
};

const chosen: ShortAnswerTemplate = {
  name: "11.1/chosen",
  points: 1,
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
          ask: `Whom must the proposer propose? Argue that the other can't have been chosen.`,
          answer: `${bob}, who has the highest ballot. Ballot ${high} could propose ${bob} only because a majority had
            promised it and reported no vote. Those three then reject ballot ${low}, so ${ann} can have at most two
            votes in it.`,
          marks: [
            `${bob}, because a majority promised ballot ${high} without reporting ${ann}, and so can never vote in
              ballot ${low}. Also accept that if ${ann} had been chosen, one of those promises would have reported it.
              Half a point for saying that none of the promises for ballot ${high} can have reported ${ann}.`,
          ],
        },
      ],
      mistakes: `${ann}, for having more votes. "The highest ballot wins", which is the rule and not the argument.`,
    };
  },
};

const flp: ShortAnswerTemplate = {
  name: "11.1/flp",
  points: 1,
  make({ shared, people: [ann] }) {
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
          ask: `State the theorem precisely, with its assumptions. Judge the claim, by saying what Paxos gives up.`,
          answer: `In the asynchronous model, no deterministic algorithm solves consensus if even one node may crash.
            The claim is false. ${verdict}`,
          marks: [
            `Asynchronous, deterministic and one possible crash, and that Paxos gives up guaranteed termination. Half a
              point for the theorem with all three assumptions.`,
          ],
        },
      ],
      mistakes: `"Consensus is impossible", without the assumptions. Confusing FLP with CAP.`,
    };
  },
};

export const templates = [define, chosen, flp];
