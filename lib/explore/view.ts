import { getPropertyAnomaly } from "#lib/check";
import {
  type AnyNode,
  app,
  type DiskImage,
  type Failure,
  MisuseError,
  type NodeId,
  resolveViolation,
} from "#lib/sim";
import type { NodeState } from "./node-state.ts";
import type { GlobalStateView, StateInvariant } from "./options.ts";
import type { StateSpace } from "./state-space.ts";

const objectsByState = new WeakMap<NodeState, AnyNode>();
const emptyHistory: readonly unknown[] = [];

/** Presents a state row to state invariants. */
export class RowStateView implements GlobalStateView {
  readonly #space: StateSpace;
  readonly #row: Int32Array;

  constructor(space: StateSpace, row: Int32Array) {
    this.#space = space;
    this.#row = row;
  }

  get ids(): readonly NodeId[] {
    return this.#space.specs.map(({ id }) => id);
  }

  isUp(id: NodeId): boolean {
    return this.#getNodeState(id).isUp;
  }

  node(id: NodeId): AnyNode | undefined {
    const state = this.#getNodeState(id);
    if (state.isUp && !objectsByState.has(state))
      objectsByState.set(state, this.#space.nodeStates.replay(state).node as AnyNode);
    return objectsByState.get(state);
  }

  history(): readonly unknown[] {
    return this.#listItems().find((item) => item?.kind === "history")?.messages ?? emptyHistory;
  }

  disk(id: NodeId): DiskImage {
    return this.#getNodeState(id).durable;
  }

  sentToApp(id: NodeId): readonly unknown[] {
    return this.listMessages()
      .filter(({ from, to }) => from === id && to === app)
      .map(({ message }) => message);
  }

  sent(): readonly { readonly from: NodeId; readonly to: NodeId; readonly message: unknown }[] {
    return this.listMessages().filter(({ to }) => to !== app);
  }

  /** Lists the distinct messages so far, including those to applications. */
  listMessages() {
    return this.#listItems().filter((item) => item?.kind === "message");
  }

  #listItems() {
    const set = this.#row[this.#space.width - 2] as number;
    return this.#space.facts.listItems(set).map((number) => this.#space.interned.items[number]);
  }

  #getNodeState(id: NodeId): NodeState {
    const number = this.ids.indexOf(id);
    if (number < 0) throw new MisuseError(`Unknown node "${id}". The nodes are ${this.ids.join(", ")}`);
    return this.#space.nodeStates.all[this.#row[number] as number] as NodeState;
  }
}

/** The anomaly of a violated invariant, and a message that describes it. */
export type InvariantViolation = Pick<Failure, "anomaly" | "message" | "description">;

/** Returns the first violation of the given invariants in a state, or undefined if they all hold. */
export function checkStateInvariants(
  space: StateSpace,
  row: Int32Array,
  invariants: readonly StateInvariant[],
): InvariantViolation | undefined {
  const view = new RowStateView(space, row);
  for (const invariant of invariants) {
    const message = invariant.check(view);
    if (message !== undefined) return resolveViolation(message, getPropertyAnomaly(invariant));
  }
  return undefined;
}
