import { canonical } from "#lib/sim";
import type { Call } from "#protocol/09-consistency-models";

/** Where the search has got to: one bit for each call that has its place, what the register holds, and the way here. */
interface Place {
  readonly done: number;
  readonly value: string;
  readonly last: number | null;
  readonly before: Place | null;
}

/**
 * Another design: no recursion, but a stack of places that are still to be looked at. A read that fits is always taken at once, because
 * it can only be in the way later. Writes without an answer come last, and all of them are in the order.
 */
export function orderOf(calls: readonly Call[]): number[] | null {
  const all = calls
    .filter(({ write, to }) => write !== null || to !== null)
    .sort((a, b) => (a.to ?? Number.POSITIVE_INFINITY) - (b.to ?? Number.POSITIVE_INFINITY));
  const values = all.map(({ write, read }) => canonical(write ?? read));
  const stack: Place[] = [{ done: 0, value: "null", last: null, before: null }];
  const met = new Set<string>();
  for (let place = stack.pop(); place; place = stack.pop()) {
    const { done, value } = place;
    if (met.has(`${done} ${value}`)) continue;
    met.add(`${done} ${value}`);
    // The calls are sorted by their ends, so the first that is left ends first.
    const first = all.findIndex((_, i) => !(done & (1 << i)));
    if (first < 0) return wayTo(place);
    const end = all[first]!.to ?? Number.POSITIVE_INFINITY;
    const next = (i: number): Place => ({
      done: done | (1 << i),
      value: values[i]!,
      last: all[i]!.id,
      before: place,
    });
    const ready = all.map((_, i) => i).filter((i) => i >= first && !(done & (1 << i)) && all[i]!.from <= end);
    const read = ready.find((i) => all[i]!.write === null && values[i] === value);
    if (read !== undefined) stack.push(next(read));
    else for (const i of ready.reverse()) if (all[i]!.write !== null) stack.push(next(i));
  }
  return null;
}

function wayTo(place: Place): number[] {
  return place.before ? [...wayTo(place.before), place.last!] : [];
}
