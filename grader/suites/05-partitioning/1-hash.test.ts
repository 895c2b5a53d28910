import { describe, test } from "vitest";
import {
  assertThat,
  type Choices,
  callEach,
  checkProperty,
  drawKeys,
  fail,
  vary,
} from "#engine/testkit/index.ts";
import type { Exercise } from "#protocol/05-partitioning";
import * as work from "#work/05-partitioning";
import {
  countByBucket,
  describeSkew,
  drawHash,
  formatKey,
  isUniform,
  makeKeyFamilies,
} from "./model/keys.ts";
import { anomalies } from "./rules.ts";

const { hashKey, nodeByModulo }: Exercise = work;

function drawKey(random: Choices): string {
  if (random.chance(0.3)) return drawKeys(random, 1, { allowUnusual: true })[0] as string;
  const text = String.fromCharCode(...random.list(1, 8, () => random.size(0, 0xffff)));
  return text.repeat(random.size(1, 600));
}

function assertFewCollisions(family: string, keys: readonly string[], hashes: readonly number[]): void {
  const different = new Set(hashes).size;
  // A uniform hash gives 5,000 keys two collisions once in 240,000 times, and three once in 250 million.
  if (different >= keys.length - 2) return;
  const second = hashes.findIndex((hash, i) => hashes.indexOf(hash) < i);
  const pair = [hashes.indexOf(hashes[second] as number), second].map((i) => formatKey(keys[i] ?? ""));
  fail(
    anomalies.collisions,
    `${keys.length} keys (${family}) have only ${different} distinct hashes, ` +
      `and colliding keys can never be placed on different nodes. For example, ${pair.join(" and ")} collide`,
  );
}

describe("Step 1: Hash mod N", () => {
  test("hashKey always returns the same hash for a key", () =>
    checkProperty((random) => {
      const key = drawKey(random);
      const hash = hashKey(key);
      assertThat(
        typeof hash === "number",
        anomalies.invalidHash,
        `hashKey(${formatKey(key)}): expected a number, got ${typeof hash}`,
      );
      hashKey(drawKey(random));
      const again = hashKey(key);
      assertThat(
        Object.is(again, hash),
        anomalies.unstableHash.of(key),
        `hashKey(${formatKey(key)}) returned ${hash} and then ${again}, so two routers could look for the key on different nodes`,
      );
    }));

  test("nodeByModulo returns the hash modulo the number of nodes", () =>
    checkProperty((random) => {
      const hash = drawHash(random);
      const nodeCount = random.size(1, 5_000);
      const expected = Number(BigInt(hash) % BigInt(nodeCount));
      const got = nodeByModulo(hash, nodeCount);
      assertThat(
        got === expected,
        anomalies.invalidResult,
        `nodeByModulo(${hash}, ${nodeCount}): expected ${expected}, got ${got}`,
      );
    }));
});

describe("Step 2: Uniformity and avalanche", () => {
  test("hashKey returns an unsigned 32-bit integer for any string", () =>
    checkProperty((random) => {
      const key = drawKey(random);
      const hash = hashKey(key);
      assertThat(
        !(Number.isInteger(hash) && hash < 0),
        anomalies.invalidHash,
        `hashKey(${formatKey(key)}) returned ${hash}, and ${hash} % 8 is ${hash % 8}, ` +
          "which is not a valid node or slot. Expected an unsigned integer",
      );
      assertThat(
        Number.isInteger(hash) && hash < 2 ** 32,
        anomalies.invalidHash,
        `hashKey(${formatKey(key)}): expected an integer from 0 to 2³² − 1, got ${String(hash)}`,
      );
    }));

  test("every family of keys rarely collides, and spreads uniformly by hash % n and by the high bits", () => {
    for (const [family, keys] of Object.entries(makeKeyFamilies(5_000, vary(""))))
      assertFewCollisions(family, keys, callEach(hashKey, keys));
    // A homemade finalizer can be close to the threshold, so the keys that judge it are the same under every seed.
    for (const [family, keys] of Object.entries(makeKeyFamilies(5_000))) {
      const hashes = callEach(hashKey, keys);
      const summary = `when ${keys.length} keys (${family}) are placed`;
      for (const n of [2, 7, 16, 100, 1_024]) {
        const low = countByBucket(hashes, n, (hash) => (hash >>> 0) % n);
        assertThat(
          isUniform(low),
          anomalies.skew,
          `${summary} on ${n} nodes by hash % ${n}, ${describeSkew(low)}`,
        );
        const high = countByBucket(hashes, n, (hash) => Math.floor(((hash >>> 0) / 2 ** 32) * n));
        assertThat(
          isUniform(high),
          anomalies.skew,
          `${summary} in ${n} equal ranges by the high bits of their hashes, ${describeSkew(high)}`,
        );
      }
    }
  });
});
