import type { Json, NodeId } from "#lib/sim";

/** What each node has added in all, and how many changes that took. The entry with more changes is the newer one. */
type Counter = readonly (readonly [node: NodeId, changes: number, sum: number])[];

export function emptyCounter(): Json {
  return [];
}

export function add(counter: Json, node: NodeId, amount: number): Json {
  const entries = counter as unknown as Counter;
  const [, changes, sum] = entries.find(([it]) => it === node) ?? [node, 0, 0];
  return [...entries.filter(([it]) => it !== node), [node, changes + 1, sum + amount]] as unknown as Json;
}

export function totalOf(counter: Json): number {
  let total = 0;
  for (const [, , sum] of counter as unknown as Counter) total += sum;
  return total;
}

export function mergeCounters(a: Json, b: Json): Json {
  const newest = new Map<NodeId, Counter[number]>();
  for (const entry of [...(a as unknown as Counter), ...(b as unknown as Counter)]) {
    if (entry[1] > (newest.get(entry[0])?.[1] ?? 0)) newest.set(entry[0], entry);
  }
  return [...newest.values()] as unknown as Json;
}

/** The puts that are there, as "node", number and item, and the newest number of each node. */
interface Cart {
  readonly puts: readonly (readonly [node: NodeId, number: number, item: string])[];
  readonly seen: readonly (readonly [node: NodeId, number: number])[];
}

export function emptyCart(): Json {
  return { puts: [], seen: [] };
}

export function put(cart: Json, node: NodeId, item: string): Json {
  const { puts, seen } = cart as unknown as Cart;
  const number = seenOf(seen, node) + 1;
  return {
    // Puts of the same item by other nodes may stay: a take removes them all.
    puts: [...puts.filter((it) => it[0] !== node || it[2] !== item), [node, number, item]],
    seen: [...seen.filter(([it]) => it !== node), [node, number]],
  };
}

export function take(cart: Json, _node: NodeId, item: string): Json {
  const { puts, seen } = cart as unknown as Cart;
  return { puts: puts.filter((it) => it[2] !== item), seen } as unknown as Json;
}

export function itemsOf(cart: Json): string[] {
  const items = (cart as unknown as Cart).puts.map(([, , item]) => item).sort();
  return items.filter((item, i) => i === 0 || items[i - 1] !== item);
}

export function mergeCarts(a: Json, b: Json): Json {
  const [one, two] = [a as unknown as Cart, b as unknown as Cart];
  const lives = ([node, number]: Cart["puts"][number], there: Cart) =>
    number > seenOf(there.seen, node) || there.puts.some((it) => it[0] === node && it[1] === number);
  const fromOne = one.puts.filter((it) => lives(it, two));
  const fromTwo = two.puts.filter(
    (it) => lives(it, one) && !fromOne.some((its) => its[0] === it[0] && its[1] === it[1]),
  );
  const nodes = new Set([...one.seen, ...two.seen].map(([node]) => node));
  return {
    puts: [...fromOne, ...fromTwo],
    seen: [...nodes].map((node) => [node, Math.max(seenOf(one.seen, node), seenOf(two.seen, node))]),
  };
}

function seenOf(seen: Cart["seen"], node: NodeId): number {
  return seen.find(([it]) => it === node)?.[1] ?? 0;
}
