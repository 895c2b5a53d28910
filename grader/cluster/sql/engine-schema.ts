/* The SQL that prepares an empty PostgreSQL database to serve as the engine. */

/** A row of the view `engine.tables`. */
export interface EngineTable {
  readonly name: string;
  /** The name, qualified and quoted. */
  readonly sqlName: string;
  readonly storageName: string;
  /** An expression for the primary key of row `r`, as text. It and the index are null if the table has no primary key. */
  readonly idExpression: string | null;
  readonly primaryIndex: string | null;
  readonly checkCount: number;
  /** Whether equal keys always have equal text, so that a key determines its row's shard. 1.0 and 1.00 don't. */
  readonly isRoutable: boolean;
  /** Whether the table has a constraint that involves several rows, other than its primary key. */
  readonly hasMultiRowConstraints: boolean;
  /** The columns that no key, foreign key or exclusion constraint depends on. One with an expression may depend on any. */
  readonly freeColumns: readonly string[];
  /** The tables that share a foreign key with this one. */
  readonly relatedTables: readonly string[];
  /**
   * What the stored rows must conform to: one string for each column, dropped column, constraint and index, and one for the
   * key. DDL needs a table's rows only if it adds to these. They contain no names, so a RENAME doesn't.
   */
  readonly requirements: readonly string[];
}

/** The superuser that the engine's own statements run as. Its prefix is reserved, so no client has the same name. */
export const engineRole = "pg_workbook_engine";
/** The role that clients' statements run as, until the engine renames it after a client. */
export const initialClientRole = "workbook";

/** These functions read tables without showing up in the plan, keep state in the session, or describe the engine itself. */
const revokedFunctions = [
  "_to_xml",
  "^ts_(stat|rewrite)$",
  "advisory",
  "^(set_config|setseed|setval|currval|lastval|pg_sequence_last_value|pg_get_sequence_data|pg_notify)$",
  "^(pg_sleep|lo_|loread|lowrite|txid_|pg_export_snapshot|pg_stat_get_|pg_lock_status|pg_current_(xact|snapshot|wal))",
  "^pg_(total_relation|relation|table|indexes|database)_size$",
  "^pg_(prepared_statement|cursor)$",
  "_backend$",
].join("|");

const registerRelations = `
CREATE FUNCTION engine.register(suffix text, truncated regclass[]) RETURNS void LANGUAGE plpgsql AS $$
DECLARE feature text;
BEGIN
  SELECT CASE
    WHEN relkind = 'S' THEN (SELECT 'sequences with CACHE' FROM pg_sequence WHERE seqrelid = c.oid AND seqcache > 1)
    WHEN relkind = 'p' OR relhassubclass THEN 'partitioned or inherited tables'
    -- Later DDL could make the stored text of such a value unreadable.
    WHEN EXISTS (SELECT FROM pg_attribute JOIN pg_type t ON t.oid = atttypid WHERE attrelid = c.oid
      AND (typnamespace = relnamespace OR typname ~ '^_?(reg|aclitem)')) THEN 'columns whose type refers to other objects'
    WHEN EXISTS (SELECT FROM pg_constraint WHERE conrelid = c.oid AND condeferrable) THEN 'deferrable constraints'
    WHEN EXISTS (SELECT FROM pg_constraint WHERE conrelid = c.oid AND NOT convalidated) THEN 'NOT VALID constraints'
    WHEN EXISTS (SELECT FROM pg_attribute WHERE attrelid = c.oid AND attgenerated <> '') THEN 'generated columns'
  END INTO feature
  FROM pg_class c WHERE relnamespace = 'public'::regnamespace AND relkind IN ('r', 'p', 'S') ORDER BY 1 LIMIT 1;
  IF feature IS NOT NULL THEN
    RAISE feature_not_supported USING MESSAGE = 'this database doesn''t support ' || feature;
  END IF;
  DELETE FROM engine.relations WHERE relation = ANY (truncated);
  INSERT INTO engine.relations
    SELECT oid, relname || '.' || suffix FROM pg_class
    WHERE relnamespace = 'public'::regnamespace AND relkind IN ('r', 'S') ON CONFLICT DO NOTHING;
END $$`;

