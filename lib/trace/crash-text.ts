/* Says what a crash did to a node's unsynced writes, in words that don't suggest that a sync is missing. */
import { type DiskWrite, splitAtCrash } from "#lib/sim";
import { joinWords, pluralize } from "#lib/text";

const maxNames = 2;
const maxKeyLength = 40;

/**
 * Returns a phrase to follow "it crashed", or "" if every write was synced.
 *
 * @param unsynced The writes that were unsynced at the crash, oldest first.
 * @param mask Bit i is set if the i-th of them survives.
 * @example
 * describeUnsyncedWrites([setA, deleteB], 0b10); // ", keeping its unsynced deletion of b and losing its unsynced write of a"
 */
export function describeUnsyncedWrites(unsynced: readonly DiskWrite[], mask: number): string {
  const { kept, lost } = splitAtCrash(unsynced, mask);
  const keptText = listWrites(kept);
  const lostText = listWrites(lost);
  const phrases = [
    keptText && `keeping its unsynced ${keptText}`,
    lostText && `losing ${lostText === keptText ? "another" : "its"} unsynced ${lostText}`,
  ].filter(Boolean);
  return phrases.length > 0 ? `, ${phrases.join(" and ")}` : "";
}

function listWrites(writes: readonly DiskWrite[]): string {
  const counts = new Map<string, number>();
  for (const name of writes.map(describeWrite)) counts.set(name, (counts.get(name) ?? 0) + 1);
  const named = [...counts].slice(0, maxNames);
  const otherCount = named.reduce((rest, [, count]) => rest - count, writes.length);
  const names = named.map(([name, count]) => (count > 1 ? `${name} (${count} times)` : name));
  if (otherCount > 0) names.push(pluralize(otherCount, "other write"));
  return names.length > 0 ? joinWords(names) : "";
}

function describeWrite(change: DiskWrite): string {
  switch (change.write) {
    case "set":
      return `write of ${listKeys(Object.keys(change.records))}`;
    case "delete": {
      const written = Object.keys(change.set);
      return `deletion of ${listKeys(change.records)}${written.length > 0 ? ` with a write of ${listKeys(written)}` : ""}`;
    }
    case "append":
      return "append to the log";
    case "truncate":
      return "truncation of the log";
    case "dropHead":
      return "removal of the log's oldest entries";
  }
}

function listKeys(keys: readonly string[]): string {
  const names = keys.map((key) => (key.length > maxKeyLength ? `${key.slice(0, maxKeyLength)}…` : key));
  if (names.length > maxNames) return `${names[0]} and ${names.length - 1} other records`;
  return names.join(" and ") || "no records";
}
