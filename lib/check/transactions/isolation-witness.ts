import type { Dependency, DependencyKind, KeyVersion, VersionChain } from "./dependencies.ts";
import type { TransactionAnomaly } from "./isolation.ts";
import { type AnomalyName, formatName, type HistoryTransaction } from "./transaction.ts";

/** Formats the reads and writes of one data type (lists or registers) for explanations. */
export interface StepFormatter<Step> {
  readonly transactions: readonly HistoryTransaction<Step>[];
  /** Returns a verb phrase for a write, such as "appended 1 to x". */
  formatWriteVerb(version: KeyVersion<Step>): string;
  /** Returns a noun phrase for a write, such as "append of 1 to x". */
  formatWriteNoun(version: KeyVersion<Step>): string;
  /** Returns a verb phrase for a read, such as "read x = [1]". */
  formatRead(chain: VersionChain<Step>, version: KeyVersion<Step>): string;
}

/** A dependency between two transactions, with any auxiliary nodes in between removed. */
interface Hop<Step> {
  readonly from: HistoryTransaction<Step>;
  readonly to: HistoryTransaction<Step>;
  readonly kind: DependencyKind;
  readonly chain: VersionChain<Step> | undefined;
  readonly older: KeyVersion<Step> | undefined;
  readonly newer: KeyVersion<Step> | undefined;
}

/** Classifies a dependency cycle as an anomaly, and describes its edges. */
export function explainCycle<Step>(
  cycle: readonly Dependency<Step>[],
  formatter: StepFormatter<Step>,
): TransactionAnomaly {
  const hops = rotateCycle(toHops(cycle, formatter.transactions));
  const name = classifyCycle(hops);
  const text = `${abridge(hops.map((hop) => formatHop(hop, formatter))).join(", and ")}. ${summarizeAnomaly(name, hops)}`;
  return { name, text, transactions: hops.map(({ from }) => from) };
}

/** Formats a path of dependencies: "T1 observed T0's write of x = 1, and T1 finished before T2 began". */
export function formatPath<Step>(path: readonly Dependency<Step>[], formatter: StepFormatter<Step>): string {
  return abridge(toHops(path, formatter.transactions).map((hop) => formatHop(hop, formatter))).join(", and ");
}

/** Keeps a long explanation readable by omitting the clauses in the middle. */
function abridge(clauses: readonly string[]): string[] {
  if (clauses.length <= 8) return [...clauses];
  return [
    ...clauses.slice(0, 4),
    `so on through ${clauses.length - 6} more dependencies`,
    ...clauses.slice(-2),
  ];
}

function toHops<Step>(
  cycle: readonly Dependency<Step>[],
  transactions: readonly HistoryTransaction<Step>[],
): Hop<Step>[] {
  // Start at a transaction instead of an auxiliary node.
  const start = cycle.findIndex(({ from }) => from < transactions.length);
  const hops: Hop<Step>[] = [];
  let first: Dependency<Step> | undefined;
  for (const edge of [...cycle.slice(start), ...cycle.slice(0, start)]) {
    first ??= edge;
    if (edge.to >= transactions.length) continue;
    const [from, to] = [transactions[first.from]!, transactions[edge.to]!];
    hops.push({ from, to, kind: first.kind, chain: first.chain, older: first.older, newer: edge.newer });
    first = undefined;
  }
  return hops;
}

/** Rotates a cycle to start with the anti-dependency of the earliest transaction, if it has any anti-dependencies. */
function rotateCycle<Step>(hops: readonly Hop<Step>[]): Hop<Step>[] {
  const antiDependencies = hops
    .filter(({ kind }) => kind === "rw")
    .sort((a, b) => a.from.index - b.from.index);
  const start = antiDependencies[0] ? hops.indexOf(antiDependencies[0]) : 0;
  return [...hops.slice(start), ...hops.slice(0, start)];
}

function classifyCycle(hops: readonly Hop<unknown>[]): AnomalyName {
  const count = (...kinds: DependencyKind[]) => hops.filter(({ kind }) => kinds.includes(kind)).length;
  const antiDependencyCount = count("rw");
  if (count("time", "session") > 0) {
    if (antiDependencyCount === 1 && hops.length === 2) return "stale read";
    return count("time") > 0 ? "real-time order violation" : "session order violation";
  }
  if (antiDependencyCount === 0)
    return count("wr") === 0 ? "dirty write (G0)" : "circular information flow (G1c)";
  if (antiDependencyCount === 1) return "read skew (G-single)";
  return antiDependencyCount === 2 && hops.length === 2 ? "write skew (G2)" : "anti-dependency cycle (G2)";
}

function formatHop<Step>(
  { from, to, kind, chain, older, newer }: Hop<Step>,
  formatter: StepFormatter<Step>,
): string {
  const [a, b] = [formatName(from), formatName(to)];
  switch (kind) {
    case "ww":
      return `${a} ${formatter.formatWriteVerb(older!)} before ${b}'s ${formatter.formatWriteNoun(newer!)}`;
    case "wr":
      return `${b} observed ${a}'s ${formatter.formatWriteNoun(older!)}`;
    case "rw":
      return `${a} ${formatter.formatRead(chain!, older!)} before ${b}'s ${formatter.formatWriteNoun(newer!)}`;
    case "session":
      return `${from.operation.process} ran ${a} before ${b}`;
    default:
      return `${a} finished before ${b} began`;
  }
}

function summarizeAnomaly(name: AnomalyName, hops: readonly Hop<unknown>[]): string {
  const [a, b] = hops.map(({ from }) => formatName(from));
  switch (name) {
    case "dirty write (G0)":
      return `Each overwrote a write of ${hops.length === 2 ? "the other" : "another"}`;
    case "circular information flow (G1c)":
      return hops.length === 2 ? "Each depends on the other" : "Each depends on the previous one, in a cycle";
    case "read skew (G-single)":
      if (hops.at(-1)?.kind === "ww") return `${a} overwrote a version that it had not observed`;
      return `${a} observed an inconsistent snapshot`;
    case "stale read":
      return `${a} missed a write that committed before it began`;
    case "write skew (G2)":
      return "Each missed the other's write";
    case "anti-dependency cycle (G2)":
      return "In any serial order, one of them would have observed a write that it missed";
    default:
      return `${a} would have to come both before and after ${b}`;
  }
}
