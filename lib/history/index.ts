/**
 * What clients saw: a list of operations, each with an invocation and a response, in the order in which these happened. Only the kernel's own
 * programs write a history, and nodes can't.
 *
 * ```ts example
 * import { History } from "#lib/history";
 *
 * const history = new History<{ put: number }, string>();
 * const first = history.invoke("c1", { put: 1 }, 0);
 * const second = history.invoke("c2", { put: 2 }, 5);
 * history.complete(second, "ok", 30, "stored");
 * console.log(first.outcome, second.outcome); // → open ok
 * history.end(100);
 * console.log(first.outcome); // → info
 *
 * // The same from a log: client, input, from, to (null: no answer came), answer.
 * const log = History.of([
 *   ["c1", { put: 1 }, 0, null],
 *   ["c2", { put: 2 }, 5, 30, "stored"],
 * ]);
 * console.log(log.operations.map(({ outcome }) => outcome).join(" ")); // → info ok
 * ```
 */
export { SequentialClient, type SequentialClientOptions } from "./client.ts";
export { failed, History, type LogRow, type Operation, type OperationOutcome } from "./history.ts";