const tablesView = `
CREATE VIEW engine.tables AS
SELECT relname AS name, format('public.%I', relname) AS "sqlName", storage_name AS "storageName",
  CASE WHEN routable THEN '' ELSE 'ROW' END || '(' || columns || ')::text' AS "idExpression",
  (SELECT relname FROM pg_class WHERE oid = primary_index.indexrelid) AS "primaryIndex",
  routable AS "isRoutable", relchecks AS "checkCount",
  EXISTS (SELECT FROM pg_constraint WHERE c.oid IN (conrelid, confrelid) AND contype IN ('x', 'f'))
    OR EXISTS (SELECT FROM pg_index WHERE indrelid = c.oid AND indisunique AND NOT indisprimary) AS "hasMultiRowConstraints",
  ARRAY(SELECT attname FROM pg_attribute WHERE attrelid = c.oid AND attnum > 0
    AND NOT EXISTS (SELECT FROM pg_constraint WHERE conrelid = c.oid AND contype = 'f' AND attnum = ANY (conkey))
    AND NOT EXISTS (SELECT FROM pg_index WHERE indrelid = c.oid AND (indisunique OR indisexclusion)
      AND (attnum = ANY (indkey) OR indexprs IS NOT NULL OR indpred IS NOT NULL))) AS "freeColumns",
  ARRAY(SELECT other.relname FROM pg_constraint, pg_class other
    WHERE contype = 'f' AND c.oid IN (conrelid, confrelid) AND other.oid IN (conrelid, confrelid)) AS "relatedTables",
  ARRAY(SELECT concat_ws(' ', 'column', attnum, attisdropped) FROM pg_attribute WHERE attrelid = c.oid AND attnum > 0
    UNION ALL SELECT 'constraint ' || oid FROM pg_constraint WHERE c.oid IN (conrelid, confrelid)
    UNION ALL SELECT 'index ' || indexrelid FROM pg_index WHERE indrelid = c.oid
    UNION ALL SELECT concat('key ', primary_index.indexrelid)) AS requirements
FROM engine.relations JOIN pg_class c ON c.oid = relation AND relkind = 'r'
  LEFT JOIN pg_index primary_index ON indrelid = relation AND indisprimary,
  LATERAL (SELECT string_agg(format('r.%I', attname), ', ' ORDER BY attnum) AS columns,
      count(*) = 1 AND bool_and(atttypid = ANY ('{int2,int4,int8,text,varchar,uuid}'::regtype[])) AS routable
    FROM pg_attribute WHERE attrelid = relation AND attnum = ANY (indkey[0:indnkeyatts - 1])) primary_key`;

const sequencesView = `
CREATE VIEW engine.sequences AS
SELECT storage_name, relation, seqstart FROM engine.relations JOIN pg_sequence ON seqrelid = relation`;

/** The built-in versions of these functions describe the engine's process, so they are replaced by reads of a setting. */
const connectionFunctions = [
  ["pg_backend_pid", "int", "current_setting('workbook.process_id')"],
  ["inet_client_port", "int", "current_setting('workbook.client_port')"],
  ["inet_server_port", "int", "current_setting('workbook.server_port')"],
  ["inet_client_addr", "inet", "'127.0.0.1'"],
  ["inet_server_addr", "inet", "'127.0.0.1'"],
].map(
  ([name, type, value]) => `ALTER FUNCTION ${name} RENAME TO engine_${name};
CREATE FUNCTION pg_catalog.${name}() RETURNS ${type} STABLE RETURN ${value}::${type}`,
);

/** Creates the unprivileged role that clients' statements run as, and the views that describe their tables. */
export const engineSetupSql = `
CREATE ROLE ${initialClientRole};
GRANT CREATE ON SCHEMA public TO ${initialClientRole};
REVOKE TEMP ON DATABASE postgres FROM PUBLIC;
-- Each conversion is in a shared library that PGlite crashes on.
DELETE FROM pg_conversion;
CREATE SCHEMA engine;
CREATE TABLE engine.relations (relation oid PRIMARY KEY, storage_name text);
${registerRelations};
${tablesView};
${sequencesView};
${connectionFunctions.join(";\n")};
DO $$ DECLARE revoked regprocedure; BEGIN
  FOR revoked IN SELECT oid FROM pg_proc WHERE proname ~ '${revokedFunctions}' LOOP
    EXECUTE format('REVOKE EXECUTE ON FUNCTION %s FROM PUBLIC', revoked);
  END LOOP;
END $$`;
