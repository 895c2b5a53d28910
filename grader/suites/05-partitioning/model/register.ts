import type { NodeId } from "#lib/sim";
import { formatValue } from "#lib/trace";
import type { Command } from "#protocol/05-partitioning";

type StoredValue = string | null;

/** One operation of a client, however often it is transmitted. */
export interface ClientCall extends Command {
  readonly client: NodeId;
  readonly seq: number;
  /** The map version that each delivered transmission carried. */
  readonly versions: number[];
  /** Whether the client is still waiting for it. */
  isOpen: boolean;
  /** The key's previous value, once some server has reported it. */
  result?: StoredValue;
  replyCount: number;
  /** The number of deliveries that may still be answered with Done, whatever has happened since. */
  doneCredits: number;
  /** The same for WrongShard. */
  rejectionCredits: number;
}

export function describeCall({ client, seq, op, key, value }: ClientCall): string {
  return `${client}'s ${op} ${formatValue(key)}${op === "put" ? ` = ${formatValue(value)}` : ""} (seq ${seq})`;
}

/** A value that the key may have, and the results of the open calls that led to it. */
interface PossibleState {
  readonly value: StoredValue;
  readonly results: ReadonlyMap<ClientCall, StoredValue>;
}

/**
 * The states that one key may be in. An open call may or may not have taken effect, because of batching, a crash or a
 * reply that is held back, so the register allows every order until a result rules it out.
 */
export class Register {
  open: ClientCall[] = [];
  /** The last write that is known to have taken effect. */
  lastWrite: ClientCall | undefined;
  /** The writes that were delivered more than once, since the last result. */
  repeated: ClientCall[] = [];
  #states: PossibleState[] = [{ value: null, results: new Map() }];

  /** Closes a call. If its result is impossible, returns the possible ones instead. */
  complete(call: ClientCall, result: StoredValue): StoredValue[] | undefined {
    const states = this.#expand().filter(({ results }) => results.has(call));
    this.#states = states.filter(({ results }) => results.get(call) === result);
    if (this.#states.length === 0) return states.map(({ results }) => results.get(call) ?? null);
    this.close(call, result);
    this.repeated = this.repeated.filter(({ isOpen }) => isOpen);
    return undefined;
  }

  /** Closes a call without checking it. A get that its client abandons has no result. */
  close(call: ClientCall, result?: StoredValue): void {
    this.open = this.open.filter((other) => other !== call);
    call.isOpen = false;
    if (result !== undefined) call.result = result;
    if (call.op !== "get") this.lastWrite = call;
  }

  /** Returns the values that the key may have if exactly these open writes took effect, with these results. */
  listValues(applied: ReadonlyMap<ClientCall, StoredValue>): StoredValue[] {
    return this.#expand()
      .filter(({ results }) => this.open.every((call) => results.get(call) === applied.get(call)))
      .map(({ value }) => value);
  }

  /** Records that the key has this value, and that no open call has taken effect. */
  reset(value: StoredValue): void {
    this.#states = [{ value, results: new Map() }];
  }

  #expand(): PossibleState[] {
    const found = new Map<string, PossibleState>();
    const visit = (state: PossibleState): void => {
      const { value, results } = state;
      const id = JSON.stringify([value, this.open.map((call) => results.has(call) && results.get(call))]);
      if (found.has(id)) return;
      found.set(id, state);
      const earlier = [...results].filter(([call]) => call.isOpen);
      for (const call of this.open.filter((other) => !results.has(other)))
        visit({
          value: call.op === "get" ? value : call.value,
          results: new Map([...earlier, [call, value]]),
        });
    };
    for (const state of this.#states) visit(state);
    return [...found.values()];
  }
}
