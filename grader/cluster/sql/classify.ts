/* Splits and classifies statements with PostgreSQL's own parser. Anything that isn't listed here is rejected. */

import {
  type A_Const,
  type AlterTableStmt,
  type CopyStmt,
  type DefElem,
  type Node,
  parseSync,
  type RangeVar,
  type TransactionStmt,
  type TruncateStmt,
  type VacuumRelation,
  type VariableSetStmt,
} from "libpg-query";
import { type SqlCommand, supportedSettings, type TransactionModes } from "./engine-protocol.ts";
import { createUnsupportedError, quoteIdentifier, SqlError } from "./wire.ts";

type Classification = SqlCommand extends infer Command
  ? Command extends unknown
    ? Omit<Command, "sql" | "offset"> & { readonly sql?: string }
    : never
  : never;

const queryNodes = ["SelectStmt", "InsertStmt", "UpdateStmt", "DeleteStmt", "MergeStmt"];
const droppableObjects = ["OBJECT_TABLE", "OBJECT_VIEW", "OBJECT_INDEX"];
const renamableObjects = [...droppableObjects, "OBJECT_COLUMN", "OBJECT_TABCONSTRAINT"];
const tableAlterations = [
  "AT_AddColumn",
  "AT_DropColumn",
  "AT_ColumnDefault",
  "AT_SetNotNull",
  "AT_DropNotNull",
  "AT_AddConstraint",
  "AT_DropConstraint",
];

const hints: { readonly [node: string]: string } = {
  CreateSchemaStmt: "All tables are in the schema public.",
  CreateTableAsStmt: "Use CREATE TABLE, and then INSERT … SELECT.",
  CreateSeqStmt: "Use a SERIAL or identity column.",
  PrepareStmt: "Use your driver's prepared statements.",
  LockStmt: "Nothing blocks here. Use SELECT … FOR UPDATE, which makes COMMIT fail on a conflict.",
};
const defaultHint =
  "It supports SELECT, INSERT, UPDATE, DELETE, MERGE, COPY, " +
  "EXPLAIN, transactions, savepoints, and DDL for tables, views and indexes.";

const reject = (feature: string, hint?: string): Classification => ({ kind: "unsupported", feature, hint });

/**
 * Splits the text into statements, and classifies each.
 *
 * @param findSyntaxError Asks the engine, whose grammar may be newer, about a text that our parser has rejected.
 * @throws SqlError if any statement has a syntax error, or syntax that is newer than our parser.
 */
export function parseCommands(text: string, findSyntaxError: () => SqlError | undefined): SqlCommand[] {
  if (/^[ \t\r\n\f]*$/.test(text)) return [];
  const bytes = Buffer.from(text);
  let previousStart = 0;
  let offset = 0;
  return parseStatements(text, findSyntaxError).map(
    ({ stmt, stmt_location: start = 0, stmt_len: length }) => {
      offset += [...bytes.toString("utf8", previousStart, start)].length;
      previousStart = start;
      const sql = bytes.toString("utf8", start, length ? start + length : undefined);
      return { sql, offset, ...classify(stmt!, sql) };
    },
  );
}

function parseStatements(text: string, findSyntaxError: () => SqlError | undefined) {
  try {
    return parseSync(text).stmts ?? [];
  } catch (error) {
    const { message, sqlDetails } = error as Error & { sqlDetails?: unknown };
    if (!sqlDetails) throw SqlError.create("54001", message);
    const hint = "It is valid in the newest PostgreSQL, but this database parses with an older grammar.";
    throw findSyntaxError() ?? createUnsupportedError(message.replace("syntax error", "the syntax"), hint);
  }
}

