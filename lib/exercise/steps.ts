/** Thrown inside a loop or function that went on for more than `maxSteps` rounds. */
export class RunawayLoop extends Error {
  override readonly name = "RunawayLoop";
  /** The place of the loop: "file:line". */
  readonly where: string;
  constructor(where: string) {
    super(`${where} ran 10,000,000 rounds without end: does your code ever reach its exit condition?`);
    this.where = where;
  }
}

/** The most rounds of one loop, each time that it begins. Correct work has many loops, but none that long. */
export const maxLoopIterations = 10_000_000;

/** The most rounds and function calls in one handler, or in one test, taken together. This stops loops within loops. */
export const maxSteps = 200_000_000;

let left = maxSteps;
/** What was used before the count was last set back. */
let before = 0;
let stopped: string | undefined;

/** The grader adds this call to the top of each loop body in your files. `count` is the number of rounds since the loop began. */
export function countIteration(where: string, count: number): void {
  if (--left < 0 || count > maxLoopIterations) runaway(where);
}

/** The grader adds this call to the top of each function in your files. */
export function countCall(where: string): void {
  if (--left < 0) runaway(where);
}

function runaway(where: string): never {
  stopped = where;
  throw new RunawayLoop(where);
}

/** Sets the count back: before a handler, before a test, and after loading. */
export function resetStepBudget(): void {
  before = getStepCount();
  left = maxSteps;
}

/** Adds what your code did in another process. */
export function addSteps(count: number): void {
  left -= count;
}

/**
 * All rounds and function calls until now, so two such numbers tell what lies between them: a cost that is the same on every machine.
 * `resetStepBudget` doesn't set this one back, because your code can cause that too, with a simulation of its own.
 */
export function getStepCount(): number {
  return before + maxSteps - left;
}

/** The place of a loop that was stopped since the last call, even if your code caught the error. */
export function takeRunawayLocation(): string | undefined {
  const where = stopped;
  stopped = undefined;
  return where;
}
