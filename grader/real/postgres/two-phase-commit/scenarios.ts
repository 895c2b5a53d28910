import { Stream } from "#lib/random";
import { ScenarioFailure } from "../../lab/result.ts";
import { participantNames } from "../servers.ts";
import { accounts, openingBalance } from "./bank.ts";
import { blocked, crashBetweenCommits, decisionDurable, earlyInquiry } from "./coordinator-scenarios.ts";
import type { BankTransfer } from "./harness.ts";
import {
  expectBalances,
  finalBalances,
  initialBalances,
  sum,
  type TwoPhaseScenario,
  transfer,
  waitUntilPrepared,
} from "./scenario.ts";
import { commitResent, serverKilled, voteMissing } from "./server-scenarios.ts";

const commits: TwoPhaseScenario = {
  title: "a transfer commits on both servers",
  async run(harness) {
    harness.submit("r1", transfer);
    const { outcome, results } = await harness.waitForOutcome("r1");
    if (outcome !== "commit")
      throw new ScenarioFailure("Both servers can do it, and the application is told abort.");
    const found = Object.values(results ?? {}).flat() as { account?: string; balance?: number }[];
    for (const account of [transfer.from, transfer.to]) {
      if (found.some((seen) => seen?.account === account && seen.balance === openingBalance)) continue;
      throw new ScenarioFailure(
        `The votes said that ${account} held ${openingBalance}; the results that the application got do not: ${JSON.stringify(results)}.`,
      );
    }
    await harness.waitUntilSettled();
    await expectBalances(harness, finalBalances);
    return `ann has ${finalBalances.ann} on p1, cat has ${finalBalances.cat} on p2, and nothing is left prepared.`;
  },
};

const noVote: TwoPhaseScenario = {
  title: "what one server refuses is aborted on both",
  async run(harness) {
    harness.intercept = async (_from, to, { type }) => {
      // p2 gets its part when p1 has prepared: there is something to roll back.
      if (type === "Prepare" && to === "p2") await waitUntilPrepared(harness, ["p1"]);
      return false;
    };
    harness.submit("r1", { from: "cat", to: "ann", amount: openingBalance + 50 });
    const { outcome } = await harness.waitForOutcome("r1");
    if (outcome !== "abort")
      throw new ScenarioFailure("p2 has voted no, and the application is told commit.");
    await harness.waitUntilSettled();
    await expectBalances(harness, initialBalances);
    return `cat has ${openingBalance} and cannot pay ${openingBalance + 50}: p2 broke its CHECK and voted no, and p1 rolled back what it had prepared.`;
  },
};

const concurrent: TwoPhaseScenario = {
  title: "many transfers at a time neither make nor lose money",
  async run(harness) {
    const count = 40;
    const random = new Stream(1, "transfers");
    const waiting = Array.from({ length: count }, (_, i) => ({
      request: `r${i + 1}`,
      wanted: generateTransfer(random),
    }));
    const expected: { [account: string]: number } = Object.fromEntries(
      participantNames.flatMap((name) => accounts[name].map((account) => [account, openingBalance])),
    );
    let committed = 0;
    const client = async () => {
      for (let next = waiting.shift(); next; next = waiting.shift()) {
        const { request, wanted } = next;
        harness.submit(request, wanted);
        if ((await harness.waitForOutcome(request)).outcome === "abort") continue;
        committed++;
        expected[wanted.from] = (expected[wanted.from] ?? 0) - wanted.amount;
        expected[wanted.to] = (expected[wanted.to] ?? 0) + wanted.amount;
      }
    };
    await Promise.all(Array.from({ length: 4 }, client));
    await harness.waitUntilSettled();
    await expectBalances(harness, expected);
    const aborted = count - committed;
    if (committed === 0)
      throw new ScenarioFailure(`Of ${count} transfers, 4 at a time, not one was committed.`);
    return `of ${count} transfers, 4 at a time, ${committed} committed and ${aborted} met a lock or an empty account; the total is ${sum(expected)} as before.`;
  },
};

export const twoPhaseScenarios: readonly TwoPhaseScenario[] = [
  commits,
  noVote,
  voteMissing,
  earlyInquiry,
  serverKilled,
  decisionDurable,
  crashBetweenCommits,
  commitResent,
  blocked,
  concurrent,
];

function generateTransfer(random: Stream): BankTransfer {
  const [from, to] = random.shuffle([random.pick(accounts.p1), random.pick(accounts.p2)]) as [string, string];
  return { from, to, amount: random.between(10, 60) };
}
