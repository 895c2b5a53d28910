/* The requests that nodes send to the SQL engine. Each carries all the state it needs, so the engine can restart at any time. */

import { encodeInt16, encodeInt32, SqlError } from "./wire.ts";

/** The version of PostgreSQL that the engine is built from. */
export const serverVersion = "19";

/** A statement with its parameters. The byte fields are encoded as in the Parse and Bind messages. */
export interface BoundQuery {
  readonly sql: string;
  readonly parameterTypes: Uint8Array;
  /** The formats of the parameters, followed by their values. */
  readonly parameters: Uint8Array;
  readonly resultFormats: Uint8Array;
  /** For COPY FROM STDIN, the quoted name of its table, and the client's data once that has arrived. */
  readonly copy?: { readonly table: string; readonly data?: Uint8Array };
}

/** Creates a query that has no parameters and returns text. */
export function createPlainQuery(sql: string): BoundQuery {
  return { sql, parameterTypes: encodeInt16(0), parameters: encodeInt32(0), resultFormats: encodeInt16(0) };
}

/** One DDL statement of the catalog, with the client, the settings and the time with which it ran. */
export interface CatalogEntry {
  readonly sql: string;
  /** The statement may depend on this, as in `CREATE TABLE postgres.public.t` or `DEFAULT pg_backend_pid()`. */
  readonly client: SqlClientIdentity;
  readonly settings: readonly string[];
  /** The value of a literal such as `'now'`, in milliseconds since 1970. */
  readonly nowMs: number;
  /** The quoted names of the tables that it truncates. Each gets a new storage name, which leaves its rows behind. */
  readonly truncatedTables: readonly string[];
  /** A suffix that makes the storage names of the relations that it creates unique. */
  readonly id: string;
}

/** What functions such as `current_user` and `pg_backend_pid` report about a connection. */
export interface SqlClientIdentity {
  readonly user: string;
  readonly database: string;
  readonly processId: number;
  readonly clientPort: number;
  readonly serverPort: number;
}

/** The state of a client's transaction that affects the meaning of a statement. */
export interface EngineScope {
  /** The committed DDL in the transaction's snapshot. The catalog only grows. */
  readonly catalog: readonly CatalogEntry[];
  /** The transaction's own DDL. */
  readonly pending: readonly CatalogEntry[];
  /** The value of `now()`, in milliseconds since 1970. */
  readonly nowMs: number;
  readonly client: SqlClientIdentity;
  readonly modes: Required<TransactionModes>;
  /** SET statements. */
  readonly settings: readonly string[];
}

/** An index in the store. Every foreign key has one on its own columns, in the order of the key that it refers to. */
export interface TableIndex {
  readonly name: string;
  readonly storageName: string;
  /** The storage name of its table. */
  readonly table: string;
  /** The keys of a "primary" index are the IDs of the rows, so it has no entries. */
  readonly kind: "primary" | "unique" | "nonUnique";
  /** Its columns or expressions. `position` is that of a column's field in a stored record, from 1. */
  readonly columns: readonly { readonly sql: string; readonly type: string; readonly position?: number }[];
  readonly predicate: string | null;
  /** A row has no entry if any of its values is NULL ("distinct"), or if all are ("matchFull"). */
  readonly nulls: "distinct" | "notDistinct" | "matchFull";
}

/** A foreign key. A child and its parent have the same key in their indexes. */
export interface ForeignKey {
  readonly index: TableIndex;
  readonly parentIndex: TableIndex;
  readonly childName: string;
  readonly parentName: string;
}

/** The indexes that a write to a table must maintain, and the foreign keys from it to its parents. */
export interface TableSchema {
  /** The table's name in SQL. */
  readonly name: string;
  /** The table's name in the store. It survives a RENAME, and changes if the table is truncated or created again. */
  readonly storageName: string;
  readonly indexes: readonly TableIndex[];
  readonly foreignKeys: readonly ForeignKey[];
}

/** The rows that have one of these keys in an index. */
export interface IndexLookup {
  readonly index: TableIndex;
  readonly keys: readonly string[];
}

/** The rows of one table that a statement reads. */
export interface TableAccess extends Pick<TableSchema, "name" | "storageName"> {
  readonly lookups: readonly IndexLookup[] | "all";
  readonly isWritten: boolean;
}

