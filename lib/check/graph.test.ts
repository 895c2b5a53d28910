import { expect, test } from "vitest";
import { Stream } from "#lib/random";
import { Graph, type GraphEdge, StepBudget } from "./graph.ts";

const createBudget = (nodes: number) => new StepBudget(nodes * 1000);

test("shortestCycle returns the shortest cycle, or undefined for an acyclic graph", () => {
  const edges = [
    [0, 1],
    [1, 2],
    [2, 3],
    [3, 0],
    [2, 1],
  ].map(([from, to]) => ({ from, to }) as GraphEdge);
  expect(
    new Graph(4, edges)
      .shortestCycle(createBudget(4))
      ?.map(({ from }) => from)
      .sort(),
  ).toEqual([1, 2]);
  expect(new Graph(4, edges.slice(0, 3)).shortestCycle(createBudget(4))).toBeUndefined();
});

test("zero-length edges don't count toward the length of a cycle", () => {
  const edges: GraphEdge[] = [
    { from: 0, to: 1 },
    { from: 1, to: 8 },
    { from: 8, to: 0 },
    { from: 2, to: 3 },
    ...[3, 4, 5, 6].map((from) => ({ from, to: from + 1, isZeroLength: true })),
    { from: 7, to: 2 },
  ];
  expect(new Graph(9, edges).shortestCycle(createBudget(9))).toHaveLength(6);
});

test("a path of 100,000 nodes doesn't overflow the call stack", () => {
  const count = 100_000;
  const edges = Array.from({ length: count }, (_, from) => ({ from, to: (from + 1) % count }));
  expect(new Graph(count, edges).cyclicEdges()).toHaveLength(count);
  expect(new Graph(count, edges.slice(1)).cyclicEdges()).toHaveLength(0);
});

test("an edge is cyclic if and only if its source is reachable from its target", () => {
  for (let seed = 0; seed < 300; seed++) {
    const random = new Stream(seed, "graph");
    const count = random.between(2, 7);
    const edges = Array.from({ length: random.between(1, 10) }, () => ({
      from: random.int(count),
      to: random.int(count),
    }));
    const reach = (from: number, seen = new Set<number>()): Set<number> => {
      for (const edge of edges)
        if (edge.from === from && !seen.has(edge.to)) reach(edge.to, seen.add(edge.to));
      return seen;
    };
    const cyclic = edges.filter(({ from, to }) => from === to || reach(to).has(from));
    expect(new Graph(count, edges).cyclicEdges()).toEqual(cyclic);
  }
});

test("findCycleClosingEdges returns exactly the candidates that would create a cycle", () => {
  for (let seed = 0; seed < 300; seed++) {
    const random = new Stream(seed, "closing");
    const count = random.between(2, 50);
    const randomPair = () => [random.int(count), random.int(count)] as const;
    const edges = Array.from({ length: count }, () => {
      const [a, b] = randomPair();
      return { from: Math.min(a, b), to: Math.max(a, b) };
    }).filter(({ from, to }) => from !== to);
    const graph = new Graph(count, edges);
    const candidates = Array.from({ length: 2 * count }, () => {
      const [from, to] = randomPair();
      return { from, to };
    });
    const closing = candidates.filter((edge) => new Graph(count, [...edges, edge]).cyclicEdges().length > 0);
    expect(new Set(graph.findCycleClosingEdges(candidates, createBudget(count)))).toEqual(new Set(closing));
  }
});

test("a topological order exists if and only if the graph is acyclic", () => {
  const edges = [
    { from: 2, to: 0 },
    { from: 0, to: 1 },
  ];
  expect([...new Graph(3, edges).topologicalOrder()!]).toEqual([2, 0, 1]);
  expect(new Graph(3, [...edges, { from: 1, to: 2 }]).topologicalOrder()).toBeUndefined();
});
