import { app, installTraps, MisuseError, type NodeId } from "#lib/sim";
import { EffectApplier } from "./apply-effects.ts";
import { BudgetCounter } from "./budgets.ts";
import { auditDeterminism } from "./determinism-audit.ts";
import { HiddenStateError } from "./hidden-state.ts";
import { InternTable } from "./intern-table.ts";
import type { NodeSpec } from "./node-instance.ts";
import { NodeStateTable } from "./node-states.ts";
import type { ExploreOptions } from "./options.ts";
import { PathFacts } from "./path-facts.ts";
import { takePrefix } from "./prefix.ts";
import { buildNondeterministicResult, buildResult, type ExplorationResult } from "./result.ts";
import { BreadthFirstSearch } from "./search.ts";
import { StateSpace } from "./state-space.ts";
import { SymmetryReducer } from "./symmetry.ts";

/**
 * Searches breadth-first for a reachable state that violates an invariant, and returns a shortest path to it.
 *
 * Timer delays are ignored, clocks don't advance, and `ctx.random` restarts at every event. So a protocol whose safety
 * depends on timing can't be checked, and only one outcome of each random choice is explored. A handler that throws or
 * misuses its context counts as a violation.
 *
 * @throws MisuseError if the options are invalid, for example if they name an unknown node.
 * @throws NotImplemented if a handler reaches a `todo`.
 * @example
 * const { stopped, violation } = explore({ nodes, invariants, budgets: [{ crashes: 1 }, { timers: 3 }] });
 */
export function explore(options: ExploreOptions): ExplorationResult {
  installTraps();
  const hidden = new Map<string, string>();
  // Whenever a class turns out to have hidden state, start over and distinguish its states by event history.
  for (;;) {
    const space = createStateSpace(options, new Set(hidden.keys()));
    try {
      return runSearch(options, space, [...hidden.values()]);
    } catch (error) {
      if (!(error instanceof HiddenStateError)) throw error;
      if (hidden.has(error.className)) return buildNondeterministicResult(space, error);
      hidden.set(error.className, error.message);
    }
  }
}

function createStateSpace(options: ExploreOptions, byHistory: ReadonlySet<string>): StateSpace {
  const { nodes, clients = {}, requests = {}, budgets = [], invariants = [] } = options;
  const ids = [...Object.keys(nodes), ...Object.keys(clients)];
  validateIds(options, ids);
  const known = new Set(ids);
  const requestCount = Object.values(requests).reduce((sum, { length }) => sum + length, 0);
  const budgetCounter = new BudgetCounter(budgets, requestCount);
  const specs = ids.map((id, number): NodeSpec => {
    const create = nodes[id] ?? clients[id];
    const isNode = id in nodes;
    return {
      id,
      number,
      create: create as NodeSpec["create"],
      canCrash: isNode && (options.prefix !== undefined || budgetCounter.getCrashCosts(id) !== undefined),
      knows: (to) => known.has(to) || (to === app && isNode),
    };
  });
  const interned = new InternTable(ids);
  const facts = new PathFacts(interned, invariants);
  const applier = new EffectApplier(interned, facts, invariants, options.survivors === "any");
  const nodeStates = new NodeStateTable(interned, applier, byHistory);
  const requestIds = ids.map((id) =>
    (requests[id] ?? []).map((message) => interned.intern({ kind: "request", from: app, message })),
  );
  return new StateSpace(specs, interned, facts, nodeStates, budgetCounter, requestIds);
}

function validateIds(
  { clients, requests = {}, budgets = [], symmetry, nodes }: ExploreOptions,
  ids: readonly NodeId[],
): void {
  const named = [
    ...Object.keys(requests),
    ...budgets.flatMap(({ node }) => node ?? []),
    ...(symmetry?.nodes ?? []),
  ];
  const unknownId = named.find((id) => !ids.includes(id));
  if (unknownId !== undefined)
    throw new MisuseError(
      `Unknown node "${unknownId}" in the model checker's options. The nodes are ${ids.join(", ")}`,
    );
  const duplicateId = Object.keys(clients ?? {}).find((id) => id in nodes);
  if (duplicateId !== undefined)
    throw new MisuseError(`"${duplicateId}" is both a node and a client. Give the client its own ID`);
  const asymmetricId = symmetry?.nodes.find(
    (id) => id in requests || budgets.some(({ node }) => node === id),
  );
  if (asymmetricId === undefined) return;
  throw new MisuseError(
    `${asymmetricId} can't be in symmetry.nodes, because it has its own budget or requests`,
  );
}

function runSearch(options: ExploreOptions, space: StateSpace, hidden: readonly string[]): ExplorationResult {
  const origin = space.origin;
  const prefix = takePrefix(space, origin, options.prefix);
  const search = new BreadthFirstSearch({
    space,
    root: prefix.row,
    stateInvariants: options.stateInvariants ?? [],
    maxStates: options.maxStates ?? 200_000,
    symmetry: options.symmetry && new SymmetryReducer(space, options.symmetry),
    onProgress: options.onProgress,
  });
  const ending = search.run();
  if (ending.ended !== "violation") auditDeterminism(space, origin);
  return {
    states: search.stateCount,
    transitions: space.stepCount,
    handlerRuns: space.nodeStates.handlerRuns,
    depth: search.depth,
    merging: hidden.length > 0 ? "by history" : "by state",
    ...(hidden.length > 0 && { hiddenState: hidden.join("; ") }),
    ...buildResult({ options, space, origin, prefix, ending, states: search.stateCount }),
  };
}
