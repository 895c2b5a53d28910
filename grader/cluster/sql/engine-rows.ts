/* Reads back the rows that a statement has written in the engine, or has tried to, along with their index keys. */

import type { IndexedRow, TableChanges } from "./engine-protocol.ts";
import { type EngineTable, selectId, selectRecord, toTableSchema } from "./engine-tables.ts";
import { encodeIndexKey, selectIndexValues } from "./index-keys.ts";
import { maxWrittenRows } from "./limits.ts";
import type { EmbeddedPostgres } from "./pglite.ts";
import { quoteIdentifier, quoteLiteral, SqlError } from "./wire.ts";

/** The IDs of a table's loaded rows by their `ctid`, which changes when a row is updated. */
export type IdsByLocation = ReadonlyMap<string, string>;

/** Returns a table's rows in their physical order, or those of another `source` with its columns and a `ctid`. */
export function selectRows(
  postgres: EmbeddedPostgres,
  table: EngineTable,
  limit: number,
  source = table.sqlName,
): { location: string; id: string; row: IndexedRow }[] {
  const { indexes } = toTableSchema(table);
  const fields = ["ctid", selectId(table), selectRecord(table), ...indexes.map(selectIndexValues)];
  const rows = postgres.query(`SELECT ${fields} FROM ${source} LIMIT ${limit}`);
  return (rows as [string, string, string, ...string[]][]).map(([location, id, value, ...indexValues]) => {
    const keys = indexes.flatMap((index, i) => {
      const key = indexValues[i] ? encodeIndexKey(index, JSON.parse(indexValues[i])) : undefined;
      return key === undefined ? [] : [[index.storageName, key]];
    });
    return { location, id, row: { value, derived: Object.fromEntries(keys) } };
  });
}

/** Compares a table with the rows that were loaded. It stops once there are too many to commit, which the node then reports. */
export function findChanges(
  postgres: EmbeddedPostgres,
  table: EngineTable,
  loadedIds: IdsByLocation,
  { hiddenKeyPrefix, isDdl, isParent }: { hiddenKeyPrefix: string; isDdl: boolean; isParent: boolean },
): TableChanges {
  const rows = selectRows(postgres, table, loadedIds.size + maxWrittenRows + 1);
  // Even `SET v = v` moves a row. That is a write too, and the usual way to force a conflict at snapshot isolation.
  const locations = new Set(rows.map(({ location }) => location));
  const replaced = new Map([...loadedIds].filter(([location]) => isDdl || !locations.has(location)));
  const written = rows.filter(({ location }) => isDdl || !loadedIds.has(location));
  // If parents trade keys, their children must follow, so the keys alone don't tell which row is which.
  const previousIds =
    isParent && !isDdl && replaced.size > 0 ? followUpdates(postgres, table, replaced) : undefined;
  const freeIds = replaced.values();
  const changes = new Map<string, IndexedRow | null>([...replaced.values()].map((id) => [id, null]));
  for (const [i, { location, id: key, row }] of written.entries()) {
    const id = table.primaryKey ? key : (freeIds.next().value ?? `${hiddenKeyPrefix}-${i}`);
    changes.set(id, { ...row, previousId: previousIds ? previousIds.get(location) : id });
  }
  return changes;
}

/** Returns the same IDs by the locations of their rows' newest versions. */
function followUpdates(
  postgres: EmbeddedPostgres,
  { sqlName }: EngineTable,
  ids: IdsByLocation,
): IdsByLocation {
  const locations = `ARRAY[${[...ids.keys()].map(quoteLiteral)}]::tid[]`;
  const moves = postgres.query(
    `SELECT old, currtid2(${quoteLiteral(sqlName)}, old) FROM unnest(${locations}) old`,
  );
  return new Map(moves.map(([from, to]) => [to!, ids.get(from!)!]));
}

/**
 * Notes each row that is about to be inserted into these tables, until the transaction ends. Returns a function that lists
 * those rows for each table, which needs the engine's own settings.
 */
export function watchProposals(postgres: EmbeddedPostgres, tables: readonly EngineTable[]) {
  postgres.proposals.length = 0;
  for (const { sqlName } of tables)
    postgres.query(
      `CREATE TRIGGER proposal BEFORE INSERT ON ${sqlName} FOR EACH ROW EXECUTE FUNCTION engine.report_proposal()`,
      `ALTER TABLE ${sqlName} ENABLE ALWAYS TRIGGER proposal`,
    );
  return () => {
    const proposals = postgres.proposals.splice(0);
    return tables.map((table) =>
      indexRecords(
        postgres,
        table,
        proposals.flatMap(([name, record]) => (name === table.name ? [record] : [])),
      ),
    );
  };
}

function indexRecords(
  postgres: EmbeddedPostgres,
  table: EngineTable,
  records: readonly string[],
): ReturnType<typeof selectRows> {
  if (records.length === 0) return [];
  const rows = `SELECT '' AS ctid, * FROM unnest(ARRAY[${records.map(quoteLiteral)}]::${table.sqlName}[])`;
  postgres.query("SAVEPOINT keys");
  try {
    return selectRows(postgres, table, records.length, `(${rows}) ${quoteIdentifier(table.name)}`);
  } catch (error) {
    if (!(error instanceof SqlError) || table.indexes.length === 0) throw error;
    postgres.query("ROLLBACK TO keys");
  }
  // The expression of one index fails on some row, which may still conflict in another index.
  if (table.indexes.length > 1)
    return table.indexes.flatMap((index) => indexRecords(postgres, { ...table, indexes: [index] }, records));
  if (records.length === 1) return [];
  const half = Math.ceil(records.length / 2);
  return [records.slice(0, half), records.slice(half)].flatMap((some) => indexRecords(postgres, table, some));
}
