import { formatValue } from "../format-value.ts";
import { isContainer } from "../truncate.ts";

/** One place in which two versions of a value differ. Undefined stands for a value that doesn't exist. */
export interface FieldDifference {
  /** The way from the whole value to the place, such as ".acks" or "[3].term". It is empty for the whole value. */
  readonly path: string;
  readonly before: unknown;
  readonly after: unknown;
}

type Fields = { readonly [key: string]: unknown };

/** Returns a container's own value for a key. A learner's keys may be "constructor" or "__proto__". */
export function readOwn(container: unknown, key: string): unknown {
  return isContainer(container) && Object.hasOwn(container, key) ? (container as Fields)[key] : undefined;
}

/** Returns whether two JSON values are equal. Those from one recording share their unchanged parts, which makes this quick. */
export function areEqual(a: unknown, b: unknown): boolean {
  if (a === b) return true;
  if (!isContainer(a) || !isContainer(b) || Array.isArray(a) !== Array.isArray(b)) return false;
  const keys = Object.keys(a);
  return (
    keys.length === Object.keys(b).length && keys.every((key) => areEqual(readOwn(a, key), readOwn(b, key)))
  );
}

/** Formats a key as one step of a path: ".term", "[3]" or '["a b"]'. */
export function formatPathStep(key: string): string {
  if (/^[a-z_$][\w$]*$/i.test(key)) return `.${key}`;
  return /^\d+$/.test(key) ? `[${key}]` : `[${formatValue(key, 60)}]`;
}

/**
 * Lists the places in which two values differ. It goes into a value only if that is too long to show, so that truncating the
 * text of a large table can't hide what changed in it.
 *
 * @param maxLength The number of characters that there is room for, for each version.
 * @example
 * listDifferences({ a: 1, b: 2 }, { a: 1, b: 3 }, 5); // [{ path: ".b", before: 2, after: 3 }]
 */
export function listDifferences(before: unknown, after: unknown, maxLength: number): FieldDifference[] {
  if (areEqual(before, after)) return [];
  const whole = [{ path: "", before, after }];
  if (!isContainer(before) || !isContainer(after) || Array.isArray(before) !== Array.isArray(after))
    return whole;
  if ([before, after].every((value) => formatValue(value, maxLength + 1).length <= maxLength)) return whole;
  const keys = [...new Set([...Object.keys(before), ...Object.keys(after)])];
  const removed = Array.isArray(before) && Array.isArray(after) ? findRemovedItems(before, after) : undefined;
  if (removed) return removed;
  return keys.flatMap((key) =>
    listDifferences(readOwn(before, key), readOwn(after, key), maxLength).map((difference) => ({
      ...difference,
      path: formatPathStep(key) + difference.path,
    })),
  );
}

/** Taking the first item off a queue moves all the others, but only the removal is worth showing. */
function findRemovedItems(
  before: readonly unknown[],
  after: readonly unknown[],
): FieldDifference[] | undefined {
  const removed: FieldDifference[] = [];
  let next = 0;
  for (const [i, item] of before.entries()) {
    if (next < after.length && areEqual(item, after[next])) next++;
    else removed.push({ path: `[${i}]`, before: item, after: undefined });
  }
  return next === after.length ? removed : undefined;
}
