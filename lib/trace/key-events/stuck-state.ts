/*
 * Finds where a run got stuck. The end of a stalled run is mostly the healthy nodes' routine, and its cause may be
 * thousands of events earlier. But what is stuck stands out, because it has stopped changing while similar values go on.
 */
import type { DiskWrite } from "#lib/sim";
import { getLineShape } from "../fold-repeats.ts";
import type { EventLine } from "../lines.ts";
import type { MemoryChanges } from "../memory-changes.ts";
import { toName } from "../memory-tree.ts";
import type { Trace } from "../trace.ts";
import { listKeys } from "../truncate.ts";

/** The events that show where a run got stuck, and the nodes that they describe. */
export interface StuckState {
  readonly lines: readonly EventLine[];
  readonly nodes: readonly string[];
}

/** A value that was left behind. */
interface StuckValue {
  /** The event that last changed it. */
  readonly line: EventLine;
  /** The node that it describes: the peer under whose name it is stored, or else the node that has it. */
  readonly node: string;
}

/** The last change to one value. */
interface LastChange extends StuckValue {
  /** The number of changes that the values of its family had had by then. */
  readonly position: number;
}

/** Values that are alike, such as one field on every node, or the entries of one table. */
interface Family {
  count: number;
  readonly members: Map<string, LastChange>;
}

/** A value is left behind once its family has changed this many times without it. */
const minLag = 3;
/** A message that has had no effect this many times is being retried in vain. */
const minRetries = 3;
const maxNamedPeers = 2;

/**
 * Finds the last change to what is known about each peer among the `subjects`, and to the values that are furthest behind.
 * It adds the first futile messages that followed.
 */
export function findStuckState(
  trace: Trace,
  lines: readonly EventLine[],
  memory: MemoryChanges,
  subjects: readonly string[],
): StuckState {
  const isCluster = trace.nodes.size > 1;
  const peers = isCluster ? trace.nodes : new Set(lines.flatMap(({ row }) => row.peer ?? []));
  const [byPeer = [], ...others] = listMemoryFamilies(peers, lines, memory);
  const named = subjects.flatMap((node) => findLastChange(byPeer, node) ?? []).slice(0, maxNamedPeers);
  // A test that plays a node's peers decides which of them fall behind, so that is no sign of a bug.
  const families = isCluster ? [byPeer, ...others, listRecordFamilies(lines)] : [];
  const values = [...named, ...families.flatMap((kind) => findFurthestBehind(kind) ?? [])];
  const retries = values[0] ? findFirstRetries(values[0], trace.nodes, lines, memory) : [];
  return { lines: [...values.map(({ line }) => line), ...retries], nodes: values.map(({ node }) => node) };
}

/** Finds the last change that another node made to any entry for `node`. */
function findLastChange(families: readonly Family[], node: string): StuckValue | undefined {
  return families
    .flatMap(({ members }) => members.get(node) ?? [])
    .filter(({ line }) => line.row.actor !== node)
    .sort((a, b) => b.line.number - a.line.number)[0];
}

function getFamily(families: Map<string, Family>, name: string): Family {
  const family = families.get(name) ?? { count: 0, members: new Map() };
  families.set(name, family);
  return family;
}

/**
 * Returns the families of three kinds: the entries for peers, such as a leader's `matchIndex` of each follower; the entries
 * of a table, which count as changed when they are removed; and one numeric field on every node.
 */
function listMemoryFamilies(
  peers: ReadonlySet<string>,
  lines: readonly EventLine[],
  memory: MemoryChanges,
): Family[][] {
  const byPeer = new Map<string, Family>();
  const byNode = new Map<string, Family>();
  const byKey = new Map<string, Family>();
  const addChange = (family: Family, line: EventLine, node: string) =>
    family.members.set(node, { line, node, position: ++family.count });
  for (const line of lines) {
    const { actor, kind } = line.row;
    for (const { path, before, after, isMembership } of memory.listDifferences(line)) {
      const keyIndex = path.findIndex(
        (step, i) => i > 0 && (step.startsWith("[") || peers.has(toName(step))),
      );
      const key = toName(path[keyIndex] ?? "");
      if (keyIndex < 0) {
        if (typeof after === "number" && kind !== "restart")
          addChange(getFamily(byNode, path.join("")), line, actor);
      } else if (peers.has(key)) {
        if (after !== undefined)
          addChange(getFamily(byPeer, actor + path.with(keyIndex, "[]").join("")), line, key);
      } else {
        const table = getFamily(byKey, actor + path.slice(0, keyIndex).join(""));
        const isWhole = keyIndex === path.length - 1 && !isMembership;
        if (isWhole && after === undefined) {
          table.members.delete(key);
          table.count++;
        } else if (table.members.has(key) || (isWhole && before === undefined))
          table.members.set(key, { line, node: actor, position: table.count });
      }
    }
  }
  return [byPeer, byKey, byNode].map((families) => [...families.values()]);
}

/** Groups the records of all nodes by the type of event that created them. One that is written again or deleted has moved on. */
function listRecordFamilies(lines: readonly EventLine[]): Family[] {
  const families = new Map<string, Family>();
  const owners = new Map<string, Family>();
  for (const line of lines) {
    const { actor, kind } = line.row;
    const changes = line.effects.flatMap((effect) =>
      effect.kind === "write" ? (effect.payload as DiskWrite) : [],
    );
    for (const key of changes.flatMap(listKeys)) {
      const place = `${actor} ${key}`;
      const family = owners.get(place) ?? getFamily(families, getLineShape(line));
      if (family.members.delete(place)) family.count++;
      else if (!owners.has(place) && kind !== "restart")
        family.members.set(place, { line, node: actor, position: family.count });
      owners.set(place, family);
    }
  }
  return [...families.values()];
}

/** Returns the first occurrences of up to two messages, to or from a stuck node, that keep arriving and never change anything. */
function findFirstRetries(
  { line: start, node }: StuckValue,
  nodes: ReadonlySet<string>,
  lines: readonly EventLine[],
  memory: MemoryChanges,
): EventLine[] {
  const series = new Map<string, EventLine[]>();
  for (const line of lines) {
    const { kind, actor, peer = actor } = line.row;
    const isRelevant = nodes.has(actor) && (peer === node || (actor === node && nodes.has(peer)));
    if (kind !== "message" || line.number <= start.number || !isRelevant) continue;
    const key = line.who + getLineShape(line);
    const futile = series.get(key) ?? [];
    futile.push(line);
    series.set(key, line.effects.length > 0 || memory.hasChanged(line) ? [] : futile);
  }
  return [...series.values()]
    .flatMap((futile) => (futile.length >= minRetries ? futile.slice(0, 1) : []))
    .sort((a, b) => a.number - b.number)
    .slice(0, 2);
}

function findFurthestBehind(families: readonly Family[]): StuckValue | undefined {
  const lags = families.flatMap(({ count, members }) =>
    [...members.values()].map((change) => ({ change, lag: count - change.position, count })),
  );
  // In a long run, a value that has missed only the last few changes is merely waiting for its turn.
  const stuck = lags.filter(({ lag, count }) => lag >= Math.max(minLag, count / 4));
  return stuck.sort((a, b) => b.lag - a.lag || b.change.line.number - a.change.line.number)[0]?.change;
}
