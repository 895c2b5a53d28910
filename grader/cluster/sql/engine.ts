import { findAccesses, type PlanNode } from "./access-plan.ts";
import { parseCommands } from "./classify.ts";
import type {
  AccessPlan,
  BoundQuery,
  CatalogEntry,
  EngineExecution,
  EngineMethods,
  EngineOutcome,
  EngineRequest,
  EngineResponse,
  EngineScope,
  SequenceValues,
  TableAccess,
  TableChanges,
  TableRows,
} from "./engine-protocol.ts";
import { type EngineTable, engineRole, initialClientRole } from "./engine-schema.ts";
import { createLimitError, maxTransferBytes, maxWrittenRows } from "./limits.ts";
import type { EmbeddedPostgres } from "./pglite.ts";
import {
  createSerializationError,
  decodeRows,
  encodeInt16,
  quoteIdentifier,
  quoteLiteral,
  SqlError,
} from "./wire.ts";

/** There is no autovacuum, so the dead rows that statements leave behind are discarded after this many. */
const statementsPerCleanup = 200;

const becomeEngine = [`SET LOCAL SESSION AUTHORIZATION ${engineRole}`, "RESET ALL"];
const register = ({ id, truncatedTables }: CatalogEntry) =>
  `SELECT engine.register(${quoteLiteral(id)}, ARRAY[${truncatedTables.map(quoteLiteral)}]::regclass[])`;

/** The IDs of a table's loaded rows by their `ctid`, which changes when a row is updated. */
type IdsByLocation = ReadonlyMap<string, string>;

/**
 * Evaluates SQL without storing any data. Its tables are always empty: a statement is given the rows that it needs, runs,
 * and is rolled back. The engine therefore never decides what is committed or what a transaction sees.
 */
export class SqlEngine implements EngineMethods {
  readonly #postgres: EmbeddedPostgres;
  /** The longest catalog that any transaction has shown us. */
  readonly #catalog: CatalogEntry[] = [];
  #tables: readonly EngineTable[] = [];
  /** The length of the catalog after each table was created or last rewritten, by storage name. */
  readonly #tableVersions = new Map<string, number>();
  #hasSequences = false;
  #statementCount = 0;
  /** The current names of the clients' one role and one database. */
  #names = { user: initialClientRole, database: "postgres" };

  constructor(postgres: EmbeddedPostgres) {
    this.#postgres = postgres;
    // This frees the name "postgres" for clients. ALTER ROLE refuses to rename the session's user.
    postgres.query(
      `UPDATE pg_authid SET rolname = '${engineRole}' WHERE rolname = current_user`,
      `SET SESSION AUTHORIZATION ${engineRole}`,
    );
  }

  /** Calls one of the methods below. If this throws, the engine's state is unknown, and it must be replaced. */
  handle({ method, args }: EngineRequest): EngineResponse {
    try {
      return { value: Reflect.apply(this[method], this, args) };
    } catch (error) {
      if (!(error instanceof SqlError)) throw error;
      return { error: error.response };
    }
  }

  reset(): void {
    const role = quoteIdentifier(this.#names.user);
    this.#postgres.query(
      `DROP OWNED BY ${role} CASCADE`,
      `GRANT CREATE ON SCHEMA public TO ${role}`,
      "DELETE FROM engine.relations",
    );
    this.#catalog.length = 0;
    this.#tables = [];
    this.#tableVersions.clear();
    this.#hasSequences = false;
  }

  parse(sql: string) {
    return parseCommands(sql);
  }

