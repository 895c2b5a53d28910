import { getPropertyAnomaly, PropertyMonitor } from "#lib/check";
import type { Failure, HandlerFailure, Recorder } from "#lib/sim";
import { resolveViolation } from "#lib/sim";
import { formatBudgets } from "./budgets.ts";
import { replayPath } from "./determinism-audit.ts";
import type { HiddenStateError } from "./hidden-state.ts";
import type { ExploreOptions, PathStep } from "./options.ts";
import { PathRecorder } from "./path-to-trace.ts";
import type { PrefixResult } from "./prefix.ts";
import type { SearchEnding } from "./search.ts";
import type { SearchMove } from "./search-move.ts";
import { type StateSpace, toPathStep } from "./state-space.ts";
import { checkStateInvariants, type InvariantViolation } from "./view.ts";

/** A shortest path to a violation. */
export interface Counterexample extends Pick<Failure, "anomaly" | "message" | "description" | "error"> {
  /**
   * The kind of failure: `invariant` for a violated invariant, `exception` if a handler threw, or `misuse` if a handler
   * used the library incorrectly.
   */
  readonly kind: Failure["kind"];
  /**
   * The steps from the initial state, without each node's first start. A message that is never delivered in them was
   * lost or is still in flight.
   */
  readonly steps: readonly PathStep[];
  /**
   * Replays the path into a recorder, such as a `Trace` from `lib/trace`, as if it were a simulated run.
   *
   * @param system Creates the nodes and clients that follow the path. It defaults to the one that was explored.
   * @param note The text of the last row. It defaults to `message`.
   */
  record(recorder: Recorder, system?: Pick<ExploreOptions, "nodes" | "clients">, note?: string): void;
}

/** The result of {@link explore}. */
export interface ExplorationResult {
  /** The counterexample, if the search found one. */
  readonly violation?: Counterexample;
  /** The number of distinct states visited. */
  readonly states: number;
  /** The number of steps taken, including those that led to a known state. */
  readonly transitions: number;
  /** The number of handler calls, one for each distinct pair of node state and event. */
  readonly handlerRuns: number;
  /** The distance in steps to the farthest state visited. */
  readonly depth: number;
  /**
   * The reason that the search ended.
   *
   * - `complete`: it visited every state within the budgets and found no violation.
   * - `state budget`: it reached `maxStates`, or a work limit derived from it, so some states are unchecked.
   * - `violation`: it found a counterexample.
   * - `hidden state`: the nodes are nondeterministic, so the search says nothing. Without `trustsFields`, that throws.
   */
  readonly stopped: "complete" | "state budget" | "violation" | "hidden state";
  /** A sentence that explains why the search ended and which budgets applied. */
  readonly summary: string;
  /**
   * The way in which equal states were recognized. It is `by history` if some class has state that the checker can't
   * see. Two objects of that class then count as equal only if they received the same events.
   */
  readonly merging: "by state" | "by history";
  /** The classes that have hidden state, and the evidence for it. Set only when `merging` is `by history`. */
  readonly hiddenState?: string;
  /** With `trustsFields`, the fields that change with every duplicate of a message, if the search ran out of states. */
  readonly growingFields?: readonly string[];
  /** Whether the search reached the situation that its options name. It is absent if they name none. */
  readonly hasReachedSituation?: boolean;
}

/** The inputs and the final state of a search. */
interface FinishedSearch {
  readonly options: ExploreOptions;
  readonly space: StateSpace;
  readonly origin: Int32Array;
  readonly prefix: PrefixResult;
  readonly ending: SearchEnding;
  readonly states: number;
}

