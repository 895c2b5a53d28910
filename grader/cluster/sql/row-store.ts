/*
 * Rows and their index entries, as keys of one transaction. Unique and foreign keys depend only on write conflicts, so they
 * hold at snapshot isolation too:
 *
 * - Two rows with the same unique key write the same entry.
 * - A new child appends to one stripe of its parent's set of children, and whoever removes the parent writes every stripe.
 *   The stripes act as a shared lock, so a child locks neither its parent nor its siblings.
 */

import type { Key } from "#protocol/14-distributed-sql";
import type { ForeignKey, IndexedRow, TableAccess, TableIndex, TableSchema } from "./engine-protocol.ts";
import {
  getDirectory,
  getIndexSet,
  getOwnHead,
  type IdSet,
  listHeads,
  listMembers,
  setMembership,
  stripeCount,
} from "./id-set.ts";
import { isKeyRespelled } from "./index-keys.ts";
import { getEntryKey } from "./key-layout.ts";
import { maxWrittenRows } from "./limits.ts";
import type { StoreTransaction } from "./store-transaction.ts";

/** A transaction that would write more keys than this to exclude new children excludes them from the whole table instead. */
const escalationKeyCount = 1_000;

/** A change to one row of a table. A null row is a deletion. */
export interface RowChange {
  readonly table: TableSchema;
  readonly id: string;
  readonly row: IndexedRow | null;
}

/** A key that a change adds to an index, or removes from it. */
interface EntryChange extends RowChange {
  readonly index: TableIndex;
  readonly key: string;
  readonly isAdded: boolean;
  /** The constraint that requires a parent for the key, if it is added to a foreign key's index. */
  readonly foreignKey: ForeignKey | undefined;
}

/** Rows that have the same key in a unique index, or a row whose key in a foreign key's index has no parent. */
export interface KeyViolation extends Pick<EntryChange, "index" | "key" | "foreignKey"> {
  readonly ids: readonly string[];
}

/** Returns the key of the store for a key of a primary or unique index, or the prefix of its set for any other. */
export function locateEntry({ kind, table, storageName }: TableIndex, key: string): Key {
  return getEntryKey(kind === "primary" ? table : storageName, key);
}

function getIndexKey(index: TableIndex, id: string, row: IndexedRow | null | undefined): string | undefined {
  return row && index.kind === "primary" ? id : row?.derived[index.storageName];
}

/** Reads and writes the rows of a `StoreTransaction`. Tables are given by their storage names. */
export class RowStore {
  readonly #store: StoreTransaction;

  constructor(store: StoreTransaction) {
    this.#store = store;
  }

  /** Returns a row that has been fetched or written, if it exists. */
  get(table: string, id: string): IndexedRow | undefined {
    const cell = this.#store.get(getEntryKey(table, id));
    return cell.value === null ? undefined : (cell as IndexedRow);
  }

