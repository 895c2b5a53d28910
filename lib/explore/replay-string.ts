const explored = /^(\d\d\/[A-Za-z0-9-]+):explored$/;

/** The line from which an exploration is made again: "10/crashes:explored". It needs no seed, for it leaves nothing to chance. */
export function formatExplorationReplay(name: string): string {
  return `${name}:explored`;
}

/** The exploration that a line names; undefined if it is the line of a run. */
export function parseExplorationReplay(line: string): string | undefined {
  return explored.exec(line.trim())?.[1];
}
