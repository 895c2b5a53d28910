/** Identifies one run of a generated test. */
export interface TestReplay {
  /** The part, such as "11.2". */
  readonly part: string;
  /** The test's position in its part, starting at 0. */
  readonly index: number;
  readonly seed: number;
}

/** Returns the replay string of a generated run: "11.2/test3:41" is the third test of part 11.2, with seed 41. */
export function formatTestReplay({ part, index, seed }: TestReplay): string {
  return `${part}/test${index + 1}:${seed}`;
}

/** Parses the replay string of a generated run, or returns undefined for any other string. */
export function parseTestReplay(text: string): TestReplay | undefined {
  const [, part, number, seed] = /^(\d\d\.\d+)\/test(\d+):(\d+)$/.exec(text.trim()) ?? [];
  if (part === undefined || !Number.isSafeInteger(Number(seed))) return undefined;
  return { part, index: Number(number) - 1, seed: Number(seed) };
}
