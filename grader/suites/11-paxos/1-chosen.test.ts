import { test } from "vitest";
import { canonical, type Json, type NodeId } from "#lib/sim";
import { formatValue } from "#lib/trace";
import type { Acceptance, Ballot, Exercise, PromiseReply } from "#protocol/11-paxos";
import * as work from "#work/11-paxos";
import { assertEqual, assertThat, checkProperty, drawNodeIds } from "../../testkit/index.ts";
import { formatBallot, isHigher } from "./cluster/invariants.ts";
import { ballot } from "./unit/ballots.ts";

const exercise: Exercise = work;

test("ballots are ordered by round, then by proposer ID", () =>
  checkProperty((random) => {
    // `>` sorts capitals first. Locale order doesn't, and it varies between machines.
    const proposers = [...drawNodeIds(random, 3, "p"), "P3"];
    const base = random.size(1, 1_000_000);
    const drawBallot = () => ballot(base + random.size(0, 12), random.pick(proposers));
    const [a, b] = [drawBallot(), drawBallot()];
    assertEqual(exercise.isHigher(a, b), isHigher(a, b), `isHigher(${formatBallot(a)}, ${formatBallot(b)})`);
  }));

function createAcceptance(acceptor: NodeId, proposalBallot: Ballot, value: Json): Acceptance {
  return { acceptor, slot: 1, ballot: proposalBallot, value };
}

function describeAcceptances(acceptances: readonly Acceptance[]): string {
  return acceptances
    .map(
      ({ acceptor, ballot, value }) =>
        `${acceptor} accepted ${formatValue(value)} in ballot ${formatBallot(ballot)}`,
    )
    .join("; ");
}

const [b1, b2, b3, b4] = [ballot(1, "p1"), ballot(2, "p2"), ballot(3, "p1"), ballot(4, "p2")];

function checkChosenValues({ chosenValues }: Exercise): void {
  const cases: readonly (readonly [number, readonly Acceptance[], readonly Json[]])[] = [
    [3, [], []],
    [3, [createAcceptance("a1", b1, "x")], []],
    [3, [createAcceptance("a1", b1, "x"), createAcceptance("a3", b1, "x")], ["x"]],
    [3, [createAcceptance("a1", b1, "x"), createAcceptance("a1", b1, "x")], []],
    [3, [createAcceptance("a1", b1, 0), createAcceptance("a2", b1, 0)], [0]],
    [4, [createAcceptance("a1", b1, "x"), createAcceptance("a2", b1, "x")], []],
    [
      4,
      [createAcceptance("a1", b1, "x"), createAcceptance("a2", b1, "x"), createAcceptance("a4", b1, "x")],
      ["x"],
    ],
    [3, [createAcceptance("a1", b1, "x"), createAcceptance("a9", b1, "x")], []],
    // The same round with a different proposer is a different ballot.
    [3, [createAcceptance("a1", b1, "x"), createAcceptance("a2", ballot(1, "p2"), "x")], []],
    // These two ballots collide if the round and the ID are concatenated.
    [3, [createAcceptance("a1", ballot(1, "1p"), "x"), createAcceptance("a2", ballot(11, "p"), "x")], []],
    [
      3,
      [b1, b2].flatMap((proposalBallot) =>
        ["a1", "a2"].map((id) => createAcceptance(id, proposalBallot, { seat: 7 })),
      ),
      [{ seat: 7 }],
    ],
  ];
  for (const [count, acceptances, expected] of cases) {
    const acceptors = ["a1", "a2", "a3", "a4"].slice(0, count);
    assertEqual(
      chosenValues(acceptors, acceptances),
      expected,
      `With ${count} acceptors, ${describeAcceptances(acceptances) || "nothing has been accepted"}. Chosen values`,
    );
  }
}

