import { describe, test } from "vitest";
import {
  assertEqual,
  assertThat,
  callEach,
  chargeProbeHits,
  checkDirectedRuns,
  checkModel,
  measureCost,
  reportProgress,
  type StepCounter,
  stepDefinition,
  vary,
} from "#engine/testkit/index.ts";
import { resetStepBudget } from "#lib/exercise";
import type { NodeId } from "#lib/sim";
import { formatValue } from "#lib/trace";
import type { Exercise, Ring } from "#protocol/05-partitioning";
import * as work from "#work/05-partitioning";
import { checkTokenCollisions } from "./directed/collisions.ts";
import { checkExactHits, checkExactHitsHaveOwners } from "./directed/exact-hits.ts";
import { type RingFeatures, RingModel } from "./model/ring.ts";
import { anomalies } from "./rules.ts";

const { createRing }: Exercise = work;

/**
 * Has each of four nodes leave, and each join, and compares the ring with a new one. The keys are looked up before the
 * change too, in case the ring caches its results. Some of the IDs are prefixes of others.
 */
function checkEachChange(
  virtualNodes: number,
  subject: string,
  lookUp: (ring: Ring, key: string) => unknown,
): void {
  const nodes = ["n1", "n11", "n2", "n21"];
  const keys = Array.from({ length: 40 }, (_, i) => vary(`k${i}`));
  for (const change of ["remove", "add"] as const)
    for (const changed of nodes) {
      const others = nodes.filter((node) => node !== changed);
      const members = change === "add" ? [...others, changed] : others;
      const ring = buildRing(virtualNodes, change === "add" ? others : nodes);
      for (const key of keys) lookUp(ring, key);
      ring[change](changed);
      const twin = buildRing(virtualNodes, members);
      for (const key of keys) {
        const actual = formatValue(lookUp(ring, key));
        const expected = formatValue(lookUp(twin, key));
        const history =
          change === "add" ? "joined the first after some lookups" : "has also joined and left the first";
        assertThat(
          actual === expected,
          anomalies.divergentRings.of(key),
          `two rings have the members ${members.join(", ")}, but ${changed} ${history}. ` +
            `They disagree on the ${subject} of "${key}": the first returned ${actual}, and the second ${expected}`,
        );
      }
    }
}

function checkRing(features: RingFeatures, runs: number): void {
  checkModel((random, trace) => new RingModel(work, random, trace, features), { runs, steps: 24 });
}

/** On average, a quarter of the keys lie past the last of three tokens. The hash is unknown, so this tries several rings. */
function checkWraparound(): void {
  checkDirectedRuns(
    [..."abcdefgh"].map((prefix) => ({ random, trace }) => {
      const nodes = makeNodeIds(3, vary(prefix));
      const keys = Array.from({ length: 20 }, (_, i) => vary(`${prefix}:${i}`));
      new RingModel(work, random, trace, { hasOneToken: true, nodes }).removeEachNode(keys);
    }),
  );
}

/**
 * Checks the wraparound by owners alone. A departing node's keys go to the next node on the circle, and no two nodes have
 * the same next node. A lookup that stops at the last token sends the keys of both ends to the middle.
 */
function checkSuccessors(prefix: string): void {
  const nodes = makeNodeIds(3, prefix);
  const keys = Array.from({ length: 100 }, (_, i) => `${i}:${prefix}`);
  const listOwners = (members: readonly NodeId[]) => {
    const ring = buildRing(1, members);
    return callEach(ring.owner, keys, ring);
  };
  const owners = listOwners(nodes);
  const successors = nodes.map((departing) => {
    const newOwners = listOwners(nodes.filter((node) => node !== departing));
    return new Set(newOwners.filter((_, i) => owners[i] === departing));
  });
  // Rendezvous hashing scatters a departing node's keys, and has nothing to wrap around.
  if (successors.some(({ size }) => size > 1)) return;
  for (const node of nodes) {
    const [first, second] = nodes.filter((_, i) => successors[i]?.has(node));
    assertThat(
      second === undefined,
      anomalies.invalidOwner,
      `${nodes.join(", ")} have one token each. Without ${first}, its keys go to ${node}, and without ${second}, so do its keys. ` +
        `On a circle, ${node} can come right after only one of them. Expected a key beyond the last token to go to the first`,
    );
  }
}

