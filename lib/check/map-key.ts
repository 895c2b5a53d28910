import { canonical } from "#lib/sim";

/**
 * Returns a `Map` key that is identical for deeply equal JSON values. A primitive is its own key. An object maps to its
 * canonical serialization, prefixed with NUL to keep it apart from ordinary strings.
 */
export function toMapKey(value: unknown): unknown {
  return typeof value === "object" && value !== null ? `\0${canonical(value)}` : value;
}

/** Returns the value stored under `key`, first inserting the result of `create` if there is none. */
export function getOrAdd<K, V>(map: Map<K, V>, key: K, create: () => V): V {
  const existing = map.get(key);
  if (existing !== undefined) return existing;
  const created = create();
  map.set(key, created);
  return created;
}
