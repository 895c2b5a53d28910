import type { NodeId } from "#lib/sim";
import type { Copy, Drop, Moment, Placement } from "#protocol/17-failures-and-rebalancing";

/** First says how many shards each node should have, and then fills the nodes up to that. */
export function spread(placement: Placement, nodes: readonly NodeId[], copyCount: number): Placement {
  const each = Math.min(nodes.length, copyCount);
  const wanted = placement.map((holders) => new Set(holders.filter((it) => nodes.includes(it))));
  const loadOf = (node: NodeId) => wanted.filter((holders) => holders.has(node)).length;
  const order = () => [...nodes].sort((a, b) => loadOf(b) - loadOf(a));
  for (const holders of wanted) {
    for (const node of order()) if (holders.size > each) holders.delete(node);
    for (const node of order().reverse()) if (holders.size < each) holders.add(node);
  }
  for (let [most, least] = ends(order()); loadOf(most) > loadOf(least) + 1; [most, least] = ends(order())) {
    const holders = wanted.findLast((it) => it.has(most) && !it.has(least))!;
    holders.delete(most);
    holders.add(least);
  }
  return wanted.map((holders) => [...holders]);
}

const ends = (order: readonly NodeId[]): [NodeId, NodeId] => [order[0]!, order.at(-1)!];

/** Begins one copy after another, always the one that is needed most. Drops only when nothing is copied any more. */
export function nextDeeds(moment: Moment): (Copy | Drop)[] {
  const begun: Copy[] = [];
  for (let next = bestCopy(moment, begun); next; next = bestCopy(moment, begun)) begun.push(next);
  if (begun.length > 0 || moment.copying.length > 0) return begun;
  const { nodes, placement, wanted } = moment;
  return placement.flatMap((holders, shard) =>
    wanted[shard]!.every((it) => holders.includes(it))
      ? holders
          .filter((it) => nodes.includes(it) && !wanted[shard]!.includes(it))
          .map((node): Drop => ({ deed: "drop", shard, node }))
      : [],
  );
}

function bestCopy(
  { nodes, placement, wanted, copying, streams }: Moment,
  begun: readonly Copy[],
): Copy | undefined {
  const all = [...copying, ...begun];
  const isFree = (node: NodeId) => all.filter((it) => it.from === node || it.to === node).length < streams;
  const candidates = placement.flatMap((holders, shard) => {
    const living = holders.filter((it) => nodes.includes(it));
    const from = living.findLast(isFree);
    const to = wanted[shard]!.find(
      (it) =>
        !living.includes(it) && isFree(it) && !all.some((copy) => copy.shard === shard && copy.to === it),
    );
    return from === undefined || to === undefined ? [] : [{ from, to, shard, left: living.length }];
  });
  const best = candidates.sort((a, b) => a.left - b.left)[0];
  return best && { deed: "copy", shard: best.shard, from: best.from, to: best.to };
}
