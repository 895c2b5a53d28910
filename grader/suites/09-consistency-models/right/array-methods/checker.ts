import { canonical, type Json } from "#lib/sim";
import type { RegisterOperation } from "#protocol/09-consistency-models";

/** The chapter's search, written with array methods and no concern for constant factors. */
export function findLinearization(history: readonly RegisterOperation[]): number[] | null {
  const visited = new Set<string>();

  function extend(left: readonly RegisterOperation[], current: Json): number[] | null {
    if (left.every((call) => call.returnedMs === null)) return [];
    const state = `${left.map((call) => call.id).join()} ${canonical(current)}`;
    if (visited.has(state)) return null;
    for (const call of left) {
      if (left.some((other) => other.returnedMs !== null && other.returnedMs < call.invokedMs)) continue;
      if (call.write === null && canonical(call.read) !== canonical(current)) continue;
      const suffix = extend(
        left.filter((other) => other !== call),
        call.write ?? call.read,
      );
      if (suffix !== null) return [call.id, ...suffix];
    }
    visited.add(state);
    return null;
  }

  return extend(
    history.filter((call) => call.write !== null || call.returnedMs !== null),
    null,
  );
}
