/* The SQL that prepares an empty PostgreSQL database to serve as the engine. */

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

/**
 * Nodes check that a row's parent exists, so it needn't be loaded. The triggers with which PostgreSQL checks that are therefore
 * enabled only in replica mode, while those that act on a parent's children always are.
 */
const adaptForeignKeys = `
CREATE FUNCTION engine.adapt_foreign_keys() RETURNS void LANGUAGE plpgsql AS $$
DECLARE fk record; key_changed text;
BEGIN
  FOR fk IN SELECT t.oid, tgname, tgrelid, tgfoid::regproc::text AS action, conkey
    FROM pg_trigger t JOIN pg_constraint k ON k.oid = tgconstraint WHERE tgenabled = 'O' LOOP
    -- PostgreSQL checks an unchanged key if its row is new in the transaction, as every loaded row is. This adds a WHEN clause.
    IF fk.action ~ 'check_upd' THEN
      SELECT string_agg(format('OLD.%1$I IS DISTINCT FROM NEW.%1$I', attname), ' OR ') INTO key_changed
        FROM pg_attribute WHERE attrelid = fk.tgrelid AND attnum = ANY (fk.conkey);
      EXECUTE format('CREATE TRIGGER model AFTER UPDATE ON %s FOR EACH ROW WHEN (%s) EXECUTE FUNCTION %s()',
        fk.tgrelid::regclass, key_changed, fk.action);
      UPDATE pg_trigger SET tgqual = (SELECT tgqual FROM pg_trigger WHERE tgname = 'model') WHERE oid = fk.oid;
      EXECUTE format('DROP TRIGGER model ON %s', fk.tgrelid::regclass);
    END IF;
    EXECUTE format('ALTER TABLE %s ENABLE %s TRIGGER %I',
      fk.tgrelid::regclass, CASE WHEN fk.action ~ 'check' THEN 'REPLICA' ELSE 'ALWAYS' END, fk.tgname);
  END LOOP;
END $$`;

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
    WHEN EXISTS (SELECT FROM pg_constraint WHERE conrelid = c.oid AND conperiod) THEN 'temporal keys'
    WHEN EXISTS (SELECT FROM pg_constraint WHERE conrelid = c.oid AND NOT convalidated) THEN 'NOT VALID constraints'
    WHEN EXISTS (SELECT FROM pg_attribute WHERE attrelid = c.oid AND attgenerated <> '') THEN 'generated columns'
  END INTO feature
  FROM pg_class c WHERE relnamespace = 'public'::regnamespace AND relkind IN ('r', 'p', 'S') ORDER BY 1 LIMIT 1;
  IF feature IS NOT NULL THEN
    RAISE feature_not_supported USING MESSAGE = 'this database doesn''t support ' || feature;
  END IF;
  DELETE FROM engine.relations WHERE relation = ANY (truncated)
    OR relation IN (SELECT indexrelid FROM pg_index WHERE indrelid = ANY (truncated))
    OR relation IN (SELECT oid FROM pg_constraint WHERE conrelid = ANY (truncated));
  INSERT INTO engine.relations
    SELECT oid, relname || '.' || suffix FROM pg_class
    WHERE relnamespace = 'public'::regnamespace AND relkind IN ('r', 'S', 'i')
    UNION ALL SELECT k.oid, relname || ':' || conname || '.' || suffix FROM pg_constraint k JOIN pg_class c ON c.oid = conrelid
    WHERE contype = 'f' ON CONFLICT DO NOTHING;
  PERFORM engine.adapt_foreign_keys();
END $$`;

const tablesView = `
CREATE VIEW engine.tables AS
SELECT c.oid, relname AS name, format('public.%I', relname) AS "sqlName", storage_name AS "storageName", relchecks AS "checkCount",
  ARRAY(SELECT json_build_object('sql', CASE WHEN NOT attisdropped THEN quote_ident(attname) END,
      'missing', array_to_string(attmissingval, ''), 'isNotNull', attnotnull)
    FROM pg_attribute WHERE attrelid = c.oid AND attnum > 0 ORDER BY attnum) AS columns,
  EXISTS (SELECT FROM pg_index WHERE indrelid = c.oid AND indisexclusion) AS "hasExclusion",
  ARRAY(SELECT oid FROM pg_constraint WHERE conrelid = c.oid AND contype <> 'n'
    UNION ALL SELECT indexrelid FROM pg_index WHERE indrelid = c.oid) AS constraints
FROM engine.relations JOIN pg_class c ON c.oid = relation AND relkind = 'r'`;

/** Lists the indexes that can answer an equality, and one more for each foreign key. A hash index hides an expression's type. */
const indexesView = `
CREATE VIEW engine.indexes AS
SELECT relname AS name, own.storage_name AS "storageName", owner.storage_name AS table,
  indisprimary AS "isPrimary", indisunique AS "isUnique", NULL AS parent, pg_get_expr(indpred, indrelid) AS predicate,
  CASE WHEN indnullsnotdistinct THEN 'notDistinct' ELSE 'distinct' END AS nulls,
  ARRAY(SELECT json_build_object('sql', pg_get_indexdef(indexrelid, i, false), 'type', format_type(atttypid, -1),
      'position', indkey[i - 1])
    FROM generate_series(1, indnkeyatts) i JOIN pg_attribute
      ON attrelid = CASE indkey[i - 1] WHEN 0 THEN indexrelid ELSE indrelid END AND attnum = coalesce(nullif(indkey[i - 1], 0), i)
    ORDER BY i) AS columns
