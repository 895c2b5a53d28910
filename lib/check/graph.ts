/** A directed edge between two nodes, which are numbered from 0. */
export interface GraphEdge {
  readonly from: number;
  readonly to: number;
  /**
   * Whether the edge adds nothing to the length of a path. Edges of auxiliary nodes use this, so that a detour through
   * such nodes counts as a single edge.
   */
  readonly isZeroLength?: boolean;
}

/**
 * Limits the work of a search. It counts steps instead of time, so a search stops at the same point on every machine.
 */
export class StepBudget {
  #remaining: number;

  constructor(steps: number) {
    this.#remaining = steps;
  }

  get remaining(): number {
    return this.#remaining;
  }

  get isExhausted(): boolean {
    return this.#remaining <= 0;
  }

  spend(steps: number): void {
    this.#remaining -= steps;
  }
}

/** Scratch space for breadth-first search. It is reused because allocating it would cost more than a short search. */
interface BfsBuffers {
  /** The distance of each node from the start node, or -1 if it hasn't been reached. */
  readonly distances: Int32Array;
  /** The index of the edge through which each node was reached. */
  readonly reachedBy: Int32Array;
  /** The nodes that the previous search reached, whose distances must be reset. */
  readonly visited: number[];
}

/** An immutable directed graph, with the cycle and path searches that the checkers need. */
export class Graph<E extends GraphEdge> {
  readonly #nodeCount: number;
  readonly #edges: readonly E[];
  /**
   * The adjacency lists in compressed sparse row form. The indexes of the edges out of node n are stored in
   * `#outgoing`, from `#offsets[n]` up to but excluding `#offsets[n + 1]`.
   */
  readonly #offsets: Int32Array;
  readonly #outgoing: Int32Array;
  /** The strongly connected component of each node, computed on first use. */
  #components: Int32Array | undefined;
  #bfsBuffers: BfsBuffers | undefined;

  constructor(nodeCount: number, edges: readonly E[]) {
    this.#nodeCount = nodeCount;
    this.#edges = edges;
    this.#offsets = new Int32Array(nodeCount + 1);
    for (const { from } of edges) this.#offsets[from + 1]!++;
    for (let node = 0; node < nodeCount; node++) this.#offsets[node + 1]! += this.#offsets[node]!;
    const next = this.#offsets.slice();
    this.#outgoing = new Int32Array(edges.length);
    edges.forEach(({ from }, edge) => {
      this.#outgoing[next[from]!++] = edge;
    });
  }

  /** Returns the edges that are part of at least one cycle. */
  cyclicEdges(): E[] {
    const components = this.findComponents();
    return this.#edges.filter(({ from, to }) => components[from] === components[to]);
  }

