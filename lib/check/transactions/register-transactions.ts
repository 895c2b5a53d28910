import type { Json } from "#lib/sim";
import { Budget } from "../graph.ts";
import { identity } from "../map-key.ts";
import type { Verdict } from "../verdict.ts";
import { Dependencies, type Version } from "./dependencies.ts";
import { type Evidence, judge, refuse, type TransactionOptions } from "./isolation.ts";
import { OrderSearch, type Refutation } from "./order-search.ts";
import { tellRefutation } from "./order-witness.ts";
import { Accesses, givenLine, singleLines, type Versions } from "./register-accesses.ts";
import {
  type IsolationLevel,
  levels,
  nameOf,
  type RegisterStep,
  shown,
  type Transaction,
  type TransactionOperation,
  Transactions,
  type TransactionWitness,
  type WriteOf,
} from "./transaction.ts";

export interface RegisterTransactionOptions extends TransactionOptions {
  /** What each key became, one value after another, without the initial null: from the store's log, say. */
  readonly versionOrder?: { readonly [key: string]: readonly Json[] };
}

/**
 * Whether transactions that read and write registers are isolated as demanded. Each value is written to a key once, so
 * that a read tells whose write it saw; in which order two writes took place, it does not tell.
 *
 * With `versionOrder`, time grows with the history alone. Without, the reads have to tell the order: whatever a reader comes
 * after was written before what it read, or after it had read. What follows from that decides nearly every history, and
 * what it leaves open is searched. To decide it always would take exponential time (Papadimitriou, "The Serializability of
 * Concurrent Database Updates", JACM 26(4), 1979: NP-complete), so the search has a budget and may end with `unknown`. That
 * happens above all for `consistent-view`, with thousands of transactions that write without reading. Without an order, memory
 * grows with the square of the number of transactions, unless one order suggests itself.
 *
 * `read-committed` is Adya's: the order of a session does not count.
 *
 * Throws a MisuseError if a value is written to one key twice, or if an `ok` transaction's output is not its input with what its
 * reads returned.
 */
export function registerTransactions(
  operations: readonly TransactionOperation<RegisterStep>[],
  level: IsolationLevel,
  options: RegisterTransactionOptions = {},
): Verdict<TransactionWitness> {
  const transactions = new Transactions(operations);
  const evidence: Evidence<RegisterStep> = {
    transactions: transactions.all,
    anomalies: [],
    lines: [],
    wrote: ({ key, value }) => `wrote ${key} = ${shown(value)}`,
    write: ({ key, value }) => `write of ${key} = ${shown(value)}`,
    read: (_line, { key, value }) => `read ${key} = ${shown(value)}`,
  };
  const reads = transactions.all.flatMap((by) =>
    by.operation.outcome === "ok" ? followSteps(by, transactions, evidence) : [],
  );
  const { versionOrder } = options;
  if (versionOrder) followOrder(versionOrder, transactions, evidence);
  const versions = versionsOf(transactions, reads);
  for (const [key, ofKey] of versions) {
    if (versionOrder) evidence.lines.push(givenLine(key, ofKey, versionOrder[key] ?? []));
    else evidence.lines.push(...singleLines(key, ofKey));
  }
  if (versionOrder) return judge(evidence, level, options);
  const accesses = new Accesses(transactions.all, versions.values());
  const decide = (...asked: [IsolationLevel, number]) => decideOrder(accesses, evidence, ...asked);
  return judge({ ...evidence, decide }, level, options);
}

/** Whether the writes have an order that the level allows; if not, the weakest level that refuses them says why. */
function decideOrder(
  accesses: Accesses,
  evidence: Evidence<RegisterStep>,
  level: IsolationLevel,
  budget: number,
): Verdict<TransactionWitness> {
  const search = (asked: IsolationLevel) => {
    const facts = new Dependencies(evidence.transactions);
    for (const line of evidence.lines) facts.addLine(line);
    if (asked === "session-serializable") facts.addSessions();
    if (asked === "strict-serializable") facts.addTime();
    return new OrderSearch(accesses, facts, asked !== "consistent-view", new Budget(budget));
  };
  const found = search(level).run();
  if (found === true) return { ok: true };
  const weaker = (["consistent-view", "serializable"] as const).slice(0, levels.indexOf(level) - 1);
  const refutation = weaker.reduce<Refutation | undefined>(
    (first, it) => first ?? search(it).refuteBySaturation(),
    undefined,
  );
  const weakest = refutation ?? found;
  if (weakest !== "unknown") return refuse(tellRefutation(weakest, evidence));
  const why = `the reads do not tell in which order the writes of ${evidence.transactions.length} transactions took place, and the budget ended before one was found or ruled out: check fewer transactions at once, raise the budget, or give the versionOrder`;
  return { ok: "unknown", reason: why };
}

