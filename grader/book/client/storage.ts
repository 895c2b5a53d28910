/*
 * Wraps localStorage, which throws on every access if the reader has blocked site data, and on writes once it is full.
 * Nothing here throws: a value that can't be stored is kept in memory until the page closes.
 *
 * All the books on a host share one localStorage, so a hosted book puts its own path in front of each key.
 */

import { isKnownVersion, workFormatVersion } from "#engine/course/releases/work-format.ts";
import { attempt } from "#support/attempt.ts";
import { isLocalServer } from "./local-api.ts";

const isPage = typeof location === "object" && typeof document === "object";

/** The start of this book's keys, in every kind of storage. A path can't contain "#", so none is the start of another. */
export const bookPrefix = isPage && !isLocalServer ? `${new URL("./", location.href).pathname}#` : "";

/** The theme is the reader's choice for the whole host, and a script in each page's head reads it. */
const toStorageKey = (key: string) => (key === "theme" ? key : bookPrefix + key);
const versionKey = `${bookPrefix}version`;

/** These match the keys of releases up to 2.2.1, which had no prefix. Other sites on the host may have keys too. */
const unprefixedKeys = [
  /^(work|backup|passed|progress|points|hints|predictions|puzzle(-code|-attack)?|layer|failure|lead)\//,
  /^(progress-checks|progress-converted|quiz-progress|reading|part-numbering-2|workspace|lesson-width)$/,
];

/** Browsers allow about five million characters for a host. Beyond this many, backups make way for the reader's code. */
export const crowdedLength = 3_000_000;

/** Each value that couldn't be stored, and what localStorage had under its key at the time. */
const unstored = new Map<string, { text: string; replaces: string | undefined }>();

/** Returns the string under a key, or undefined if there is none. */
export function readStored(key: string): string | undefined {
  return unstored.get(key)?.text ?? readDurable(key);
}

function readDurable(key: string): string | undefined {
  return isRefused ? undefined : (attempt(() => localStorage.getItem(toStorageKey(key))) ?? undefined);
}

/** Returns whether a later release has used this book's storage, which this release then leaves alone. */
export function isStorageNewer(): boolean {
  return attempt(() => !isKnownVersion(localStorage.getItem(versionKey) ?? undefined)) ?? false;
}

// Node loads this module to draw the stills, and prints a warning if its own localStorage is touched.
const isRefused = isPage && isStorageNewer();

/** Tells the reader that `isStorageNewer`. */
export const newerStorageNotice =
  "A newer release of the book saved your work in this browser, so this one leaves it untouched and saves nothing. " +
  "Reload the page, or ask whoever hosts the book to update it.";

/** Stores a string where other tabs can see it, without falling back on memory. Returns the reason if that fails. */
export function writeDurable(key: string, text: string): string | undefined {
  if (isStorageNewer()) return newerStorageNotice;
  try {
    localStorage.setItem(toStorageKey(key), text);
    unstored.delete(key);
    return undefined;
  } catch (error) {
    const isFull = error instanceof DOMException && error.name === "QuotaExceededError";
    return `Your browser's ${isFull ? "storage for this site is full" : "settings don't let this site store data"}.`;
  }
}

/** Returns the JSON object under a key, or undefined if it is missing or corrupt. The object's shape is not checked. */
export function readStoredJson<T extends object>(key: string): T | undefined {
  const value: unknown = attempt(() => JSON.parse(readStored(key) ?? ""));
  return typeof value === "object" && value !== null ? (value as T) : undefined;
}

/** Stores a string, or an object as JSON. Returns whether the value will outlive the page. */
export function writeStored(key: string, value: string | object): boolean {
  const text = typeof value === "string" ? value : JSON.stringify(value);
  if (writeDurable(key, text) === undefined) return true;
  unstored.set(key, { text, replaces: readDurable(key) });
  return false;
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
  if (!isStorageNewer()) attempt(() => localStorage.removeItem(toStorageKey(key)));
}

/** Returns the keys that start with a prefix, in alphabetical order. */
export function listStoredKeys(prefix: string): string[] {
  const keys = new Set(unstored.keys());
  for (const key of isRefused ? [] : (attempt(() => Object.keys(localStorage)) ?? []))
    if (key.startsWith(bookPrefix)) keys.add(key.slice(bookPrefix.length));
  return [...keys].filter((key) => key.startsWith(prefix)).sort();
}

/** Calls the listener when another tab changes one of this book's keys that matches, or clears the storage. */
export function onStoredChange(pattern: RegExp, listener: () => void): void {
  addEventListener("storage", ({ key }) => {
    if (key === null || (key.startsWith(bookPrefix) && pattern.test(key.slice(bookPrefix.length))))
      listener();
  });
}

/** Returns the number of characters that all the books and sites on this host have stored. */
export function measureStorage(): number {
  const entries = attempt(() => Object.entries(localStorage)) ?? [];
  return entries.reduce((sum, [key, text]) => sum + key.length + text.length, 0);
}

/** Returns what an earlier release has under a key now. One of its tabs may have stayed open since this book took a copy. */
export function readUnprefixed(key: string): string | undefined {
  return (bookPrefix !== "" && attempt(() => localStorage.getItem(key))) || undefined;
}

/**
 * Gives this book what earlier releases stored. Nothing says which of the host's books that came from, so each gets a copy.
 * The first book takes the backups for itself if storage is crowded, and anything else of which a copy doesn't fit.
 */
function adoptUnprefixedKeys(): void {
  const keys = Object.keys(localStorage).filter(
    (key) => unprefixedKeys.some((pattern) => pattern.test(key)) && readDurable(key) === undefined,
  );
  const isCrowded = 2 * measureStorage() > crowdedLength;
  for (const key of keys.sort()) {
    const text = localStorage.getItem(key) ?? "";
    if (!(isCrowded && /^(backup|passed)\//.test(key)) && writeStored(key, text)) continue;
    localStorage.removeItem(key);
    if (!writeStored(key, text)) localStorage.setItem(key, text);
  }
}

try {
  if (isPage && Number(localStorage.getItem(versionKey)) < workFormatVersion) {
    if (bookPrefix !== "" && localStorage.getItem(versionKey) === null) adoptUnprefixedKeys();
    if (unstored.size === 0) localStorage.setItem(versionKey, String(workFormatVersion));
  }
} catch {
  // Storage is blocked or full, so the next page tries again.
}
