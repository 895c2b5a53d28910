import { permutations, subsets } from "../combinations.ts";
import type { IsolationLevel } from "./levels.ts";
import type { AnyStep, ListStep, RegisterStep, TransactionOperation } from "./transaction.ts";

/** Test oracles that check isolation levels directly from their definitions, for tiny histories on the keys x and y. */

type HistoryTransaction = TransactionOperation<AnyStep>;

/** The kind of history that `hasSerialOrder` checks, and the constraints on the serial order. */
export interface SerialOrderSpec {
  readonly kind: "append" | "write";
  readonly level: IsolationLevel;
  /** The order in which the writes must be installed, if it is known. */
  readonly versionOrder?: { readonly [key: string]: readonly number[] };
}

/**
 * Returns whether some serial order of the `ok` transactions, plus any subset of the `info` ones, explains every read.
 */
export function hasSerialOrder(operations: readonly HistoryTransaction[], spec: SerialOrderSpec): boolean {
  const certain = operations.filter(({ outcome }) => outcome === "ok");
  const uncertain = operations.filter(({ outcome }) => outcome === "info");
  return subsets(uncertain).some((subset) =>
    canContinue([...certain, ...subset], { x: [], y: [] }, spec, { x: [], y: [] }),
  );
}

type State = { readonly [key: string]: readonly unknown[] };

function canContinue(
  remaining: readonly HistoryTransaction[],
  state: State,
  spec: SerialOrderSpec,
  installedOrder: State,
): boolean {
  if (remaining.length === 0) return !spec.versionOrder || isEqual(installedOrder, spec.versionOrder);
  return remaining.some((next) => {
    if (remaining.some((other) => mustPrecede(other, next, spec.level))) return false;
    const after = run(next, state, spec.kind);
    if (!after) return false;
    const installed = Object.entries(after)
      .filter(([key, values]) => values.length > (state[key] as unknown[]).length)
      .map(([key, values]) => [key, [...(installedOrder[key] as unknown[]), values.at(-1)]]);
    return canContinue(
      remaining.filter((other) => other !== next),
      after,
      spec,
      { ...installedOrder, ...Object.fromEntries(installed) },
    );
  });
}

function mustPrecede(first: HistoryTransaction, second: HistoryTransaction, level: IsolationLevel): boolean {
  if (first === second || first.outcome !== "ok") return false;
  const isEarlier = (first.returnedAt as number) < second.invokedAt;
  if (level === "strict-serializable") return isEarlier;
  return level === "strong-session-serializable" && isEarlier && first.process === second.process;
}

/** Returns the state after a transaction, or undefined if its reads don't match the state. */
function run(transaction: HistoryTransaction, before: State, kind: "append" | "write"): State | undefined {
  let state = before;
  for (const step of transaction.output ?? transaction.input) {
    const values = state[step.key] as unknown[];
    if (step.type !== "read") state = { ...state, [step.key]: [...values, step.value] };
    else if (
      step.value !== undefined &&
      !isEqual(step.value, kind === "append" ? values : (values.at(-1) ?? null))
    ) {
      return undefined;
    }
  }
  return state;
}

/**
 * Returns whether some version order has every read as a prefix, and yields a dependency graph without the cycles that
 * `level` forbids according to Adya. It doesn't check internal consistency.
 */
export function hasVersionOrder(
  operations: readonly TransactionOperation<ListStep>[],
  level: IsolationLevel,
): boolean {
  const certain = operations.filter(({ outcome }) => outcome === "ok");
  const uncertain = operations.filter(({ outcome }) => outcome === "info");
  return subsets(uncertain).some((subset) => {
    const committed = [...certain, ...subset];
    const orders = ["x", "y"].map((key) => enumerateVersionOrders(committed, key));
    return (orders[0] as VersionOrders).some((x) =>
      (orders[1] as VersionOrders).some((y) => isAllowed(committed, { x, y }, level)),
    );
  });
}

type VersionOrders = { by: number; value: unknown }[][];

