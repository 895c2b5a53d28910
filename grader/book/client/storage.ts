/*
 * Wraps localStorage, which throws on every access if the reader has blocked site data, and on writes once it is full.
 * Nothing here throws: a value that can't be stored is kept in memory until the page closes.
 */

/** Each value that couldn't be stored, and what localStorage had under its key at the time. */
const unstored = new Map<string, { text: string; replaces: string | undefined }>();

/** Returns the string under a key, or undefined if there is none. */
export function readStored(key: string): string | undefined {
  return unstored.get(key)?.text ?? readDurable(key);
}

function readDurable(key: string): string | undefined {
  try {
    return localStorage.getItem(key) ?? undefined;
  } catch {
    return undefined;
  }
}

/** Returns the JSON object under a key, or undefined if it is missing or corrupt. The object's shape is not checked. */
export function readStoredJson<T extends object>(key: string): T | undefined {
  try {
    const value: unknown = JSON.parse(readStored(key) ?? "");
    return typeof value === "object" && value !== null ? (value as T) : undefined;
  } catch {
    return undefined;
  }
}

/** Stores a string, or an object as JSON. Returns whether the value will outlive the page. */
export function writeStored(key: string, value: string | object): boolean {
  const text = typeof value === "string" ? value : JSON.stringify(value);
  try {
    localStorage.setItem(key, text);
    unstored.delete(key);
    return true;
  } catch {
    unstored.set(key, { text, replaces: readDurable(key) });
    return false;
  }
}

/** Returns whether the value under a key will be lost when the page closes. */
export const isUnstored = (key: string): boolean => unstored.has(key);

/** Tries again to store the values whose keys start with a prefix. One that another tab has since replaced is dropped. */
export function retryUnstored(prefix: string): void {
  for (const [key, { text, replaces }] of unstored) {
    if (!key.startsWith(prefix)) continue;
    if (readDurable(key) === replaces) writeStored(key, text);
    else unstored.delete(key);
  }
}

const maxBoundedLength = 8000;

/** Stores a value that depends on a worker's messages, unless it is long enough to take room from the reader's code. */
export function writeBounded(key: string, value: string | object): void {
  if (JSON.stringify(value).length <= maxBoundedLength) writeStored(key, value);
}

/** Deletes the value under a key, if there is one. */
export function removeStored(key: string): void {
  unstored.delete(key);
  try {
    localStorage.removeItem(key);
  } catch {
    // Storage is blocked, so the value was only in memory.
  }
}

/** Returns the keys that start with a prefix, in alphabetical order. */
export function listStoredKeys(prefix: string): string[] {
  const keys = new Set(unstored.keys());
  try {
    for (const key of Object.keys(localStorage)) keys.add(key);
  } catch {
    // Storage is blocked, so all values are in memory.
  }
  return [...keys].filter((key) => key.startsWith(prefix)).sort();
}
