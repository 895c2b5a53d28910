/* The bank workload as parsed statements, for simulations of the SQL store, which run without the SQL engine. */

import type { Statement } from "#lib/sql";
import { getPartition, getPartitionTable, partitions } from "../sql/key-layout.ts";
import { accounts, type BankTransaction, getBalanceChange, openingBalance } from "../workload/bank.ts";
import type { SqlInput } from "./store.ts";

const tables = partitions.map((partition) => getPartitionTable("bank", partition));
const locate = (id: string) => ({ table: getPartitionTable("bank", getPartition(id)), id });

/** The idempotent statements that create the accounts. */
export const bankSetupInput: SqlInput = {
  sql: [
    ...tables.map((table): Statement => ({ type: "CreateTable", table })),
    ...accounts.map(
      (id): Statement => ({ type: "Insert", ...locate(id), row: { id, balance: openingBalance } }),
    ),
  ],
};

/** Converts a transaction to one request. An audit becomes a scan. */
export function toBankInput(steps: BankTransaction): SqlInput {
  if (steps.every(({ type }) => type === "read"))
    return { sql: tables.map((table) => ({ type: "Select", table })) };
  return {
    sql: steps.map(({ type, key, value = null }): Statement => {
      if (type === "read") return { type: "Select", ...locate(key) };
      const set = [
        { column: "balance", add: getBalanceChange(steps, key) },
        { column: "ref", to: value },
      ];
      return { type: "Update", ...locate(key), set };
    }),
  };
}