type Read = { readonly by: Transaction<RegisterStep>; readonly key: string; readonly value: Json };

/** Goes through a transaction as if it were alone, and returns what it read of others. */
function followSteps(
  by: Transaction<RegisterStep>,
  transactions: Transactions<RegisterStep>,
  { anomalies }: Evidence<RegisterStep>,
): Read[] {
  const known = new Map<string, { value: Json; isOwn: boolean }>();
  const reads: Read[] = [];
  for (const [place, step] of by.steps.entries()) {
    const { key } = step;
    if (step.type === "write") {
      known.set(key, { value: step.value, isOwn: true });
      continue;
    }
    const value = step.value as Json;
    const before = known.get(key);
    const write = value === null ? undefined : transactions.write(key, value);
    const text = `${nameOf(by)} read ${key} = ${shown(value)}`;
    const isSame = before && identity(before.value) === identity(value);
    if (before ? !isSame : write?.by === by) {
      const expected = before
        ? `but it had ${before.isOwn ? "written" : "read"} ${key} = ${shown(before.value)} before`
        : "which it had not written yet";
      const isAhead = write?.by === by && write.place > place;
      const name = "internal inconsistency";
      anomalies.push({ name, isAhead, transactions: [by], text: `${text}, ${expected}` });
    }
    if (isSame || write?.by === by) continue;
    known.set(key, { value, isOwn: false });
    reads.push({ by, key, value });
    if (!write) {
      if (value !== null)
        anomalies.push({
          name: "phantom value",
          transactions: [by],
          text: `${text}, but no transaction ever wrote this`,
        });
      continue;
    }
    const writer = nameOf(write.by);
    if (write.by.operation.outcome === "fail") {
      anomalies.push({
        name: "aborted read (G1a)",
        transactions: [by, write.by],
        text: `${text}, but ${writer}, which wrote it, was aborted`,
      });
    } else if (!write.isLast) {
      anomalies.push({
        name: "intermediate read (G1b)",
        transactions: [by, write.by],
        text: `${text}, but ${writer} went on and wrote another value to ${key}`,
      });
    }
    write.by.isCommitted = write.by.operation.outcome !== "fail";
  }
  return reads;
}

/** The order of versions must contain exactly the committed writes. */
function followOrder(
  versionOrder: { readonly [key: string]: readonly Json[] },
  transactions: Transactions<RegisterStep>,
  { anomalies }: Evidence<RegisterStep>,
): void {
  const ordered = new Set<WriteOf<RegisterStep>>();
  for (const [key, values] of Object.entries(versionOrder)) {
    for (const value of values) {
      const write = transactions.write(key, value);
      const text = `${key} became ${shown(value)}`;
      if (!write) {
        anomalies.push({
          name: "phantom value",
          transactions: [],
          text: `${text}, but no transaction ever wrote this`,
        });
      } else if (write.by.operation.outcome === "fail") {
        const whose = `${nameOf(write.by)}, which wrote it, was aborted`;
        anomalies.push({ name: "aborted write", transactions: [write.by], text: `${text}, but ${whose}` });
      } else if (ordered.has(write)) {
        const whose = `${nameOf(write.by)} wrote this only once`;
        anomalies.push({
          name: "duplicate value",
          transactions: [write.by],
          text: `${text} twice, but ${whose}`,
        });
      } else {
        ordered.add(write);
        write.by.isCommitted = true;
      }
    }
  }
  for (const write of transactions.lastWrites()) {
    if (!write.by.isCommitted || ordered.has(write)) continue;
    const text = `${nameOf(write.by)} was committed and wrote ${write.key} = ${shown(write.value)}, and ${write.key} never became that`;
    anomalies.push({ name: "lost write", transactions: [write.by], text });
  }
}

function versionsOf(transactions: Transactions<RegisterStep>, reads: readonly Read[]): Map<string, Versions> {
  const versions = new Map<string, Versions>();
  const initial = (key: string): Version<RegisterStep> => ({
    key,
    value: null,
    writer: undefined,
    readers: [],
    place: 0,
  });
  for (const key of new Set([...transactions.keys, ...reads.map((read) => read.key)])) {
    const ofKey: Versions = new Map([[null, initial(key)]]);
    for (const { by: writer, value, isLast } of transactions.writes(key)) {
      if (writer.isCommitted && isLast)
        ofKey.set(identity(value), { key, value, writer, readers: [], place: 0 });
    }
    versions.set(key, ofKey);
  }
  for (const { by, key, value } of reads) versions.get(key)?.get(identity(value))?.readers.push(by);
  return versions;
}
