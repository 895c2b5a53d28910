/*
 * A reference model of a key's state. A context covers a prefix of each replica's writes, so the superseded writes form
 * a prefix too, and a second vector describes them. The live versions are those between the two vectors.
 */

import { type Choices, vary } from "#engine/testkit/index.ts";
import type { NodeId } from "#lib/sim";
import { formatValue } from "#lib/trace";
import type { Dot, Siblings, Vector, Version } from "#protocol/08-clocks";

export function getEntry(vector: Vector, node: NodeId): number {
  return vector[node] ?? 0;
}

/** Returns the entrywise maximum. */
export function joinVectors(vectors: readonly Vector[]): Vector {
  const joined: { [node: NodeId]: number } = {};
  for (const vector of vectors)
    for (const node in vector) joined[node] = Math.max(getEntry(joined, node), getEntry(vector, node));
  return joined;
}

/** Returns the vector that covers exactly the writes that a state has superseded. */
export function findSuperseded({ versionVector, versions }: Siblings): Vector {
  const superseded = { ...versionVector };
  for (const { dot } of versions)
    superseded[dot.node] = Math.min(getEntry(superseded, dot.node), dot.counter - 1);
  return superseded;
}

/** Combines states. A write is the combination of a state with `{ versionVector: context, versions: [] }`. */
export function joinStates(...states: Siblings[]): Siblings {
  const superseded = joinVectors(states.map(findSuperseded));
  const live = new Map<string, Version>();
  for (const version of states.flatMap(({ versions }) => versions))
    if (version.dot.counter > getEntry(superseded, version.dot.node))
      live.set(formatDot(version.dot), version);
  const versionVector = joinVectors(states.map((state) => state.versionVector));
  return { versionVector, versions: [...live.values()] };
}

/** Returns whether a state has superseded every write that it knows of. No replica has, since the latest one is live. */
export function isAllSuperseded({ versionVector, versions }: Siblings): boolean {
  return versions.length === 0 && Object.keys(versionVector).length > 0;
}

/** Returns whether `a` knows of every write that `b` does, and yet keeps a version that one of those has superseded. */
export function contradicts(a: Siblings, b: Siblings): boolean {
  const knowsAll = Object.entries(b.versionVector).every(
    ([node, count]) => count <= getEntry(a.versionVector, node),
  );
  return knowsAll && joinStates(a, b).versions.length < a.versions.length;
}

/** Draws the writes that each replica has accepted, in order. Values repeat, and counters may have gaps. */
export function drawHistories(random: Choices, nodes: readonly NodeId[]): Version[][] {
  const maxWrites = random.chance(0.04) ? 300 : 4;
  const values = [vary("v1"), vary("v2"), vary("v3"), ""];
  return nodes.map((node) => {
    let counter = random.pick([0, 0, 8, 10, 2 ** 32 - 2]);
    return random.list(0, maxWrites, () => {
      counter += random.pick([1, 1, 1, 3]);
      return { dot: { node, counter }, value: random.pick(values) };
    });
  });
}

/** Draws a state that knows of a prefix of each history, and has superseded a prefix of that. */
export function drawState(random: Choices, histories: readonly Version[][]): Siblings {
  const versionVector: { [node: NodeId]: number } = {};
  const versions = random.shuffle(histories).flatMap((history) => {
    const known = history.slice(0, random.int(history.length + 1));
    const newest = known.at(-1)?.dot;
    if (newest) versionVector[newest.node] = newest.counter;
    return known.slice(random.chance(0.6) ? random.int(known.length + 1) : 0);
  });
  return { versionVector, versions: random.chance(0.5) ? random.shuffle(versions) : versions };
}

/** Lists all 36 states of a key that two replicas have written twice each. Both write the same two values. */
export function listSmallStates(): Siblings[] {
  const listFor = (node: NodeId): Siblings[] => {
    const history = ["v1", "v2"].map((value, i) => ({ dot: { node, counter: i + 1 }, value: vary(value) }));
    return [0, 1, 2].flatMap((known) =>
      Array.from({ length: known + 1 }, (_, superseded) => ({
        versionVector: known > 0 ? { [node]: known } : {},
        versions: history.slice(superseded, known),
      })),
    );
  };
  return listFor("n1").flatMap((first) => listFor("n2").map((second) => joinStates(first, second)));
}

export function formatDot({ node, counter }: Dot): string {
  return `(${node}, ${counter})`;
}

export function formatVersion({ dot, value }: Version): string {
  return `${formatValue(value)} at ${formatDot(dot)}`;
}

export function formatState({ versionVector, versions }: Siblings): string {
  const list = versions.length > 5 ? `${versions.length} versions` : versions.map(formatVersion).join(", ");
  return `[${list}] with the vector ${formatValue(versionVector, 200)}`;
}