  run(scope: EngineScope, query: BoundQuery, step: "statement" | "portal" | "execute"): Uint8Array {
    return this.#withScratchTransaction(scope, () => {
      this.#becomeClient(scope);
      return Buffer.concat(this.#postgres.run(query, step));
    });
  }

  plan(scope: EngineScope, query: BoundQuery, entry: CatalogEntry | undefined): AccessPlan {
    return this.#withScratchTransaction(scope, (tables) => {
      this.#becomeClient(scope);
      const plan = entry ? this.#planDdl(scope, query, entry, tables) : this.#planQuery(query, tables);
      // The snapshot holds the rows in their old format, or lacks the table altogether.
      const changed = plan.tables.find(
        ({ storageName }) => (this.#tableVersions.get(storageName) ?? 0) > scope.catalog.length,
      );
      if (changed)
        throw createSerializationError(
          `${changed.name} was created, altered or truncated after this transaction began`,
        );
      return { ...plan, catalogVersion: this.#catalog.length };
    });
  }

  execute(scope: EngineScope, execution: EngineExecution): EngineOutcome | undefined {
    const { query, entry, plan, rows, sequences, hiddenKeyPrefix } = execution;
    return this.#withScratchTransaction(scope, (tables) => {
      if (plan.catalogVersion !== this.#catalog.length) return undefined;
      const loadedIds = plan.tables.map(({ storageName }, i) =>
        this.#load(findTable(tables, storageName)!, rows[i]!),
      );
      const hasSequences = this.#hasSequences || scope.pending.length > 0 || entry !== undefined;
      const findAdvanced = () => (hasSequences ? this.#findAdvancedSequences(sequences) : new Map());
      if (hasSequences) this.#setSequences(sequences);
      // PostgreSQL checks even an unchanged foreign key if the row was inserted in the same transaction, as ours are.
      if (plan.skipsConstraints) this.#postgres.query("SET LOCAL session_replication_role = replica");
      this.#postgres.query("SAVEPOINT statement");
      this.#becomeClient(scope);
      let messages: Buffer;
      try {
        messages = Buffer.concat(this.#postgres.run(query, "execute"));
        if (messages.length > maxTransferBytes) throw createLimitError("resultBytes");
      } catch (error) {
        if (!(error instanceof SqlError)) throw error;
        this.#postgres.query("ROLLBACK TO statement");
        return {
          messages: Buffer.alloc(0),
          error: error.response,
          changes: [],
          sequences: findAdvanced(),
        };
      }
      // A read-only transaction can't become writable again, but it has nothing to report either.
      this.#postgres.query(
        ...(entry || plan.tables.some(({ isWritten }) => isWritten)
          ? becomeEngine
          : ["ROLLBACK TO statement"]),
      );
      if (entry) this.#postgres.query(register(entry));
      const tablesAfter = entry ? this.#listTables() : tables;
      return {
        messages,
        error: undefined,
        changes: plan.tables.map(({ storageName, isWritten }, i) => {
          const table = findTable(tablesAfter, storageName);
          return table && isWritten
            ? this.#findChanges(table, rows[i]!, loadedIds[i]!, hiddenKeyPrefix)
            : new Map();
        }),
        sequences: findAdvanced(),
      };
    });
  }

  #planQuery(query: BoundQuery, tables: readonly EngineTable[]): Omit<AccessPlan, "catalogVersion"> {
    const root = query.copy ? this.#explainCopy(query.copy.table) : this.#explain(query);
    return { ...findAccesses(query.sql, root, tables), createdTables: [] };
  }

  /** COPY has no plan, but needs the same rows as any other insert. */
  #explainCopy(table: string): PlanNode {
    const [[name = ""] = []] = this.#postgres.query(
      `SELECT relname FROM pg_class WHERE oid = ${quoteLiteral(table)}::regclass`,
    );
    return { "Node Type": "ModifyTable", Schema: "public", "Relation Name": name };
  }

  #explain(query: BoundQuery): PlanNode {
    this.#postgres.query("SET LOCAL enable_seqscan = off", "SET LOCAL enable_bitmapscan = off");
    const prefix = "EXPLAIN (FORMAT JSON, VERBOSE, COSTS OFF) ";
    try {
      const explain = { ...query, sql: prefix + query.sql, resultFormats: encodeInt16(0) };
      const [[json] = []] = decodeRows(this.#postgres.run(explain, "execute"));
      return (JSON.parse(json!) as [{ Plan: PlanNode }])[0].Plan;
    } catch (error) {
      throw error instanceof SqlError ? error.shiftPosition(-prefix.length) : error;
    }
  }

  /** Tries DDL on the empty tables. It needs the rows of each table that gains a requirement, and none of a dropped one. */
  #planDdl(
    scope: EngineScope,
    query: BoundQuery,
    entry: CatalogEntry,
    before: readonly EngineTable[],
  ): Omit<AccessPlan, "catalogVersion"> {
    this.#checkCatalogIsCurrent(scope);
    this.#postgres.run(query, "execute");
    this.#postgres.query(...becomeEngine, register(entry));
    const after = this.#listTables();
    return {
      tables: before.flatMap((table): TableAccess[] => {
        const { name, storageName } = table;
        const changed = findTable(after, storageName);
        if (changed && !hasNewRequirements(table, changed)) return [];
        return [{ name, storageName, ids: changed ? "all" : [], isWritten: true }];
      }),
      createdTables: after.map(({ storageName }) => storageName).filter((name) => !findTable(before, name)),
      locksReads: true,
      isUpsert: false,
    };
  }

  /** Runs `work` in a transaction that has the client's uncommitted DDL applied, and then rolls everything back. */
  #withScratchTransaction<Result>(
    scope: EngineScope,
    work: (tables: readonly EngineTable[]) => Result,
  ): Result {
    this.#catchUp(scope.catalog);
    this.#adoptNames(scope.client);
    if (++this.#statementCount % statementsPerCleanup === 0 && this.#tables.length > 0)
      this.#postgres.query(`TRUNCATE ${this.#tables.map(({ sqlName }) => sqlName)}`);
    const { isolation, isDeferrable } = scope.modes;
    this.#begin(scope.nowMs, `ISOLATION LEVEL ${isolation} ${isDeferrable ? "" : "NOT"} DEFERRABLE`);
    try {
      if (scope.pending.length === 0) return work(this.#tables);
      this.#checkCatalogIsCurrent(scope);
      for (const entry of scope.pending) this.#define(entry);
      return work(this.#listTables());
    } finally {
      this.#postgres.query("ROLLBACK");
    }
  }

  #begin(nowMs: number, modes = ""): void {
    // PGlite reads the time from Date.now, and `now()` must stay the same throughout the client's transaction.
    const { now } = Date;
    Date.now = () => nowMs;
    this.#postgres.query(`BEGIN ${modes}`);
    Date.now = now;
  }

  /** Renames the role and the database after the client's, so that every function, view and setting reports those. */
  #adoptNames({ user, database }: CatalogEntry["names"]): void {
    if (user === this.#names.user && database === this.#names.database) return;
    this.#postgres.query(
      `UPDATE pg_authid SET rolname = ${quoteLiteral(user)} WHERE rolname = ${quoteLiteral(this.#names.user)}`,
      `UPDATE pg_database SET datname = ${quoteLiteral(database)} WHERE datname = current_database()`,
    );
    this.#names = { user, database };
  }

  /** The statement that drops the engine's privileges until the end of the transaction. */
  get #setClientRole(): string {
    return `SET LOCAL SESSION AUTHORIZATION ${quoteLiteral(this.#names.user)}`;
  }

  #becomeClient({ client, modes, settings }: EngineScope): void {
    this.#postgres.query(
      this.#setClientRole,
      `SET LOCAL workbook.process_id = ${client.processId}`,
      `SET LOCAL workbook.client_port = ${client.clientPort}`,
      `SET LOCAL workbook.server_port = ${client.serverPort}`,
      ...settings,
      ...(modes.isReadOnly ? ["SET LOCAL transaction_read_only = on"] : []),
    );
  }

  #checkCatalogIsCurrent({ catalog }: EngineScope): void {
    if (catalog.length < this.#catalog.length)
      throw createSerializationError("another transaction has changed the schema");
  }

  #catchUp(catalog: readonly CatalogEntry[]): void {
    if (catalog.some(({ id }, i) => id !== (this.#catalog[i]?.id ?? id))) {
      const hint = "A committed write to the catalog row was lost. See `npm run grade 14`.";
      throw SqlError.create(
        "XX001",
        "your database has returned two contradictory versions of the catalog",
        hint,
      );
    }
    for (const entry of catalog.slice(this.#catalog.length)) {
      const before = this.#tables;
      this.#adoptNames(entry.names);
      this.#begin(entry.nowMs);
      this.#define(entry);
      this.#postgres.query("COMMIT");
      this.#catalog.push(entry);
      this.#tables = this.#listTables();
      this.#hasSequences = this.#postgres.query("SELECT 1 FROM engine.sequences").length > 0;
      for (const table of this.#tables)
        if (hasNewRequirements(findTable(before, table.storageName), table))
          this.#tableVersions.set(table.storageName, this.#catalog.length);
    }
  }

  #define(entry: CatalogEntry): void {
    this.#postgres.query(this.#setClientRole, ...entry.settings, entry.sql, ...becomeEngine, register(entry));
  }

  #listTables(): EngineTable[] {
    return this.#postgres.query("SELECT to_json(t) FROM engine.tables t").map(([json]) => JSON.parse(json!));
  }

  /** Inserts stored rows without checking them again, since a constraint such as `expires > now()` may no longer hold. */
  #load({ sqlName, checkCount }: EngineTable, rows: TableRows): IdsByLocation {
    if (rows.size === 0) return new Map();
    const values = `unnest(ARRAY[${[...rows.values()].map(quoteLiteral)}]::${sqlName}[])`;
    // No setting disables CHECK constraints, but PostgreSQL doesn't look for any if the catalog says that there are none.
    const setCheckCount = (count: number) =>
      checkCount === 0
        ? []
        : [`UPDATE pg_class SET relchecks = ${count} WHERE oid = ${quoteLiteral(sqlName)}::regclass`];
    const locations = this.#postgres.query(
      // This disables foreign keys, so the tables can be loaded in any order.
      "SET LOCAL session_replication_role = replica",
      ...setCheckCount(0),
      `INSERT INTO ${sqlName} OVERRIDING SYSTEM VALUE SELECT * FROM ${values} RETURNING ctid`,
      ...setCheckCount(checkCount),
      "RESET session_replication_role",
    );
    return new Map([...rows.keys()].map((id, i) => [locations[i]![0]!, id]));
  }

  /** Compares a table with the rows that were loaded. It stops once there are too many to commit, which the node then reports. */
  #findChanges(
    { sqlName, idExpression }: EngineTable,
    loadedRows: TableRows,
    loadedIds: IdsByLocation,
    hiddenKeyPrefix: string,
  ): TableChanges {
    const rows = this.#postgres.query(
      `SELECT r.ctid, ${idExpression ?? "NULL"}, ROW(r.*)::text FROM ${sqlName} r LIMIT ${loadedIds.size + maxWrittenRows + 1}`,
    ) as [string, string, string][];
    // Rows that the statement left alone keep their hidden keys. Updated ones take over the keys that became free.
    const locations = new Set(rows.map(([location]) => location));
    const freeIds = [...loadedIds]
      .flatMap(([location, id]) => (locations.has(location) ? [] : [id]))
      .values();
    const changes = new Map<string, string | null>([...loadedRows.keys()].map((id) => [id, null]));
    for (const [i, [location, key, value]] of rows.entries()) {
      const loadedId = loadedIds.get(location);
      const id =
        idExpression === null ? (loadedId ?? freeIds.next().value ?? `${hiddenKeyPrefix}-${i}`) : key;
      // `SET v = v` is a write too. It is the usual way to force a conflict at snapshot isolation.
      if (id === loadedId && value === loadedRows.get(id)) changes.delete(id);
      else changes.set(id, value);
    }
    return changes;
  }

  /** Sets every sequence, because a rollback doesn't undo what earlier statements did to them. */
  #setSequences(values: SequenceValues): void {
    const value = `(${quoteLiteral(JSON.stringify(Object.fromEntries(values)))}::json ->> storage_name)::bigint`;
    this.#postgres.query(
      `SELECT setval(relation, coalesce(${value}, seqstart), ${value} IS NOT NULL) FROM engine.sequences`,
    );
  }

  #findAdvancedSequences(before: SequenceValues): SequenceValues {
    const after = this.#postgres.query(
      "SELECT storage_name, pg_sequence_last_value(relation) FROM engine.sequences",
    );
    return new Map(
      (after as [string, string][]).filter(([name, value]) => value !== (before.get(name) ?? "")),
    );
  }
}

function findTable(tables: readonly EngineTable[], storageName: string): EngineTable | undefined {
  return tables.find((table) => table.storageName === storageName);
}

function hasNewRequirements(before: EngineTable | undefined, after: EngineTable): boolean {
  return after.requirements.some((requirement) => !before?.requirements.includes(requirement));
}