  /**
   * Returns the edges of a cycle in order, or undefined if the graph is acyclic. The cycle is a shortest one unless the
   * budget runs out, in which case it is the shortest found so far.
   */
  shortestCycle(budget: StepBudget): E[] | undefined {
    let best: E[] | undefined;
    const tried = new Uint8Array(this.#nodeCount);
    for (const { from } of this.cyclicEdges()) {
      if (best && (budget.isExhausted || pathLength(best) <= 2)) break;
      if (tried[from]) continue;
      tried[from] = 1;
      best = this.shortestPath(from, from, budget, best && pathLength(best)) ?? best;
    }
    return best;
  }

  /**
   * Returns a shortest nonempty path, or undefined if none is shorter than `lengthLimit`. Only the first `edgeCount`
   * edges of the graph are used.
   */
  shortestPath(
    from: number,
    to: number,
    budget: StepBudget,
    lengthLimit = Number.POSITIVE_INFINITY,
    edgeCount = this.#edges.length,
  ): E[] | undefined {
    const reachedBy = this.#searchBreadthFirst(from, to, budget, lengthLimit, edgeCount);
    if (!reachedBy) return undefined;
    const path = [this.#edges[reachedBy[to]!]!];
    for (let node = path[0]!.from; node !== from; node = path.at(-1)!.from)
      path.push(this.#edges[reachedBy[node]!]!);
    return path.reverse();
  }

  /** Returns the nodes in topological order (Kahn's algorithm), or undefined if the graph has a cycle. */
  topologicalOrder(): Int32Array | undefined {
    const count = this.#nodeCount;
    const inDegrees = new Int32Array(count);
    for (const { to } of this.#edges) inDegrees[to]!++;
    const order = new Int32Array(count);
    let length = 0;
    for (let node = 0; node < count; node++) if (inDegrees[node] === 0) order[length++] = node;
    for (let i = 0; i < length; i++) {
      this.forEachEdgeFrom(order[i]!, ({ to }) => {
        if (--inDegrees[to]! === 0) order[length++] = to;
      });
    }
    return length === count ? order : undefined;
  }

  /** Calls `visit` for each edge out of `node`. */
  forEachEdgeFrom(node: number, visit: (edge: E) => void): void {
    const end = this.#offsets[node + 1]!;
    for (let at = this.#offsets[node]!; at < end; at++) visit(this.#edges[this.#outgoing[at]!]!);
  }

  /**
   * Returns the candidate edges that would each create a cycle if added to this graph, which must be acyclic.
   *
   * Reachability is computed for 32 candidates at a time, with one bit for each, in a sweep over the topological order.
   * The search stops early only if the budget is exhausted and it has a result, so an empty result is always exact.
   */
  findCycleClosingEdges<Candidate extends GraphEdge>(
    candidates: readonly Candidate[],
    budget: StepBudget,
  ): Candidate[] {
    const order = this.topologicalOrder()!;
    const positions = new Int32Array(order.length);
    order.forEach((node, position) => {
      positions[node] = position;
    });
    const backward = candidates
      .filter(({ from, to }) => positions[to]! <= positions[from]!)
      .sort((a, b) => positions[a.to]! - positions[b.to]!);
    const closing: Candidate[] = [];
    // Bit i of `marks[p]` is set if the node at position p is reachable from the target of the batch's i-th edge.
    const marks = new Int32Array(order.length);
    for (let i = 0; i < backward.length && !(closing.length > 0 && budget.isExhausted); i += 32) {
      const batch = backward.slice(i, i + 32);
      const start = positions[batch[0]!.to]!;
      const last = batch.reduce((max, { from }) => Math.max(max, positions[from]!), 0);
      batch.forEach(({ to }, bit) => {
        marks[positions[to]!]! |= 1 << bit;
      });
      for (let position = start; position < last; position++) {
        const mark = marks[position]!;
        if (mark === 0) continue;
        this.forEachEdgeFrom(order[position]!, ({ to }) => {
          if (positions[to]! <= last) marks[positions[to]!]! |= mark;
        });
      }
      budget.spend(last - start);
      closing.push(...batch.filter(({ from }, bit) => (marks[positions[from]!]! >>> bit) & 1));
      marks.fill(0, start, last + 1);
    }
    return closing;
  }

  /**
   * Runs a breadth-first search. Returns the index of the edge that reached each node, or undefined if `to` wasn't
   * reached.
   */
  #searchBreadthFirst(
    from: number,
    to: number,
    budget: StepBudget,
    lengthLimit: number,
    edgeCount: number,
  ): Int32Array | undefined {
    const { distances, reachedBy, visited } = this.#getBfsBuffers();
    for (const node of visited) distances[node] = -1;
    visited.length = 0;
    let level = [from];
    for (let distance = 0; level.length > 0 && distance < lengthLimit; distance++) {
      const nextLevel: number[] = [];
      // Zero-length edges append to the current level while we iterate over it.
      for (let i = 0; i < level.length; i++) {
        const node = level[i]!;
        const end = this.#offsets[node + 1]!;
        budget.spend(1 + end - this.#offsets[node]!);
        for (let at = this.#offsets[node]!; at < end; at++) {
          const edgeIndex = this.#outgoing[at]!;
          // A node's edges are sorted by index, so the remaining ones are out of range too.
          if (edgeIndex >= edgeCount) break;
          const edge = this.#edges[edgeIndex]!;
          const newDistance = edge.isZeroLength ? distance : distance + 1;
          const oldDistance = distances[edge.to]!;
          if (newDistance >= lengthLimit || (oldDistance >= 0 && oldDistance <= newDistance)) continue;
          if (oldDistance < 0) visited.push(edge.to);
          distances[edge.to] = newDistance;
          reachedBy[edge.to] = edgeIndex;
          if (edge.to === to) return reachedBy;
          (edge.isZeroLength ? level : nextLevel).push(edge.to);
        }
      }
      level = nextLevel;
    }
    return undefined;
  }

  #getBfsBuffers(): BfsBuffers {
    this.#bfsBuffers ??= {
      distances: new Int32Array(this.#nodeCount).fill(-1),
      reachedBy: new Int32Array(this.#nodeCount),
      visited: [],
    };
    return this.#bfsBuffers;
  }

  /**
   * Labels each node with its strongly connected component, using Tarjan's algorithm (SIAM J. Comput. 1(2), 1972). It is
   * iterative because a long history would overflow the call stack.
   */
  findComponents(): Int32Array {
    if (this.#components) return this.#components;
    const count = this.#nodeCount;
    const components = new Int32Array(count);
    const lowLinks = new Int32Array(count);
    const next = this.#offsets.slice();
    const discoveryTimes = new Int32Array(count); // 0: not visited
    const isOnStack = new Uint8Array(count);
    const path: number[] = [];
    const stack: number[] = [];
    let time = 0;
    const visit = (node: number) => {
      discoveryTimes[node] = lowLinks[node] = ++time;
      isOnStack[node] = 1;
      path.push(node);
      stack.push(node);
    };
    for (let root = 0; root < count; root++) {
      if (discoveryTimes[root] !== 0) continue;
      visit(root);
      while (path.length > 0) {
        const node = path[path.length - 1]!;
        if (next[node]! < this.#offsets[node + 1]!) {
          const { to } = this.#edges[this.#outgoing[next[node]!++]!]!;
          if (discoveryTimes[to] === 0) visit(to);
          else if (isOnStack[to]) lowLinks[node] = Math.min(lowLinks[node]!, discoveryTimes[to]!);
          continue;
        }
        path.pop();
        const parent = path[path.length - 1];
        if (parent !== undefined) lowLinks[parent] = Math.min(lowLinks[parent]!, lowLinks[node]!);
        if (lowLinks[node] !== discoveryTimes[node]) continue;
        for (let member = -1; member !== node;) {
          member = stack.pop()!;
          isOnStack[member] = 0;
          components[member] = node;
        }
      }
    }
    this.#components = components;
    return components;
  }
}

/** Returns the length of a path, not counting zero-length edges. */
export function pathLength(path: readonly GraphEdge[]): number {
  return path.filter(({ isZeroLength }) => !isZeroLength).length;
}
