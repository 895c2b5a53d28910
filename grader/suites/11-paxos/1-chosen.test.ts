import { describe, test } from "vitest";
import {
  assertEqual,
  assertInputsUnchanged,
  type Choices,
  checkProperty,
  drawJson,
  drawNodeIds,
  vary,
} from "#engine/testkit/index.ts";
import { canonical, type Json, type NodeId } from "#lib/sim";
import { formatValue } from "#lib/trace";
import type { Acceptance, Ballot, Exercise, PromiseReply } from "#protocol/11-paxos";
import * as work from "#work/11-paxos";
import { findHighest } from "./model/acceptors.ts";
import { ballot } from "./model/ballots.ts";
import { anomalies } from "./rules.ts";
import { formatBallot, isHigher } from "./scenarios/invariants.ts";

const exercise: Exercise = work;

function describeAcceptances(acceptances: readonly Acceptance[]): string {
  const texts = acceptances.map(
    ({ acceptor, ballot, value }) =>
      `${acceptor} accepted ${formatValue(value)} in ballot ${formatBallot(ballot)}`,
  );
  return texts.join("; ") || "nothing has been accepted";
}

/** Draws distinct ballots. Some have the same round, and two collide if the round and the ID are concatenated. */
function drawBallots(random: Choices, count: number): Ballot[] {
  const ballots = [
    ballot(1, "p1"),
    ballot(1, "p2"),
    ballot(9, "p2"),
    ballot(10, "p1"),
    ballot(1, "1p"),
    ballot(11, "p"),
  ];
  return random.shuffle(ballots).slice(0, count);
}

function assertOrder(a: Ballot, b: Ballot): void {
  const actual = exercise.isHigher(a, b);
  const names = [formatBallot(a), formatBallot(b)];
  // Paxos is safe under any total order, but not if two different ballots tie.
  const isTie = names[0] !== names[1] && !actual && !exercise.isHigher(b, a);
  const anomaly = isTie ? anomalies.unorderedBallots : anomalies.wrongOrder;
  assertEqual(actual, isHigher(a, b), anomaly.of(...names), `isHigher(${names.join(", ")})`);
}

describe("Step 1: Ballots", () => {
  test("ballots are ordered by round, then by proposer ID", () => {
    checkProperty((random) => {
      // `>` sorts capitals first. Locale order doesn't, and it varies between machines.
      const proposers = [...drawNodeIds(random, 3, "p"), "P3"];
      const base = random.size(1, 1_000_000);
      const drawBallot = () => ballot(base + random.size(0, 12), random.pick(proposers));
      assertOrder(drawBallot(), drawBallot());
    });
    const ballots = [9, 10].flatMap((round) =>
      ["p1", "p2", "p10", "P3"].map((id) => ballot(round, vary(id))),
    );
    for (const a of ballots) for (const b of ballots) assertOrder(a, b);
  });
});

function drawPromises(random: Choices): PromiseReply[] {
  const ballots = drawBallots(random, 4);
  const proposalsBySlot = [1, 2, 10].map((slot) =>
    ballots.map((proposed) => ({ slot, ballot: proposed, value: drawJson(random) })),
  );
  return random.list(1, 5, (): PromiseReply => {
    const reported = random.shuffle(proposalsBySlot).slice(0, random.int(4));
    return {
      type: "PromiseReply",
      ballot: ballot(20),
      accepted: reported.map((proposals) => ({ ...random.pick(proposals) })),
    };
  });
}

function sortValues(values: readonly Json[]): Json[] {
  return values.toSorted((a, b) => (canonical(a) < canonical(b) ? -1 : 1));
}

/** Has every acceptor accept each command in a ballot of its own, and expects each distinct one to be listed once. */
function assertChosenCommands(commands: readonly string[]): void {
  const acceptors = ["a1", "a2", "a3"];
  // The order of the fields differs from one ballot to the next.
  const createValue = (command: string, i: number) =>
    i % 2 === 0 ? { command: [command], seat: 1 } : { seat: 1, command: [command] };
  // Equal ballots are separate objects, as they are when they arrive in separate messages.
  const history = commands.flatMap((command, i) =>
    acceptors.map((acceptor) => ({
      acceptor,
      slot: 1,
      ballot: ballot(i + 1, `p${i + 1}`),
      value: createValue(command, i),
    })),
  );
  const actual = exercise.chosenValues(acceptors, structuredClone(history));
  assertEqual(
    Array.isArray(actual) ? sortValues(actual) : actual,
    sortValues([...new Set(commands)].map(createValue)),
    anomalies.wrongChosenList,
    `with 3 acceptors, ${describeAcceptances(history)}. Chosen values`,
  );
}

