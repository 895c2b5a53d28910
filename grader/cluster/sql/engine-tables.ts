/* What the engine knows about the clients' tables, and how their rows are stored. */

import type { ForeignKey, TableChange, TableIndex, TableSchema } from "./engine-protocol.ts";
import { haveComparableKeys, normalize, splitRecord } from "./index-keys.ts";
import type { EmbeddedPostgres } from "./pglite.ts";
import { createUnsupportedError } from "./wire.ts";

/** A table. Unlike those of a `TableSchema`, its indexes include a primary key that needs no entries. */
export interface EngineTable extends TableSchema {
  /** The object ID, by which a plan refers to it. */
  readonly oid: string;
  /** The name, qualified and quoted. */
  readonly sqlName: string;
  /** Every column that it has ever had. A dropped one has no name. `missing` is the value in rows that are older than the column. */
  readonly columns: readonly {
    readonly sql: string | null;
    readonly missing: string | null;
    readonly isNotNull: boolean;
  }[];
  readonly primaryKey: TableIndex | undefined;
  readonly checkCount: number;
  readonly hasExclusion: boolean;
  /** The object IDs of its indexes, and of its constraints other than NOT NULL. */
  readonly constraints: readonly string[];
}

/** A row of the view `engine.indexes`. */
interface IndexDescription extends Omit<TableIndex, "kind"> {
  readonly isPrimary: boolean;
  readonly isUnique: boolean;
  /** For a foreign key, the storage name of the index that it refers to. */
  readonly parent: string | null;
}

/** A primary key on one column of these types is the ID of its row. Any other is a unique index. */
const routableTypes = ["smallint", "integer", "bigint", "text", "character varying", "uuid"];

/** @throws SqlError 0A000 if a table has a key that index entries can't enforce. */
export function listTables(postgres: EmbeddedPostgres): EngineTable[] {
  const select = <Row>(view: string): Row[] =>
    postgres
      .query(`SELECT to_json(t) FROM engine.${view} t ORDER BY "storageName"`)
      .map(([json]) => JSON.parse(json!));
  const tables = select<Omit<EngineTable, "indexes" | "foreignKeys" | "primaryKey">>("tables");
  const descriptions = select<IndexDescription>("indexes");
  const indexes = new Map(descriptions.map((description) => [description.storageName, toIndex(description)]));
  const getName = (index: TableIndex) => tables.find(({ storageName }) => storageName === index.table)!.name;
  const foreignKeys = descriptions.flatMap(({ storageName, parent }): ForeignKey[] => {
    if (parent === null) return [];
    const index = indexes.get(storageName)!;
    const parentIndex = indexes.get(parent)!;
    for (const [i, { type }] of index.columns.entries())
      if (!haveComparableKeys(type, parentIndex.columns[i]!.type))
        throw createUnsupportedError(
          `a foreign key from ${type} to ${parentIndex.columns[i]!.type}`,
          "Give both columns the same type.",
        );
    return [{ index, parentIndex, childName: getName(index), parentName: getName(parentIndex) }];
  });
  return tables.map((table) => {
    const own = descriptions.filter((description) => description.table === table.storageName);
    return {
      ...table,
      indexes: own.flatMap(({ storageName }) => indexes.get(storageName) ?? []),
      primaryKey: indexes.get(own.find(({ isPrimary }) => isPrimary)?.storageName ?? ""),
      foreignKeys: foreignKeys.filter(({ index }) => index.table === table.storageName),
    };
  });
}

/** Returns undefined for an index that enforces nothing, and whose values have no keys. */
function toIndex({ isPrimary, isUnique, parent, ...index }: IndexDescription): TableIndex | undefined {
  const unsupported = index.columns.find(({ sql, type }) => !normalize(sql, type));
  if (unsupported && !isUnique && parent === null) return undefined;
  if (unsupported)
    throw createUnsupportedError(`a primary, unique or foreign key of type ${unsupported.type}`);
  const isRoutable =
    isPrimary && index.columns.length === 1 && routableTypes.includes(index.columns[0]!.type);
  return { ...index, kind: isRoutable ? "primary" : isUnique ? "unique" : "nonUnique" };
}

/** Returns what a node needs to know in order to write to a table. */
export function toTableSchema({ name, storageName, indexes, foreignKeys }: EngineTable): TableSchema {
  return { name, storageName, indexes: indexes.filter(({ kind }) => kind !== "primary"), foreignKeys };
}

/** Returns an expression for the ID of a row, which is NULL if the table has no primary key. */
export function selectId({ primaryKey }: EngineTable): string {
  if (!primaryKey) return "NULL";
  return `${primaryKey.kind === "primary" ? "" : "ROW"}(${primaryKey.columns.map(({ sql }) => sql)})::text`;
}

/** Returns an expression for the record to store. Dropped columns keep their places, so that no DDL moves a field. */
export function selectRecord({ columns }: EngineTable): string {
  return columns.length === 0 ? "''" : `ROW(${columns.map(({ sql }) => sql ?? "NULL")})::text`;
}

/** Converts a stored record to the table's current columns. */
export function upgradeRecord({ columns }: EngineTable, record: string): string {
  const stored = splitRecord(record);
  const quote = (text: string | null) => (text === null ? "" : `"${text.replace(/["\\]/g, "$&$&")}"`);
  return `(${columns.flatMap(({ sql, missing }, i) => (sql === null ? [] : [stored[i] ?? quote(missing)]))})`;
}

/** Returns whether a snapshot from before a table's change may lack rows, fields or index entries that it now needs. */
export function isOutdated(before: EngineTable | undefined, after: EngineTable): boolean {
  const describeColumns = ({ columns }: EngineTable) => columns.map(({ sql }) => sql === null).join();
  return !before || describeColumns(before) !== describeColumns(after) || hasNewConstraints(before, after);
}

function hasNewConstraints(before: EngineTable, after: EngineTable): boolean {
  return (
    after.constraints.some((constraint) => !before.constraints.includes(constraint)) ||
    after.columns.some(
      ({ isNotNull, missing }, i) => isNotNull && !(before.columns[i]?.isNotNull ?? missing !== null),
    )
  );
}

/** Returns what DDL requires of a table's existing rows, or undefined if they can stay as they are, unread. */
export function describeChange(
  before: EngineTable,
  after: EngineTable,
  rewritesRows: boolean,
): TableChange | undefined {
  if (!rewritesRows && !hasNewConstraints(before, after)) return undefined;
  const isNew = (index: TableIndex) =>
    index.table === after.storageName &&
    !before.indexes.some(({ storageName }) => storageName === index.storageName);
  const schema = toTableSchema(after);
  const foreignKeys = schema.foreignKeys.filter(({ index }) => isNew(index));
  const needsAllRows =
    after.hasExclusion ||
    (after.primaryKey !== undefined && after.primaryKey.storageName !== before.primaryKey?.storageName) ||
    foreignKeys.some(({ parentIndex }) => rewritesRows || isNew(parentIndex));
  const table = { ...schema, indexes: schema.indexes.filter(isNew), foreignKeys };
  return { table, missingValues: after.columns.map(({ missing }) => missing), rewritesRows, needsAllRows };
}
