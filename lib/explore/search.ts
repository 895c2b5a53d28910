import type { StepOutcome } from "./node-state.ts";
import type { SearchProgress, SearchSituation, StateInvariant } from "./options.ts";
import type { SearchMove } from "./search-move.ts";
import type { StateSpace, StepVisitor } from "./state-space.ts";
import type { SymmetryReducer } from "./symmetry.ts";
import { grow, RowTable } from "./tables.ts";
import { checkStateInvariants, RowStateView } from "./view.ts";

/** The way in which a search ended. `states`, `steps` and `replays` name the limit that it reached. */
export type SearchEnding =
  | { readonly ended: "complete" | "states" | "steps" | "replays" }
  | { readonly ended: "violation"; readonly path: readonly SearchMove[] };

/** The inputs of a search. `root` is the state row to start from. */
export interface BreadthFirstOptions {
  readonly space: StateSpace;
  readonly root: Int32Array;
  readonly stateInvariants: readonly StateInvariant[];
  readonly situation?: SearchSituation | undefined;
  readonly maxStates: number;
  readonly symmetry: SymmetryReducer | undefined;
  readonly onProgress: ((progress: SearchProgress) => void) | undefined;
}

interface ViolationSite {
  readonly index: number;
  /** The step out of that state that caused the violation, or undefined if the state itself violates an invariant. */
  readonly move: SearchMove | undefined;
}

/** Work limits per allowed state. They stop a search that keeps running but rarely finds a new state. */
const maxStepsPerState = 100;
const maxReplaysPerState = 5;
const progressInterval = 10_000;

/** Visits states in breadth-first order, so the first violation found has a shortest path. */
export class BreadthFirstSearch implements StepVisitor {
  readonly #options: BreadthFirstOptions;
  readonly #states = new RowTable();
  /** For each state, the index of the state from which it was first reached. */
  #parents = new Int32Array(1024);
  /** The distance in steps to the newest state, not counting each node's first start. */
  depth = 0;
  /** Whether some state so far is in the situation that the options name. */
  hasReachedSituation = false;
  /** The sets of messages that have been searched for that situation. Many states share each one. */
  readonly #examinedSets = new Set<number>();
  #current = -1;
  #violation: ViolationSite | undefined;
  /** Whether the search has found more than `maxStates` states. */
  #isFull = false;

  constructor(options: BreadthFirstOptions) {
    this.#options = options;
  }

  get stateCount(): number {
    return Math.min(this.#states.length, this.#options.maxStates);
  }

  run(): SearchEnding {
    const { space, root, maxStates, onProgress } = this.#options;
    this.#visit(root);
    let levelEnd = 1;
    let level = -space.specs.filter((_, i) => !space.nodeStates.all[root[i] as number]?.hasStarted).length;
    for (let index = 0; index < this.#states.length; index++) {
      if (index === levelEnd) {
        level++;
        levelEnd = this.#states.length;
      }
      this.#current = index;
      this.depth = Math.max(0, level + 1);
      space.expand(this.#states.cells, this.#states.start(index), this);
      if (this.#violation) return this.#buildViolationEnding();
      if (this.#isFull) return { ended: "states" };
      if (space.stepCount > maxStepsPerState * (maxStates + 1000)) return { ended: "steps" };
      if (space.nodeStates.replayRuns > maxReplaysPerState * (maxStates + 1000)) return { ended: "replays" };
      if (index % progressInterval === progressInterval - 1) {
        onProgress?.({
          states: this.#states.length,
          depth: this.depth,
          frontier: this.#states.length - index - 1,
        });
      }
    }
    this.depth = Math.max(0, level);
    return { ended: "complete" };
  }

  step(_node: number, _event: number, _outcome: StepOutcome, row: Int32Array): boolean {
    this.#visit(row);
    return this.#violation !== undefined || this.#isFull;
  }

  violation(node: number, event: number, outcome: StepOutcome | undefined): boolean {
    this.#violation = { move: { node, event, outcome }, index: this.#current };
    return true;
  }

  #visit(row: Int32Array): void {
    const { space, symmetry, stateInvariants, maxStates } = this.#options;
    const before = this.#states.length;
    const index = this.#states.add(symmetry ? symmetry.canonicalize(row) : row, space.width);
    if (index < before) return;
    if (index === maxStates) {
      this.#isFull = true;
      return;
    }
    if (index === this.#parents.length) this.#parents = grow(this.#parents);
    this.#parents[index] = this.#current;
    if (stateInvariants.length > 0 && checkStateInvariants(space, row, stateInvariants))
      this.#violation = { index, move: undefined };
    if (!this.hasReachedSituation) this.#lookForSituation(row);
  }

  #lookForSituation(row: Int32Array): void {
    const { space, situation } = this.#options;
    const set = row[space.width - 2] as number;
    if (!situation || this.#examinedSets.has(set)) return;
    this.#examinedSets.add(set);
    this.hasReachedSituation = situation.isReached(new RowStateView(space, row).listMessages());
  }

  #buildViolationEnding(): SearchEnding {
    const { move, index } = this.#violation as ViolationSite;
    const path = [...this.#getPathTo(index), ...(move ? [move] : [])];
    const { symmetry, root } = this.#options;
    return { ended: "violation", path: symmetry ? symmetry.toConcretePath(root, path) : path };
  }

  #getPathTo(index: number): SearchMove[] {
    const indexes = [index];
    for (let at = index; this.#parents[at] !== -1; at = indexes.at(-1) as number) {
      indexes.push(this.#parents[at] as number);
    }
    indexes.reverse();
    return indexes.slice(1).map((child, i) => this.#findMove(indexes[i] as number, child));
  }

  /** Recovers the move between two states by expanding the parent again, which saves storing a move per state. */
  #findMove(parent: number, child: number): SearchMove {
    const { space, symmetry } = this.#options;
    const states = this.#states;
    let found: SearchMove | undefined;
    space.expand(states.cells, states.start(parent), {
      step(node, event, outcome, row) {
        const target = symmetry ? symmetry.canonicalize(row) : row;
        if (states.add(target, space.width) !== child) return false;
        found = { node, event, outcome };
        return true;
      },
      violation: () => false,
    });
    return found as SearchMove;
  }
}
