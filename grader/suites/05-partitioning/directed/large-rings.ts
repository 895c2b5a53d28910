/*
 * Finds token collisions through a ring's interface alone. Among 400,000 tokens, about 14 pairs from different nodes share a
 * position, and each such pair decides the owner of about one key in 400,000.
 */

import {
  assertEqual,
  callEach,
  chargeProbeHits,
  createMany,
  measureCost,
  reportProgress,
} from "#engine/testkit/index.ts";
import { resetStepBudget, takeRunaway } from "#lib/exercise";
import { formatNumber } from "#lib/text";
import type { Exercise } from "#protocol/05-partitioning";
import { anomalies } from "../rules.ts";

// Some collisions are missed, so nothing here varies with the seed. The same ring then always gets the same mark.
const nodes = ["n-0k3xq7", "n-1vb92m", "n-8zr4te", "n-5hw6pa"];
const virtualNodes = 100_000;
const keyCount = 100_000;
const batchSize = 5_000;
/** A ring whose steps per token grow with its size, as when it inserts them one by one, would take minutes. */
const maxStepsPerToken = 150;

export async function checkLargeRings(work: Exercise): Promise<void> {
  if (!(await isFastEnough())) return;
  const keys = createMany((i) => `k${i}`, keyCount);
  const canRemove = await removesInLinearTime();
  const leaving = nodes.slice(0, 2);
  const forward = listOwners(work, nodes, keys, canRemove ? leaving : []);
  const backward = listOwners(work, nodes.toReversed(), keys);
  if (!forward || !backward) return;
  const setup =
    `${nodes.join(", ")} joined a ring in that order, ` +
    `with ${formatNumber(virtualNodes)} tokens each, so that a few tokens collide`;
  const assertAgree = (owners: readonly unknown[], expected: readonly unknown[], history: string) => {
    const index = owners.findIndex((owner, i) => owner !== expected[i]);
    const text = `${setup}. The owner of ${keys[index]}, ${history}`;
    assertEqual(owners[index], expected[index], anomalies.tokenCollision.of(keys[index]), text);
  };
  assertAgree(forward.before, backward.before, "which must be the same as if they had joined in reverse");
  const without = canRemove && listOwners(work, nodes.slice(2), keys);
  if (without)
    assertAgree(
      forward.after,
      without.before,
      `after ${leaving.join(" and ")} have left, which must be as if they had never joined`,
    );
}

async function isFastEnough(): Promise<boolean> {
  const trialSize = 500;
  let steps = 0;
  await measureCost<Exercise>(
    "05",
    ({ createRing }, countSteps) => {
      const ring = createRing(trialSize);
      for (const node of nodes) steps += countSteps(() => ring.add(node));
      for (let i = 0; i < trialSize; i++) steps += countSteps(() => ring.owner(`k${i}`));
    },
    { chargesMoves: true },
  );
  return steps <= maxStepsPerToken * trialSize * nodes.length;
}

/** A ring that removes its tokens one by one is correct, but would take minutes. Four times the tokens cost it 16 times the steps. */
async function removesInLinearTime(): Promise<boolean> {
  let steps: number[] = [];
  await measureCost<Exercise>(
    "05",
    ({ createRing }, countSteps) => {
      steps = [250, 1_000].map((size) => {
        const ring = createRing(size);
        for (const node of nodes) countSteps(() => ring.add(node));
        countSteps(() => ring.owner("k0"));
        return countSteps(() => ring.remove(nodes[0] as string));
      });
    },
    { chargesMoves: true },
  );
  const [small = 0, large = 0] = steps;
  return large <= 6 * small;
}

/** Lists the owners before and after some nodes leave. Returns nothing if the ring can't be this large, which is allowed. */
function listOwners(
  { createRing }: Exercise,
  joined: readonly string[],
  keys: readonly string[],
  leaving: readonly string[] = [],
): { before: unknown[]; after: unknown[] } | undefined {
  try {
    const ring = createRing(virtualNodes);
    for (const node of joined) {
      reportProgress(`${node} was added to a large ring`);
      // The diagnosis must know that this is too long to repeat.
      chargeProbeHits(100 * virtualNodes);
      resetStepBudget();
      ring.add(node);
    }
    const lookUpAll = () =>
      createMany((i) => {
        resetStepBudget();
        return callEach(ring.owner, keys.slice(i * batchSize, (i + 1) * batchSize), ring);
      }, keyCount / batchSize).flat();
    const before = lookUpAll();
    if (leaving.length === 0) return { before, after: before };
    for (const node of leaving) {
      reportProgress(`${node} was removed from a large ring`);
      resetStepBudget();
      ring.remove(node);
    }
    return { before, after: lookUpAll() };
  } catch {
    takeRunaway();
    return undefined;
  }
}
