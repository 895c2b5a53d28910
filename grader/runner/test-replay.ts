/** Identifies a test. */
export interface TestName {
  /** The part, such as "11.2". */
  readonly part: string;
  /** The test's position in its part, starting at 0. */
  readonly index: number;
}

/** Identifies one run of a generated test or, if the seed is a multiple of `seedsPerBase`, a whole test. */
export interface TestReplay extends TestName {
  readonly seed: number;
}

/** Returns the short name of a test and its failure: "11.2/test3" is the third test of part 11.2. */
export function formatTestName({ part, index }: TestName): string {
  return `${part}/test${index + 1}`;
}

/** Parses the short name of a test, or returns undefined for any other string. */
export function parseTestName(text: string): TestName | undefined {
  const [, part, number] = /^(\d\d\.\d+)\/test(\d+)$/.exec(text) ?? [];
  return part === undefined ? undefined : { part, index: Number(number) - 1 };
}

/** Returns the replay string of a test, which is its short name and the seed: "11.2/test3:41". */
export function formatTestReplay(replay: TestReplay): string {
  return `${formatTestName(replay)}:${replay.seed}`;
}

/** Parses the replay string of a test, or returns undefined for any other string. */
export function parseTestReplay(text: string): TestReplay | undefined {
  const [, name = "", seed] = /^(.+):(\d+)$/.exec(text.trim()) ?? [];
  const test = parseTestName(name);
  return test && Number.isSafeInteger(Number(seed)) ? { ...test, seed: Number(seed) } : undefined;
}
