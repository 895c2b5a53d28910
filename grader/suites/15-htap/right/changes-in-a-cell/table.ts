import { type Cell, type Query, type Row, select } from "#lib/query";
import type { Disk } from "#lib/sim";
import type { Bounds, Column, Entry, StoreConfig } from "#protocol/15-htap";
import { decode, encode } from "./columns.ts";
import { boundsOf, chunksFor, columnsFor } from "./scan.ts";

interface Piece {
  readonly rowCount: number;
  readonly columns: { readonly [column: string]: Bounds };
  readonly key: string;
}

interface State {
  readonly position: number;
  readonly entryCount: number;
  readonly changed: readonly (readonly [id: string, row: Row | null])[];
}

const empty: State = { position: 0, entryCount: 0, changed: [] };

/** The table as it is on the disk. Each change is a single write. */
export class Table {
  readonly #disk: Disk;

  constructor(disk: Disk) {
    this.#disk = disk;
  }

  get position(): number {
    return this.#state.position;
  }

  get #state(): State {
    return this.#disk.get<State>("state") ?? empty;
  }

  get #pieces(): readonly Piece[] {
    return this.#disk.get<readonly Piece[]>("pieces") ?? [];
  }

  take(entries: readonly Entry[], { mergeAt, rowsPerChunk, byColumn = false }: StoreConfig): void {
    const state = this.#state;
    const changed = new Map(state.changed);
    for (const { changes } of entries) for (const { id, row } of changes) changed.set(id, row);
    const position = state.position + entries.length;
    const entryCount = state.entryCount + entries.length;
    if (entryCount < mergeAt) {
      this.#disk.set("state", { position, entryCount, changed: [...changed] });
      return;
    }
    this.#merge(changed, position, rowsPerChunk, byColumn);
  }

  /** Each piece keeps its place: its new rows stay between its neighbors. */
  #merge(
    changed: ReadonlyMap<string, Row | null>,
    position: number,
    rowsPerChunk: number,
    byColumn: boolean,
  ): void {
    const cells = new Map<string, unknown>();
    const old = this.#pieces;
    const placeOf = (id: string) =>
      Math.max(
        0,
        old.findLastIndex(({ columns }) => (columns.id?.least as string) <= id),
      );
    const homes = new Map([...changed.keys()].map((id) => [id, placeOf(id)]));
    const merged = (old.length > 0 ? old : [undefined]).flatMap((piece, place) => {
      const here = [...changed].filter(([id]) => homes.get(id) === place);
      if (piece && here.length === 0) return [piece];
      const patched = piece && byColumn && this.#patch(piece, new Map(here), cells);
      if (patched) return [patched];
      const rows = new Map(piece ? this.#read(piece).map((row) => [row.id as string, row]) : []);
      for (const column of Object.keys(piece?.columns ?? {})) cells.set(`${piece?.key} ${column}`, undefined);
      for (const [id, row] of here) {
        if (row) rows.set(id, row);
        else rows.delete(id);
      }
      const sorted = [...rows.keys()].sort().map((id) => rows.get(id) as Row);
      const pieceCount = Math.ceil(sorted.length / rowsPerChunk);
      return Array.from({ length: pieceCount }, (_, i) =>
        this.#write(
          `${position} ${place} ${i}`,
          sorted.slice(i * rowsPerChunk, (i + 1) * rowsPerChunk),
          cells,
        ),
      );
    });
    this.#disk.set({ ...Object.fromEntries(cells), pieces: merged, state: { ...empty, position } });
  }

  /** Undefined if a row is new or deleted: then the piece needs other rows, not only other cells. */
  #patch(
    piece: Piece,
    here: ReadonlyMap<string, Row | null>,
    cells: Map<string, unknown>,
  ): Piece | undefined {
    const rows = this.#read(piece);
    const ids = new Set(rows.map(({ id }) => id));
    if ([...here].some(([id, row]) => row === null || !ids.has(id))) return undefined;
    const columns = Object.entries(piece.columns).map(([column, bounds]) => {
      const own = rows.map((row) => (here.get(row.id as string) ?? row)[column] as Cell);
      if (own.every((cell, i) => cell === rows[i]?.[column])) return [column, bounds];
      cells.set(`${piece.key} ${column}`, encode(own));
      return [column, boundsOf(own)];
    });
    return { ...piece, columns: Object.fromEntries(columns) };
  }

  #write(key: string, rows: readonly Row[], cells: Map<string, unknown>): Piece {
    const columns = Object.fromEntries(
      Object.keys(rows[0] as Row).map((column) => {
        const own = rows.map((row) => row[column] as Cell);
        cells.set(`${key} ${column}`, encode(own));
        return [column, boundsOf(own)];
      }),
    );
    return { key, columns, rowCount: rows.length };
  }

  #read({ key, columns, rowCount }: Piece, wanted: readonly string[] = Object.keys(columns)): Row[] {
    const found = wanted.map(
      (column) => [column, decode(this.#disk.get(`${key} ${column}`) as Column)] as const,
    );
    return Array.from({ length: rowCount }, (_, i) =>
      Object.fromEntries(found.map(([column, own]) => [column, own[i] as Cell])),
    );
  }

  answer(query: Query): Row[] {
    const changed = new Map(this.#state.changed);
    const wanted = new Set([...columnsFor(query), ...(changed.size > 0 ? ["id"] : [])]);
    const pieces = this.#pieces;
    const rows = chunksFor(query.where ?? [], pieces)
      .flatMap((i) => this.#read(pieces[i] as Piece, [...wanted]))
      .filter(({ id }) => !changed.has(id as string));
    for (const row of changed.values()) if (row) rows.push(row);
    return select(rows, query);
  }
}
