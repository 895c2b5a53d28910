import { type Query, type Row, select, toSql } from "#lib/query";
import { canonical } from "#lib/sim";
import { formatComparison, formatValue } from "#lib/trace";
import type { Change, Entry } from "#protocol/15-htap";

/** A query result, and the log position that it claims to reflect. */
export interface PositionedRows {
  readonly position: number;
  readonly rows: readonly Row[];
}

/** The row store's log, along with the table as of every position. */
export class RowStoreLog {
  readonly entries: Entry[] = [];
  readonly #tables: ReadonlyMap<string, Row>[] = [new Map()];

  get end(): number {
    return this.entries.length;
  }

  add(changes: readonly Change[]): Entry {
    const previous = this.#tables.at(-1) as Map<string, Row>;
    const table = changes.length === 0 ? previous : new Map(previous);
    for (const change of changes) {
      if (change.row) table.set(change.id, change.row);
      else table.delete(change.id);
    }
    this.#tables.push(table);
    const entry = { position: this.#tables.length - 1, changes };
    this.entries.push(entry);
    return entry;
  }

  /** Returns the table as of `position`, which defaults to the end of the log. */
  table(position = this.end): ReadonlyMap<string, Row> {
    return this.#tables[position] ?? new Map();
  }

  runQuery(query: Query, position = this.end): Row[] {
    return select([...this.table(position).values()], query);
  }

  /** Describes how a result differs from the row store's at the same position, if it does. */
  findMismatch(node: string, query: Query, { position, rows }: PositionedRows): string | undefined {
    const expected = this.runQuery(query, position);
    if (this.#tables[position] !== undefined && canonical(rows) === canonical(expected)) return undefined;
    const prefix = `${node} answered ${toSql(query)} at position ${formatValue(position)}`;
    if (this.#tables[position] === undefined) return `${prefix}, but the log ends at ${this.end}.`;
    if (Array.isArray(rows) && expected.length > 3) {
      const index = [...expected, undefined].findIndex((row, i) => canonical(row) !== canonical(rows[i]));
      const format = (row: Row | undefined) => (row ? formatValue(row) : "no row");
      return (
        `${prefix} with the wrong rows. ` +
        `Row ${index + 1} of the result: expected ${format(expected[index])}, got ${format(rows[index])}`
      );
    }
    return `${prefix} with the wrong rows: expected ${formatComparison(rows, expected)}`;
  }

  /** Returns what a wrong result is about: the ID of a row that it lacks or shouldn't have, and the filtered columns. */
  listSubjects(query: Query, { position, rows }: PositionedRows): string[] {
    const expected = this.runQuery(query, position);
    const actual: readonly Row[] = Array.isArray(rows) ? rows : [];
    const findExtra = (some: readonly Row[], others: readonly Row[]) => {
      const texts = new Set(others.map((other) => canonical(other)));
      return some.find((row) => !texts.has(canonical(row)));
    };
    const row = findExtra(expected, actual) ?? findExtra(actual, expected);
    const filteredColumns = query.where?.map((condition) => condition.column) ?? [];
    return typeof row?.id === "string" ? [row.id, ...filteredColumns] : filteredColumns;
  }
}
