/* The rules for a single request of an indexer. A request must be safe whenever it arrives, even after a crash. */

import type { NodeId } from "#lib/sim";
import { formatValue } from "#lib/trace";
import type { IndexDelete, IndexMessage, IndexPut, Write } from "#protocol/06-cross-shard-queries";
import type { Store } from "../cluster/store.ts";
import { fail } from "./results.ts";

export function assertSafeRequest(store: Store, shard: NodeId, request: IndexMessage): void {
  const wrongShard = store.findWrongShard("n1", shard, request);
  if (wrongShard) fail(wrongShard);
  if (request.type === "Write") assertSafeWrite(store, request);
  if (request.type === "IndexPut") assertRemovableEntry(store, request);
  if (request.type === "IndexDelete") assertSafeDelete(store, request);
}

function assertSafeWrite(store: Store, { user, email, version }: Write): void {
  const row = store.getRow(user);
  const entryVersion = store.index.get(email)?.get(user);
  if (version !== row.version || email === row.email || (entryVersion ?? 0) > version) return;
  const problem =
    entryVersion === undefined
      ? "the index has no such entry yet"
      : `its entry has version ${entryVersion}, so a delayed IndexDelete could remove it`;
  fail(
    `Missing index entry: n1 sent a Write that sets ${user}'s email to ${formatValue(email)}, but ${problem}. Expected an entry with version ${version + 1} first (invariant 5)`,
  );
}

function assertRemovableEntry(store: Store, { user, email, version }: IndexPut): void {
  const rowVersion = store.getRow(user).version;
  if (version <= rowVersion + 1) return;
  fail(
    `n1 indexed ${user} under ${formatValue(email)} with version ${version}, but the row has version ${rowVersion}, so the next IndexDelete couldn't remove the entry. Expected at most ${rowVersion + 1} (invariant 7)`,
  );
}

function assertSafeDelete(store: Store, { user, email, version }: IndexDelete): void {
  const row = store.getRow(user);
  const reject = (reason: string) =>
    fail(
      `Unsafe IndexDelete: n1 deletes ${user}'s entry for ${formatValue(email)} up to version ${version}, but ${reason} (invariant 5)`,
    );
  const entryVersion = store.index.get(email)?.get(user) ?? 0;
  if (row.email === email && entryVersion <= version)
    reject(`the row has that email, and its entry has version ${entryVersion}`);
  if (version > row.version)
    reject(`the row is only at version ${row.version}, so it could remove the entry of a later Save`);
}
