/**
 * What a stub needs: `todo`, which marks a body that is still to be written, and the round counter with
 * which the grader stops a loop that never ends.
 *
 * ```ts example
 * import { todo, NotImplemented } from "#lib/exercise";
 *
 * function isEven(n: number): boolean {
 *   return todo("00.1");
 * }
 * try {
 *   isEven(2);
 * } catch (error) {
 *   console.log(error instanceof NotImplemented && error.part); // → 00.1
 * }
 * ```
 */

export {
  addSteps,
  countCall,
  countIteration,
  getStepCount,
  maxLoopIterations,
  maxSteps,
  RunawayLoop,
  resetStepBudget,
  takeRunawayLocation,
} from "./steps.ts";
export { clearReachedTodos, getReachedTodos, NotImplemented, todo } from "./todo.ts";

declare global {
  interface Console {
    log(...values: unknown[]): void;
  }
  /** For a quick look while you work. Use `ctx.log` for what the trace should keep. */
  var console: Console;
}
