/*
 * Looks up keys whose hash equals a token. Whatever the hash, the key that spells a token's label is such a key, so this
 * tries every common label. A ring with labels of its own passes unchallenged.
 */

import { assertEqual, assertThat, callEach, createMany, vary } from "#engine/testkit/index.ts";
import { resetStepBudget } from "#lib/exercise";
import type { NodeId } from "#lib/sim";
import { formatValue } from "#lib/trace";
import type { Exercise, Ring } from "#protocol/05-partitioning";
import { anomalies } from "../rules.ts";
import { type TokenLabel, tokenLabels } from "./collisions.ts";

const labels: readonly TokenLabel[] = [(node) => node, ...tokenLabels];
const nodeCount = 64;
/** Keys at 64 random positions have about 32 different owners, and this many less than once in 10²⁰ tries. */
const minOwnerCount = 60;

function buildRing({ createRing }: Exercise, nodes: readonly NodeId[]): Ring {
  const ring = createRing(1);
  for (const node of nodes) ring.add(node);
  return ring;
}

/** Checks that a key at a token has an owner, whichever member that is. */
export function checkExactHitsHaveOwners(work: Exercise): void {
  const nodes = ["n1", "n2", "n3"];
  const ring = buildRing(work, nodes);
  for (const key of labels.flatMap((label) => nodes.map((node) => label(node)))) {
    const owner = ring.owner(key);
    assertThat(
      nodes.includes(owner as NodeId),
      anomalies.invalidOwner.of(key),
      `owner(${JSON.stringify(key)}) returned ${formatValue(owner)} on a ring with the members ${nodes.join(", ")}. ` +
        "Expected one of the members, even if the key's hash equals a token",
    );
  }
}

/** Checks that a key at a token belongs to that token's node. */
export function checkExactHits(work: Exercise): void {
  const prefix = vary("n");
  const nodes = createMany((i) => `${prefix}${i + 1}`, nodeCount);
  const ring = buildRing(work, nodes);
  // Keys at the tokens have different owners, even in a ring that gives each of them to the next node.
  const [label, rival] = labels.filter((candidate) => {
    resetStepBudget();
    const keys = nodes.map((node) => candidate(node));
    return new Set(callEach(ring.owner, keys, ring)).size >= minOwnerCount;
  });
  // A weak hash puts similar strings side by side, so that several labels fit, and we can't tell which is the ring's.
  if (!label || rival) return;
  for (const members of [nodes.slice(0, 2), nodes.slice(0, 5)]) {
    const small = buildRing(work, members);
    for (const node of members) {
      const key = label(node);
      const quoted = JSON.stringify(key);
      const anomaly = anomalies.skippedToken.of(key);
      const situation =
        `${members.join(", ")} have one token each. Your ring seems to put that of ${node} at the hash of ${quoted}, ` +
        `so the key ${quoted} falls exactly on it`;
      assertEqual(small.owner(key), node, anomaly, `${situation}. Its owner`);
      // An empty list is for the tests of step 3 to report.
      const [first = node] = small.preferenceList(key, 1);
      assertEqual(first, node, anomaly, `${situation}. The first node of its preference list`);
    }
  }
}
