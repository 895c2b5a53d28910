import type { AccessPlan, ForeignKey, IndexLookup, TableAccess, TableIndex } from "./engine-protocol.ts";
import { type EngineTable, toTableSchema } from "./engine-tables.ts";
import { encodeIndexKey, haveComparableKeys, normalize } from "./index-keys.ts";
import type { EmbeddedPostgres } from "./pglite.ts";
import { listChildren, type PlanNode } from "./plan-tree.ts";
import { createUnsupportedError, quoteLiteral } from "./wire.ts";

/** What a statement does with the tables. */
export interface TableUses {
  readonly reads: readonly { readonly table: EngineTable; readonly lookups: TableAccess["lookups"] }[];
  readonly writes: readonly { readonly table: EngineTable; readonly isDelete: boolean }[];
  readonly locksRows: boolean;
  readonly isUpsert: boolean;
}

/** A condition such as `id = 5` or `id = ANY ('{1,2}'::integer[])`. */
interface Equality {
  /** A column or an expression, as the definition of an index would have it. */
  readonly operand: string;
  /** The constants, as SQL for an array, and the type of its elements. */
  readonly array: string;
  readonly type: string;
}

/** Each key of a non-unique index takes many reads, so a query with more keys than this scans the table. */
const maxNonUniqueKeys = 50;
const kindsByPreference = ["primary", "unique", "nonUnique"];

/** `CMD_DELETE` and `ONCONFLICT_NONE` in PostgreSQL's nodes.h. */
const deleteOperation = "4";
const noConflictAction = "0";

/**
 * Derives the rows that a statement needs from PostgreSQL's plan, in which views, joins, casts and parameters are already
 * resolved. If each column of an index equals a constant, only those rows are needed, and otherwise the whole table is.
 */
export function findTableUses(
  plan: readonly PlanNode[],
  tables: readonly EngineTable[],
  postgres: EmbeddedPostgres,
): TableUses {
  const rangeTable = listChildren(plan.at(-1)!, "rtable");
  const findTables = (number: unknown) => {
    const entry = rangeTable[Number(number) - 1]?.fields;
    if (entry?.get("relkind") === "S") throw createUnsupportedError("reading a sequence as a table");
    return tables.filter(({ oid }) => oid === entry?.get("relid"));
  };
  const modifications = plan.filter(({ type }) => type === "MODIFYTABLE").map(({ fields }) => fields);
  return {
    reads: plan.flatMap((node) =>
      findTables(node.fields.get("scanrelid")).map((table) => ({
        table,
        lookups: chooseLookup(node, table, postgres),
      })),
    ),
    writes: modifications.flatMap((fields) =>
      findTables(fields.get("nominalRelation")).map((table) => ({
        table,
        isDelete: fields.get("operation") === deleteOperation,
      })),
    ),
    locksRows: plan.some(({ type }) => type === "LOCKROWS"),
    isUpsert: modifications.some((fields) => fields.get("onConflictAction") !== noConflictAction),
  };
}

/** Combines a statement's uses of each table, and adds what its constraints need. */
export function findAccesses(
  uses: TableUses,
  tables: readonly EngineTable[],
): Omit<AccessPlan, "catalogVersion"> {
  const accesses = new Map<EngineTable, TableAccess>();
  const writable = new Set<EngineTable>();
  const checkedKeys: ForeignKey[] = [];
  let locksReads = uses.locksRows;
  const addAccess = (table: EngineTable, lookups: TableAccess["lookups"], isWritten: boolean) => {
    const earlier = accesses.get(table) ?? { lookups: [], isWritten: false };
    accesses.set(table, {
      name: table.name,
      storageName: table.storageName,
      lookups: lookups === "all" || earlier.lookups === "all" ? "all" : [...earlier.lookups, ...lookups],
      isWritten: isWritten || earlier.isWritten,
    });
  };
  for (const { table, lookups } of uses.reads) addAccess(table, lookups, false);
  for (const { table, isDelete } of uses.writes) {
    addAccess(table, [], true);
    writable.add(table);
    if (!isDelete) checkedKeys.push(...table.foreignKeys);
  }
  for (const table of writable) {
    // Cascades may write any table that foreign keys lead to.
    for (const child of tables)
      if (child.foreignKeys.some(({ parentIndex }) => parentIndex.table === table.storageName))
        writable.add(child);
    if (!table.hasExclusion) continue;
    locksReads = true;
    addAccess(table, "all", true);
  }
  return {
    tables: [...accesses.values()],
    writable: [...writable].map(toTableSchema),
    checkedKeys,
    locksReads,
    locksRows: uses.locksRows,
    isUpsert: uses.isUpsert,
  };
}