/** The work that DDL requires on a table's existing rows. */
export interface TableChange {
  /** The table, with only its new indexes and foreign keys. */
  readonly table: TableSchema;
  /** The value of each column in the rows that are older than it, on which the new keys may depend. */
  readonly missingValues: readonly (string | null)[];
  /** Whether a new column has a volatile default, so that each row needs a value of its own. */
  readonly rewritesRows: boolean;
  /** Whether PostgreSQL must see all the rows at once, as it must if they get new IDs. */
  readonly needsAllRows: boolean;
}

/** What a statement needs from the store. */
export interface AccessPlan {
  readonly tables: readonly TableAccess[];
  /** The tables that it may write, including by cascades. */
  readonly writable: readonly TableSchema[];
  /** The foreign keys of the tables that it inserts into or updates, other than by cascades. */
  readonly checkedKeys: readonly ForeignKey[];
  readonly change?: TableChange | undefined;
  /** For DDL, hashes of the whole schema before and after it. */
  readonly schemas?: { readonly before: string; readonly after: string };
  /** Whether DDL, an exclusion constraint or FOR UPDATE depends on rows that are only read, which must be locked at any level. */
  readonly locksReads: boolean;
  /** Whether the statement has a locking clause, such as FOR UPDATE or FOR SHARE. */
  readonly locksRows: boolean;
  /** Whether the statement has an ON CONFLICT clause. */
  readonly isUpsert: boolean;
  /** The length of the catalog that the plan is valid for. */
  readonly catalogVersion: number;
}

/** A table's records, in PostgreSQL's text format. A row's ID is its primary key as text, or a hidden key if the table has none. */
export type TableRows = ReadonlyMap<string, string>;

/** A record, and what is derived from it. */
export type IndexedRow = {
  readonly value: string;
  /** Its key in each index, by the index's storage name. See also `getRecord`. */
  readonly derived: { readonly [owner: string]: string };
  /** The ID that it had before the statement that updated it. */
  readonly previousId?: string | undefined;
};

/** The rows that a statement has written, by ID, even if it left them as they were. Null is a deletion. */
export type TableChanges = ReadonlyMap<string, IndexedRow | null>;

/** The last value of each sequence, by storage name. Null means that none has been used. */
export type SequenceValues = ReadonlyMap<string, string | null>;

/** A statement, with everything that it reads. */
export interface EngineExecution {
  readonly query: BoundQuery;
  /** The catalog entry that the statement becomes, if it is DDL. */
  readonly entry: CatalogEntry | undefined;
  readonly catalogVersion: number;
  readonly tables: readonly {
    readonly storageName: string;
    readonly rows: TableRows;
    readonly isWritten: boolean;
  }[];
  readonly sequences: SequenceValues;
  /** Whether the tables include every parent that a written row could refer to, so that PostgreSQL can check foreign keys. */
  readonly hasAllParents?: boolean;
  /** Whether the outcome must have `proposals`. */
  readonly reportsProposals?: boolean;
  /** The seed of `random()`, from 0 to 1, so that evaluating the statement again doesn't draw other keys. */
  readonly seed: number;
  /** A prefix for the hidden keys of new rows, which no other statement uses. */
  readonly hiddenKeyPrefix: string;
}

/** The effects of a statement. */
export interface EngineOutcome {
  /** The messages for the client. */
  readonly messages: Uint8Array;
  /** The ErrorResponse, if the statement failed. It may still have advanced sequences. */
  readonly error: Uint8Array | undefined;
  /** The changes to each table of the execution, in the same order. It is empty if the statement failed. */
  readonly changes: readonly TableChanges[];
  /** On request, the rows that it tried to insert into each table, even if it then skipped them or failed. */
  readonly proposals?: readonly (readonly { readonly id: string; readonly row: IndexedRow }[])[] | undefined;
  /** The sequences that the statement advanced. */
  readonly sequences: SequenceValues;
}

/** The options of BEGIN and SET TRANSACTION. */
export interface TransactionModes {
  readonly isolation?: string;
  readonly isReadOnly?: boolean;
  readonly isDeferrable?: boolean;
}

