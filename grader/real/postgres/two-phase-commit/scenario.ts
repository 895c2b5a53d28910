import { Broken } from "../../suite/result.ts";
import { serverNames } from "../servers.ts";
import { accounts, opening } from "./bank.ts";
import { placeOf, type Transfer, type TwoPhaseHarness } from "./harness.ts";

export interface RealScenario {
  /** What should be so. */
  readonly title: string;
  /** Whether a server is killed in it. Servers that the grader hasn't started are never killed. */
  readonly killsServer?: true;
  /** How long the coordinator waits for votes; long unless told. */
  readonly voteMs?: number;
  /** Gives a sentence about what was found; throws `Broken` if that is not what should be. */
  play(rig: TwoPhaseHarness): Promise<string>;
}

export const transfer: Transfer = { from: "ann", to: "cat", amount: 60 };
export const before = { ann: opening, cat: opening };
export const after = { ann: opening - transfer.amount, cat: opening + transfer.amount };

export async function isPrepared(
  rig: TwoPhaseHarness,
  names: readonly (typeof serverNames)[number][],
): Promise<void> {
  for (const name of names) {
    await rig.until(`${name} has prepared`, async () => (await rig.banks[name].prepared()).length > 0);
  }
}

export async function expectBalances(
  rig: TwoPhaseHarness,
  expected: { [account: string]: number },
): Promise<void> {
  rig.assertNoFault();
  const found = await rig.balances();
  const wrong = Object.keys(expected).filter((account) => found[account] !== expected[account]);
  if (wrong.length === 0) return;
  const told = wrong.map(
    (account) =>
      `${account} on ${placeOf(account)} has ${found[account]} and should have ${expected[account]}`,
  );
  const all = serverNames.flatMap((name) => accounts[name]).length * opening;
  const half = sum(found) === all ? "" : ": one server committed what the other rolled back (invariant 2)";
  throw new Broken(`${told.join("; ")}. All accounts had ${all} together, and have ${sum(found)}${half}.`);
}

export function sum(balances: { [account: string]: number }): number {
  return Object.values(balances).reduce((total, balance) => total + balance, 0);
}
