import { expect, test } from "vitest";
import type { Select } from "#lib/sql";
import type { RequestExecutor } from "../api/store-client.ts";
import { maxPartitionRows, maxRowsReadByWriter, maxWrittenRows } from "./limits.ts";
import { StoreTransaction } from "./store-transaction.ts";

const createIds = (count: number) => Array.from({ length: count }, (_, i) => String(i));

/** Begins a transaction on a store in which every table has `size` rows, and records the length of each request. */
function begin(size: number) {
  const requestLengths: number[] = [];
  const select = ({ table, id }: Select) => {
    if (table === "") return [{ ids: createIds(size) }];
    return createIds(size).flatMap((rowId) => ((id ?? rowId) === rowId ? [{ id: rowId, value: "old" }] : []));
  };
  const execute: RequestExecutor = async (request) => {
    const { sql } = request as { sql: readonly Select[] };
    requestLengths.push(sql.length);
    const results = sql.map((statement) => (statement.type === "Select" ? select(statement) : 1));
    return { output: { type: "Executed", startTs: 1, results } };
  };
  return { transaction: new StoreTransaction(execute), requestLengths };
}

test("splits many lookups into requests, and commits the largest transaction with one statement per row", async () => {
  const { transaction, requestLengths } = begin(0);
  const ids = createIds(maxWrittenRows);
  await transaction.fetch(ids.map((id) => ({ table: "t", id })));
  for (const id of ids) transaction.set("t", id, "new");
  await transaction.commit();
  expect(requestLengths).toEqual([250, 250, 250, 250, maxWrittenRows]);
});

test("counts lookups toward the limit only if the transaction writes", async () => {
  const { transaction } = begin(0);
  await transaction.fetch(createIds(maxWrittenRows).map((id) => ({ table: "t", id })));
  transaction.checkLimits();
  transaction.set("u", "1", "new");
  await expect(transaction.commit()).rejects.toThrow("can write at most 1,000 rows");
});

test("limits the rows that a writer has scanned", async () => {
  const { transaction } = begin(maxRowsReadByWriter / 2 + 1);
  await transaction.fetch([{ table: "t" }, { table: "u" }]);
  transaction.checkLimits();
  transaction.set("t", "1", "new");
  expect(() => transaction.checkLimits()).toThrow("can read at most 5,000 rows");
});

test("a full partition accepts updates but no inserts", async () => {
  const { transaction } = begin(maxPartitionRows);
  await transaction.fetch([{ table: "t", id: "1" }], ["t"]);
  transaction.set("t", "1", "new");
  transaction.checkLimits();
  transaction.set("t", "another", "new");
  expect(() => transaction.checkLimits()).toThrow("can hold at most 5,000 rows");
});
