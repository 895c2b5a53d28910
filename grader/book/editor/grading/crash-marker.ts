import { readStored, removeStored, writeBounded } from "#book/client/storage.ts";

const runningKey = "running";

/**
 * Records which tests are running. A submission that exhausts memory crashes the whole tab, and this record lets the
 * next page load explain what happened.
 */
export function recordRunningTests(names: readonly string[]): void {
  if (names.length === 0) removeStored(runningKey);
  else writeBounded(runningKey, names.join("” or “"));
  // A reader who leaves while the tests are running hasn't had a crash.
  addEventListener("pagehide", clearRecord);
}

function clearRecord(): void {
  removeStored(runningKey);
}

/** Returns the titles of the tests that were running when the tab last crashed, if any, and clears the record. */
export function takeCrashedTests(): string | undefined {
  const names = readStored(runningKey);
  removeStored(runningKey);
  return names;
}
