import type { Operation } from "#lib/history";
import { MisuseError, type NodeId } from "#lib/sim";

/**
 * Checks that a history is well-formed in Herlihy and Wing's sense: each process runs one operation at a time. A
 * process may move on from an operation that failed or whose outcome is unknown.
 *
 * @throws {MisuseError} If a process invoked an operation before its previous `ok` operation returned.
 */
export function assertWellFormed(operations: readonly Operation<unknown, unknown>[]): void {
  const lastByProcess = new Map<NodeId, Operation<unknown, unknown>>();
  for (const operation of operations) {
    const previous = lastByProcess.get(operation.process);
    if (previous?.outcome === "ok" && operation.invokedAt < (previous.returnedAt as number)) {
      throw new MisuseError(
        `${operation.process} invoked operation ${operation.id} before its operation ${previous.id} returned. A process runs one operation at a time, so give each thread its own process ID.`,
      );
    }
    lastByProcess.set(operation.process, operation);
  }
}
