/*
 * Stands for "vitest" in a browser: a suite is a thin file that names its tests, and these are noted here. See ../run/outcome.ts for how
 * one is judged.
 */

export interface Test {
  readonly title: string;
  run(): unknown;
}

let tests: Test[] = [];

export function test(title: string, run: () => unknown): void {
  tests.push({ title, run });
}

/** The tests that were named since this was last asked. */
export function takeTests(): Test[] {
  const taken = tests;
  tests = [];
  return taken;
}
