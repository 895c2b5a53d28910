import { expect, inject, test } from "vitest";
import { type ExploreOptions, explore, exploreModel } from "#lib/explore";
import { formatTrace, Trace } from "#lib/trace";
import { createAbstractCommitModel } from "./abstract-commit.ts";
import { type CommitBug, createCommitModel, listCommitInvariants } from "./atomic-commit.ts";
import { createElectionModel, type ElectionBug } from "./election.ts";
import { countStates } from "./naive-explorer.ts";
import { createRandomModel } from "./random-machine.ts";

const thorough = inject("tier") === "full";

test.each([
  [3, 288],
  [5, 8832],
])("abstract two-phase commit with %i resource managers has %i states", (count, states) => {
  expect(exploreModel(createAbstractCommitModel(count))).toMatchObject({ stopped: "complete", states });
});

test.runIf(thorough)("abstract two-phase commit with 7 resource managers has 296,448 states", () => {
  expect(exploreModel(createAbstractCommitModel(7))).toMatchObject({ stopped: "complete", states: 296_448 });
});

test("two-phase commit with 3 participants and a crash anywhere is safe in every state", () => {
  // The counts depend only on the two node classes, so a change to the model checker must not affect them.
  const options = createCommitModel(3);
  expect(explore(options)).toMatchObject({
    stopped: "complete",
    merging: "by state",
    depth: 18,
    states: 71_099,
  });
  const invariants = listCommitInvariants(["p1", "p2", "p3"], "steps");
  // The facts that invariants record are part of the state, so stricter invariants distinguish more states.
  expect(explore({ ...options, invariants })).toMatchObject({
    stopped: "complete",
    states: 73_043,
    handlerRuns: 203,
  });
});

const smallModels: readonly (readonly [string, ExploreOptions])[] = [
  ["an election of 2 nodes, with a crash", createElectionModel(2, "none", 1, 1)],
  ["an election of 3 nodes", createElectionModel(3, "none", 1, 0)],
  ["a commit with 1 participant and a crash", createCommitModel(1, "none", 1)],
  ["a commit with 1 participant and 2 crashes", createCommitModel(1, "none", 2)],
  [
    "a commit that does not sync",
    { ...createCommitModel(1, "the decision is not synced", 1), invariants: [] },
  ],
];

test.each(smallModels)("%s has as many states as the naive checker counts", (_, options) => {
  expect(explore(options)).toMatchObject({ stopped: "complete", states: countStates(options) });
});

test("random machines have as many states as the naive checker counts", () => {
  const mismatchedSeeds: number[] = [];
  let maxStateCount = 0;
  for (let seed = 1; seed <= (thorough ? 1000 : 60); seed++) {
    // The private tables of a random machine never change.
    const options = { ...createRandomModel(seed), trustsFields: true, maxStates: 400 };
    const result = explore(options);
    maxStateCount = Math.max(maxStateCount, result.states);
    // The naive checker is too slow for models that exceed the state budget.
    if (result.stopped === "complete" && result.states !== countStates(options)) mismatchedSeeds.push(seed);
  }
  expect(mismatchedSeeds).toEqual([]);
  expect(maxStateCount).toBeGreaterThan(200);
});

// Each row has a bug and the length of its shortest counterexample.
const commitBugs: readonly (readonly [CommitBug, number])[] = [
  ["a yes is counted twice", 5],
  ["the announcement comes before the log", 6],
  ["the decision is not synced", 7],
  ["a missing vote counts as yes", 3],
  ["the coordinator forgets a commit", 6],
  ["the vote is not saved", 7],
  ["the vote is sent before the sync", 7],
  ["a participant aborts alone after yes", 5],
  ["a participant commits alone after yes", 3],
  ["a no is not saved", 7],
];

test.each(commitBugs)("commit: %s, found in %i steps", (bug, steps) => {
  const result = explore(createCommitModel(2, bug));
  expect(result).toMatchObject({ stopped: "violation", depth: steps, violation: { kind: "invariant" } });
  expect(result.violation?.steps.length).toBe(steps);
  expect(result.violation?.message).toMatch(
    /reported commit, and .* reported abort|reported abort, and .* reported commit/,
  );
});

