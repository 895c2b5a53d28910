import { Stream } from "#lib/random";
import type { NodeId } from "#lib/sim";
import { pluralize } from "#lib/trace";
import type { Exercise, Placement } from "#protocol/17-failures-and-rebalancing";
import { assertEqual, assertThat } from "../../../testkit/index.ts";

type Functions = Pick<Exercise, "spread">;

const names = ["n1", "n11", "n2", "constructor", "__proto__", "n3", "n4", "n5", "n6"];

/** How many shards each node has. */
function loadsOf(placement: Placement, nodes: readonly NodeId[]): number[] {
  return nodes.map((node) => placement.filter((holders) => holders.includes(node)).length);
}

/** How many copies have to be made. */
function copiesMade(before: Placement, after: Placement): number {
  return after.reduce((sum, holders, i) => sum + holders.filter((it) => !before[i]!.includes(it)).length, 0);
}

/** Fails unless each shard has its copies on different living nodes, evenly spread. */
export function checkEven(
  placement: Placement,
  nodes: readonly NodeId[],
  copyCount: number,
  when: string,
): void {
  const count = Math.min(copyCount, nodes.length);
  for (const [shard, holders] of placement.entries()) {
    const good = new Set(holders.filter((it) => nodes.includes(it)));
    assertThat(
      good.size === count && holders.length === count,
      `${when} Shard ${shard} should be on ${count} different nodes of ${nodes.join(", ")}, but it's on ${holders.join(", ") || "none"} (invariant 9)`,
    );
  }
  const loads = loadsOf(placement, nodes);
  assertThat(
    Math.max(...loads) - Math.min(...loads) <= 1,
    `${when} ${nodes.join(", ")} have ${loads.join(", ")} shards. No node should have two shards more than another node (invariant 9)`,
  );
}

/** Clusters of all sizes, as they are after their first `spread`. */
function* clusters(count: number): Generator<{ nodes: NodeId[]; placement: Placement; copyCount: number }> {
  for (let seed = 1; seed <= count; seed++) {
    const random = new Stream(seed, "cluster");
    const copyCount = random.between(1, 3);
    const nodes = random.shuffle(names).slice(0, random.between(copyCount, 8));
    const empty = Array.from({ length: random.between(1, 40) }, () => []);
    yield { nodes, copyCount, placement: empty };
  }
}

export function placesEvenly({ spread }: Functions): void {
  for (const { nodes, copyCount, placement } of clusters(60)) {
    const wanted = spread(placement, nodes, copyCount);
    assertEqual(
      wanted.length,
      placement.length,
      `There are ${placement.length} shards. The shards that spread has placed`,
    );
    checkEven(
      wanted,
      nodes,
      copyCount,
      `${placement.length} new shards, with ${pluralize(copyCount, "copy", "copies")} each.`,
    );
  }
  const alone = spread([[], []], ["n1", "n2"], 3);
  checkEven(alone, ["n1", "n2"], 3, "There are only two nodes, and copyCount is 3.");
}

export function repairs({ spread }: Functions): void {
  const nodes = ["n1", "n2", "n3", "n4"];
  for (const placement of [
    [["n1", "n9"], ["n9"], ["n2", "n1"], []],
    [
      ["n1", "n2", "n3", "n4"],
      ["n1", "n2", "n3"],
      ["n2", "n1"],
      ["n1", "n9", "n2"],
    ],
  ]) {
    const before = JSON.stringify(placement);
    checkEven(
      spread(placement, nodes, 2),
      nodes,
      2,
      `n9 is dead, and copyCount is 2. The placement was ${before}.`,
    );
    assertEqual(
      JSON.stringify(placement),
      before,
      "spread was given this placement. The same placement afterwards",
    );
  }
}

/** Where there are too many copies already, none has to be made. */
export function usesWhatIsThere({ spread }: Functions): void {
  const nodes = ["n1", "n2", "n3", "n4"];
  const everywhere = Array.from({ length: 6 }, () => nodes);
  const wanted = spread(everywhere, nodes, 2);
  checkEven(wanted, nodes, 2, "Six shards are on all four nodes, and copyCount is 2.");
  assertEqual(
    copiesMade(everywhere, wanted),
    0,
    "Six shards are on all four nodes, and copyCount is 2. The copies that have to be made (invariant 10)",
  );
}

/** n3 was only away for a while, and four of six shards are still on its disk. */
export function welcomesBack({ spread }: Functions): void {
  const nodes = ["n1", "n2", "n3"];
  const placement = Array.from({ length: 6 }, (_, shard) => (shard < 2 ? ["n1", "n2"] : nodes));
  const wanted = spread(placement, nodes, 2);
  const when = "n1 and n2 have six shards. n3 comes back, and still has four of them. copyCount is 2.";
  checkEven(wanted, nodes, 2, when);
  assertEqual(
    copiesMade(placement, wanted),
    0,
    `${when} The copies that have to be made, since each node can keep four shards that it has (invariant 10)`,
  );
}

export function movesLittle({ spread }: Functions): void {
  let [lost, made] = [0, 0];
  for (const { nodes, copyCount, placement } of clusters(60)) {
    const even = spread(placement, nodes, copyCount);
    const about = `${nodes.length} nodes have ${even.length} shards, with ${pluralize(copyCount, "copy", "copies")} each, evenly spread.`;
    assertEqual(
      copiesMade(even, spread(even, nodes, copyCount)),
      0,
      `${about} The copies that a second spread wants to make (invariant 10)`,
    );
    const joined = spread(even, [...nodes, "new"], copyCount);
    checkEven(joined, [...nodes, "new"], copyCount, `${about} A node has joined.`);
    assertEqual(
      copiesMade(even, joined),
      Math.floor((even.length * copyCount) / (nodes.length + 1)),
      `${about} A node joins. The copies that have to be made (invariant 10)`,
    );
    if (nodes.length === copyCount) continue;
    const [dead, ...living] = nodes as [NodeId, ...NodeId[]];
    lost += even.filter((holders) => holders.includes(dead)).length;
    made += copiesMade(even, spread(even, living, copyCount));
  }
  assertThat(
    made <= 1.1 * lost,
    `In many clusters, a node died, and ${lost} copies were lost in all. ${made} new copies would be made, but ${Math.floor(1.1 * lost)} should be enough (invariant 10)`,
  );
}
