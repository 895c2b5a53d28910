import { describe, test } from "vitest";
import {
  assertEqual,
  assertThat,
  type Choices,
  checkProperty,
  drawKeys,
  drawNodeIds,
  fuzz,
  runScenario,
  vary,
  varyNumber,
} from "#engine/testkit/index.ts";
import type { NodeId } from "#lib/sim";
import { formatValue } from "#lib/trace";
import type { Action, Cost, Exercise, Outcome, Placement, ReadResult } from "#protocol/10-two-phase-commit";
import * as work from "#work/10-two-phase-commit";
import { measureCost } from "./directed/cost.ts";
import { anomalies } from "./rules.ts";
import { scenarios } from "./scenarios/index.ts";

const { abortCost, auditWork, commitCost, sumBalances, transferWork }: Exercise = work;

/** Draws the accounts of a bank, which may be empty, and places them on a few participants. */
function drawPlacement(random: Choices, minAccounts: number): Placement {
  const participants = drawNodeIds(random, random.size(1, 12), "p");
  const accounts = drawKeys(random, random.size(minAccounts, 60), { allowUnusual: true });
  return Object.fromEntries(accounts.map((account) => [account, random.pick(participants)]));
}

function groupActions(placement: Placement, actions: readonly Action[]): { [participant: NodeId]: Action[] } {
  const groups = Object.values(placement).map(
    (participant) =>
      [participant, actions.filter(({ account }) => placement[account] === participant)] as const,
  );
  return Object.fromEntries(groups.filter(([, group]) => group.length > 0));
}

/** An audit's reads may be in any order. */
function sortActions(work: { readonly [participant: NodeId]: readonly Action[] }): unknown {
  if (typeof work !== "object" || work === null) return work;
  const compare = (a: Action, b: Action) => (a?.account < b?.account ? -1 : 1);
  const sorted = Object.entries(work).map(([id, actions]) => [
    id,
    Array.isArray(actions) ? actions.toSorted(compare) : actions,
  ]);
  return Object.fromEntries(sorted);
}

const labels: { readonly [field in keyof Cost]: string } = {
  messages: "messages between nodes",
  forcedWrites: "forced writes",
  delaysToDecision: "message delays until the application learns the decision",
  delaysToCompletion: "message delays until the last message has arrived",
};
const fields = Object.keys(labels) as (keyof Cost)[];

function computeMinCost(outcome: Outcome, n: number): Cost {
  return outcome === "commit"
    ? { messages: 4 * n, forcedWrites: 2 * n + 1, delaysToDecision: 2, delaysToCompletion: 4 }
    : { messages: 3 * n - 1, forcedWrites: n - 1, delaysToDecision: 2, delaysToCompletion: 3 };
}

describe("Step 1: Split a transfer", () => {
  test("a transfer is split by participant", () =>
    checkProperty(
      (random) => {
        const placement = drawPlacement(random, 1);
        const accounts = random.shuffle(Object.keys(placement)).slice(0, random.size(0, 60));
        const postings = accounts.map((account) => ({
          account,
          amount: random.pick([5, -3, 0, -60, 2 ** 33]),
        }));
        const ref = random.pick([vary("t7"), ""]);
        const actions = postings.map((posting): Action => ({ op: "add", ...posting, ref }));
        assertEqual(
          transferWork(placement, postings, ref),
          groupActions(placement, actions),
          anomalies.wrongWork,
          `transferWork(${formatValue(placement)}, ${formatValue(postings)}, ${formatValue(ref)})`,
        );
      },
      { runs: 60 },
    ));
});

describe("Step 2: Audit the bank", () => {
  test("an audit reads every account, and sumBalances adds up its results", () =>
    checkProperty(
      (random) => {
        const placement = drawPlacement(random, 0);
        const reads = Object.keys(placement).map((account): Action => ({ op: "read", account }));
        const expected = groupActions(placement, reads);
        assertEqual(
          sortActions(auditWork(placement)),
          sortActions(expected),
          anomalies.wrongWork,
          `auditWork(${formatValue(placement)})`,
        );
        let sum = 0;
        const read = ({ account }: Action): ReadResult => {
          const balance = random.pick([40, 0, 61, 2 ** 33]);
          sum += balance;
          return { account, balance, ref: random.pick([null, vary("t7")]) };
        };
        const results = Object.fromEntries(
          Object.entries(expected).map(([id, actions]) => [id, actions.map(read)]),
        );
        if (random.chance(0.2)) results.p0 = [];
        assertEqual(sumBalances(results), sum, anomalies.wrongResult, `sumBalances(${formatValue(results)})`);
      },
      { runs: 60 },
    ));

  test("transfers and audits commit in a fault-free run", () => {
    runScenario(scenarios.faultFree, work, { minCompleted: 4 });
  });
});

function checkMeasuredCost(outcome: Outcome): void {
  for (const n of [1, 3, 5]) {
    const actual = measureCost(work, n, outcome, varyNumber(1, 1, 500));
    const budget = computeMinCost(outcome, n);
    const run = `in a fault-free ${outcome} with ${n} ${n === 1 ? "participant" : "participants"}`;
    assertThat(
      Number.isFinite(actual.delaysToDecision),
      anomalies.missingDecision,
      `${run}, the application was never told the outcome "${outcome}"`,
    );
    for (const field of fields) {
      assertThat(
        actual[field] <= budget[field],
        anomalies.costlyRun,
        `${run}, there were too many ${labels[field]}: expected at most ${budget[field]}, ` +
          `got ${actual[field]}${field === "forcedWrites" ? ` (${actual.syncsByNode})` : ""}`,
      );
    }
  }
}

function checkFormula(outcome: Outcome, formula: (participantCount: number) => Cost): void {
  checkProperty(
    (random) => {
      const n = random.size(2, 1000);
      for (const field of fields)
        assertEqual(
          formula(n)?.[field],
          computeMinCost(outcome, n)[field],
          anomalies.wrongCost,
          `${outcome}Cost(${n}).${field}, the number of ${labels[field]}`,
        );
    },
    { runs: 30 },
  );
}

describe("Step 3: The cost of a commit", () => {
  test("commitCost gives the cost of a commit under presumed abort", () =>
    checkFormula("commit", commitCost));

  test("a commit costs no more than the protocol requires", () => {
    checkMeasuredCost("commit");
  });
});

describe("Step 4: The cost of an abort", () => {
  test("abortCost gives the cost of an abort under presumed abort", () => checkFormula("abort", abortCost));

  test("an abort costs no more than the protocol requires", () => {
    checkMeasuredCost("abort");
  });
});

describe("The whole part", () => {
  test("the bank conserves money and stays serializable under all faults", async () => {
    await fuzz(scenarios.bank, work);
  });
});
