import type { Json } from "#lib/sim";

/**
 * The sequential specification of an object: how it behaves when operations run one at a time. It plays the same role
 * as a model in Knossos or Porcupine. States must be JSON values, and are never mutated.
 *
 * @example
 * ```ts
 * type LockInput = { type: "lock" | "unlock"; client: string };
 *
 * const lock: Model<LockInput, boolean, string | null> = {
 *   name: "lock",
 *   initial: null,
 *   step(holder, { type, client }) {
 *     if (type === "lock") return { state: holder ?? client, output: holder === null };
 *     return holder === client ? { state: null, output: true } : { state: holder, output: false };
 *   },
 * };
 * ```
 */
export interface Model<Input, Output, State> {
  /** The name of the object in messages, such as "counter". */
  readonly name: string;
  /** The state before the first operation. */
  readonly initial: State;
  /**
   * Returns the state after an operation and the output that the operation must produce. It must be pure. Omit `output`
   * to accept any output, as for a write that is only acknowledged.
   */
  step(state: State, input: Input): { readonly state: State; readonly output?: Output };
  /**
   * Returns the key that an operation accesses, for objects in which every operation accesses exactly one key.
   * `initial` and `step` then describe a single key, and each key is checked separately, which is much faster. This is
   * sound because linearizability is a *local* property (Herlihy and Wing, 1990, Theorem 1).
   */
  partitionKey?(input: Input): string;
  /**
   * Returns true only if an operation with this input and output never changes the state, like a read or a failed
   * compare-and-swap. The search uses this for pruning. `output` is undefined if the outcome is unknown.
   */
  isReadOnly?(input: Input, output: Output | undefined): boolean;
  /**
   * Classifies an operation as a register read, a register write, or neither (undefined). A read must output the
   * current value, and a write must have no output. If a partition contains only reads and writes of distinct values,
   * it is checked in O(n log n) time without a search.
   */
  asRegister?(input: Input): "read" | { readonly write: Json } | undefined;
  /**
   * Returns a string that is equal for two states if and only if they are equivalent. By default, states are compared
   * by their canonical JSON, so define this if that is too strict or too slow.
   */
  stateKey?(state: State): string;
  /** Formats inputs, outputs and states in explanations. The default format is JSON. */
  readonly format?: ModelFormatter<Input, Output, State>;
}

/** Formats a model's values for the explanation in a witness. */
export interface ModelFormatter<Input, Output, State> {
  /** Returns a noun phrase for an operation, such as "add 2" in "c1's add 2". */
  input?(input: Input): string;
  /** Returns a noun phrase for an output, such as "5" in "c1's read returned 5". */
  output?(output: Output): string;
  /** Returns a clause that describes a state, such as "the counter holds 5". `key` is the partition key, or "". */
  state?(state: State, key: string): string;
}
