import { findAccesses, findTableUses, type TableUses } from "./access-plan.ts";
import { parseCommands } from "./classify.ts";
import {
  type AccessPlan,
  type BoundQuery,
  type CatalogEntry,
  type EngineExecution,
  type EngineMethods,
  type EngineOutcome,
  type EngineRequest,
  type EngineResponse,
  type EngineScope,
  type SequenceValues,
  type SqlClientIdentity,
  stillReplayingCode,
  type TableRows,
} from "./engine-protocol.ts";
import { findChanges, type IdsByLocation, selectRows, watchProposals } from "./engine-rows.ts";
import { engineRole, initialClientRole } from "./engine-schema.ts";
import {
  describeChange,
  type EngineTable,
  isOutdated,
  listTables,
  toTableSchema,
  upgradeRecord,
} from "./engine-tables.ts";
import { createLimitError, maxTransferBytes } from "./limits.ts";
import type { EmbeddedPostgres } from "./pglite.ts";
import { type PlanNode, parsePlan } from "./plan-tree.ts";
import {
  createSerializationError,
  createUnsupportedError,
  encodeInt16,
  getType,
  quoteIdentifier,
  quoteLiteral,
  SqlError,
} from "./wire.ts";

/** There is no autovacuum, so the dead rows that statements leave behind are discarded after this many statements or loaded rows. */
const cleanupInterval = { statements: 200, rows: 2_000 };

/** A call that replayed all of a long catalog would be killed for taking too long, and so would every later one. */
const maxReplayedEntries = 10;

/** These make PostgreSQL send its plan as a notice, and prefer a plain index scan, which shows that a partial index applies. */
const planSettings = [
  ...["debug_print_plan = on", "debug_pretty_print = off", "client_min_messages = log"],
  ...["enable_seqscan = off", "enable_bitmapscan = off", "enable_indexonlyscan = off"],
];

const becomeEngine = [`SET LOCAL SESSION AUTHORIZATION ${engineRole}`, "RESET ALL"];
const register = ({ id, truncatedTables }: CatalogEntry) =>
  `SELECT engine.register(${quoteLiteral(id)}, ARRAY[${truncatedTables.map(quoteLiteral)}]::regclass[])`;

/**
 * Evaluates SQL without storing any data. Its tables are always empty: a statement is given the rows that it needs, runs,
 * and is rolled back. The engine therefore never decides what is committed or what a transaction sees.
 */
export class SqlEngine implements EngineMethods {
  readonly #postgres: EmbeddedPostgres;
  /** The longest catalog that any transaction has shown us. */
  readonly #catalog: CatalogEntry[] = [];
  #tables: readonly EngineTable[] = [];
  /** The length of the catalog after each table was created or last gained a column or a constraint, by storage name. */
  readonly #tableVersions = new Map<string, number>();
  #hasSequences = false;
  #sinceCleanup = { statements: 0, rows: 0 };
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
    return parseCommands(sql, () => this.#postgres.findSyntaxError(sql));
  }

