import { describe, test } from "vitest";
import {
  assertThat,
  checkNode,
  checkNodeRun,
  checkProperty,
  createMany,
  drawNodeIds,
  fail,
  fuzz,
  runScenario,
  vary,
} from "#engine/testkit/index.ts";
import { type Anomaly, copyAndFreeze, type NodeId } from "#lib/sim";
import { formatValue } from "#lib/trace";
import type { Exercise, Siblings, StoreMessage, Vector, Version } from "#protocol/08-clocks";
import * as work from "#work/08-clocks";
import { checkStoreCrashes } from "./directed/runs.ts";
import {
  contradicts,
  drawHistories,
  drawState,
  formatDot,
  formatState,
  formatVersion,
  getEntry,
  isAllSuperseded,
  joinStates,
  joinVectors,
  listSmallStates,
} from "./model/siblings.ts";
import { type StoreFeatures, StoreModel } from "./model/store.ts";
import { anomalies } from "./rules.ts";
import { scenarios } from "./scenarios/index.ts";
import { isSiblings } from "./scenarios/store-invariants.ts";

const { writeVersion, mergeSiblings }: Exercise = work;

/** Freezes an argument, so that any attempt to mutate it throws. */
const freeze = <T>(value: T): T => copyAndFreeze(value, "", () => "");

function assertSiblings(result: Siblings, call: string): void {
  if (isSiblings(result)) return;
  fail(
    anomalies.invalidState,
    `after ${call}, expected { versionVector, versions }, got ${formatValue(result)}`,
  );
}

const writeAnomalies = { lost: anomalies.overwrittenSibling, kept: anomalies.supersededVersionKept };
const mergeAnomalies = { lost: anomalies.lostSibling, kept: anomalies.resurrection };

/** Asserts that a result has exactly the expected versions, in any order, and the expected vector. */
function assertState(actual: Siblings, expected: Siblings, call: string, names: typeof writeAnomalies): void {
  const report = (anomaly: Anomaly, detail: string) =>
    fail(anomaly, `after ${call}, expected ${detail}, got ${formatState(actual)}`);
  const identify = ({ dot, value }: Version) => formatDot(dot) + value;
  const held = new Set(actual.versions.map(identify));
  const wanted = new Set(expected.versions.map(identify));
  const lost = expected.versions.find((version) => !held.has(identify(version)));
  if (lost) report(names.lost.of(lost.value), `${formatVersion(lost)} to survive`);
  const extra = actual.versions.find((version) => !wanted.has(identify(version)));
  if (extra) report(names.kept.of(extra.value), `${formatVersion(extra)} to be gone`);
  for (const node of Object.keys({ ...actual.versionVector, ...expected.versionVector })) {
    const wantedEntry = getEntry(expected.versionVector, node);
    const excess = getEntry(actual.versionVector, node) - wantedEntry;
    const anomaly = excess < 0 ? anomalies.vectorTooLow : anomalies.vectorTooHigh;
    if (excess !== 0)
      report(anomaly.of(node), `the version vector's entry for "${node}" to be ${wantedEntry}`);
  }
  if (held.size < actual.versions.length) report(anomalies.duplicateVersion, "each version once");
}

function describeWrite(before: Siblings, self: NodeId, value: string, context: Vector): string {
  return `writing ${formatValue(value)} at ${self} with the context ${formatValue(context, 200)} to ${formatState(before)}`;
}

/** Checks only which versions a write keeps, because a later step changes how it computes the vector and the dot. */
function checkSurvivors(before: Siblings, context: Vector): void {
  const value = vary("v9");
  const call = describeWrite(before, "n1", value, context);
  const after = writeVersion(freeze(before), "n1", value, freeze(context));
  assertSiblings(after, call);
  const { versions } = joinStates(before, { versionVector: context, versions: [] });
  const added = after.versions.filter((version) => version.value === value);
  assertState(after, { ...after, versions: [...versions, ...added] }, call, writeAnomalies);
}

function checkWrite(before: Siblings, self: NodeId, value: string, context: Vector): void {
  const call = describeWrite(before, self, value, context);
  const after = writeVersion(freeze(before), self, value, freeze(context));
  assertSiblings(after, call);
  const kept = joinStates(before, { versionVector: context, versions: [] });
  const maxUsed = getEntry(kept.versionVector, self);
  const added = after.versions.find(
    (version) => version.value === value && version.dot.node === self && version.dot.counter > maxUsed,
  );
  assertThat(
    added !== undefined,
    anomalies.reusedDot.of(self, value),
    `after ${call}, expected the value with a dot of ${self} above ${maxUsed}, got ${formatState(after)}`,
  );
  const counter = Math.max(added.dot.counter, getEntry(after.versionVector, self));
  const versionVector = { ...kept.versionVector, [self]: counter };
  assertState(after, { versionVector, versions: [...kept.versions, added] }, call, writeAnomalies);
}

function checkMerge(a: Siblings, b: Siblings): void {
  const call = `merging ${formatState(a)} and ${formatState(b)}`;
  const merged = mergeSiblings(freeze(a), freeze(b));
  assertSiblings(merged, call);
  assertState(merged, joinStates(a, b), call, mergeAnomalies);
}

function checkStore(features: StoreFeatures, runs: number): void {
  checkNode<StoreMessage>((random, node) => new StoreModel(work, random, node, features), { runs });
}

