/** The result of a request: the counter's value, or a rejection. */
export type CounterResult = number | "Rejected";

/** One explanation of the replies so far. */
interface State {
  readonly value: number;
  /** The results of the requests that have been executed but not answered, by operation number. */
  readonly results: { readonly [operation: number]: CounterResult };
}

/**
 * The states that one counter may be in, given the server's replies.
 *
 * A server may execute the requests of a batch in any order, and a request that a crash interrupts may or may not have
 * been executed. This class follows every possibility until a reply rules it out. A Read is an operation that adds 0.
 */
export class CounterStates {
  /** Every value that the counter may have had, oldest first, with repetitions. */
  readonly pastValues = [0];
  #states: readonly State[] = [{ value: 0, results: {} }];
  /** The amounts of the operations that the server may execute now. */
  readonly #pending = new Map<number, number>();

  /** The values that the counter may have now. */
  get values(): number[] {
    return [...new Set(this.#states.map(({ value }) => value))];
  }

  /** Lets the server execute an operation, unless it already has. */
  begin(operation: number, amount: number): void {
    this.#pending.set(operation, amount);
  }

  /** Records a reply. If no state explains it, this changes nothing and returns the results that were possible. */
  complete(operation: number, result: CounterResult): CounterResult[] | undefined {
    const states = this.#explore();
    const matching = states.filter(({ results }) => results[operation] === result);
    if (matching.length === 0) return [...new Set(states.flatMap(({ results }) => results[operation] ?? []))];
    this.#states = matching;
    this.forget(operation);
    return undefined;
  }

  /** Returns the values that the counter may have had since `pastValues` had the given length. */
  listValuesSince(length: number): number[] {
    this.#explore();
    return [...new Set(this.pastValues.slice(length))];
  }

  /** Stops the server from executing an operation, until its next delivery. */
  suspend(operation: number): void {
    this.#pending.delete(operation);
  }

  /** Drops an operation whose result will never be checked. */
  forget(operation: number): void {
    this.#pending.delete(operation);
    const states = this.#states.map(({ value, results: { [operation]: _, ...results } }) => ({
      value,
      results,
    }));
    this.#states = [...new Map(states.map((state) => [JSON.stringify(state), state])).values()];
  }

  /** Records a crash, which any of the pending operations may have survived. */
  crash(): void {
    this.#states = this.#explore();
    this.#pending.clear();
  }

  /** Lists the states that result from executing any of the pending operations, in any order. */
  #explore(): State[] {
    const reached = new Map(this.#states.map((state) => [JSON.stringify(state), state]));
    // Iterating over a map also visits the entries that are added along the way.
    for (const { value, results } of reached.values()) {
      for (const [operation, amount] of this.#pending) {
        if (operation in results) continue;
        const next: State =
          value + amount < 0
            ? { value, results: { ...results, [operation]: "Rejected" } }
            : { value: value + amount, results: { ...results, [operation]: value + amount } };
        reached.set(JSON.stringify(next), next);
      }
    }
    const states = [...reached.values()];
    this.pastValues.push(...new Set(states.map(({ value }) => value)));
    return states;
  }
}
