import type { QuestionTemplate } from "#engine/course/question.ts";
import { joinWords } from "#lib/text";
import type { Exercise } from "#protocol/10-two-phase-commit";

const accounts = ["ann", "bob", "cat", "dan", "eve", "fay"];

/** Asks what it costs to commit a transfer whose accounts share some participants. */
const transferCost: QuestionTemplate<Exercise> = {
  name: "10.6/transfer-cost",
  needsCourse: true,
  make(work, { random }) {
    const placement = Object.fromEntries(accounts.map((account) => [account, `p${random.between(1, 5)}`]));
    const [payer = "", ...payees] = random.shuffle(accounts).slice(0, random.between(3, 5));
    const postings = [
      { account: payer, amount: -10 * payees.length },
      ...payees.map((account) => ({ account, amount: 10 })),
    ];
    const count = Object.keys(work.transferWork(placement, postings, "t1")).length;
    if (count < 2 || count === postings.length) return undefined;
    const isAboutSyncs = random.chance(0.5);
    const getCost = (participantCount: number) =>
      work.commitCost(participantCount)[isAboutSyncs ? "forcedWrites" : "messages"];
    const cost = getCost(count);
    return {
      setting:
        "A coordinator, which stores no accounts, runs two-phase commit with presumed abort. " +
        "Everyone votes yes, and there are no faults.",
      run: accounts.map((account) => `${account} is stored on ${placement[account]}`),
      question:
        `One transaction takes money from ${payer} and pays it to ${joinWords(payees)}. ` +
        `How many ${isAboutSyncs ? "forced writes (syncs) do the nodes make" : "messages do the nodes exchange"} in total?`,
      answer: String(cost),
      distractors: random.shuffle([getCost(postings.length), cost + 1, cost + count, 2 * count]).map(String),
      next: [`The transaction has ${count} participants.`],
      explanation: isAboutSyncs
        ? "Each participant forces its prepare record and its commit record, and the coordinator forces only its decision."
        : "Each participant accounts for a Prepare, a Vote, a Commit and an Ack, however many of the accounts it stores.",
    };
  },
};

export const templates: readonly QuestionTemplate<Exercise>[] = [transferCost];