describe("Step 1: The ring", () => {
  test("rings with the same members agree, whatever their history", () => {
    checkEachChange(1, "owner", (ring, key) => ring.owner(key));
    checkRing({ hasOneToken: true, hasTwin: true }, 40);
  });

  test("every key has an owner, and moves only to a node that joins or from one that leaves", () => {
    checkRing({ hasOneToken: true }, 60);
    const ring = buildRing(1, makeNodeIds(40));
    const keys = Array.from({ length: 200 }, (_, i) => vary(`${i}:user`));
    const { size } = new Set(callEach(ring.owner, keys, ring));
    assertThat(
      size > 2,
      anomalies.skew,
      `a ring of 40 nodes put 200 keys on only ${size} of them. Expected the owner to depend on the key's hash`,
    );
    for (const prefix of "abcd") checkSuccessors(vary(prefix));
    checkExactHitsHaveOwners(work);
  });

  test("a lookup stays fast on a ring of hundreds of nodes", () =>
    checkLookupCost({ virtualNodes: 1, nodeCount: 2 }, { virtualNodes: 1, nodeCount: 512 }));
});

/**
 * Up to one correct ring in a thousand has a node that is four standard deviations from its share. So unless a node is eight
 * away, the test tries two more rings, whose IDs are like these, and accuses only if they are skewed too.
 */
function checkBalance(nodes: readonly NodeId[], virtualNodes: number): void {
  const { node, count, ratio, deviations } = findWorstShare(nodes, virtualNodes, "");
  const isSkewed = (prefix: string) => findWorstShare(nodes, virtualNodes, prefix).deviations > 4;
  assertThat(
    deviations <= 4 || (deviations <= 8 && !["a", "b"].every(isSkewed)),
    anomalies.skew.of(node),
    `on a ring of ${nodes.length} nodes with ${virtualNodes} tokens each, ${node} owns ${count} ` +
      `of ${sampledKeyCount} keys, which is ${ratio.toFixed(2)} times its fair share. ` +
      `Expected 1 ± ${(4 / Math.sqrt(virtualNodes)).toFixed(2)}, ` +
      "which needs every token at a position of its own, scattered over the whole ring",
  );
}

const sampledKeyCount = 10_000;

/** Returns the node that is furthest from its fair share of a sample of keys, on a ring whose IDs all get a prefix. */
function findWorstShare(plainIds: readonly NodeId[], virtualNodes: number, prefix: string) {
  const nodes = plainIds.map((id) => prefix + id);
  const keyPrefix = vary(`${prefix}key-`);
  const ring = buildRing(virtualNodes, nodes);
  const counts = new Map<NodeId | null, number>(nodes.map((node) => [node, 0]));
  for (let start = 0; start < sampledKeyCount; start += 50) {
    // Each batch gets a fresh step budget, so that a slow ring fails only the test of lookup cost.
    resetStepBudget();
    if (start % 1_000 === 0)
      reportProgress(`${start} keys were looked up with ${virtualNodes} tokens per node`);
    const keys = Array.from({ length: 50 }, (_, i) => `${keyPrefix}${start + i}`);
    for (const owner of callEach(ring.owner, keys, ring)) counts.set(owner, (counts.get(owner) ?? 0) + 1);
  }
  // The keys are only a sample, so their error adds to that of the tokens.
  const deviation = Math.sqrt(1 / virtualNodes + nodes.length / sampledKeyCount);
  const shares = [...counts].map(([node, count]) => {
    const ratio = (count * nodes.length) / sampledKeyCount;
    return { node: node ?? undefined, count, ratio, deviations: Math.abs(ratio - 1) / deviation };
  });
  return shares.reduce((worst, share) => (share.deviations > worst.deviations ? share : worst));
}

describe("Step 2: Virtual nodes", () => {
  test("every node owns 1 ± 4/√V times its fair share", () => {
    checkBalance(makeNodeIds(2), 2_000);
    // This many tokens need all 32 bits, because of several at one position, only one owns any keys.
    checkBalance(makeNodeIds(4), 10_000);
    checkBalance(makeNodeIds(10, "cache-eu-west-"), 128);
    checkBalance(makeNodeIds(5, "10.0.0."), 400);
  });

  test("with many tokens per node, rings still agree, and keys still move only when they must", () => {
    checkEachChange(8, "owner", (ring, key) => ring.owner(key));
    checkRing({ hasTwin: true }, 40);
    checkRing({}, 60);
  });
});

