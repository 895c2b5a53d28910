import { listAssignedColumns } from "./classify.ts";
import type { AccessPlan, TableAccess } from "./engine-protocol.ts";
import type { EngineTable } from "./engine-schema.ts";
import { createUnsupportedError } from "./wire.ts";

/** A node of the output of `EXPLAIN (FORMAT JSON, VERBOSE)`. */
export type PlanNode = { readonly Plans?: readonly PlanNode[] } & {
  readonly [field in
    | "Node Type"
    | "Schema"
    | "Relation Name"
    | "Index Name"
    | "Index Cond"
    | "Conflict Resolution"]?: string;
};

/**
 * Derives the rows that a statement needs from PostgreSQL's plan, in which views, joins, casts and parameters are already
 * resolved. A primary key that equals constants needs only those rows, and any other access needs the whole table.
 */
export function findAccesses(
  sql: string,
  root: PlanNode,
  tables: readonly EngineTable[],
): Pick<AccessPlan, "tables" | "locksReads" | "isUpsert" | "skipsConstraints"> {
  const accesses = new Map<EngineTable, TableAccess>();
  let locksReads = false;
  let isUpsert = false;
  let skipsConstraints = false;
  const addAccess = (table: EngineTable, ids: TableAccess["ids"], isWritten: boolean) => {
    const earlier = accesses.get(table) ?? { ids: [], isWritten: false };
    accesses.set(table, {
      name: table.name,
      storageName: table.storageName,
      ids: ids === "all" || earlier.ids === "all" ? "all" : [...new Set([...earlier.ids, ...ids])],
      isWritten: isWritten || earlier.isWritten,
    });
  };
  const visit = (node: PlanNode) => {
    for (const child of node.Plans ?? []) visit(child);
    locksReads ||= node["Node Type"] === "LockRows";
    isUpsert ||= node["Conflict Resolution"] !== undefined;
    if (node.Schema !== "public" || node["Relation Name"] === undefined) return;
    const table = tables.find(({ name }) => name === node["Relation Name"]);
    if (!table) throw createUnsupportedError("reading a sequence as a table");
    if (node["Node Type"] !== "ModifyTable") {
      const isKeyLookup = table.isRoutable && node["Index Name"] === table.primaryIndex;
      return addAccess(table, isKeyLookup ? parseKeyCondition(node["Index Cond"] ?? "") : "all", false);
    }
    const hasSimpleKey = table.isRoutable || table.primaryIndex === null;
    if (hasSimpleKey && !table.hasMultiRowConstraints) return addAccess(table, [], true);
    skipsConstraints =
      listAssignedColumns(sql, table.name)?.every((name) => table.freeColumns.includes(name)) ?? false;
    if (skipsConstraints) return addAccess(table, [], true);
    // Constraints are checked outside the plan, and cascades may write any table that foreign keys lead to.
    locksReads = true;
    for (const related of listConnectedTables(table, tables)) addAccess(related, "all", true);
  };
  visit(root);
  return { tables: [...accesses.values()], locksReads, isUpsert, skipsConstraints };
}

function listConnectedTables(table: EngineTable, tables: readonly EngineTable[]): Set<EngineTable> {
  const connected = new Set([table]);
  for (const { relatedTables } of connected)
    for (const other of tables) if (relatedTables.includes(other.name)) connected.add(other);
  return connected;
}

/** Extracts the keys from `(t.id = 5)`, `(t.id = 'A'::text)` or `(t.id = ANY ('{1,2}'::integer[]))`. */
function parseKeyCondition(condition: string): TableAccess["ids"] {
  const column = String.raw`(?:(?:\w+|"\w+")\.)?(?:\w+|"\w+")`;
  const [, value = ""] =
    new RegExp(String.raw`^\((?:${column}|\(${column}\)::text) = (.*)\)$`, "s").exec(condition) ?? [];
  if (/^\d+$/.test(value)) return [value];
  const [, literal] = /^'((?:[^']|'')*)'::(?:text|uuid|smallint|integer|bigint)$/.exec(value) ?? [];
  if (literal !== undefined) return [literal.replaceAll("''", "'")];
  const [, list] = /^ANY \('\{([\w,-]+)\}'::(?:text|uuid|smallint|integer|bigint)\[\]\)$/.exec(value) ?? [];
  return list?.split(",") ?? "all";
}
