import type { Json } from "#lib/sim";
import { parse, type SqlRow, type Statement } from "#lib/sql";
import { setupSql } from "./console-data.ts";

export const examples = {
  Transfer: `UPDATE accounts SET balance = balance - 100 WHERE id = 'A';
UPDATE accounts SET balance = balance + 100 WHERE id = 'B';`,
  Total: "SELECT SUM(balance) FROM accounts;",
  Rows: "SELECT * FROM accounts;",
  Insert: "INSERT INTO accounts (id, balance) VALUES ('C', 250);",
};

const subset =
  "The console supports CREATE TABLE, INSERT, UPDATE … WHERE id = …, and SELECT * or SUM(column) with an optional WHERE id = ….";

/**
 * Parses what the reader has typed after the `earlier` statements.
 *
 * @throws an error for the reader if the database can't run it.
 */
export function parseInput(sql: string, earlier: readonly Statement[]): Statement[] {
  let statements: Statement[];
  try {
    statements = parse(sql);
  } catch (error) {
    throw new Error(`${(error as Error).message}. ${subset}`);
  }
  if (statements.length === 0)
    throw new Error(
      "There is no statement to run. Whatever you run at once is one transaction, so you need no BEGIN or COMMIT.",
    );
  checkSchema([...parse(setupSql), ...earlier, ...statements]);
  return statements;
}

/** The database has no schema, so it would ignore a misspelled table, and compute NaN from a misspelled column. */
function checkSchema(statements: readonly Statement[]): void {
  const tables = new Map<string, Map<string, { [column: string]: Json }>>();
  for (const statement of statements) {
    const { type, table } = statement;
    const rows = tables.get(table);
    if (type === "CreateTable") tables.set(table, rows ?? new Map());
    else if (!rows)
      throw new Error(`There is no table named ${table}. Try ${[...tables.keys()].join(" or ")}.`);
    else if (type === "Insert") rows.set(statement.id, rows.get(statement.id) ?? { ...statement.row });
    else for (const [id, row] of rows) if ((statement.id ?? id) === id) checkRow(statement, id, row);
  }
}

function checkRow(statement: Statement, id: string, row: { [column: string]: Json }): void {
  const expectNumber = (column: string) => {
    if (typeof row[column] !== "number")
      throw new Error(`Row ${id} of ${statement.table} has no number in a column named ${column}.`);
  };
  if (statement.type === "Select" && statement.sum) expectNumber(statement.sum);
  if (statement.type !== "Update") return;
  for (const change of statement.set) if ("add" in change) expectNumber(change.column);
  for (const change of statement.set) if ("to" in change) row[change.column] = change.to;
}

const formatValue = (value: unknown) => (typeof value === "string" ? value : JSON.stringify(value ?? null));

function formatRows(rows: readonly (SqlRow | null)[]): string {
  if (rows.length === 0) return "(0 rows)";
  const columns = [...new Set(["id", ...rows.flatMap((row) => Object.keys(row ?? {}))])];
  const lines = [columns, ...rows.map((row) => columns.map((column) => formatValue(row?.[column])))];
  const widths = columns.map((_, i) => Math.max(...lines.map((cells) => cells[i]!.length)));
  return lines
    .map((cells) =>
      cells
        .map((cell, i) => cell.padEnd(widths[i]!))
        .join(" | ")
        .trimEnd(),
    )
    .join("\n");
}

/** Formats a statement's result, much as psql would. */
export function formatResult(statement: Statement, result: Json | undefined): string {
  if (Array.isArray(result)) return formatRows(result);
  if (statement.type === "Select") return `sum = ${formatValue(result)}`;
  if (statement.type === "CreateTable") return result ? "CREATE TABLE" : "The table already exists.";
  return `${statement.type.toUpperCase()} ${formatValue(result)}`;
}
