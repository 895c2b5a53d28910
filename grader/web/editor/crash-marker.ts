const runningKey = "running";

/** Work that fills all memory takes the page along. What ran then is written down before, for the page that comes after. */
export function noteRunning(names: readonly string[]): void {
  if (names.length === 0) localStorage.removeItem(runningKey);
  else localStorage.setItem(runningKey, names.join("” or “"));
}

/** The tests during which the page went down, if it did. */
export function takeFatal(): string | undefined {
  const names = localStorage.getItem(runningKey) ?? undefined;
  localStorage.removeItem(runningKey);
  return names;
}
