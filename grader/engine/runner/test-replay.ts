import { hashString } from "#lib/random";
import type { PartRubric } from "../course/rubric.ts";
import { maxSequentialBase, seedsPerBase } from "../testkit/context/settings.ts";

/** Identifies a test. */
export interface TestName {
  /** The part, such as "11.2". */
  readonly part: string;
  /** The test's position in its part, starting at 0. */
  readonly index: number;
  /** Three letters that follow from the test's title. They expose a name from before the tests were reordered. */
  readonly checksum: string;
}

/** Identifies one run of a generated test, or a whole test. */
export interface TestReplay extends TestName {
  /** The base seed, which selects the names and values that the test uses. */
  readonly base: number;
  /** The seed of the generated run. It is absent for a whole test. */
  readonly run?: number;
  /** The name of the run's series, such as "delay", if it isn't one of the test's ordinary runs. */
  readonly series?: string;
}

/** Without vowels, a checksum never spells a word. */
const checksumLetters = "bcdfghjkmnpqrstvwxz";

/** Identifies the test that has a position among a part's tests, starting at 0. */
export function nameTest({ part, tests }: Pick<PartRubric, "part" | "tests">, index: number): TestName {
  let rest = hashString(tests[index] ?? "") >>> 0;
  let checksum = "";
  while (checksum.length < 3) {
    checksum += checksumLetters[rest % checksumLetters.length];
    rest = Math.floor(rest / checksumLetters.length);
  }
  return { part, index, checksum };
}

/** Returns the short name of a test and its failure: "11.2/test3-kqz" is the third test of part 11.2. */
export function formatTestName({ part, index, checksum }: TestName): string {
  return `${part}/test${index + 1}-${checksum}`;
}

/** Parses the short name of a test, or returns undefined for any other string. The checksum is empty if it was left out. */
export function parseTestName(text: string): TestName | undefined {
  const [, part, number, checksum = ""] = /^(\d\d\.\d+)\/test(\d+)(?:-([a-z]+))?$/.exec(text) ?? [];
  return part === undefined ? undefined : { part, index: Number(number) - 1, checksum };
}

/** Returns why a name doesn't stand for one of a part's current tests, and what to run instead. It is undefined if it does. */
export function explainOutdatedName(
  rubric: Pick<PartRubric, "part" | "tests">,
  name: TestName,
): string | undefined {
  const current = rubric.tests.map((title, index) => ({ title, ...nameTest(rubric, index) }));
  const atPosition = current[name.index];
  if (atPosition?.checksum === name.checksum) return undefined;
  const moved = current.find(({ checksum }) => checksum === name.checksum);
  if (moved)
    return `That name is outdated, because "${moved.title}" has moved. It is now ${formatTestName(moved)}.`;
  const problem = `Part ${name.part} has no test with that name, which is either mistyped or from another release.`;
  const list = current.map((test) => `\n  ${formatTestName(test).padEnd(16)} ${test.title}`).join("");
  return `${problem} For a failure's current name, run npm run grade ${name.part}. The tests are:\n${list}`;
}

/**
 * Returns the replay string of a test, which is its short name and its seeds. Where the run's seed implies the base
 * seed, one number suffices: "11.2/test3-kqz:41". Otherwise the form is "11.2/test3-kqz:BASE:RUN". Run 0 is the whole test.
 * The name of a series comes last: "11.2/test3-kqz:41:delay".
 */
export function formatTestReplay({ base, run, series, ...name }: TestReplay): string {
  const seed = run ?? base * seedsPerBase;
  const isSequential = base <= maxSequentialBase && Math.floor(seed / seedsPerBase) === base;
  return `${formatTestName(name)}:${isSequential ? seed : `${base}:${run ?? 0}`}${series ? `:${series}` : ""}`;
}

/** Parses the replay string of a test, or returns undefined for any other string. */
export function parseTestReplay(text: string): TestReplay | undefined {
  const [, name = "", baseText, seedText, series] =
    /^([^:]+):(?:(\d+):)?(\d+)(?::(delay|withhold|pairs|case\d+))?$/.exec(text.trim()) ?? [];
  const test = parseTestName(name);
  const seed = Number(seedText);
  const base = baseText === undefined ? Math.floor(seed / seedsPerBase) : Number(baseText);
  if (!test || !Number.isSafeInteger(seed) || !Number.isSafeInteger(base)) return undefined;
  const isWholeTest = baseText === undefined ? seed % seedsPerBase === 0 : seed === 0;
  return isWholeTest ? { ...test, base } : { ...test, base, run: seed, ...(series && { series }) };
}

/** Returns the replay string that stands for a whole test, given its short name and the base seed. */
export function formatWholeTestReplay(name: string, base: number): string {
  return formatTestReplay({ ...(parseTestName(name) as TestName), base });
}
