import { MisuseError, type NodeId } from "#lib/sim";

/** `ok`: it happened. `fail`: it didn't happen, and never will. `info`: unknown, and it may still happen. */
export type OperationOutcome = "ok" | "fail" | "info";

/** One operation of one client. */
export interface Operation<Input, Output> {
  /** 0, 1, 2 … in the order of the invocations, or in that of the rows of a log. */
  readonly id: number;
  /** The client. */
  readonly process: NodeId;
  readonly input: Input;
  /** `open` until the response, or the end of the run. */
  outcome: OperationOutcome | "open";
  output?: Output;
  /** The places in the order of all invocations and responses. An operation came before another one if it returned before the other was invoked. */
  readonly invokedAt: number;
  returnedAt?: number;
  /** Virtual times, for people to read. Only the places above give the order. */
  readonly invokedMs: number;
  returnedMs?: number;
}

/** The answer of an operation that surely did not happen. */
export const failed: unique symbol = Symbol("failed");

/**
 * One operation of a log: the client, its request, the times of the request and of the answer, and the answer. The times are in
 * ms from any starting point, and may have fractions. `to` is null if no answer came, so that the outcome is unknown.
 */
export type LogRow<Input, Output> = readonly [
  client: NodeId,
  input: Input,
  from: number,
  to: number | null,
  answer?: Output | typeof failed,
];

export class History<Input, Output> {
  readonly operations: Operation<Input, Output>[] = [];
  #place = 0;

  /**
   * Makes a history from the log of a real store, for the checkers in lib/check. The rows may be in any order. An
   * operation's id is the number of its row, from 0. If one operation ends exactly when another one begins, they overlap,
   * so a checker finds more if the times are precise. Throws a MisuseError if a time is no number, or an end comes before its
   * beginning.
   */
  static of<Input, Output>(rows: readonly LogRow<Input, Output>[]): History<Input, Output> {
    const history = new History<Input, Output>();
    const operations = rows.map(([process, input, from, to, answer], id): Operation<Input, Output> => {
      if (!Number.isFinite(from) || (to !== null && !(to >= from && to < Number.POSITIVE_INFINITY))) {
        throw new MisuseError(
          `Row ${id} is from ${from} to ${to}: give two numbers, the second not before the first, or null as the second if no answer came`,
        );
      }
      const began = { id, process, input, invokedAt: from, invokedMs: from };
      if (to === null) return { ...began, outcome: "info" };
      const ended = { ...began, returnedAt: to, returnedMs: to };
      if (answer === failed) return { ...ended, outcome: "fail" };
      return { ...ended, outcome: "ok", ...(answer === undefined ? {} : { output: answer }) };
    });
    history.operations.push(...operations.sort((a, b) => a.invokedAt - b.invokedAt || a.id - b.id));
    return history;
  }

  invoke(process: NodeId, input: Input, ms: number): Operation<Input, Output> {
    const operation: Operation<Input, Output> = {
      id: this.operations.length,
      process,
      input,
      outcome: "open",
      invokedAt: this.#place++,
      invokedMs: ms,
    };
    this.operations.push(operation);
    return operation;
  }

  /** Notes the response. A second response to the same operation changes nothing. */
  complete(
    operation: Operation<Input, Output>,
    outcome: OperationOutcome,
    ms: number,
    output?: Output,
  ): void {
    if (operation.outcome !== "open") return;
    operation.outcome = outcome;
    if (output !== undefined) operation.output = output;
    operation.returnedAt = this.#place++;
    operation.returnedMs = ms;
  }

  /** The run is over. The outcome of open operations stays unknown. */
  end(ms: number): void {
    for (const operation of this.operations) this.complete(operation, "info", ms);
  }

  count(outcome: OperationOutcome | "open"): number {
    return this.operations.filter((operation) => operation.outcome === outcome).length;
  }
}
