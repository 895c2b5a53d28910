/*
 * The browser's replacement for "vitest". Suites use only `test`, so this just collects their tests for worker.ts to
 * run.
 */

/** A test that a suite has registered. */
export interface RegisteredTest {
  readonly title: string;
  run(): unknown;
}

let tests: RegisteredTest[] = [];

/** Registers a test without running it. */
export function test(title: string, run: () => unknown): void {
  tests.push({ title, run });
}

/** Returns the tests registered since the last call, and clears the list. */
export function takeTests(): RegisteredTest[] {
  const taken = tests;
  tests = [];
  return taken;
}
