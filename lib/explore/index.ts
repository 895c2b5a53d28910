/**
 * An explicit-state model checker for the same node classes that the simulator runs.
 *
 * Fuzzing samples runs at random. {@link explore} instead visits every state that is reachable within budgets for
 * crashes and timers, on a network that may lose, duplicate and reorder any message, with crashes between any two
 * effects of a handler. The search is breadth-first, so a counterexample is as short as possible.
 *
 * A global state is a short row of integers: one interned state per node (its fields, disk and timers), the set of
 * messages and facts so far, and the budget spent. A handler runs once per pair of node state and event, and its result
 * is cached. Node objects are never cloned; one is rebuilt by replaying the events that led to its state. Afterward,
 * an audit repeats a sample of the transitions to detect state that the checker couldn't see, such as a module variable.
 *
 * The grader and `npx vitest` make `#private` fields readable. Elsewhere, as under tsx, they are hidden state, like a closure
 * or a `WeakMap`. The search then still reports the violations that it finds, but throws if it can't rule one out.
 *
 * Only safety is checked. Time isn't modeled, and there are no liveness properties and no partial-order reduction.
 *
 * ```ts example
 * import { never } from "#lib/check";
 * import { explore } from "#lib/explore";
 * import { app, type Context, type Node, type NodeId } from "#lib/sim";
 * import { formatTrace, Trace } from "#lib/trace";
 *
 * type Message = { type: "Deposit"; amount: number } | { type: "Balance"; amount: number };
 * class Account implements Node<Message> {
 *   balance = 0;
 *   onMessage(ctx: Context<Message>, from: NodeId, message: Message): void {
 *     if (message.type !== "Deposit") return;
 *     this.balance += message.amount;
 *     ctx.send(app, { type: "Balance", amount: this.balance });
 *   }
 * }
 * class Customer implements Node<Message> {
 *   onStart(ctx: Context<Message>): void {
 *     ctx.send("n1", { type: "Deposit", amount: 5 });
 *   }
 *   onMessage(): void {}
 * }
 * const countsOnce = never<Message>("a deposit counts once", (action) =>
 *   action.kind === "notify" && action.message.amount > 5
 *     ? `${action.node} has ${action.message.amount}.`
 *     : undefined,
 * );
 * const nodes = { n1: () => new Account(), c1: () => new Customer() };
 * const { violation } = explore({ nodes, invariants: [countsOnce] });
 * const trace = new Trace();
 * violation?.record(trace);
 * for (const line of formatTrace(trace)) console.log(line);
 * // →   1     10 ms  c1 → n1        Deposit amount = 5
 * // →   2     10 ms  n1 → n1's app  Balance amount = 5
 * // →   3     20 ms  c1 → n1        Deposit amount = 5 (duplicate)
 * // →   4     20 ms  n1 → n1's app  Balance amount = 10
 * // →   5     20 ms                 ✗ n1 has 10.
 * ```
 *
 * @module
 */

export { exploreModel, type StateModel, type StateModelResult } from "./abstract-model.ts";
export { explore } from "./explore.ts";
export type {
  EventBudget,
  ExploreOptions,
  GlobalStateView,
  NamedExploration,
  PathStep,
  SearchPrefix,
  SearchProgress,
  SearchSituation,
  StateInvariant,
  SymmetryOptions,
  TimerLimits,
} from "./options.ts";
export { formatExplorationReplay, parseExplorationReplay } from "./replay-string.ts";
export type { Counterexample, ExplorationResult } from "./result.ts";
