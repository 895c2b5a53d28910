import type pg from "pg";
import type { Cell, Row } from "#lib/query";
import type { Change, Entry } from "#protocol/15-htap";

const slot = "columns";

interface SlotRow {
  readonly lsn: string;
  readonly data: string;
}

/**
 * The changes of PostgreSQL's tables, as the log of a row store. A replication slot gives them in the order of the commits. It forgets
 * what is confirmed, and after a crash of the server it may give some of them again.
 */
export class ChangeStream {
  readonly #client: pg.Client;
  /** PostgreSQL knows each transaction by its place in the log, which is a number of bytes. We number them 1, 2, 3 … */
  readonly #positions: Map<string, number>;

  private constructor(client: pg.Client, positions: Map<string, number>) {
    this.#client = client;
    this.#positions = positions;
  }

  /** Begins with an empty log; after a crash of the server, with the one before it. */
  static async open(client: pg.Client, previous?: ChangeStream): Promise<ChangeStream> {
    if (previous) return new ChangeStream(client, previous.#positions);
    await client.query("select pg_drop_replication_slot(slot_name) from pg_replication_slots");
    await client.query("select pg_create_logical_replication_slot($1, 'test_decoding')", [slot]);
    return new ChangeStream(client, new Map());
  }

  /** All transactions that the slot still has. */
  async entries(): Promise<Entry[]> {
    const { rows } = await this.#client.query<SlotRow>(
      "select lsn::text, data from pg_logical_slot_peek_changes($1, null, null, 'include-xids', '0', 'skip-empty-xacts', '1')",
      [slot],
    );
    const entries: Entry[] = [];
    let changes: Change[] = [];
    for (const { lsn, data } of rows) {
      if (data === "BEGIN") changes = [];
      else if (data === "COMMIT") entries.push({ position: this.#assignPosition(lsn), changes });
      else changes.push(parseChange(data));
    }
    return entries;
  }

  /** The newest position. */
  async end(): Promise<number> {
    await this.entries();
    return this.#positions.size;
  }

  /** Everything up to this position is safe elsewhere. */
  async confirm(position: number): Promise<void> {
    const lsn = [...this.#positions.keys()][position - 1];
    if (lsn === undefined) return;
    await this.#client.query(
      "select pg_replication_slot_advance(slot_name, $2::pg_lsn) from pg_replication_slots where slot_name = $1 and confirmed_flush_lsn < $2::pg_lsn",
      [slot, lsn],
    );
  }

  #assignPosition(lsn: string): number {
    const position = this.#positions.get(lsn) ?? this.#positions.size + 1;
    this.#positions.set(lsn, position);
    return position;
  }
}

/** `table public.accounts: UPDATE: id[text]:'ann' city[text]:'Z''rich' balance[integer]:5` */
export function parseChange(line: string): Change {
  const [, operation, cells = ""] = /^table \S+: (\w+): (.*)$/s.exec(line) ?? [];
  const row: { [column: string]: Cell } = {};
  for (const [, column = "", text, other] of cells.matchAll(/(\w+)\[\w+\]:(?:'((?:[^']|'')*)'|(\S+))/g)) {
    row[column] = text !== undefined ? text.replaceAll("''", "'") : other === "null" ? null : Number(other);
  }
  return { id: String(row.id), row: operation === "DELETE" ? null : (row satisfies Row) };
}
