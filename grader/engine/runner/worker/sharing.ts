/*
 * Each node must behave as if it had its own instance of the modules and, in a sandbox, its own process. Both are slow, and
 * most code can't tell the difference. So a test's nodes share them, and if the code does something that could tell, the
 * outcome is discarded. That test and the rest of its suite then run with less sharing.
 */

/** What nodes may share, from the most to the least. Nodes that share an instance also share its process. */
const levels = ["instance", "process", "nothing"] as const;
type SharingLevel = (typeof levels)[number];

let level: SharingLevel = "process";
let isInTest = false;
let checks: ((hasPassed: boolean) => boolean)[] = [];

/** Starts over for a submission that has just been loaded. */
export function resetSharing(initial: SharingLevel): void {
  level = initial;
  checks = [];
}

/** Returns what a new node shares with the others. Only a test can be repeated, so no instance is shared outside one. */
export function getSharing(): SharingLevel {
  return level === "instance" && !isInTest ? "process" : level;
}

/** Returns whether the modules are known to be as they were loaded, so that no test can depend on an earlier one. */
export function isStateless(): boolean {
  return level === "instance";
}

/** Allows at most this much sharing from now on. If that is less than before, the running test will be repeated. */
export function limitSharing(limit: SharingLevel): void {
  if (levels.indexOf(limit) > levels.indexOf(level)) level = limit;
}

/** Stops sharing instances, and calls `onChange`, if a test may have changed any property that can be reached from `roots`. */
export function watchInstance(roots: readonly unknown[], onChange: () => void): void {
  const before = listProperties(roots);
  const hasData = [...roots, ...before].some(
    (item) => typeof item === "object" && isData(item) && !Object.isFrozen(item),
  );
  checks.push((hasPassed) => {
    const after = listProperties(roots);
    const isSame = after.length === before.length && after.every((item, i) => Object.is(item, before[i]));
    // A change that was undone before the end, as when nodes fill and drain one array, shows only by failing the test.
    if (isSame && (hasPassed || !hasData)) return true;
    onChange();
    return false;
  });
}

/** A prototype has a `constructor`, and holds only methods. */
const isData = (object: object | null) => object !== null && !Object.hasOwn(object, "constructor");

function listProperties(roots: readonly unknown[]): unknown[] {
  const items: unknown[] = [];
  const reached = new Set(roots);
  for (const object of reached as Set<object>) {
    if (Object(object) !== object) continue;
    items.push(Object.getPrototypeOf(object), Object.isExtensible(object));
    for (const key of Reflect.ownKeys(object)) {
      const { value, get, set } = Object.getOwnPropertyDescriptor(object, key) as PropertyDescriptor;
      items.push(key, value, get, set);
      reached.add(value);
    }
  }
  return items;
}

/** Runs a test until it ends without having limited the sharing, and returns that outcome. */
export async function runWithSharing<Outcome extends { readonly status: string }>(
  test: () => Promise<Outcome>,
): Promise<Outcome> {
  const before = level;
  isInTest = true;
  const outcome = await test().finally(() => {
    isInTest = false;
  });
  if (level === "instance" && checks.map((check) => check(outcome.status === "passed")).includes(false))
    limitSharing("process");
  return level === before ? outcome : await runWithSharing(test);
}
