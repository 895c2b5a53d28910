import { describeShape, getViolationText, MisuseError, rejectMisplacedInvariants } from "#lib/sim";

/** An abstract state machine in the style of a TLA+ specification. States must be treated as immutable. */
export interface StateModel<State> {
  /** The initial states. */
  readonly initial: readonly State[];
  /** Returns every state that can follow `state` in one step. */
  next(state: State): Iterable<State>;
  /** Returns a key that is equal for two states exactly when the states are equal. */
  key(state: State): string | number;
  /** Returns a message that describes the violation, or undefined if the invariant holds in this state. */
  invariant?(state: State): string | undefined;
  /**
   * The maximum number of states to visit.
   *
   * @default 1_000_000
   */
  readonly maxStates?: number;
}

/** The result of {@link exploreModel}. */
export interface StateModelResult<State> {
  /** The number of distinct states visited. */
  readonly states: number;
  /** The number of steps taken, including those that led to a known state. */
  readonly transitions: number;
  /** The distance in steps from an initial state to the farthest state visited. */
  readonly depth: number;
  /** The reason that the search ended: it visited every state, reached `maxStates`, or found a violation. */
  readonly stopped: "complete" | "state budget" | "violation";
  /** The violation, if any, with a shortest path from an initial state to the violating state. */
  readonly violation?: { readonly message: string; readonly path: readonly State[] };
}

/**
 * Checks an abstract model by breadth-first search. Use it for a protocol that is written as transition rules, and
 * {@link explore} for one that is implemented as nodes.
 *
 * @throws MisuseError if the invariant isn't a function that returns a message or undefined.
 * @example
 * const counter = { initial: [0], next: (n: number) => [(n + 1) % 3], key: (n: number) => n };
 * exploreModel(counter); // { states: 3, transitions: 3, depth: 2, stopped: "complete" }
 */
export function exploreModel<State>(model: StateModel<State>): StateModelResult<State> {
  rejectMisplacedInvariants(model, ["invariant"]);
  if (model.invariant !== undefined && typeof model.invariant !== "function")
    throw new MisuseError(`invariant must be a function of the state, got ${describeShape(model.invariant)}`);
  const maxStates = model.maxStates ?? 1_000_000;
  const states: State[] = [];
  const parents: number[] = [];
  const depths: number[] = [];
  const known = new Set<string | number>();
  let transitions = 0;
  const result = (stopped: StateModelResult<State>["stopped"]) => ({
    states: states.length,
    transitions,
    depth: depths.at(-1) ?? 0,
    stopped,
  });
  const visit = (state: State, parent: number): StateModelResult<State> | undefined => {
    const key = model.key(state);
    if (known.has(key)) return undefined;
    known.add(key);
    states.push(state);
    parents.push(parent);
    depths.push(parent < 0 ? 0 : (depths[parent] as number) + 1);
    const message = model.invariant?.(state);
    if (message === undefined) return states.length >= maxStates ? result("state budget") : undefined;
    const path: State[] = [];
    for (let at = states.length - 1; at >= 0; at = parents[at] as number) path.unshift(states[at] as State);
    return { ...result("violation"), violation: { message: getViolationText(message, "invariant"), path } };
  };
  for (const state of model.initial) {
    const end = visit(state, -1);
    if (end) return end;
  }
  for (let at = 0; at < states.length; at++) {
    for (const state of model.next(states[at] as State)) {
      transitions++;
      const end = visit(state, at);
      if (end) return end;
    }
  }
  return result("complete");
}
