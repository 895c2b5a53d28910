/**
 * Runtime support for exercise code: {@link todo}, which marks an unimplemented stub, and the step counter
 * that stops infinite loops.
 *
 * The grader instruments every loop and function of a submission with calls to the counter. Unlike a timeout,
 * a step limit gives the same result on every machine and identifies the offending line. Both `todo` and the
 * counter record what happened before they throw, so catching the error doesn't hide it.
 *
 * The instrumentation itself lives in the grader. Time spent inside built-ins, such as regular expressions,
 * is left to the grader's watchdog. Only cost tests charge for it.
 *
 * @example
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
 *
 * @module
 */

export {
  addSteps,
  countCall,
  countIteration,
  getResetCount,
  getStepCount,
  getUsedBudget,
  maxLoopIterations,
  maxSteps,
  type Runaway,
  RunawayLoop,
  resetStepBudget,
  setWorkListener,
  stepsPerCheckpoint,
  takeRunaway,
  throwRunaway,
  withoutCounting,
} from "./steps.ts";
export { clearReachedTodos, getReachedTodos, NotImplemented, type ReachedTodo, todo } from "./todo.ts";

declare global {
  interface Console {
    log(...values: unknown[]): void;
    info(...values: unknown[]): void;
    warn(...values: unknown[]): void;
    error(...values: unknown[]): void;
    debug(...values: unknown[]): void;
    trace(...values: unknown[]): void;
    group(...values: unknown[]): void;
    groupEnd(): void;
    table(rows: unknown): void;
    dir(value: unknown): void;
    dirxml(...values: unknown[]): void;
    groupCollapsed(...values: unknown[]): void;
    count(label?: string): void;
    countReset(label?: string): void;
    time(label?: string): void;
    timeLog(label?: string, ...values: unknown[]): void;
    timeEnd(label?: string): void;
    clear(): void;
    assert(condition: unknown, ...values: unknown[]): void;
  }
  /**
   * Prints for debugging. Grading shows only the first lines, and `npm run replay` shows each line at its event.
   */
  var console: Console;
  /** Returns a deep copy of a value. Unlike a message or a value read from disk, the copy isn't frozen. */
  function structuredClone<T>(value: T, options?: { transfer?: ArrayBuffer[] }): T;
  /** Decodes Base64 into a string with one character for each byte. */
  function atob(text: string): string;
  /** Encodes a string with one character for each byte as Base64. */
  function btoa(bytes: string): string;
  interface TextEncoder {
    readonly encoding: string;
    /** Returns the UTF-8 bytes of a string. */
    encode(input?: string): Uint8Array<ArrayBuffer>;
    encodeInto(input: string, target: Uint8Array): { read: number; written: number };
  }
  interface TextDecoderOptions {
    fatal?: boolean;
    ignoreBOM?: boolean;
  }
  interface TextDecoder {
    readonly encoding: string;
    readonly fatal: boolean;
    readonly ignoreBOM: boolean;
    decode(input?: ArrayBufferLike | ArrayBufferView, options?: { stream?: boolean }): string;
  }
  // These must be the types that the DOM declares, since a program may have both.
  var TextEncoder: { prototype: TextEncoder; new (): TextEncoder };
  var TextDecoder: {
    prototype: TextDecoder;
    new (label?: string, options?: TextDecoderOptions): TextDecoder;
  };
  // The book's version of TypeScript has no library for the rest.
  interface IteratorConstructor {
    concat<T>(...iterables: Iterable<T>[]): IteratorObject<T, undefined, unknown>;
  }
  interface JSON {
    rawJSON(text: string): { readonly rawJSON: string };
    isRawJSON(value: unknown): boolean;
  }
}