  run(scope: EngineScope, query: BoundQuery, step: "statement" | "portal" | "execute"): Uint8Array {
    return this.#withScratchTransaction(scope, () => {
      this.#becomeClient(scope);
      return Buffer.concat(this.#postgres.run(query, step));
    });
  }

  plan(scope: EngineScope, query: BoundQuery, entry: CatalogEntry | undefined): AccessPlan {
    return this.#withScratchTransaction(scope, (tables) => {
      const plan = entry ? this.#planDdl(scope, query, entry, tables) : this.#planQuery(scope, query, tables);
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
    const { query, entry, sequences, hiddenKeyPrefix } = execution;
    return this.#withScratchTransaction(scope, (tables) => {
      if (execution.catalogVersion !== this.#catalog.length) return undefined;
      const used = execution.tables.map(({ storageName }) => findTable(tables, storageName)!);
      const loadedIds = execution.tables.map(({ rows }, i) => this.#load(used[i]!, rows));
      const hasSequences = this.#hasSequences || scope.pending.length > 0 || entry !== undefined;
      const findAdvanced = () => (hasSequences ? this.#findAdvancedSequences(sequences) : new Map());
      if (hasSequences) this.#setSequences(sequences);
      const checks = execution.hasAllParents ? ["SET LOCAL session_replication_role = replica"] : [];
      const listProposals = execution.reportsProposals ? watchProposals(this.#postgres, used) : undefined;
      this.#postgres.query(...checks, `SELECT setseed(${execution.seed})`, "SAVEPOINT statement");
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
          proposals: listProposals?.(),
          sequences: findAdvanced(),
        };
      }
      // A read-only transaction can't become writable again, but it has nothing to report either.
      this.#postgres.query(
        ...(entry || execution.tables.some(({ isWritten }) => isWritten)
          ? becomeEngine
          : ["ROLLBACK TO statement"]),
      );
      if (entry) this.#postgres.query(register(entry));
      const tablesAfter = entry ? listTables(this.#postgres) : tables;
      return {
        messages,
        error: undefined,
        proposals: listProposals?.(),
        changes: execution.tables.map(({ storageName, isWritten }, i) => {
          const table = findTable(tablesAfter, storageName);
          if (!table || !isWritten) return new Map();
          const isParent = tables.some(({ foreignKeys }) =>
            foreignKeys.some((key) => key.parentIndex.table === storageName),
          );
          return findChanges(this.#postgres, table, loadedIds[i]!, {
            hiddenKeyPrefix,
            isDdl: entry !== undefined,
            isParent,
          });
        }),
        sequences: findAdvanced(),
      };
    });
  }

  backfill(scope: EngineScope, entry: CatalogEntry, storageName: string, rows: TableRows) {
    return this.#withScratchTransaction(scope, (tables) => {
      this.#checkCatalogIsCurrent(scope);
      // A rewrite moves the rows, but keeps them in order.
      const loadInOrder = (table: EngineTable) => {
        const ids = this.#load(table, rows);
        return this.#postgres
          .query(`SELECT ctid FROM ${table.sqlName}`)
          .map(([location]) => ids.get(location!)!);
      };
      this.#setSequences(new Map());
      // A statement that is evaluated twice rewinds the generator, so two batches could otherwise draw the same values.
      this.#postgres.query(`SELECT setseed(${Math.random()})`, "SAVEPOINT backfill");
      let ids: string[] | undefined;
      try {
        const loadedIds = loadInOrder(findTable(tables, storageName)!);
        this.#define(entry);
        if (this.#findAdvancedSequences(new Map()).size > 0) throw createLimitError("changedTable");
        ids = loadedIds;
      } catch (error) {
        if (!(error instanceof SqlError)) throw error;
        if (error.code !== "23503") return { rows: new Map(), error: error.response };
        // No parents are loaded. PostgreSQL checks foreign keys last, so the rows have passed all the other checks.
        this.#postgres.query("ROLLBACK TO backfill");
        this.#define(entry);
      }
      const table = findTable(listTables(this.#postgres), storageName)!;
      const order = ids ?? loadInOrder(table);
      return {
        rows: new Map(selectRows(this.#postgres, table, rows.size).map(({ row }, i) => [order[i]!, row])),
      };
    });
  }

  #planQuery(
    scope: EngineScope,
    query: BoundQuery,
    tables: readonly EngineTable[],
  ): Omit<AccessPlan, "catalogVersion"> {
    this.#becomeClient(scope);
    if (query.copy) return findAccesses(this.#findCopyUses(query.copy.table, tables), tables);
    const plan = this.#explain(query);
    // Under the client's settings, the text of a constant could be rounded, or mean something else.
    this.#postgres.query(...becomeEngine);
    return findAccesses(findTableUses(plan, tables, this.#postgres), tables);
  }

  /** COPY has no plan, but needs the same rows as any other insert. */
  #findCopyUses(name: string, tables: readonly EngineTable[]): TableUses {
    const [oid] = this.#postgres.query(`SELECT ${quoteLiteral(name)}::regclass::oid`).flat();
    const table = tables.find((candidate) => candidate.oid === oid);
    if (!table) throw createUnsupportedError("COPY into anything but a table");
    return { reads: [], writes: [{ table, isDelete: false }], locksRows: false, isUpsert: false };
  }

  #explain(query: BoundQuery): PlanNode[] {
    this.#postgres.query(...planSettings.map((setting) => `SET LOCAL ${setting}`));
    const prefix = "EXPLAIN (COSTS OFF) ";
    try {
      const explain = { ...query, sql: prefix + query.sql, resultFormats: encodeInt16(0) };
      // The planner may call functions, whose own plans come first.
      const notice = this.#postgres.run(explain, "execute").findLast((message) => getType(message) === "N");
      return parsePlan(new SqlError(notice!).detail);
    } catch (error) {
      throw error instanceof SqlError ? error.shiftPosition(-prefix.length) : error;
    }
  }

  /** Tries DDL on the empty tables, to find out what it requires of the existing rows. It can add requirements to only one table. */
  #planDdl(
    scope: EngineScope,
    query: BoundQuery,
    entry: CatalogEntry,
    before: readonly EngineTable[],
  ): Omit<AccessPlan, "catalogVersion"> {
    this.#checkCatalogIsCurrent(scope);
    // PostgreSQL gives a table a new file when it rewrites the rows.
    const filesSql = "SELECT relname, relfilenode FROM pg_class WHERE relnamespace = 'public'::regnamespace";
    const getFiles = () => new Map(this.#postgres.query(filesSql) as [string, string][]);
    const hashSchema = () =>
      this.#postgres
        .query("SELECT md5(string_agg(definition, '' ORDER BY definition)) FROM engine.definitions")
        .join();
    const oldFiles = getFiles();
    const oldSchema = hashSchema();
    this.#becomeClient(scope);
    this.#postgres.run(query, "execute");
    this.#postgres.query(...becomeEngine, register(entry));
    const [foreignClass] = this.#postgres.query("TABLE engine.foreign_classes");
    if (foreignClass)
      throw createUnsupportedError(
        `a unique index with ${foreignClass[1]} on a column of another type`,
        "Leave the operator class out, or index a cast of the column.",
      );
    const newFiles = getFiles();
    const after = listTables(this.#postgres);
    const affected = before.flatMap((table) => {
      const changed = findTable(after, table.storageName);
      if (changed && !isOutdated(table, changed)) return [];
      const rewritesRows = oldFiles.get(table.name) !== newFiles.get(table.name);
      return [{ table, changed, change: changed && describeChange(table, changed, rewritesRows) }];
    });
    return {
      tables: affected.map(({ table: { name, storageName } }) => ({
        name,
        storageName,
        lookups: [],
        isWritten: true,
      })),
      writable: affected.flatMap(({ changed }) => (changed ? [toTableSchema(changed)] : [])),
      checkedKeys: [],
      change: affected.find(({ change }) => change)?.change,
      schemas: { before: oldSchema, after: hashSchema() },
      locksReads: true,
      locksRows: false,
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
    const { statements, rows } = this.#sinceCleanup;
    this.#sinceCleanup.statements++;
    if (
      (statements >= cleanupInterval.statements || rows >= cleanupInterval.rows) &&
      this.#tables.length > 0
    ) {
      this.#postgres.query(`TRUNCATE ${this.#tables.map(({ sqlName }) => sqlName)}`);
      this.#sinceCleanup = { statements: 0, rows: 0 };
    }
    const { isolation, isDeferrable } = scope.modes;
    this.#queryAt(scope.nowMs, `BEGIN ISOLATION LEVEL ${isolation} ${isDeferrable ? "" : "NOT"} DEFERRABLE`);
    try {
      if (scope.pending.length === 0) return work(this.#tables);
      this.#checkCatalogIsCurrent(scope);
      for (const entry of scope.pending) this.#define(entry);
      return work(listTables(this.#postgres));
    } finally {
      this.#postgres.query("ROLLBACK");
    }
  }

  /** Runs statements at a time of our choice, since `now()` must stay the same throughout the client's transaction. */
  #queryAt(nowMs: number, ...statements: readonly string[]): void {
    // PGlite reads the time from Date.now.
    const { now } = Date;
    Date.now = () => nowMs;
    try {
      this.#postgres.query(...statements);
    } finally {
      Date.now = now;
    }
  }

  /** Renames the role and the database after the client's, so that every function, view and setting reports those. */
  #adoptNames({ user, database }: SqlClientIdentity): void {
    if (user === this.#names.user && database === this.#names.database) return;
    this.#postgres.query(
      `UPDATE pg_authid SET rolname = ${quoteLiteral(user)} WHERE rolname = ${quoteLiteral(this.#names.user)}`,
      `UPDATE pg_database SET datname = ${quoteLiteral(database)} WHERE datname = current_database()`,
    );
    this.#names = { user, database };
  }

  /** Returns the statements that drop the engine's privileges and adopt a client's identity until the end of the transaction. */
  #impersonate(client: SqlClientIdentity): string[] {
    return [
      `SET LOCAL SESSION AUTHORIZATION ${quoteLiteral(this.#names.user)}`,
      `SET LOCAL workbook.process_id = ${client.processId}`,
      `SET LOCAL workbook.client_port = ${client.clientPort}`,
      `SET LOCAL workbook.server_port = ${client.serverPort}`,
    ];
  }

  #becomeClient({ client, modes, settings }: EngineScope): void {
    this.#postgres.query(
      ...this.#impersonate(client),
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
    for (const entry of catalog.slice(this.#catalog.length, this.#catalog.length + maxReplayedEntries)) {
      const before = this.#tables;
      this.#adoptNames(entry.client);
      this.#queryAt(entry.nowMs, "BEGIN");
      this.#define(entry);
      this.#postgres.query("COMMIT");
      this.#catalog.push(entry);
      this.#tables = listTables(this.#postgres);
      this.#hasSequences = this.#postgres.query("SELECT 1 FROM engine.sequences").length > 0;
      for (const table of this.#tables)
        if (isOutdated(findTable(before, table.storageName), table))
          this.#tableVersions.set(table.storageName, this.#catalog.length);
    }
    if (catalog.length > this.#catalog.length)
      throw SqlError.create(stillReplayingCode, "the catalog is being replayed");
  }

  #define(entry: CatalogEntry): void {
    this.#queryAt(
      entry.nowMs,
      ...this.#impersonate(entry.client),
      ...entry.settings,
      entry.sql,
      ...becomeEngine,
      register(entry),
    );
  }

  /** Inserts stored rows without checking them again, since a constraint such as `expires > now()` may no longer hold. */
  #load(table: EngineTable, rows: TableRows): IdsByLocation {
    if (rows.size === 0) return new Map();
    this.#sinceCleanup.rows += rows.size;
    const { sqlName, checkCount } = table;
    const records = [...rows.values()].map((record) => quoteLiteral(upgradeRecord(table, record)));
    const values = `unnest(ARRAY[${records}]::${sqlName}[])`;
    // No setting disables CHECK constraints, but PostgreSQL doesn't look for any if the catalog says that there are none.
    const setCheckCount = (count: number) =>
      checkCount === 0
        ? []
        : [`UPDATE pg_class SET relchecks = ${count} WHERE oid = ${quoteLiteral(sqlName)}::regclass`];
    const locations = this.#postgres.query(
      ...setCheckCount(0),
      `INSERT INTO ${sqlName} OVERRIDING SYSTEM VALUE SELECT * FROM ${values} RETURNING ctid`,
      ...setCheckCount(checkCount),
    );
    return new Map([...rows.keys()].map((id, i) => [locations[i]![0]!, id]));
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