function enumerateVersionOrders(
  committed: readonly TransactionOperation<ListStep>[],
  key: string,
): VersionOrders {
  const appends = committed.flatMap(({ input }, by) =>
    input.flatMap((step) => (step.type === "append" && step.key === key ? [{ by, value: step.value }] : [])),
  );
  const lists = committed.flatMap(({ output }) =>
    (output ?? []).flatMap((step) =>
      step.type === "read" && step.key === key && step.value ? [step.value] : [],
    ),
  );
  const extend = (order: VersionOrders[number], remaining: VersionOrders[number]): VersionOrders => {
    if (remaining.length === 0) return lists.every((list) => list.length <= order.length) ? [order] : [];
    return remaining.flatMap((next, i) => {
      // Keep each transaction's appends in program order.
      if (remaining.findIndex(({ by }) => by === next.by) < i) return [];
      const fits = lists.every((list) => list.length <= order.length || list[order.length] === next.value);
      return fits ? extend([...order, next], remaining.toSpliced(i, 1)) : [];
    });
  };
  return extend([], appends);
}

function isAllowed(
  committed: readonly TransactionOperation<ListStep>[],
  orders: { readonly [key: string]: { by: number; value: unknown }[] },
  level: IsolationLevel,
): boolean {
  const count = committed.length;
  const matrix = () => Array.from({ length: count }, () => new Array<boolean>(count).fill(false));
  const depends = matrix();
  const antiDepends = matrix();
  for (const order of Object.values(orders)) {
    order.forEach(({ by }, i) => {
      const next = order[i + 1];
      if (next && next.by !== by) (depends[by] as boolean[])[next.by] = true;
    });
  }
  for (const [reader, { output = [] }] of committed.entries()) {
    for (const step of output) {
      if (step.type !== "read" || !step.value) continue;
      const order = orders[step.key] as { by: number; value: unknown }[];
      const last = order[step.value.length - 1];
      const next = order[step.value.length];
      if (last && last.by !== reader) {
        (depends[last.by] as boolean[])[reader] = true;
        // Reject intermediate reads (G1b).
        if (order.slice(step.value.length).some(({ by }) => by === last.by)) return false;
      }
      if (next && next.by !== reader) (antiDepends[reader] as boolean[])[next.by] = true;
    }
  }
  const reaches = transitiveClosure(depends);
  const all = committed.keys();
  for (const a of all) {
    if (reaches[a]?.[a]) return false;
    if (level === "read-committed") continue;
    for (const b of committed.keys()) if (antiDepends[a]?.[b] && (a === b || reaches[b]?.[a])) return false;
  }
  if (level === "read-committed" || level === "consistent-view") return true;
  const either = depends.map((row, a) => row.map((hasEdge, b) => hasEdge || antiDepends[a]?.[b] === true));
  return transitiveClosure(either).every((row, a) => !row[a]);
}

/**
 * Does the same as `hasVersionOrder` for registers, by treating each read as a read of the list of versions up to it.
 */
export function hasRegisterOrder(
  operations: readonly TransactionOperation<RegisterStep>[],
  level: IsolationLevel,
): boolean {
  if (!operations.every((txn) => hasValidReads(txn, operations, level))) return false;
  const certain = operations.filter(({ outcome }) => outcome === "ok");
  const uncertain = operations.filter(({ outcome }) => outcome === "info");
  return subsets(uncertain).some((subset) => {
    const committed = [...certain, ...subset];
    const [xOrders, yOrders] = ["x", "y"].map((key) => permutations(lastWrites(committed, key)));
    return xOrders!.some((x) =>
      yOrders!.some((y) => {
        const orders = { x, y };
        const asLists = committed.map((txn) => ({ ...txn, output: toListReads(txn, orders) }));
        return asLists.every(({ output }) => output) && isAllowed(asLists as never, orders, level);
      }),
    );
  });
}

/**
 * Returns whether a transaction read only final, non-aborted writes, and is as internally consistent as `level`
 * requires.
 */