/** A statement, classified by how the front end handles it. `offset` counts the characters of the client's text before `sql`. */
export type SqlCommand = { readonly sql: string; readonly offset: number } & (
  | { readonly kind: "commit" | "rollback" }
  /** COPY TO has no plan, but needs the same rows as `planSql`. */
  | { readonly kind: "query"; readonly planSql?: string }
  | { readonly kind: "ddl"; readonly truncatedTables?: readonly string[]; readonly notice?: string }
  | { readonly kind: "copy"; readonly table: string }
  /** A statement that has nothing to do here, except to check that its tables exist. */
  | {
      readonly kind: "noOp";
      readonly tag: "CREATE SCHEMA" | "VACUUM" | "ANALYZE";
      readonly tables: readonly string[];
    }
  | { readonly kind: "explain"; readonly querySql: string; readonly isAnalyze: boolean }
  | { readonly kind: "show" | "savepoint" | "release" | "rollbackTo"; readonly name: string }
  /** `value` is undefined for RESET. */
  | { readonly kind: "set"; readonly name: string; readonly value: string | undefined; readonly tag: string }
  | { readonly kind: "setModes" | "setDefaultModes"; readonly modes: TransactionModes }
  | { readonly kind: "begin"; readonly modes: TransactionModes; readonly tag: string }
  /** `name` is undefined for DEALLOCATE ALL. */
  | { readonly kind: "deallocate"; readonly name: string | undefined }
  | { readonly kind: "unsupported"; readonly feature: string; readonly hint?: string | undefined }
);

/** The engine's operations. Each throws a `SqlError` if the statement is invalid. */
export interface EngineMethods {
  /** Forgets the catalog, so that the engine can serve another database. */
  reset(): void;
  parse(sql: string): SqlCommand[];
  /**
   * Returns the messages that describe a query, or with "execute", that result from one that reads no tables. A COPY
   * without its data returns the CopyInResponse.
   */
  run(scope: EngineScope, query: BoundQuery, step: "statement" | "portal" | "execute"): Uint8Array;
  plan(scope: EngineScope, query: BoundQuery, entry: CatalogEntry | undefined): AccessPlan;
  /** Returns undefined if the catalog has changed since the statement was planned. */
  execute(scope: EngineScope, execution: EngineExecution): EngineOutcome | undefined;
  /** Runs DDL on some of a table's rows, and returns them as it leaves them, or its error. Foreign keys aren't checked. */
  backfill(
    scope: EngineScope,
    entry: CatalogEntry,
    table: string,
    rows: TableRows,
  ): { readonly rows: TableChanges; readonly error?: Uint8Array };
}

/** A call of one of the `EngineMethods`. */
export interface EngineRequest {
  readonly method: keyof EngineMethods;
  readonly args: readonly unknown[];
}

/** A call's return value, or its ErrorResponse. */
export type EngineResponse = { readonly value: unknown } | { readonly error: Uint8Array };

/** Sends a request to the engine. Aborting the signal cancels it, which results in an error response. */
export type EngineTransport = (request: EngineRequest, signal: AbortSignal) => Promise<EngineResponse>;

/** Calls the engine, and rejects with a `SqlError` if the call fails. */
export type EngineCaller = <Method extends keyof EngineMethods>(
  method: Method,
  ...args: Parameters<EngineMethods[Method]>
) => Promise<ReturnType<EngineMethods[Method]>>;

/** The SQLSTATE, which is ours, of a call that has only replayed more of the catalog, and must be repeated. */
export const stillReplayingCode = "55W01";

/** Creates an `EngineCaller` from a function that delivers requests. */
export function createEngineCaller(send: (request: EngineRequest) => Promise<EngineResponse>): EngineCaller {
  return async (method, ...args) => {
    for (;;) {
      const response = await send({ method, args });
      if (!("error" in response)) return response.value as never;
      const error = new SqlError(response.error);
      if (error.code !== stillReplayingCode) throw error;
    }
  };
}

/** The settings that clients may change. All of them affect only how values are parsed or displayed. */
export const supportedSettings: readonly string[] = [
  "application_name",
  "bytea_output",
  "client_min_messages",
  "datestyle",
  "extra_float_digits",
  "intervalstyle",
  "timezone",
  "workbook.trace",
];
