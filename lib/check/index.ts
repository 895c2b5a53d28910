/**
 * Consistency checkers for client histories, and safety properties over the actions of nodes.
 *
 * A *history* (see `#lib/history`) records the invocation and the response of every client operation. A checker decides
 * whether a history satisfies a consistency model, and returns a {@link Verdict}. A negative verdict carries a
 * *witness*: a few operations that demonstrate the violation, and an explanation with their values and times.
 *
 * - {@link linearizable} checks linearizability against a sequential {@link Model}, as Knossos and Porcupine do.
 * - {@link sessions} and {@link causal} check the session guarantees of Terry et al. and causal consistency.
 * - {@link listTransactions} and {@link registerTransactions} check an {@link IsolationLevel}, such as snapshot
 *   isolation or serializability, by searching for cycles in Adya's dependency graph, as Elle does.
 * - {@link converged} checks that replicas hold the same data.
 *
 * Several of these problems are NP-complete, so searches have a budget and may return `unknown`. Budgets count steps
 * instead of time, which makes a verdict the same on every machine.
 *
 * A {@link SafetyProperty} looks inside the system instead, at the messages that nodes send and the writes that they
 * make durable. Build one with {@link agreement}, {@link precedence} or {@link never}. The same property runs in the
 * simulator (through {@link toInvariants}) and in the model checker (`#lib/explore`).
 *
 * This module doesn't generate workloads, inject faults or check liveness. The transaction checkers don't support
 * predicate reads, so they can't detect phantoms.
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
 * // → Not linearizable: c2's read returned 0 at 30 ms
 * // → but every order consistent with real time gives 2
 * // → because of c1's add 2 (0 to 10 ms)
 * // → after which the counter holds 2.
 * ```
 *
 * @module
 */

export {
  ActionTracker,
  applyEffects,
  collectFacts,
  describeFact,
  type Fact,
  getPropertyAnomaly,
  jsonEquals,
  type KnownFacts,
  type NodeAction,
  PropertyMonitor,
  type SafetyProperty,
  toDurableActions,
  toInvariants,
} from "#lib/sim";
export { converged, type DivergenceWitness, type ReplicaContents } from "./converged.ts";
export { historyInvariant } from "./history-invariant.ts";
export { agreement, type DependentFact, labelProperty, never, precedence } from "./invariants.ts";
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
export { SentHighWaterMark } from "./sent-high-water-mark.ts";
export type { SessionGuarantee } from "./sessions/guarantees.ts";
export type { SessionInput, SessionOperation } from "./sessions/session-history.ts";
export type { SessionPattern, SessionWitness } from "./sessions/session-witness.ts";
export {
  causal,
  monotonicReads,
  monotonicWrites,
  readYourWrites,
  type SessionOptions,
  sessions,
  writesFollowReads,
} from "./sessions/sessions.ts";
export type { TransactionOptions } from "./transactions/isolation.ts";
export {
  getLevelDefinition,
  type IsolationLevel,
  isolationLevels,
  type LevelDefinition,
} from "./transactions/levels.ts";
export { listTransactions } from "./transactions/list-transactions.ts";
export {
  type RegisterTransactionOptions,
  registerTransactions,
} from "./transactions/register-transactions.ts";
export type {
  AnomalyName,
  ListElement,
  ListStep,
  RegisterStep,
  TransactionOperation,
  TransactionWitness,
} from "./transactions/transaction.ts";
export type { Verdict, Witness } from "./verdict.ts";
