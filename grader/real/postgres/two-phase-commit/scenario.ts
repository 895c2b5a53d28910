import { ScenarioFailure } from "../../lab/result.ts";
import { participantNames } from "../servers.ts";
import { accounts, openingBalance } from "./bank.ts";
import { type BankTransfer, locateAccount, type TwoPhaseHarness } from "./harness.ts";

export interface TwoPhaseScenario {
  /** What should be so. */
  readonly title: string;
  /** Whether a server is killed in it. Servers that the grader hasn't started are never killed. */
  readonly killsServer?: true;
  /** How long the coordinator waits for votes; long unless told. */
  readonly voteMs?: number;
  /** Gives a sentence about what was found; throws `Broken` if that is not what should be. */
  run(harness: TwoPhaseHarness): Promise<string>;
}

export const transfer: BankTransfer = { from: "ann", to: "cat", amount: 60 };
export const initialBalances = { ann: openingBalance, cat: openingBalance };
export const finalBalances = { ann: openingBalance - transfer.amount, cat: openingBalance + transfer.amount };

export async function waitUntilPrepared(
  harness: TwoPhaseHarness,
  names: readonly (typeof participantNames)[number][],
): Promise<void> {
  for (const name of names) {
    await harness.waitUntil(
      `${name} has prepared`,
      async () => (await harness.banks[name].prepared()).length > 0,
    );
  }
}

export async function expectBalances(
  harness: TwoPhaseHarness,
  expected: { [account: string]: number },
): Promise<void> {
  harness.assertNoFault();
  const found = await harness.balances();
  const wrong = Object.keys(expected).filter((account) => found[account] !== expected[account]);
  if (wrong.length === 0) return;
  const mismatches = wrong.map(
    (account) =>
      `${account} on ${locateAccount(account)} has ${found[account]} and should have ${expected[account]}`,
  );
  const expectedTotal = participantNames.flatMap((name) => accounts[name]).length * openingBalance;
  const diagnosis =
    sum(found) === expectedTotal ? "" : ": one server committed what the other rolled back (invariant 2)";
  throw new ScenarioFailure(
    `${mismatches.join("; ")}. All accounts had ${expectedTotal} together, and have ${sum(found)}${diagnosis}.`,
  );
}

export function sum(balances: { [account: string]: number }): number {
  return Object.values(balances).reduce((total, balance) => total + balance, 0);
}