describe("Step 2: Chosen values", () => {
  // Two of three acceptors hold x, and yet another value can still be chosen.
  test("acceptances from different ballots do not add up", () => {
    const history = [
      { acceptor: "a1", slot: 1, ballot: ballot(1, "p1"), value: vary("x") },
      { acceptor: "a3", slot: 1, ballot: ballot(2, "p2"), value: vary("y") },
      { acceptor: "a2", slot: 1, ballot: ballot(3, "p1"), value: vary("x") },
    ];
    const actual = exercise.chosenValues(["a1", "a2", "a3"], history);
    assertEqual(
      actual,
      [],
      actual?.length > 0 ? anomalies.unchosenValue : anomalies.wrongChosenList,
      `with 3 acceptors, ${describeAcceptances(history)}. A majority holds ${vary("x")}, but not from one ballot. Chosen values`,
    );
  });

  test("a value is chosen once a majority has accepted it", () => {
    checkProperty(
      (random) => {
        const [outsider, ...acceptors] = drawNodeIds(random, random.between(2, 6), "a") as [
          NodeId,
          ...NodeId[],
        ];
        // A faulty proposer can get a second value chosen, so the values are independent.
        const proposals = drawBallots(random, random.between(1, 4)).map((proposed) => ({
          slot: 1,
          ballot: proposed,
          value: drawJson(random),
        }));
        const history = random.list(0, 14, () => ({
          acceptor: random.pick([...acceptors, outsider]),
          ...random.pick(proposals),
        }));
        const hasAccepted = (id: NodeId, proposed: Ballot) =>
          history.some((entry) => entry.acceptor === id && entry.ballot === proposed);
        const chosen = proposals.filter(
          (proposal) =>
            2 * acceptors.filter((id) => hasAccepted(id, proposal.ballot)).length > acceptors.length,
        );
        const actual = exercise.chosenValues(acceptors, structuredClone(history));
        const isUnchosen = (value: Json) =>
          !chosen.some((other) => canonical(other.value) === canonical(value));
        assertEqual(
          Array.isArray(actual) ? sortValues(actual) : actual,
          sortValues([...new Map(chosen.map(({ value }) => [canonical(value), value])).values()]),
          Array.isArray(actual) && actual.some(isUnchosen)
            ? anomalies.unchosenValue
            : anomalies.wrongChosenList,
          `the acceptors are ${acceptors.join(", ")}, and ${describeAcceptances(history)}. Chosen values`,
        );
      },
      { runs: 600 },
    );
    // A later ballot chooses the same value again, which arrives in each message as a separate object.
    assertChosenCommands([vary("x"), vary("x")]);
    // These two values differ, but `String` converts both to "[object Object]".
    assertChosenCommands([vary("x"), vary("y")]);
  });
});

describe("Step 3: Adopting a value", () => {
  test("a proposer adopts the value of the highest-ballot proposal reported", () =>
    checkProperty((random) => {
      const slot = random.pick([1, 10]);
      const ownValue = drawJson(random);
      const promises = drawPromises(random);
      const reported = promises.flatMap(({ accepted }) => accepted);
      const highest = findHighest(reported.filter((proposal) => proposal.slot === slot));
      const texts = reported.map(
        (proposal) =>
          `${formatValue(proposal.value)} for slot ${proposal.slot} in ballot ${formatBallot(proposal.ballot)}`,
      );
      assertEqual(
        exercise.selectValue(slot, structuredClone(promises), ownValue),
        highest ? highest.value : ownValue,
        highest ? anomalies.overwrittenValue : anomalies.inventedValue,
        `the promises report ${texts.join(", ") || "no proposals"}. ` +
          `selectValue for slot ${slot}, with ${formatValue(ownValue)} as the proposer's own value`,
      );
    }));
});

describe("Costs and conventions", () => {
  test("selectValue doesn't modify its arguments", () =>
    checkProperty(
      (random) =>
        assertInputsUnchanged("selectValue", exercise.selectValue, 1, drawPromises(random), drawJson(random)),
      { runs: 60 },
    ));
});
