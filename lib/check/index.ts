/**
 * Checkers: programs that look at what clients saw, or at what nodes did, and say whether a promise was kept.
 *
 * ```ts example
 * import { counter, type CounterInput, linearizable } from "#lib/check";
 * import { History } from "#lib/history";
 *
 * const history = new History<CounterInput, number>();
 * const add = history.invoke("c1", { type: "add", amount: 2 }, 0);
 * history.complete(add, "ok", 10);
 * const read = history.invoke("c2", { type: "read" }, 20);
 * history.complete(read, "ok", 30, 0);
 *
 * const verdict = linearizable(history.operations, counter);
 * if (verdict.ok === false) for (const line of verdict.witness.text.split(", ")) console.log(line);
 * // → c2's read gave 0 at 30 ms
 * // → but in every order that fits the times it gives 2
 * // → because of c1's add 2 (0 to 10 ms)
 * // → after which the counter holds 2
 * ```
 */

export { ActionTracker, applyEffects, jsonEquals, type NodeAction, toDurableActions } from "./actions.ts";
export { converged, type DivergenceWitness, type ReplicaContents } from "./converged.ts";
export { type ExampleProperty, example, type PropertyList } from "./example-property.ts";
export { historyInvariant } from "./history-invariant.ts";
export {
  agreement,
  collectFacts,
  type DependentFact,
  describeFact,
  type Fact,
  type KnownFacts,
  never,
  PropertyMonitor,
  precedence,
  type SafetyProperty,
  toInvariants,
} from "./invariants.ts";
export { type LinearizableOptions, linearizable } from "./linearizable/linearizable.ts";
export type { Model, ModelFormatter } from "./linearizable/model.ts";
export {
  type CounterInput,
  counter,
  type KvInput,
  kv,
  type QueueInput,
  queue,
  type RegisterInput,
  register,
} from "./linearizable/models.ts";
export type { SessionInput, SessionOperation } from "./sessions/session-history.ts";
export type { SessionPattern, SessionWitness } from "./sessions/session-witness.ts";
export {
  causal,
  monotonicReads,
  monotonicWrites,
  readYourWrites,
  type SessionGuarantee,
  type SessionOptions,
  sessions,
  writesFollowReads,
} from "./sessions/sessions.ts";
export type { TransactionOptions } from "./transactions/isolation.ts";
export { listTransactions } from "./transactions/list-transactions.ts";
export {
  type RegisterTransactionOptions,
  registerTransactions,
} from "./transactions/register-transactions.ts";
export type {
  AnomalyName,
  IsolationLevel,
  ListElement,
  ListStep,
  RegisterStep,
  TransactionOperation,
  TransactionWitness,
} from "./transactions/transaction.ts";
export type { Verdict, Witness } from "./verdict.ts";
