import { permutations, subsets } from "../combinations.ts";
import type { SessionGuarantee } from "./guarantees.ts";
import type { SessionOperation } from "./session-history.ts";

/**
 * Checks the session guarantees directly from their definition, as a test oracle for tiny histories. It tries every
 * subset of the puts with unknown outcomes, every order of the puts, and every set of puts visible to each get. Returns
 * whether some combination satisfies the guarantees and makes each get return the newest visible put to its key.
 */
export function satisfiesGuarantees(
  operations: readonly SessionOperation[],
  guarantees: readonly SessionGuarantee[],
): boolean {
  const gets = operations.filter(({ input, outcome }) => input.type === "get" && outcome === "ok");
  const certain = operations.filter(({ input, outcome }) => input.type === "put" && outcome === "ok");
  const uncertain = operations.filter(({ input, outcome }) => input.type === "put" && outcome === "info");
  return subsets(uncertain).some((subset) => {
    const puts = [...certain, ...subset];
    const dependencies = new Map(puts.map((put) => [put, findDependencies(put, puts, gets, guarantees)]));
    const closedSets = subsets(puts).filter((visible) =>
      visible.every((put) => includesAll(visible, dependencies.get(put))),
    );
    const choices = gets.map((get) =>
      closedSets.filter((visible) => mayServe(visible, get, puts, gets, guarantees)),
    );
    return permutations(puts).some((order) => {
      const position = (put: SessionOperation) => order.indexOf(put);
      const isInOrder = puts.every((put) =>
        dependencies.get(put)?.every((older) => position(older) < position(put)),
      );
      const newest = (visible: readonly SessionOperation[], key: string) =>
        order.findLast((put) => put.input.key === key && visible.includes(put));
      return (
        isInOrder &&
        gets.every((get, i) =>
          choices[i]?.some((visible) => getPutValue(newest(visible, get.input.key)) === (get.output ?? null)),
        )
      );
    });
  });
}

/** Returns whether the guarantees allow `get` to be served by a replica that has applied exactly the `visible` puts. */
function mayServe(
  visible: readonly SessionOperation[],
  get: SessionOperation,
  puts: readonly SessionOperation[],
  gets: readonly SessionOperation[],
  guarantees: readonly SessionGuarantee[],
): boolean {
  if (visible.some((put) => put.invokedAt > (get.returnedAt as number))) return false;
  if (guarantees.includes("read-your-writes") && !includesAll(visible, findEarlier(get, puts))) return false;
  const seen = findEarlier(get, gets).flatMap((earlier) => findSource(earlier, puts));
  return !guarantees.includes("monotonic-reads") || includesAll(visible, seen);
}

function includesAll(
  visible: readonly SessionOperation[],
  needed: readonly SessionOperation[] = [],
): boolean {
  return needed.every((put) => visible.includes(put));
}

function findDependencies(
  put: SessionOperation,
  puts: readonly SessionOperation[],
  gets: readonly SessionOperation[],
  guarantees: readonly SessionGuarantee[],
): SessionOperation[] {
  const own = guarantees.includes("monotonic-writes") ? findEarlier(put, puts) : [];
  const seen = guarantees.includes("writes-follow-reads")
    ? findEarlier(put, gets).flatMap((get) => findSource(get, puts))
    : [];
  return [...own, ...seen];
}

/** Returns the `ok` operations among `others` that precede `operation` in its session. */
function findEarlier(operation: SessionOperation, others: readonly SessionOperation[]): SessionOperation[] {
  return others.filter(
    (other) =>
      other.process === operation.process &&
      other.outcome === "ok" &&
      (other.returnedAt as number) < operation.invokedAt,
  );
}

function findSource(get: SessionOperation, puts: readonly SessionOperation[]): SessionOperation[] {
  return puts.filter((put) => put.input.key === get.input.key && getPutValue(put) === get.output);
}

function getPutValue(put: SessionOperation | undefined): unknown {
  return put?.input.type === "put" ? put.input.value : null;
}

/**
 * Returns whether a history is free of the bad patterns for causal convergence (Bouajjani et al., POPL 2017, table 2).
 * The history must have no thin-air reads.
 */
export function hasNoBadPattern(operations: readonly SessionOperation[]): boolean {
  const gets = operations.filter(({ input, outcome }) => input.type === "get" && outcome === "ok");
  const puts = operations.filter(({ input, outcome }) => input.type === "put" && outcome !== "fail");
  const source = new Map(gets.map((get) => [get, findSource(get, puts)[0]]));
  const all = [...gets, ...puts];
  const causes = new Map(
    all.map((operation) => [
      operation,
      new Set([...findEarlier(operation, all), ...(source.get(operation) ? [source.get(operation)] : [])]),
    ]),
  );
  for (const middle of all) {
    for (const visible of causes.values())
      if (visible.has(middle)) for (const cause of causes.get(middle) ?? []) visible.add(cause);
  }
  const isCause = (a: SessionOperation, b: SessionOperation) => causes.get(b)?.has(a) === true;
  const sameKey = (put: SessionOperation, get: SessionOperation) => put.input.key === get.input.key;
  // The conflict relation: if a put is visible to a get that returns another put, the returned one must be newer.
  const older = new Map(puts.map((put) => [put, new Set<SessionOperation | undefined>(causes.get(put))]));
  for (const get of gets) {
    const returned = source.get(get);
    if (!returned && get.output !== null) return false;
    for (const put of puts) {
      if (put === returned || !sameKey(put, get) || !isCause(put, get)) continue;
      if (!returned || isCause(returned, put)) return false;
      older.get(returned)?.add(put);
    }
  }
  for (const middle of puts) {
    for (const visible of older.values())
      if (visible.has(middle)) for (const cause of older.get(middle) ?? []) visible.add(cause);
  }
  return puts.every((put) => !older.get(put)?.has(put));
}