/** A faulty proposer can get a second value chosen. Both must be listed, even if they stringify alike. */
function checkTwoChosenValues({ chosenValues }: Exercise): void {
  const values = [{ seat: 7 }, { seat: 8 }];
  const history = [b1, b2].flatMap((proposalBallot, i) =>
    ["a1", "a2"].map((id) => createAcceptance(id, proposalBallot, values[i]!)),
  );
  assertEqual(
    [...chosenValues(["a1", "a2", "a3"], history)].sort((a, b) => (canonical(a) < canonical(b) ? -1 : 1)),
    values,
    `With 3 acceptors, ${describeAcceptances(history)}. A faulty proposer got a second value chosen, so both must be listed. Chosen values`,
  );
}

test("a value is chosen once a majority has accepted it", () => {
  checkChosenValues(exercise);
  checkTwoChosenValues(exercise);
});

// Two of three acceptors hold x, and yet y ends up chosen.
test("acceptances from different ballots do not add up", () => {
  const { chosenValues } = exercise;
  const history = [
    createAcceptance("a1", b1, "x"),
    createAcceptance("a3", b2, "y"),
    createAcceptance("a2", b3, "x"),
  ];
  assertEqual(
    chosenValues(["a1", "a2", "a3"], history),
    [],
    `With 3 acceptors, ${describeAcceptances(history)}. A majority holds x, but not from one ballot. Chosen values`,
  );
  const extended = [...history, createAcceptance("a1", b4, "y"), createAcceptance("a3", b4, "y")];
  assertEqual(
    chosenValues(["a1", "a2", "a3"], extended),
    ["y"],
    `With 3 acceptors, ${describeAcceptances(extended)}. Chosen values`,
  );
});

function createPromise(
  ...accepted: readonly (readonly [slot: number, proposalBallot: Ballot, value: Json])[]
): PromiseReply {
  const proposals = accepted.map(([slot, proposalBallot, value]) => ({
    slot,
    ballot: proposalBallot,
    value,
  }));
  return { type: "PromiseReply", ballot: ballot(20), accepted: proposals };
}

function checkHighestBallotWins({ selectValue }: Exercise): void {
  const cases: readonly (readonly [readonly PromiseReply[], Json])[] = [
    [[createPromise(), createPromise()], "own"],
    [[createPromise([1, b1, "x"]), createPromise()], "x"],
    [[createPromise([1, b3, "x"]), createPromise([1, b2, "y"])], "x"],
    [[createPromise([1, b2, "y"]), createPromise([1, b3, "x"])], "x"],
    [[createPromise([1, ballot(9), "nine"]), createPromise([1, ballot(10), "ten"])], "ten"],
    [[createPromise([1, ballot(5, "p3"), 0]), createPromise([1, ballot(5, "p1"), 1])], 0],
    [[createPromise([2, b4, "other slot"], [1, b1, "x"]), createPromise([3, b4, "other slot"])], "x"],
    [[createPromise([2, b4, "other slot"]), createPromise()], "own"],
    [[createPromise([1, b1, null]), createPromise()], null],
  ];
  for (const [promises, expected] of cases) {
    const reported = promises
      .flatMap(({ accepted }) => accepted)
      .map(
        ({ slot, ballot, value }) =>
          `${formatValue(value)} for slot ${slot} in ballot ${formatBallot(ballot)}`,
      );
    assertEqual(
      selectValue(1, promises, "own"),
      expected,
      `The promises report ${reported.join(", ") || "no proposals"}. selectValue for slot 1, with "own" as the proposer's own value (invariant 1)`,
    );
  }
}

function checkPromisesUnmodified({ selectValue }: Exercise): void {
  const promises = [createPromise([1, b2, "y"]), createPromise([1, b3, "x"])];
  const before = JSON.stringify(promises);
  selectValue(1, promises, "own");
  assertThat(JSON.stringify(promises) === before, "selectValue modified its promises argument");
}

test("a proposer adopts the value of the highest-ballot proposal reported (invariant 1)", () => {
  checkHighestBallotWins(exercise);
  checkPromisesUnmodified(exercise);
});
