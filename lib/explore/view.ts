import { app, type DiskImage, MisuseError, type NodeId } from "#lib/sim";
import type { NodeState } from "./node-state.ts";
import type { GlobalStateView, StateInvariant } from "./options.ts";
import type { Space } from "./state-space.ts";

/** A row of a space, as a claim sees it. */
export class StateView implements GlobalStateView {
  readonly #space: Space;
  readonly #row: Int32Array;

  constructor(space: Space, row: Int32Array) {
    this.#space = space;
    this.#row = row;
  }

  get ids(): readonly NodeId[] {
    return this.#space.machines.map(({ id }) => id);
  }

  isUp(id: NodeId): boolean {
    return this.#local(id).isUp;
  }

  disk(id: NodeId): DiskImage {
    return this.#local(id).safe;
  }

  sentToApp(id: NodeId): readonly unknown[] {
    return this.#messages()
      .filter(({ from, to }) => from === id && to === app)
      .map(({ message }) => message);
  }

  sent(): readonly { readonly from: NodeId; readonly to: NodeId; readonly message: unknown }[] {
    return this.#messages().filter(({ to }) => to !== app);
  }

  #messages() {
    const set = this.#row[this.#space.width - 2] as number;
    return this.#space.happened
      .thingsOf(set)
      .map((number) => this.#space.catalogue.things[number])
      .filter((thing) => thing?.kind === "message");
  }

  #local(id: NodeId): NodeState {
    const number = this.ids.indexOf(id);
    if (number < 0) throw new MisuseError(`There is no node "${id}" here: there are ${this.ids.join(", ")}`);
    return this.#space.locals.all[this.#row[number] as number] as NodeState;
  }
}

/** Why a path must not be. */
export interface Refusal {
  readonly invariant: string;
  readonly text: string;
}

/** The first claim that does not hold in a state, and why. */
export function brokenIn(
  space: Space,
  row: Int32Array,
  claims: readonly StateInvariant[],
): Refusal | undefined {
  const view = new StateView(space, row);
  for (const claim of claims) {
    const text = claim.check(view);
    if (text !== undefined) return { invariant: claim.name, text };
  }
  return undefined;
}