function chooseLookup(scan: PlanNode, table: EngineTable, postgres: EmbeddedPostgres): [IndexLookup] | "all" {
  const conditions = [...listChildren(scan, "indexqualorig"), ...listChildren(scan, "qual")];
  const equalities = conditions.flatMap((condition) => readEquality(condition, table, postgres) ?? []);
  const getRank = ({ kind }: TableIndex) => kindsByPreference.indexOf(kind);
  for (const index of table.indexes.toSorted((one, other) => getRank(one) - getRank(other))) {
    // Only the planner can tell that the query implies the predicate of a partial index.
    if (index.predicate !== null && index.name !== findIndexName(scan, postgres)) continue;
    const choices = index.columns.map(({ sql, type }) => {
      const isColumn = (text: string) =>
        text === sql || `(${text})` === sql || (type === "character varying" && text === `(${sql})::text`);
      const equality = equalities.find(
        (each) => isColumn(each.operand) && haveComparableKeys(type, each.type),
      );
      return equality && listValues(equality, postgres);
    });
    if (!choices.every((values) => values !== undefined)) continue;
    const keyCount = choices.reduce((count, values) => count * values.length, 1);
    if (
      keyCount > maxNonUniqueKeys &&
      (index.kind === "nonUnique" || choices.every(({ length }) => length < keyCount))
    )
      continue;
    const tuples = choices.reduce<string[][]>(
      (prefixes, values) => prefixes.flatMap((prefix) => values.map((value) => [...prefix, value])),
      [[]],
    );
    return [{ index, keys: [...new Set(tuples.map((values) => encodeIndexKey(index, values)!))] }];
  }
  return "all";
}

function findIndexName({ fields }: PlanNode, postgres: EmbeddedPostgres): string | undefined {
  return postgres.query(`SELECT relname FROM pg_class WHERE oid = ${fields.get("indexid") ?? 0}`)[0]?.[0];
}

/** Returns undefined unless one of a scan's conditions compares an expression of the row alone with constants. */
function readEquality(
  condition: PlanNode,
  table: EngineTable,
  postgres: EmbeddedPostgres,
): Equality | undefined {
  const isList = condition.type === "SCALARARRAYOPEXPR" && condition.fields.get("useOr") === "true";
  if (!isList && condition.type !== "OPEXPR") return undefined;
  const sides = listChildren(condition, "args");
  const [operand, constant] = !isList && sides[0]?.type === "CONST" ? sides.toReversed() : sides;
  if (!operand || constant?.type !== "CONST" || /\{(PARAM|SUBPLAN)\b/.test(operand.text)) return undefined;
  // The catalog names each column by its number, as it does for an index. It expects the table to be the first relation.
  const toSql = ({ text }: PlanNode) => {
    const tree = text.replace(/:varno\s\d+/g, ":varno 1").replace(/:varnosyn\s\d+/g, ":varnosyn 0");
    return `engine.deparse(${quoteLiteral(tree)}, ${table.oid})`;
  };
  const [row] = postgres.query(
    `SELECT ${toSql(operand)}, ${toSql(constant)}, format_type(${constant.fields.get("consttype")}, -1)
    FROM pg_operator WHERE oid = ${condition.fields.get("opno")} AND oprname = '='`,
  );
  if (!row) return undefined;
  const [operandSql, value, type] = row as [string, string, string];
  if (isList) return { operand: operandSql, array: value, type: type.replace("[]", "") };
  return { operand: operandSql, array: `ARRAY[${value}]`, type };
}

function listValues({ array, type }: Equality, postgres: EmbeddedPostgres): string[] | undefined {
  if (type.endsWith("[]")) return undefined;
  return postgres.query(`SELECT ${normalize("v", type)} FROM unnest(${array}) v WHERE v IS NOT NULL`).flat();
}
