/*
 * Keys and names that are likely to break a submission. A list of our own would only hurt designs that are like ours, so they
 * are cut from what the submission itself stores, or are made with every separator that it could have chosen.
 */
import type { Anomaly } from "#lib/sim";
import { formatValue } from "#lib/trace";
import { assertThat } from "./assert.ts";
import { checkDirectedRuns, type DirectedRun } from "./directed-runs.ts";
import { vary } from "./values.ts";

/** All the ASCII punctuation, and the other strings with which people join fields. */
export const separators: readonly string[] = [
  ..."/:,|;-_#. !\"$%&'()*+<=>?@[\\]^`{}~\0\t\n\x1f",
  ...["", "::", "||", "--", "__", "->", ", "],
];

const maxDerivedNames = 120;

/**
 * Returns the strings and field names in `observed`, and then their pieces, since a submission may add a prefix or a suffix
 * to a user's key. They are cut at punctuation, and around the `usedNames`, which are themselves left out.
 *
 * @example
 * deriveNames({ "row/x": 1, "row/lsn": 2 }, ["x"]); // → ["row/x", "row/lsn", "row", "row/", "/", "/x", "/lsn", "lsn"]
 */
export function deriveNames(observed: unknown, usedNames: readonly string[]): string[] {
  const texts = [...new Set(listStrings(observed))].filter((text) => text.length <= 100);
  const names = new Set([...texts, ...texts.flatMap((text) => listPieces(text, usedNames))]);
  // Outside the parts that say so, a design may keep its keys in a plain object.
  const isFair = (name: string) => !usedNames.includes(name) && !(name in Object.prototype);
  return [...names].filter(isFair).slice(0, maxDerivedNames);
}

/** Returns the result of {@link deriveNames}, and then names that extend the first used name with each separator. */
export function listHostileNames(observed: unknown, usedNames: readonly string[]): string[] {
  const [name = ""] = usedNames;
  const joined = separators.flatMap((separator) => [`${name}${separator}1`, separator + name]);
  const names = new Set([...deriveNames(observed, usedNames), ...joined, ...separators]);
  return [...names].filter((each) => !usedNames.includes(each));
}

function listStrings(value: unknown): string[] {
  if (typeof value === "string") return [value];
  if (typeof value !== "object" || value === null) return [];
  if (value instanceof Map || Array.isArray(value)) return [...value].flatMap(listStrings);
  return [...Object.keys(value), ...Object.values(value).flatMap(listStrings)];
}

function listPieces(text: string, usedNames: readonly string[]): string[] {
  const cuts = new Set([0, text.length]);
  for (const { index } of text.matchAll(/[^a-z\d]/gi)) cuts.add(index).add(index + 1);
  for (const name of usedNames) {
    if (text.endsWith(name)) cuts.add(text.length - name.length);
    if (text.startsWith(name)) cuts.add(name.length);
  }
  const sorted = [...cuts].sort((a, b) => a - b).slice(0, 12);
  return sorted.flatMap((from, i) => sorted.slice(i + 1).map((to) => text.slice(from, to)));
}

/** A submission, seen as a map from keys to strings. */
export interface KeyedStore {
  /** Null deletes the key. */
  write(key: string, value: string | null): void;
  /** Returns the key's value, or null if it has none. */
  read(key: string): unknown;
  /** Rebuilds the submission from what it has saved, as a restart or a snapshot does. */
  reload?(): void;
  /** Returns whatever shows its own names, such as its disk, its messages or its snapshot. */
  observe?(): unknown;
}

/**
 * Checks that keys and values never get mixed up with each other, or with the submission's own records. It watches one
 * store handle ordinary keys, and gives another the names that this has revealed.
 *
 * @param anomaly The chapter's anomaly for a read that returns the wrong value.
 * @param lostWrite Needed if `anomaly` blames the names. The same run is then made with ordinary names first, and fails with this.
 * @example
 * checkHostileKeys(anomalies.wrongValue, () => {
 *   const store = createStore();
 *   return { write: (key, value) => store.put(key, value), read: (key) => store.get(key), observe: () => store.snapshot() };
 * });
 */
export function checkHostileKeys(anomaly: Anomaly, createStore: () => KeyedStore, lostWrite?: Anomaly): void {
  const control = lostWrite ? [createRun(lostWrite, createStore, false)] : [];
  checkDirectedRuns([...control, createRun(anomaly, createStore, true)]);
}

function createRun(anomaly: Anomaly, createStore: () => KeyedStore, isHostile: boolean): DirectedRun {
  const [x, y, v1] = ["x", "y", "v1"].map(vary) as [string, string, string];
  return ({ random }) => {
    const store = createStore();
    const values = new Map<string, string | null>();
    const write = (key: string, value: string | null) => {
      store.write(key, value);
      values.set(key, value);
    };
    let suspect = "";
    const check = (key: string, moment: string) => {
      const actual = store.read(key);
      const expected = values.get(key) ?? null;
      assertThat(
        actual === expected,
        { ...anomaly, subjects: [key] },
        `the key ${JSON.stringify(key)}, ${moment}: expected ${JSON.stringify(expected)}, got ${formatValue(actual)}` +
          (isHostile ? `. Any string can be a key or a value, even ${suspect || "this one"}` : ""),
      );
    };
    for (const key of [x, y]) write(key, v1);
    write(y, null);
    const beforeReload = listStrings(store.observe?.());
    store.reload?.();
    const observed = [beforeReload, store.observe?.()];
    const ownNames = new Set(listStrings(observed));
    const names = listHostileNames(observed, [x, y]).map((name, i) => (isHostile ? name : `k${i}`));
    random.visitEach(names, (name) => {
      const quoted = JSON.stringify(name);
      suspect = ownNames.has(name) ? `${quoted}, which occurs in your code's own records` : quoted;
      check(name, "which has never been written");
      write(name, name === v1 ? x : v1);
      write(x, name);
      for (const key of [name, x, y]) check(key, `after ${quoted} was used as a key and as a value`);
    });
    suspect = "one with punctuation, or one that occurs in your code's own records";
    write(x, null);
    store.reload?.();
    for (const key of values.keys()) check(key, isHostile ? "after some other writes" : "after a restart");
  };
}
