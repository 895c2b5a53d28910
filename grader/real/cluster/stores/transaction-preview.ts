import type { Json } from "#lib/sim";
import { parse, type SqlRow, type Statement } from "#lib/sql";
import type { Exercise } from "#protocol/14-distributed-sql";

/**
 * What a transaction would find and change now. A gateway carries out only whole transactions, so it reads the tables, and the chapter's
 * functions do the rest here.
 */
export class TransactionPreview {
  readonly #statements: readonly Statement[];
  readonly #tables: readonly string[];

  /** `sql` ends with a ROLLBACK. */
  constructor(sql: string) {
    this.#statements = parse(sql.replace(endPattern, ""));
    this.#tables = [...new Set(this.#statements.map(({ table }) => table))];
  }

  static isIn(sql: string): boolean {
    return endPattern.test(sql);
  }

  /** What the gateway has to read. */
  get sql(): string {
    return this.#tables.map((table) => `SELECT * FROM ${table}`).join(";");
  }

  /** A result for each statement. `found` has the rows of each table. */
  results({ keysOf, execute }: Exercise, found: readonly Json[]): Json[] {
    const created = new Set(
      this.#statements.filter(({ type }) => type === "CreateTable").map(({ table }) => table),
    );
    const rows: { [key: string]: SqlRow | null } = {};
    this.#tables.forEach((table, i) => {
      const all = found[i] as readonly SqlRow[];
      for (const row of all) rows[`${table}/${row.id}`] = row;
      // The rows don't tell whether a table without rows exists.
      const isThere = all.length > 0 || !created.has(table);
      rows[`/${table}`] = isThere ? { ids: all.map(({ id }) => id as string) } : null;
    });
    return this.#statements.map((statement) => {
      for (const key of keysOf(statement, rows)) rows[key] ??= null;
      const { result, writes } = execute(statement, rows);
      Object.assign(rows, writes);
      return result;
    });
  }
}

const endPattern = /;\s*ROLLBACK$/i;