describe("Step 3: Preference lists", () => {
  test("a preference list has distinct members, which keep their order as nodes join and leave", () => {
    checkRing({ hasPreferenceLists: true, hasTwin: true }, 80);
    for (const count of [1, 2, 3, 4, 5])
      checkEachChange(8, "preference list", (ring, key) => ring.preferenceList(key, count));
    checkWraparound();
  });

  test("a preference list can name every node of a large ring", () => {
    const nodes = makeNodeIds(300);
    const ring = buildRing(16, nodes);
    for (const key of ["k1", "k2", "k3"].map(vary)) {
      const count = new Set(ring.preferenceList(key, nodes.length)).size;
      assertThat(
        count === nodes.length,
        anomalies.invalidList.of(key),
        `a ring has ${nodes.length} nodes with 16 tokens each. ` +
          `Expected preferenceList("${key}", ${nodes.length}) to return all ${nodes.length}, got ${count}`,
      );
    }
  });
});

describe("Step 4: Token collisions", () => {
  test("rings agree even if two nodes have a token at the same position", () => checkTokenCollisions(work));
});

/** Returns node IDs, some of which are prefixes of others. */
function makeNodeIds(count: number, prefix = "n"): NodeId[] {
  return Array.from({ length: count }, (_, i) => `${prefix}${[1, 11, 2, 12][i] ?? i + 9}`);
}

function buildRing(virtualNodes: number, nodes: readonly NodeId[], create = createRing): Ring {
  const ring = create(virtualNodes);
  for (const [i, node] of nodes.entries()) {
    // A ring that sorts on every join spends its time in built-ins, where no steps are counted. Both the watchdog
    // and the diagnosis, which skips long runs, need to know.
    if (i * virtualNodes >= 2_000) reportProgress(`${i} of ${nodes.length} nodes were added to a ring`);
    chargeProbeHits(10 * i * virtualNodes);
    resetStepBudget();
    ring.add(node);
  }
  return ring;
}

/** Returns the mean number of steps per lookup. The first lookup is free, since a ring may sort lazily. */
function measureLookupSteps(ring: Ring, twin: Ring, countSteps: StepCounter): number {
  const keys = Array.from({ length: 200 }, (_, i) => vary(`user:${i}`));
  const first = ring.owner(vary("first"));
  assertThat(
    typeof first === "string",
    anomalies.invalidOwner,
    `the owner of a key on a ring with members: expected a node, got ${first}`,
  );
  const owners: unknown[] = [];
  const steps = countSteps(() => {
    for (const key of keys) owners.push(ring.owner(key));
  });
  // A lookup that is cheap because it is wrong doesn't count.
  assertEqual(
    owners,
    keys.map((key) => twin.owner(key)),
    anomalies.divergentRings,
    "the owners of 200 keys, compared with those on another ring with the same members",
  );
  return Math.round(steps / keys.length);
}

interface RingSize {
  readonly virtualNodes: number;
  readonly nodeCount: number;
}

function checkLookupCost(small: RingSize, large: RingSize) {
  return measureCost<Exercise>("05", (metered, countSteps) => {
    const measure = ({ virtualNodes, nodeCount }: RingSize) => {
      const nodes = makeNodeIds(nodeCount);
      const twin = buildRing(virtualNodes, nodes);
      return measureLookupSteps(buildRing(virtualNodes, nodes, metered.createRing), twin, countSteps);
    };
    const smallSteps = measure(small);
    const largeSteps = measure(large);
    assertThat(
      largeSteps <= smallSteps + 100,
      anomalies.slowLookup,
      `owner takes ${smallSteps} steps with ${small.virtualNodes * small.nodeCount} tokens, ` +
        `and ${largeSteps} with ${large.virtualNodes * large.nodeCount}. Expected at most 100 more. ${stepDefinition}`,
    );
  });
}

describe("Costs and conventions", () => {
  test("a lookup takes O(log n) steps", () =>
    checkLookupCost({ virtualNodes: 16, nodeCount: 4 }, { virtualNodes: 128, nodeCount: 128 }));

  test("a key whose hash equals a token belongs to that token's node", () => checkExactHits(work));
});