const electionBugs: readonly (readonly [ElectionBug, number, number])[] = [
  ["the vote is not saved", 3, 8],
  ["the vote is sent before the sync", 3, 7],
  ["the own vote is not saved", 3, 8],
  ["a vote counts twice", 4, 8],
  ["a vote of an old term counts", 3, 7],
  ["a second vote in the term", 3, 6],
  ["half is a majority", 4, 6],
];

test.each(electionBugs)("election: %s, among %i nodes, found in %i steps", (bug, nodeCount, steps) => {
  const options = createElectionModel(nodeCount, bug, bug === "a vote of an old term counts" ? 3 : 2);
  const result = explore(options);
  expect(result.violation?.steps.length).toBe(steps);
  const symmetry = { nodes: Object.keys(options.nodes) };
  const reduced = explore({ ...options, symmetry });
  expect(reduced.violation?.steps.length).toBe(steps);
  expect(reduced.states).toBeLessThan(result.states / 2);
});

test("correct protocols have no violation, with and without symmetry", () => {
  const options = createElectionModel(3);
  const all = explore(options);
  const reduced = explore({ ...options, symmetry: { nodes: Object.keys(options.nodes) } });
  expect([all.stopped, reduced.stopped]).toEqual(["complete", "complete"]);
  expect([all.states, reduced.states]).toEqual([4314, 800]);
  const commit = { ...createCommitModel(2), requests: {} };
  const reducedCommit = explore({ ...commit, symmetry: { nodes: ["p1", "p2"] } });
  expect(reducedCommit.stopped).toBe("complete");
  expect(reducedCommit.states).toBeLessThan(explore(commit).states);
});

test("step-level invariants catch a bug at the step where it occurs", () => {
  const options = {
    ...createCommitModel(2, "the vote is sent before the sync"),
    invariants: listCommitInvariants(["p1", "p2"], "steps"),
  };
  const { violation } = explore(options);
  expect(violation?.message).toBe(
    "p1 announced prepared, but it was not yet true that prepared is durable on p1.",
  );
  expect(violation?.steps.length).toBe(1);
});

test("the search is deterministic", () => {
  const search = () => {
    const { violation, ...counts } = explore(createCommitModel(2, "the vote is not saved"));
    const trace = new Trace();
    violation?.record(trace);
    return [counts, violation?.steps, formatTrace(trace)];
  };
  expect(search()).toEqual(search());
});

test("a counterexample is formatted like a simulated run", () => {
  const { violation } = explore(createCommitModel(2, "a participant aborts alone after yes"));
  const trace = new Trace({ states: true });
  violation?.record(trace);
  expect(formatTrace(trace)).toEqual([
    "  1     10 ms  c → p1         Prepare                    p1 writes state = prepared, syncs",
    "  2     20 ms  p1 → c         Vote yes = true",
    "  3     30 ms  p1             timer inquire              p1 writes state = abort, syncs",
    "  4     30 ms  p1 → p1's app  Outcome outcome = abort",
    "  5     40 ms  c → p2         Prepare                    p2 writes state = prepared, syncs",
    "  6     50 ms  p2 → c         Vote yes = true            c writes decision = commit, syncs",
    "  7     50 ms  c ⇢ p1         Decision outcome = commit  still in flight",
    "  8     50 ms  c ⇢ p2         Decision outcome = commit  still in flight",
    "  9     50 ms  c → c's app    Outcome outcome = commit",
    " 10     50 ms                 ✗ c reported commit, and p1 reported abort.",
  ]);
  expect(trace.states.length).toBeGreaterThan(0);
});

test("after a scripted prefix, prepared participants block while the coordinator is down", () => {
  const prefixSteps = ["Prepare p1", "Prepare p2", "crash c"];
  const result = explore({
    ...createCommitModel(2, "none", 0),
    requests: {},
    prefix: {
      choose: (possible, taken) =>
        possible.find(
          ({ kind, node, message }) =>
            `${(message as { type?: string })?.type ?? kind} ${node}` === prefixSteps[taken],
        ),
    },
    // The coordinator may restart, but no participant may learn an outcome while it is down.
    stateInvariants: [
      {
        name: "all are blocked while the coordinator is down",
        check: (view) =>
          !view.isUp("c") && view.sentToApp("p1").length > 0 ? "p1 reported an outcome" : undefined,
      },
    ],
  });
  expect(result.stopped).toBe("complete");
});