/** Explains why the search ended, and builds the counterexample if there is one. */
export function buildResult(
  search: FinishedSearch,
): Pick<ExplorationResult, "stopped" | "summary" | "violation"> {
  const { options, space, ending, states } = search;
  const budgetText = formatBudgets(options.budgets ?? []);
  switch (ending.ended) {
    case "complete": {
      const exception = space.nodeStates.hasSkippedDuplicates
        ? " (except for duplicates to nodes with hidden state)"
        : "";
      const conditions = `with ${budgetText}, and any loss, delay, duplication or reordering of messages${exception}`;
      const caveat = options.trustsFields
        ? ""
        : " Clocks were frozen, each random choice had one outcome, and state outside the nodes' fields was only spot-checked.";
      return { stopped: "complete", summary: `Visited every state reachable ${conditions}.${caveat}` };
    }
    case "violation": {
      const violation = buildCounterexample(search, ending.path);
      return {
        stopped: "violation",
        summary: `Found a run that violates the rule that ${violation.anomaly.rule.statement}.`,
        violation,
      };
    }
    default: {
      const limit = {
        states: "and more remain",
        steps: "and stopped because most steps led to known states",
        replays: "and stopped because rebuilding node states took too many handler calls",
      }[ending.ended];
      const summary = `Visited ${states} states with ${budgetText}, ${limit}. ${describeBusiestNode(space)}`;
      return { stopped: "state budget", summary };
    }
  }
}

/**
 * Builds the `ExplorationResult` for a search that stopped with "hidden state" because the node class named in the
 * `HiddenStateError` behaved differently after identical event histories.
 */
export function buildNondeterministicResult(
  space: StateSpace,
  { className, message }: HiddenStateError,
): ExplorationResult {
  const summary = `${className} behaved differently after the same events. Does it keep state in a module variable or a static field?`;
  const { stepCount: transitions, nodeStates } = space;
  const counts = { states: 0, transitions, handlerRuns: nodeStates.handlerRuns, depth: 0 };
  return { ...counts, stopped: "hidden state", summary, merging: "by history", hiddenState: message };
}

function buildCounterexample(search: FinishedSearch, found: readonly SearchMove[]): Counterexample {
  const { space, prefix } = search;
  const path = [...prefix.path, ...found];
  const cause = findViolation(search, path);
  const steps = path.map(({ node, event, outcome }) => toPathStep(space, node, event, outcome));
  const { message } = cause;
  return {
    kind: "kind" in cause ? cause.kind : "invariant",
    anomaly: cause.anomaly,
    message,
    ...("description" in cause && { description: cause.description }),
    ...("error" in cause && { error: cause.error }),
    steps: dropInitialStarts(steps),
    record(recorder, { nodes, clients } = search.options, note = message) {
      const specs = space.specs.map((spec) => ({
        ...spec,
        create: nodes[spec.id] ?? clients?.[spec.id] ?? spec.create,
      }));
      new PathRecorder(specs, recorder).record(steps, note);
    },
  };
}

/** Drops each node's first start from the steps, unless the node crashes during it. */
function dropInitialStarts(steps: readonly PathStep[]): PathStep[] {
  const started = new Set<string>();
  return steps.filter(({ kind, node, crashAfter }) => {
    if (kind !== "start" || started.has(node)) return true;
    started.add(node);
    return crashAfter !== undefined;
  });
}

/**
 * Finds the violation at the end of a path. The search merges equal facts from different nodes, so the path is replayed
 * to get a message that names the right ones.
 */
function findViolation(
  { options, space, origin }: FinishedSearch,
  path: readonly SearchMove[],
): InvariantViolation | HandlerFailure {
  const actions = replayPath(space, origin, path);
  for (const invariant of options.invariants ?? []) {
    const monitor = new PropertyMonitor(invariant);
    for (const action of actions) {
      const violation = monitor.observe(action);
      if (violation !== undefined) return resolveViolation(violation, getPropertyAnomaly(invariant));
    }
  }
  const { nodeStates, facts, width } = space;
  const row = Int32Array.from(origin);
  for (const { node, event, outcome } of path) {
    if (!outcome) return nodeStates.transition(row[node] as number, event).failure as HandlerFailure;
    row[node] = outcome.nodeState;
    row[width - 2] = facts.add(row[width - 2] as number, outcome.delta);
  }
  return checkStateInvariants(space, row, options.stateInvariants ?? []) as InvariantViolation;
}

/** Names the node with the most distinct states, which usually points to an unbounded counter. */
function describeBusiestNode({ specs, nodeStates }: StateSpace): string {
  const counts = specs.map(
    ({ number }) => nodeStates.all.filter(({ spec }) => spec.number === number).length,
  );
  const max = Math.max(...counts);
  return `${specs[counts.indexOf(max)]?.id} alone had ${max} distinct states.`;
}
