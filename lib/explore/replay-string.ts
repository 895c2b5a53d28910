const replayPattern = /^(\d\d\/[A-Za-z0-9-]+):explored$/;

/**
 * Returns the replay string for a named exploration, such as "10/crashes:explored". Model checking is deterministic, so
 * the string has no seed.
 */
export function formatExplorationReplay(name: string): string {
  return `${name}:explored`;
}

/** Returns the name of the exploration in a replay string, or undefined for any other string. */
export function parseExplorationReplay(replay: string): string | undefined {
  return replayPattern.exec(replay.trim())?.[1];
}
