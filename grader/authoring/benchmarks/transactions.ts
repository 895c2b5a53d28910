import {
  causal,
  type ListStep,
  listTransactions,
  type RegisterStep,
  registerTransactions,
  type SessionOperation,
  type TransactionOperation,
} from "#lib/check";
import { Stream } from "#lib/random";
import { type BenchmarkResult, measureBestSeconds } from "./result.ts";

const count = 100_000;
const elle = {
  value: 10_000,
  source: "Elle, as an order of magnitude (Kingsbury and Alvaro, VLDB 2020, §7)",
  input: "the paper's own histories: hundreds of thousands of transactions, checked in tens of seconds",
};

function createOperation<Step>(id: number, output: readonly Step[]): TransactionOperation<Step> {
  const times = { invokedAt: 2 * id, returnedAt: 2 * id + 1, invokedMs: id, returnedMs: id + 1 };
  return { id, process: `c${id % 20}`, input: output, output, outcome: "ok", ...times };
}

/** Generates a list-append history like Elle's: one to four steps per transaction, on a rotating set of ten keys. */
function generateListHistory(): TransactionOperation<ListStep>[] {
  const random = new Stream(1, "lists");
  const lists = new Map<string, number[]>();
  let appendCount = 0;
  return Array.from({ length: count }, (_, id) => {
    const steps = Array.from({ length: random.between(1, 4) }, (): ListStep => {
      const key = `k${Math.floor(appendCount / 400) * 10 + random.int(10)}`;
      const list = lists.get(key) ?? [];
      if (random.chance(0.5)) return { type: "read", key, value: list };
      lists.set(key, [...list, ++appendCount]);
      return { type: "append", key, value: appendCount };
    });
    return createOperation(id, steps);
  });
}

/** Adds a write skew to the middle of a history: two transactions that each miss the other's append. */
function injectWriteSkew(
  history: readonly TransactionOperation<ListStep>[],
): TransactionOperation<ListStep>[] {
  const skewed: ListStep[][] = [
    [
      { type: "read", key: "p", value: [] },
      { type: "append", key: "q", value: 1 },
    ],
    [
      { type: "read", key: "q", value: [] },
      { type: "append", key: "p", value: 1 },
    ],
  ];
  const half = count / 2;
  return history.map((valid, id) => {
    const steps = skewed[id - half];
    return steps ? createOperation(id, [...steps, ...valid.input]) : valid;
  });
}

/**
 * Generates 2,000 transactions by 20 clients on 50 registers. Each has up to four steps, half of them blind writes.
 * With `isSkewed`, two transactions in the middle form a write skew.
 */
function generateRegisterHistory(isSkewed: boolean): TransactionOperation<RegisterStep>[] {
  const random = new Stream(1, "registers");
  const latest = new Map<string, number>();
  return Array.from({ length: 2000 }, (_, id) => {
    const steps = new Map<string, RegisterStep>();
    for (let i = 0; i < 4; i++) {
      const key = `k${random.int(50)}`;
      const value = 4 * id + i + 1;
      const isRead = random.chance(0.5);
      steps.set(
        key,
        isRead ? { type: "read", key, value: latest.get(key) ?? null } : { type: "write", key, value },
      );
    }
    for (const { type, key, value } of steps.values()) if (type === "write") latest.set(key, value as number);
    const [readKey, writeKey] = id === 1000 ? ["p", "q"] : ["q", "p"];
    if (isSkewed && id === 999)
      for (const key of ["p", "q"]) steps.set(key, { type: "write", key, value: 1 });
    if (isSkewed && (id === 1000 || id === 1001)) {
      steps.set(readKey, { type: "read", key: readKey, value: 1 });
      steps.set(writeKey, { type: "write", key: writeKey, value: 2 });
    }
    return createOperation(id, [...steps.values()]);
  });
}

/** Generates a history of 20 sessions on 50 keys, in which every read returns the latest write. */
function generateSessionHistory(): SessionOperation[] {
  const random = new Stream(1, "sessions");
  const latest = new Map<string, number>();
  return Array.from({ length: count }, (_, id): SessionOperation => {
    const key = `k${random.int(50)}`;
    const times = { invokedAt: 2 * id, returnedAt: 2 * id + 1, invokedMs: id, returnedMs: id + 1 };
    const common = { id, process: `c${random.int(20)}`, outcome: "ok" as const, ...times };
    if (random.chance(0.5))
      return { ...common, input: { type: "get", key }, output: latest.get(key) ?? null };
    latest.set(key, id);
    return { ...common, input: { type: "put", key, value: id } };
  });
}

/** Measures the checkers for transaction isolation and causal consistency. */
export function* benchmarkTransactions(): Generator<BenchmarkResult> {
  const valid = generateListHistory();
  const invalid = injectWriteSkew(valid);
  const measureRate = (call: () => void) => count / measureBestSeconds(3, call);
  const assertVerdict = (isExpected: boolean) => {
    if (!isExpected)
      throw new Error("The checker's verdict differs from the one that this history was built to get.");
  };
  const unit = "transactions/s";
  yield {
    name: "transactions: strict serializability",
    input: "100,000 list-append transactions, valid",
    value: measureRate(() => assertVerdict(listTransactions(valid, "strict-serializable").ok === true)),
    unit,
    reference: elle,
  };
  yield {
    name: "transactions: strict serializability",
    input: "100,000 list-append transactions, with one write skew",
    value: measureRate(() => {
      const verdict = listTransactions(invalid, "strict-serializable");
      assertVerdict(verdict.ok === false && verdict.witness.anomaly === "write skew (G2-item)");
    }),
    unit,
    reference: elle,
  };
  for (const isSkewed of [false, true]) {
    const history = generateRegisterHistory(isSkewed);
    const seconds = measureBestSeconds(3, () =>
      assertVerdict(registerTransactions(history, "serializable").ok === !isSkewed),
    );
    yield {
      name: "transactions: serializability with an unknown version order",
      input: `2,000 register transactions, ${isSkewed ? "with one write skew" : "valid"}`,
      value: 1000 * seconds,
      unit: "ms",
      budget: 1000,
    };
  }
  const sessions = generateSessionHistory();
  yield {
    name: "transactions: causal consistency",
    input: "100,000 operations by 20 sessions",
    value: 1000 * measureBestSeconds(3, () => assertVerdict(causal(sessions).ok === true)),
    unit: "ms",
    budget: 10_000,
  };
}
