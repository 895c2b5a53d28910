import { MisuseError } from "#lib/sim";
import type { ExploreOptions } from "./options.ts";
import type { SearchMove } from "./search-move.ts";
import { type StateSpace, toPathStep } from "./state-space.ts";

/** The state that a prefix ends in, and the moves that led there. */
export interface PrefixResult {
  readonly row: Int32Array;
  readonly path: readonly SearchMove[];
  /** A step out of that state whose handler fails or that violates an invariant, if one ended the prefix. */
  readonly violation?: SearchMove;
}

/**
 * Starts all nodes, then takes the steps that the prefix chooses. Steps that violate an invariant aren't offered.
 * A handler that fails ends the prefix, except in a graded model, which covers only what follows its prefix.
 */
export function takePrefix(
  space: StateSpace,
  origin: Int32Array,
  { prefix, trustsFields }: ExploreOptions,
): PrefixResult {
  const path: SearchMove[] = [];
  if (!prefix) return { row: origin, path };
  let row = origin;
  space.enforcesBudgets = false;
  for (let taken = 0; ;) {
    const { moves, rows, violations } = listMoves(space, row);
    const cannotStart = moves.length === 0 && !haveAllStarted(space, row);
    const failure = trustsFields ? undefined : violations.find(({ outcome }) => !outcome);
    const violation = cannotStart ? violations[0] : failure;
    if (violation) return { row, path, violation };
    let index = 0;
    if (haveAllStarted(space, row)) {
      const steps = moves.map(({ node, event, outcome }) => toPathStep(space, node, event, outcome));
      const chosen = prefix.choose(steps, taken++);
      if (chosen === undefined) break;
      index = steps.indexOf(chosen);
      if (index < 0)
        throw new MisuseError(
          `prefix.choose returned ${JSON.stringify(chosen)}. It must return one of the steps that it was passed`,
        );
    }
    path.push(moves[index] as SearchMove);
    row = rows[index] as Int32Array;
  }
  space.enforcesBudgets = true;
  space.stepCount = 0;
  return { row: space.resetBudgets(row, prefix.dropMessages ?? false), path };
}

function haveAllStarted({ specs, nodeStates }: StateSpace, row: Int32Array): boolean {
  return specs.every((_, node) => nodeStates.all[row[node] as number]?.hasStarted);
}

function listMoves(space: StateSpace, from: Int32Array) {
  const violations: SearchMove[] = [];
  const moves: SearchMove[] = [];
  const rows: Int32Array[] = [];
  space.expand(from, 0, {
    step(node, event, outcome, row) {
      moves.push({ node, event, outcome });
      rows.push(row.slice());
      return false;
    },
    violation(node, event, outcome) {
      violations.push({ node, event, outcome });
      return false;
    },
  });
  return { moves, rows, violations };
}