describe("Step 1: Give each write a dot", () => {
  test("two writes at one replica become siblings if neither client had read the other's", () => {
    const milk = vary("milk");
    const bread = vary("bread");
    const first = writeVersion(freeze({ versionVector: {}, versions: [] }), "n1", milk, freeze({}));
    assertSiblings(first, "the first write");
    const second = writeVersion(freeze(first), "n1", bread, freeze({}));
    assertSiblings(second, "the second write");
    assertThat(
      [milk, bread].every((value) => second.versions.some((version) => version.value === value)),
      anomalies.overwrittenSibling.of(milk, bread),
      `${milk} and then ${bread} were written at n1, both with empty contexts. Expected both values, got ${formatState(second)}`,
    );
  });

  test("a write with an empty context gets a new dot, and supersedes nothing", () => {
    for (const before of listSmallStates()) {
      checkWrite(before, "n1", vary("v9"), {});
      checkWrite(before, "n2", vary("v1"), {});
    }
  });
});

describe("Step 2: Causal contexts", () => {
  test("a write supersedes the versions that its client had read at the same replica", () => {
    const states = listSmallStates();
    const contexts = states
      .filter(({ versions }) => versions.length === 0)
      .map((state) => state.versionVector);
    for (const before of states) {
      const isKnown = ([node, counter]: [NodeId, number]) => counter <= getEntry(before.versionVector, node);
      for (const context of contexts)
        if (Object.entries(context).every(isKnown)) checkSurvivors(before, context);
    }
  });
});

describe("Step 3: Read there, write here", () => {
  test("writeVersion supersedes exactly what the context covers, and issues a new dot", () => {
    const states = listSmallStates();
    const contexts = states.filter(({ versions }) => versions.length === 0);
    for (const before of states.filter((state) => !isAllSuperseded(state)))
      for (const { versionVector } of contexts) checkWrite(before, "n1", vary("v9"), versionVector);
    checkProperty(
      (random) => {
        const nodes = drawNodeIds(random, random.size(1, 12));
        const histories = drawHistories(random, nodes);
        const before = drawState(random, histories);
        if (isAllSuperseded(before)) return;
        const context = drawState(random, histories).versionVector;
        checkWrite(before, random.pick(nodes), random.pick([vary("v9"), vary("v1"), ""]), context);
      },
      { runs: 200 },
    );
  });
});

describe("Step 4: Merge two replicas", () => {
  test("mergeSiblings keeps exactly the versions that neither side has superseded", () => {
    const states = listSmallStates();
    const checkIfPossible = (a: Siblings, b: Siblings) => {
      if (![a, b].some(isAllSuperseded) && !contradicts(a, b) && !contradicts(b, a)) checkMerge(a, b);
    };
    for (const a of states) for (const b of states) checkIfPossible(a, b);
    checkProperty(
      (random) => {
        const histories = drawHistories(random, drawNodeIds(random, random.size(1, 12)));
        checkIfPossible(drawState(random, histories), drawState(random, histories));
      },
      { runs: 200 },
    );
  });

  test("a merge doesn't confuse the dots of replicas with similar IDs", () =>
    checkMerge(
      { versionVector: { n1: 11 }, versions: [{ dot: { node: "n1", counter: 11 }, value: vary("v1") }] },
      {
        versionVector: { n1: 11, n11: 1 },
        versions: [{ dot: { node: "n11", counter: 1 }, value: vary("v2") }],
      },
    ));

  test("a key may have any number of siblings, from any number of replicas", () => {
    const versions = createMany((i) => ({ dot: { node: `m${i}`, counter: 1 }, value: vary(`v${i}`) }));
    const crowded = { versions, versionVector: joinVectors(versions.map(({ dot }) => ({ [dot.node]: 1 }))) };
    checkMerge(crowded, {
      versionVector: { n1: 1 },
      versions: [{ dot: { node: "n1", counter: 1 }, value: vary("v1") }],
    });
    checkWrite(crowded, "n1", vary("v1"), {});
  });
});

describe("Step 5: Get and Put", () => {
  test("a replica answers every Get and Put, and keeps concurrent writes as siblings", () => {
    checkStore({}, 60);
    checkNodeRun<StoreMessage, StoreModel>(
      (random, node) => new StoreModel(work, random, node, { hasPeers: true }),
      (model) => model.overwriteUnseenVersion(),
    );
  });
});

describe("Step 6: Gossip", () => {
  test("a replica merges gossip, and keeps sending every key to every peer", () => {
    checkNodeRun<StoreMessage, StoreModel>(
      (random, node) => new StoreModel(work, random, node, { hasPeers: true }),
      (model) => model.putSimilarKeys(),
    );
    checkStore({ hasPeers: true }, 80);
  });

  test("writing the same value again creates a new version, which is stored and gossiped like any other", () =>
    checkStore({ hasPeers: true, repeatsValues: true }, 20));
});

describe("Step 7: Never reuse a dot", () => {
  test("a crash never loses an acknowledged write or leads to a reused dot", () => {
    checkStoreCrashes(work);
    checkStore({ hasPeers: true, hasCrashes: true }, 110);
  });
});

describe("The whole part", () => {
  test("a replica handles a long outage, and any number of keys and siblings", () => {
    for (const many of ["siblings", "keys"] as const)
      checkStore({ hasPeers: true, hasCrashes: true, many }, 1);
  });

  test("two clients can update one cart concurrently and resolve the conflict", () => {
    runScenario(scenarios.cart, work, { minCompleted: 7 });
  });

  test("replicas converge without losing or resurrecting a write, under all faults", async () => {
    checkStoreCrashes(work);
    await fuzz(scenarios.store, work, { minCompleted: 6, runs: 140 });
  });
});

describe("Costs and conventions", () => {
  test("a replica gossips in every period", () =>
    checkNode<StoreMessage>(
      (random, node) => new StoreModel(work, random, node, { hasPeers: true, hasCrashes: true }),
      { runs: 10, gradesMinorRules: true },
    ));
});