function hasValidReads(
  { output = [] }: TransactionOperation<RegisterStep>,
  operations: readonly TransactionOperation<RegisterStep>[],
  level: IsolationLevel,
): boolean {
  const known = new Map<string, unknown>();
  return output.every(({ type, key, value }, i) => {
    if (type === "write") return known.set(key, value);
    if (
      output.slice(i).some((later) => later.type === "write" && isEqual(later, { type: "write", key, value }))
    )
      return false;
    const isOwn = output.slice(0, i).some((step) => step.type === "write" && step.key === key);
    const isSame = !known.has(key) || isEqual(known.get(key), value);
    if (!isOwn || !isSame) {
      const writer = operations.find(({ input }) =>
        input.some((step) => step.type === "write" && step.key === key && step.value === value),
      );
      const last = writer?.input.findLast((step) => step.type === "write" && step.key === key);
      if (value !== null && (!last || last.value !== value || writer?.outcome === "fail")) return false;
    }
    known.set(key, value);
    return isSame || level === "read-committed";
  });
}

function lastWrites(
  committed: readonly TransactionOperation<RegisterStep>[],
  key: string,
): VersionOrders[number] {
  return committed.flatMap(({ input }, by) => {
    const last = input.findLast((step) => step.type === "write" && step.key === key);
    return last ? [{ by, value: last.value }] : [];
  });
}

/**
 * Converts a transaction's external reads to list reads. Returns undefined if one of them isn't in the version order.
 */
function toListReads(
  { output = [] }: TransactionOperation<RegisterStep>,
  orders: { readonly [key: string]: VersionOrders[number] },
): ListStep[] | undefined {
  const own = output.filter(({ type }) => type === "write").map(({ value }) => value);
  const lists = output.flatMap(({ type, key, value }) => {
    if (type === "write" || own.includes(value)) return [];
    const position = value === null ? 0 : orders[key]!.findIndex((entry) => entry.value === value) + 1;
    const list = orders[key]!.slice(0, position).map((entry) => entry.value as number);
    return value !== null && position === 0 ? [undefined] : [{ type: "read", key, value: list } as const];
  });
  return lists.every((list) => list !== undefined) ? (lists as ListStep[]) : undefined;
}

/** Returns whether each read is consistent with the transaction's own earlier reads and appends. */
export function isInternallyConsistent({ output = [] }: TransactionOperation<ListStep>): boolean {
  const appended = output.flatMap((step) => (step.type === "append" ? [step.value] : []));
  const isSeen = new Set<unknown>();
  const known: { [key: string]: readonly unknown[] } = {};
  const own: { [key: string]: readonly unknown[] } = { x: [], y: [] };
  return output.every((step) => {
    if (step.type === "append") {
      isSeen.add(step.value);
      own[step.key] = [...(own[step.key] ?? []), step.value];
      return true;
    }
    const list = step.value ?? [];
    const ownAppends = own[step.key] ?? [];
    const others = list.slice(0, list.length - ownAppends.length);
    const before = known[step.key] ?? others;
    known[step.key] = others;
    return (
      isEqual(list, [...before, ...ownAppends]) &&
      list.every((value) => !appended.includes(value) || isSeen.has(value))
    );
  });
}

/** Returns whether a transaction read an element that it only appended later. */
export function readsOwnFutureAppend({ output = [] }: TransactionOperation<ListStep>): boolean {
  return output.some(
    (read, i) =>
      read.type === "read" &&
      output
        .slice(i)
        .some((step) => step.type === "append" && step.key === read.key && read.value?.includes(step.value)),
  );
}

function transitiveClosure(matrix: readonly (readonly boolean[])[]): boolean[][] {
  const closure = matrix.map((row) => [...row]);
  for (const middle of closure.keys()) {
    for (const [from, row] of closure.entries()) {
      if (row[middle]) closure[from] = row.map((hasEdge, to) => hasEdge || closure[middle]?.[to] === true);
    }
  }
  return closure;
}

export function isEqual(a: unknown, b: unknown): boolean {
  return JSON.stringify(a) === JSON.stringify(b);
}