function classify(node: Node, sql: string): Classification {
  const [type = ""] = Object.keys(node);
  const tree = JSON.stringify(node);
  // These describe the engine's scratch copy of a row, not the row in the store.
  if (/"String":\{"sval":"(ctid|[xc]min|[xc]max)"/.test(tree)) return reject("system columns");
  if (/"relpersistence":"[tu]"|"schemaname":"pg_temp"/.test(tree))
    return reject("temporary or unlogged tables");
  if (tree.includes('"intoClause":')) return reject("SELECT INTO", hints.CreateTableAsStmt);
  if (tree.includes('"RangeTableSample":')) return reject("TABLESAMPLE");
  if (/"waitPolicy":"LockWait(Skip|Error)"/.test(tree))
    return reject("SKIP LOCKED or NOWAIT", "Locks are taken only at COMMIT, so there are none to skip.");
  if (tree.includes('"concurrent":true'))
    return reject("CONCURRENTLY", "Leave it out. No statement blocks another here.");
  if (queryNodes.includes(type)) return { kind: "query", sql: adaptPsqlQuery(sql) };
  if ("CopyStmt" in node) return classifyCopy(node.CopyStmt, sql);
  if ("TruncateStmt" in node) return classifyTruncate(node.TruncateStmt);
  if ("RenameStmt" in node && renamableObjects.includes(node.RenameStmt.renameType ?? ""))
    return { kind: "ddl" };
  if ("CreateSchemaStmt" in node) {
    const { schemaname, if_not_exists, authrole } = node.CreateSchemaStmt;
    if (schemaname === "public" && if_not_exists && !authrole)
      return { kind: "noOp", tag: "CREATE SCHEMA", tables: [] };
  }
  if ("VacuumStmt" in node) {
    const { rels = [], is_vacuumcmd } = node.VacuumStmt;
    const tables = rels.map((rel) =>
      quoteTable((rel as { VacuumRelation: VacuumRelation }).VacuumRelation.relation!),
    );
    return { kind: "noOp", tag: is_vacuumcmd ? "VACUUM" : "ANALYZE", tables };
  }
  if ("CreateStmt" in node || "ViewStmt" in node) return { kind: "ddl" };
  if ("IndexStmt" in node) {
    if (["btree", "hash"].includes(node.IndexStmt.accessMethod ?? "")) return { kind: "ddl" };
    return {
      kind: "ddl",
      notice: "this kind of index speeds up nothing here: only lookups by equality avoid a scan",
    };
  }
  if ("DropStmt" in node && droppableObjects.includes(node.DropStmt.removeType ?? "")) return { kind: "ddl" };
  if ("AlterTableStmt" in node) return classifyAlterTable(node.AlterTableStmt);
  if ("TransactionStmt" in node) return classifyTransaction(node.TransactionStmt);
  if ("VariableSetStmt" in node) return classifySet(node.VariableSetStmt);
  if ("VariableShowStmt" in node) return { kind: "show", name: node.VariableShowStmt.name!.toLowerCase() };
  if ("DeallocateStmt" in node) return { kind: "deallocate", name: node.DeallocateStmt.name };
  if ("ExplainStmt" in node) {
    const { options = [], query } = node.ExplainStmt;
    const [keyword, analyze] = /^\s*explain\b(\s+analy[sz]e\b|\s*\(\s*analy[sz]e\s*\))?/i.exec(sql) ?? [];
    if (!keyword || options.length !== (analyze ? 1 : 0) || !queryNodes.includes(Object.keys(query!)[0]!))
      return reject("this form of EXPLAIN", "Use EXPLAIN, EXPLAIN ANALYZE, or SET workbook.trace = on.");
    return {
      kind: "explain",
      querySql: " ".repeat(keyword.length) + sql.slice(keyword.length),
      isAnalyze: analyze !== undefined,
    };
  }
  return reject(
    `this statement: ${sql.trim().split(/\s+/).slice(0, 3).join(" ")}`,
    hints[type] ?? defaultHint,
  );
}

/** Adapts the queries behind `\l` and `\dt+`. The engine knows no sizes, and has renamed a column that psql 15 and 16 use. */
function adaptPsqlQuery(sql: string): string {
  if (!/^SELECT\s+(d\.datname as|n\.nspname as) ".*\nFROM pg_catalog\.pg_(database d|class c)\n/s.test(sql))
    return sql;
  return sql
    .replace("d.daticulocale", "d.datlocale")
    .replace(/pg_catalog\.pg_(table|database)_size\([\w.]+\)/, "NULL::bigint");
}

function quoteTable({ schemaname, relname }: RangeVar): string {
  return [schemaname, relname].flatMap((name) => (name ? quoteIdentifier(name) : [])).join(".");
}

function classifyCopy({ relation, is_from, filename }: CopyStmt, sql: string): Classification {
  if (filename !== undefined)
    return reject("COPY with a file or a program", "Use COPY FROM STDIN, COPY TO STDOUT, or psql's \\copy.");
  if (!is_from && relation) return { kind: "query", planSql: `TABLE ${quoteTable(relation)}` };
  if (!is_from) {
    const [, prefix, query] =
      /^((?:\s|--.*|\/\*[\s\S]*?\*\/)*copy\s*\()([\s\S]*)\)\s*to\s+stdout\b/i.exec(sql) ?? [];
    if (prefix === undefined) return reject("this form of COPY", "Write COPY (query) TO STDOUT.");
    return { kind: "query", planSql: " ".repeat(prefix.length) + query };
  }
  // FREEZE, which pgbench sends, is only an optimization, and the engine's scratch tables don't meet its conditions.
  const withoutFreeze = sql.replace(/(\bstdin\b.*[(,]\s*)freeze(?:\s+\w+)?(?=\s*[,)])/is, "$1freeze off");
  return { kind: "copy", table: quoteTable(relation!), sql: withoutFreeze };
}

function classifyTruncate({ relations = [], restart_seqs, behavior }: TruncateStmt): Classification {
  if (restart_seqs) return reject("RESTART IDENTITY", "Drop the table and create it again.");
  if (behavior === "DROP_CASCADE") return reject("TRUNCATE … CASCADE", "List all the tables.");
  return {
    kind: "ddl",
    truncatedTables: relations.map((node) => quoteTable((node as { RangeVar: RangeVar }).RangeVar)),
  };
}

function classifyAlterTable({ cmds = [], objtype }: AlterTableStmt): Classification {
  const isSupported = (command: Node) =>
    "AlterTableCmd" in command && tableAlterations.includes(command.AlterTableCmd.subtype ?? "");
  return objtype === "OBJECT_TABLE" && cmds.every(isSupported)
    ? { kind: "ddl" }
    : reject(
        "this form of ALTER",
        "ALTER TABLE can add, drop and rename columns and constraints, and set defaults.",
      );
}

function classifyTransaction({
  kind,
  options,
  savepoint_name: name = "",
  chain,
}: TransactionStmt): Classification {
  if (chain) return reject("AND CHAIN");
  switch (kind) {
    case "TRANS_STMT_BEGIN":
      return { kind: "begin", modes: readModes(options), tag: "BEGIN" };
    case "TRANS_STMT_START":
      return { kind: "begin", modes: readModes(options), tag: "START TRANSACTION" };
    case "TRANS_STMT_COMMIT":
      return { kind: "commit" };
    case "TRANS_STMT_ROLLBACK":
      return { kind: "rollback" };
    case "TRANS_STMT_SAVEPOINT":
      return { kind: "savepoint", name };
    case "TRANS_STMT_RELEASE":
      return { kind: "release", name };
    case "TRANS_STMT_ROLLBACK_TO":
      return { kind: "rollbackTo", name };
    default:
      return reject("prepared transactions");
  }
}

function classifySet({
  kind,
  name: spelling = "all",
  args = [],
  is_local: isLocal,
}: VariableSetStmt): Classification {
  const name = spelling.toLowerCase();
  if (name === "transaction") return { kind: "setModes", modes: readModes(args) };
  if (isLocal) return reject("SET LOCAL", "Use SET.");
  if (name === "session characteristics") return { kind: "setDefaultModes", modes: readModes(args) };
  const value = kind === "VAR_SET_VALUE" ? readConstant(args[0]) : undefined;
  if (name === "default_transaction_isolation" && value !== undefined)
    return { kind: "setDefaultModes", modes: { isolation: value.toLowerCase() } };
  const isAlreadySet = name === "client_encoding" && /^(utf-?8|unicode)$/i.test(value ?? "utf8");
  if (kind === "VAR_SET_CURRENT" || !(isAlreadySet || supportedSettings.includes(name)))
    return reject(`changing ${name}`, `You can set ${supportedSettings.join(", ")}.`);
  return { kind: "set", name, value, tag: kind === "VAR_RESET" ? "RESET" : "SET" };
}

function readModes(options: readonly Node[] = []): TransactionModes {
  const modes: { isolation?: string; isReadOnly?: boolean; isDeferrable?: boolean } = {};
  for (const option of options) {
    const { defname, arg } = (option as { DefElem: DefElem }).DefElem;
    if (defname === "transaction_isolation") modes.isolation = readConstant(arg);
    if (defname === "transaction_read_only") modes.isReadOnly = readConstant(arg) === "1";
    if (defname === "transaction_deferrable") modes.isDeferrable = readConstant(arg) === "1";
  }
  return modes;
}

function readConstant(node: Node | undefined): string {
  const { sval, ival } = (node as { A_Const?: A_Const } | undefined)?.A_Const ?? {};
  return sval?.sval ?? String(ival?.ival ?? 0);
}
