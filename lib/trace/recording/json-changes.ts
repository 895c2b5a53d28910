/** A change to a JSON value: the path to a field or an array index, and its new value unless it was removed. */
export type JsonChange = readonly [path: readonly (string | number)[], value?: unknown];

type Fields = { readonly [key: string | number]: unknown };

function haveSameShape(a: unknown, b: unknown): boolean {
  const isContainer = (value: unknown) => typeof value === "object" && value !== null;
  return isContainer(a) && isContainer(b) && Array.isArray(a) === Array.isArray(b);
}

function getOwn(container: unknown, key: string | number): unknown {
  return Object.hasOwn(container as Fields, key) ? (container as Fields)[key] : undefined;
}

/**
 * Returns a value equal to `after` that reuses every unchanged part of `before`, or `before` itself if the two are
 * equal. A long series of states then takes little memory, and can be compared by identity.
 */
export function shareUnchanged(before: unknown, after: unknown): unknown {
  if (before === after || !haveSameShape(before, after)) return after;
  const entries = Object.entries(after as Fields);
  let isEqual = entries.length === Object.keys(before as Fields).length;
  for (const entry of entries) {
    const previous = getOwn(before, entry[0]);
    entry[1] = shareUnchanged(previous, entry[1]);
    isEqual &&= entry[1] === previous;
  }
  if (isEqual) return before;
  return Array.isArray(after) ? entries.map(([, item]) => item) : Object.fromEntries(entries);
}

/** Lists the changes that turn `before` into `after`. Undefined stands for a value that doesn't exist. */
export function listChanges(before: unknown, after: unknown, path: JsonChange[0] = []): JsonChange[] {
  if (before === after) return [];
  if (after === undefined) return [[path]];
  // An array that shrinks is replaced, so that a removal never has to shift elements.
  const hasShrunk = Array.isArray(before) && Array.isArray(after) && after.length < before.length;
  if (hasShrunk || !haveSameShape(before, after)) return [[path, after]];
  const keys: (string | number)[] = Array.isArray(after)
    ? [...after.keys()]
    : [...new Set([...Object.keys(before as Fields), ...Object.keys(after as Fields)])];
  return keys.flatMap((key) => listChanges(getOwn(before, key), getOwn(after, key), [...path, key]));
}

/**
 * Returns the result of applying changes to a value, which is left as it was.
 *
 * @example
 * applyChanges({ term: 1, votes: ["n1"] }, [[["votes", 1], "n2"], [["term"]]]); // { votes: ["n1", "n2"] }
 */
export function applyChanges<Value>(value: Value, changes: readonly JsonChange[]): Value {
  return changes.reduce((result, [path, item]) => replaceAt(result, path, item) as Value, value);
}

function replaceAt(container: unknown, [key, ...rest]: JsonChange[0], value: unknown): unknown {
  if (key === undefined) return value;
  const item = replaceAt(getOwn(container ?? {}, key), rest, value);
  if (Array.isArray(container)) return container.toSpliced(Number(key), 1, item);
  // A computed key defines a field even if it is named "__proto__", which an assignment wouldn't.
  const result: Record<string, unknown> = { ...(container as Fields), [key]: item };
  if (item === undefined) delete result[key];
  return result;
}
