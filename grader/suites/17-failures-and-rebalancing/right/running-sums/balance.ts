import type { NodeId } from "#lib/sim";
import type { Copy, Drop, Moment, Placement } from "#protocol/17-failures-and-rebalancing";

/** Moves those copies first that don't have to be made, because the node still has them. */
export function spread(placement: Placement, nodes: readonly NodeId[], copyCount: number): Placement {
  const wanted = placement.map((holders) => new Set(holders.filter((it) => nodes.includes(it))));
  const loads = new Map(nodes.map((node) => [node, wanted.filter((it) => it.has(node)).length]));
  const load = (node: NodeId) => loads.get(node)!;
  const add = (shard: number, node: NodeId) => {
    wanted[shard]!.add(node);
    loads.set(node, load(node) + 1);
  };
  const remove = (shard: number, node: NodeId) => {
    wanted[shard]!.delete(node);
    loads.set(node, load(node) - 1);
  };
  const fullest = (some: Iterable<NodeId>) => [...some].reduce((a, b) => (load(b) > load(a) ? b : a));
  const emptiest = (some: Iterable<NodeId>) => [...some].reduce((a, b) => (load(b) < load(a) ? b : a));

  const each = Math.min(copyCount, nodes.length);
  for (const [shard, holders] of wanted.entries())
    while (holders.size > each) remove(shard, fullest(holders));
  for (const [shard, holders] of wanted.entries()) {
    while (holders.size < each) add(shard, emptiest(nodes.filter((it) => !holders.has(it))));
  }
  while (nodes.length > 0) {
    const [from, to] = [fullest(nodes), emptiest(nodes)];
    if (load(from) - load(to) <= 1) break;
    const able = [...wanted.keys()].filter((it) => wanted[it]!.has(from) && !wanted[it]!.has(to));
    const price = (shard: number) =>
      Number(!placement[shard]!.includes(to)) - Number(!placement[shard]!.includes(from));
    const shard = able.reduce((a, b) => (price(b) < price(a) ? b : a));
    remove(shard, from);
    add(shard, to);
  }
  return wanted.map((holders) => [...holders]);
}

export function nextDeeds({ nodes, placement, wanted, copying, streams }: Moment): (Copy | Drop)[] {
  const alive = new Set(nodes);
  const free = new Map(nodes.map((node) => [node, streams]));
  const take = (node: NodeId) => free.set(node, (free.get(node) ?? 0) - 1);
  for (const { from, to } of copying) {
    take(from);
    take(to);
  }
  const deeds: (Copy | Drop)[] = [];
  const jobs: { shard: number; to: NodeId; left: number }[] = [];
  for (const [shard, all] of placement.entries()) {
    const holders = all.filter((it) => alive.has(it));
    const missing = wanted[shard]!.filter((it) => !holders.includes(it));
    for (const to of missing) {
      const isUnderWay = copying.some((it) => it.shard === shard && it.to === to);
      if (!isUnderWay) jobs.push({ shard, to, left: holders.length });
    }
    if (missing.length > 0) continue;
    for (const node of holders) {
      if (!wanted[shard]!.includes(node)) deeds.push({ deed: "drop", shard, node });
    }
  }
  jobs.sort((a, b) => a.left - b.left);
  for (const { shard, to } of jobs) {
    // The source with the most room, so that the others can help the next shard.
    const [from] = placement[shard]!.filter((it) => alive.has(it) && free.get(it)! > 0).sort(
      (a, b) => free.get(b)! - free.get(a)!,
    );
    if (from === undefined || !(free.get(to)! > 0)) continue;
    take(from);
    take(to);
    deeds.push({ deed: "copy", shard, from, to });
  }
  return deeds;
}