  /** Reads the rows that a statement needs, and returns their IDs. */
  async select({ storageName, lookups }: Pick<TableAccess, "storageName" | "lookups">): Promise<string[]> {
    if (lookups === "all")
      return await this.read(storageName, await this.#readSets([getDirectory(storageName)]));
    const ids: string[][] = [];
    for (const { index, keys } of lookups) ids.push(await this.#lookUp(index, keys));
    return await this.read(storageName, ids.flat());
  }

  /** Reads rows, and returns the IDs of those that exist. */
  async read(table: string, ids: readonly string[]): Promise<string[]> {
    await this.#store.read(ids.map((id) => getEntryKey(table, id)));
    return ids.filter((id) => this.get(table, id));
  }

  /** Fetches all of a table's rows without adding them to the read set, and returns their IDs. */
  async fetchAll(table: string): Promise<string[]> {
    const ids = await listMembers(this.#store, [getDirectory(table)]);
    await this.#store.fetch(ids.map((id) => getEntryKey(table, id)));
    return ids;
  }

  async #readSets(sets: readonly IdSet[]): Promise<string[]> {
    await this.#store.read(listHeads(sets));
    return await listMembers(this.#store, sets);
  }

  async #lookUp(index: TableIndex, keys: readonly string[]): Promise<string[]> {
    if (index.kind === "primary") return [...keys];
    if (index.kind === "nonUnique")
      return await this.#readSets(keys.map((key) => getIndexSet(index.storageName, key)));
    const entries = keys.map((key) => locateEntry(index, key));
    await this.#store.read(entries);
    return entries.flatMap((entry) => (this.#store.get(entry).value as string | null) ?? []);
  }

  /** Reads the rows that have a key which the changes would take, and returns them by table. */
  async findCollisions(changes: readonly RowChange[]): Promise<[table: string, ids: string[]][]> {
    const entries = await this.#prepare(changes);
    const found: [string, string[]][] = [];
    for (const table of new Set(changes.map((change) => change.table))) {
      const { storageName, indexes } = table;
      const ids = changes.filter((change) => change.table === table).map(({ id }) => id);
      for (const index of indexes.filter(({ kind }) => kind === "unique")) {
        const keys = entries.filter((entry) => entry.index === index && entry.isAdded).map(({ key }) => key);
        ids.push(...(await this.#lookUp(index, keys)));
      }
      found.push([storageName, await this.read(storageName, ids)]);
    }
    return found;
  }

  /** Returns the keys of the parents that the changes delete or give another key. As in PostgreSQL, 1.00 is another than 1.0. */
  listRemovedKeys({ parentIndex }: ForeignKey, changes: readonly RowChange[]): string[] {
    const parents = changes.filter(({ table }) => table.storageName === parentIndex.table);
    const successors = new Map(parents.map((change) => [change.row?.previousId, change]));
    return parents.flatMap(({ id }) => {
      const row = this.get(parentIndex.table, id);
      const key = getIndexKey(parentIndex, id, row);
      const successor = successors.get(id);
      const isKept =
        row &&
        successor?.row &&
        getIndexKey(parentIndex, successor.id, successor.row) === key &&
        !isKeyRespelled(parentIndex, row.value, successor.row.value);
      return key === undefined || isKept ? [] : [key];
    });
  }

  /** Reads the children of those parents, and keeps others from adding any. */
  async findChildren(foreignKey: ForeignKey, changes: readonly RowChange[]): Promise<string[]> {
    const { index, parentIndex } = foreignKey;
    const keys = this.listRemovedKeys(foreignKey, changes);
    if (keys.length === 0) return [];
    const store = this.#store;
    const sets = keys.map((key) => getIndexSet(index.storageName, key));
    const directory = getDirectory(index.table);
    const escalates = store.writtenKeys.length + keys.length * stripeCount > escalationKeyCount;
    const heads = listHeads(escalates ? [directory] : sets);
    await store.fetch(heads);
    // The first key that is written becomes the primary.
    const parent = changes.find(({ table }) => table.storageName === parentIndex.table)!;
    for (const key of [getEntryKey(parentIndex.table, parent.id), ...heads]) store.set(key, store.get(key));
    const all = escalates ? await listMembers(store, [directory]) : undefined;
    if (!all || all.length > keys.length * stripeCount)
      return await this.#readChildren(index, await listMembers(store, sets));
    await store.fetch(all.map((id) => getEntryKey(index.table, id)));
    const removed = new Set<string | undefined>(keys);
    const isChild = (id: string) => removed.has(getIndexKey(index, id, this.get(index.table, id)));
    return await this.#readChildren(index, all.filter(isChild));
  }

  /** Reads one child more than a statement may affect, which is enough for it to fail. */
  #readChildren({ table }: TableIndex, ids: readonly string[]): Promise<string[]> {
    return this.read(table, ids.slice(0, maxWrittenRows + 1));
  }

  /** Buffers changes along with their index entries, and returns the constraints that they violate. */
  async write(changes: readonly RowChange[]): Promise<KeyViolation[]> {
    const store = this.#store;
    const entries = await this.#prepare(changes);
    for (const { table, id, row } of changes) {
      const existed = this.get(table.storageName, id) !== undefined;
      store.set(getEntryKey(table.storageName, id), {
        value: row?.value ?? null,
        derived: row?.derived ?? {},
      });
      if (existed !== (row !== null)) setMembership(store, getDirectory(table.storageName), id, !existed);
    }
    const violations: KeyViolation[] = [];
    // One row may take the key that another gives up, so the removals go first.
    for (const entry of entries.toSorted((one, other) => Number(one.isAdded) - Number(other.isAdded))) {
      const { index, key, id, isAdded } = entry;
      if (index.kind === "nonUnique") {
        setMembership(store, getIndexSet(index.storageName, key), id, isAdded);
        continue;
      }
      const owner = store.get(locateEntry(index, key)).value as string | null;
      if (isAdded && owner !== null) violations.push({ ...entry, ids: [owner, id] });
      else store.set(locateEntry(index, key), { value: isAdded ? id : null });
    }
    for (const entry of entries) {
      if (!entry.foreignKey) continue;
      // This conflicts with a transaction that excludes new children from the whole table.
      const head = getOwnHead(store, getDirectory(entry.index.table));
      store.set(head, store.get(head));
      const parent = locateEntry(entry.foreignKey.parentIndex, entry.key);
      if (store.get(parent).value !== null) continue;
      await store.read([parent]);
      violations.push({ ...entry, ids: [entry.id] });
    }
    return violations;
  }

  /** Works out how the changes affect the indexes, and fetches all that it takes to check and write them in one request. */
  async #prepare(changes: readonly RowChange[]): Promise<EntryChange[]> {
    const store = this.#store;
    const entries = changes.flatMap((change) => this.#listEntryChanges(change));
    const getDirectoryHead = ({ storageName }: TableSchema) => getOwnHead(store, getDirectory(storageName));
    await store.fetch([
      ...changes.flatMap(({ table, id, row }) =>
        row && this.get(table.storageName, id)
          ? []
          : [getEntryKey(table.storageName, id), getDirectoryHead(table)],
      ),
      ...entries.flatMap(({ table, index, key, foreignKey }) => [
        index.kind === "unique"
          ? locateEntry(index, key)
          : getOwnHead(store, getIndexSet(index.storageName, key)),
        ...(foreignKey ? [locateEntry(foreignKey.parentIndex, key), getDirectoryHead(table)] : []),
      ]),
    ]);
    return entries;
  }

  #listEntryChanges(change: RowChange): EntryChange[] {
    const { table, id, row } = change;
    const oldRow = this.get(table.storageName, id);
    return table.indexes.flatMap((index) => {
      const before = getIndexKey(index, id, oldRow);
      const after = getIndexKey(index, id, row);
      if (before === after) return [];
      const foreignKey = table.foreignKeys.find((each) => each.index.storageName === index.storageName);
      return [
        ...(before === undefined
          ? []
          : [{ ...change, index, key: before, isAdded: false, foreignKey: undefined }]),
        ...(after === undefined ? [] : [{ ...change, index, key: after, isAdded: true, foreignKey }]),
      ];
    });
  }
}
