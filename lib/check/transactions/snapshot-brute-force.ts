import { isEqual } from "./brute-force.ts";
import type { IsolationLevel } from "./levels.ts";
import type { AnyStep, TransactionOperation } from "./transaction.ts";

type Transaction = TransactionOperation<AnyStep>;

/** The values that have been committed to each key, in order. */
type Database = { readonly [key: string]: readonly unknown[] };

/** The kind of history that `hasSnapshotExecution` checks, and the constraints on the execution. */
export interface SnapshotExecutionSpec {
  readonly kind: "append" | "write";
  readonly level: IsolationLevel;
  /** The order in which the writes must be installed, if it is known. */
  readonly versionOrder?: { readonly [key: string]: readonly unknown[] } | undefined;
}

/**
 * A test oracle for snapshot isolation that follows the operational definition of Berenson et al. (SIGMOD 1995), and
 * knows nothing about dependency graphs. It tries every commit order, and every earlier state as each transaction's
 * snapshot. A transaction may commit only if no key that it writes has changed since its snapshot (first committer wins).
 */
export function hasSnapshotExecution(
  operations: readonly Transaction[],
  { kind, level, versionOrder }: SnapshotExecutionSpec,
): boolean {
  const mustObserve = (txn: Transaction, other: Transaction) =>
    other.outcome === "ok" &&
    other.returnedAt! < txn.invokedAt &&
    (level === "strong-snapshot-isolation" ||
      (level === "strong-session-snapshot-isolation" && other.process === txn.process));

  // `states[i]` is the database after the first i transactions of `committed`.
  const canFinish = (committed: readonly Transaction[], states: readonly Database[]): boolean => {
    const current = states.at(-1)!;
    const remaining = operations.filter((txn) => txn.outcome !== "fail" && !committed.includes(txn));
    const isInOrder = Object.entries(versionOrder ?? {}).every(([key, order]) =>
      isEqual(current[key] ?? [], order),
    );
    if (isInOrder && remaining.every(({ outcome }) => outcome !== "ok")) return true;
    return remaining.some((txn) => {
      if (remaining.some((other) => mustObserve(txn, other))) return false;
      const oldest = committed.findLastIndex((other) => mustObserve(txn, other)) + 1;
      for (const snapshot of states.slice(oldest)) {
        const writes = execute(txn, snapshot, kind);
        if (!writes || Object.keys(writes).some((key) => snapshot[key] !== current[key])) continue;
        return canFinish([...committed, txn], [...states, { ...current, ...writes }]);
      }
      return false;
    });
  };
  return canFinish([], [{}]);
}

/** Returns the keys that a transaction changes when it runs on `snapshot`, or undefined if its reads don't match. */
function execute(txn: Transaction, snapshot: Database, kind: "append" | "write"): Database | undefined {
  const writes: { [key: string]: readonly unknown[] } = {};
  for (const { type, key, value } of txn.output ?? txn.input) {
    const values = writes[key] ?? snapshot[key] ?? [];
    if (type === "append") writes[key] = [...values, value];
    else if (type === "write") writes[key] = [...(snapshot[key] ?? []), value];
    else if (value !== undefined && !isEqual(value, kind === "append" ? values : (values.at(-1) ?? null)))
      return undefined;
  }
  return writes;
}