FROM engine.relations own JOIN pg_index ON indexrelid = own.relation JOIN engine.relations owner ON owner.relation = indrelid
  JOIN pg_class c ON c.oid = indexrelid JOIN pg_am am ON am.oid = relam
WHERE amname = 'btree' OR amname = 'hash' AND indexprs IS NULL
UNION ALL
SELECT conname, own.storage_name, owner.storage_name, false, false, parent.storage_name, NULL,
  CASE confmatchtype WHEN 'f' THEN 'matchFull' ELSE 'distinct' END,
  ARRAY(SELECT json_build_object('sql', quote_ident(attname), 'type', format_type(atttypid, -1))
    FROM generate_series(1, indnkeyatts) i JOIN pg_attribute
      ON attrelid = conrelid AND attnum = conkey[array_position(confkey, indkey[i - 1])]
    ORDER BY i)
FROM engine.relations own JOIN pg_constraint k ON k.oid = own.relation JOIN engine.relations owner ON owner.relation = conrelid
  JOIN engine.relations parent ON parent.relation = conindid JOIN pg_index ON indexrelid = conindid`;

const sequencesView = `
CREATE VIEW engine.sequences AS
SELECT storage_name, relation, seqstart FROM engine.relations JOIN pg_sequence ON seqrelid = relation`;

/** Describes all that the supported DDL can change. Object IDs are left out, since an equal definition may get a new one. */
const definitionsView = `
CREATE VIEW engine.definitions AS
SELECT ROW(relname, relkind, reloptions, storage_name,
  CASE relkind WHEN 'v' THEN pg_get_viewdef(c.oid) WHEN 'i' THEN pg_get_indexdef(c.oid) END,
  ARRAY(SELECT ROW(attname, atttypid, atttypmod, attcollation, attnotnull, pg_get_expr(adbin, adrelid))::text
    FROM pg_attribute LEFT JOIN pg_attrdef ON adrelid = attrelid AND adnum = attnum WHERE attrelid = c.oid AND attnum > 0 ORDER BY attnum),
  ARRAY(SELECT ROW(conname, pg_get_constraintdef(k.oid), r.storage_name)::text
    FROM pg_constraint k LEFT JOIN engine.relations r ON r.relation = k.oid WHERE conrelid = c.oid ORDER BY conname))::text AS definition
FROM pg_class c LEFT JOIN engine.relations ON relation = c.oid WHERE relnamespace = 'public'::regnamespace`;

/** Lists the unique indexes that compare a column as another type, whereas index keys follow the column's own equality. */
const foreignClassesView = `
CREATE VIEW engine.foreign_classes AS
SELECT indexrelid, opcname
FROM engine.relations JOIN pg_index ON indexrelid = relation CROSS JOIN generate_series(1, indnkeyatts) i
  JOIN pg_opclass o ON o.oid = indclass[i - 1] JOIN pg_type t ON t.oid = opcintype JOIN pg_attribute
    ON attrelid = CASE indkey[i - 1] WHEN 0 THEN indexrelid ELSE indrelid END AND attnum = coalesce(nullif(indkey[i - 1], 0), i)
WHERE indisunique AND opcintype <> atttypid AND typtype <> 'p' AND typname NOT IN ('text', 'inet', 'name')`;

/** The SQLSTATE, which is ours, of a notice that reports a row to the engine. Unlike a write, a notice outlives an error. */
export const proposalCode = "01W01";

const reportProposal = `
CREATE FUNCTION engine.report_proposal() RETURNS trigger LANGUAGE plpgsql
SET datestyle = 'ISO' SET intervalstyle = 'postgres' SET extra_float_digits = 1 AS $$
BEGIN
  RAISE INFO USING ERRCODE = '${proposalCode}', MESSAGE = json_build_array(TG_TABLE_NAME, NEW::text);
  RETURN NEW;
END $$`;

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
-- This is pg_get_expr, for an expression from a plan. No text can be cast to the type that the original takes.
CREATE FUNCTION engine.deparse(text, oid) RETURNS text LANGUAGE internal STRICT STABLE AS 'pg_get_expr';
${adaptForeignKeys};
${registerRelations};
${tablesView};
${indexesView};
${sequencesView};
${definitionsView};
${foreignClassesView};
${reportProposal};
${connectionFunctions.join(";\n")};
DO $$ DECLARE revoked regprocedure; BEGIN
  FOR revoked IN SELECT oid FROM pg_proc WHERE proname ~ '${revokedFunctions}' LOOP
    EXECUTE format('REVOKE EXECUTE ON FUNCTION %s FROM PUBLIC', revoked);
  END LOOP;
END $$`;
