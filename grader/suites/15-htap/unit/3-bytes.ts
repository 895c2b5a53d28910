import { bytesOf, type Exercise, type StoreConfig } from "#protocol/15-htap";
import { assertEqual, assertThat } from "../../../testkit/index.ts";
import { rowsPerChunk, shopOrders, sumOfAll } from "../cluster/shop.ts";
import { account, closed, StoreHarness } from "./store-harness.ts";

/* What a column store reads and writes, in bytes. */

export const story = `${shopOrders.length} orders are in chunks of ${rowsPerChunk}, a chunk for each day`;
export const tableBytes = bytesOf(shopOrders);
/** For 12 accounts and 10 entries, with room to spare. */
const enoughBytes = 4_000;

/** A column store with the orders of a shop. They came in so many entries that all of them are in chunks, after this many merges. */
export function shopHarness(
  work: Exercise,
  mergeAt = 1,
  mergeCount = 1,
  config: Partial<StoreConfig> = {},
): StoreHarness {
  const col = new StoreHarness(work, { mergeAt, rowsPerChunk, ...config });
  const orders = shopOrders.map((row) => ({ id: row.id as string, row }));
  const entryCount = mergeAt * mergeCount;
  const each = orders.length / entryCount;
  for (let i = 0; i < entryCount; i++) col.commit(...orders.slice(i * each, (i + 1) * each));
  col.sendAll();
  col.written.clear();
  return col;
}

export function sumOf(numbers: Iterable<number>): number {
  return [...numbers].reduce((sum, it) => sum + it, 0);
}

/** Which cell has the most bytes, since that is where to begin. */
export function largest(cells: ReadonlyMap<string, number>): string {
  const [first] = [...cells].sort(([, a], [, b]) => b - a);
  return first ? `${first[1]} of them in the cell "${first[0]}"` : "";
}

/** So many orders change, one after another. */
export function writesLittleFor(
  work: Exercise,
  count: number,
  mergeAt: number,
  config: Partial<StoreConfig> = {},
): void {
  const most = Math.round(tableBytes / 10);
  const col = shopHarness(work, mergeAt, 1, config);
  for (const { id, ...row } of shopOrders.slice(-count)) {
    const { position } = col.commit({ id: id as string, row: { id: id!, ...row, amount: 10_000 } });
    col.send(position);
  }
  const changed = `${story}, and mergeAt is ${mergeAt}. Then ${count === 1 ? "one order changed" : `${count} orders changed, one after another`}.`;
  const bytes = sumOf(col.written.values());
  assertEqual(
    col.position(changed, sumOfAll),
    col.ledger.end,
    `${changed} The position of col (invariant 4)`,
  );
  const why = count < mergeAt ? "There was no reason to merge" : "Only one of 20 chunks has a changed row";
  assertThat(
    bytes <= most,
    `${changed} ${why}, so 1/10 of the ${tableBytes} bytes that the orders take up as rows is more than enough: ${most} bytes. But col has written ${bytes} bytes, ${largest(col.written)} (invariant 8)`,
  );
}

export function forgetsOldEntries(work: Exercise, config: Partial<StoreConfig> = {}): void {
  // Entries also come several at a time, and then their number may pass mergeAt without being equal to it.
  for (const together of [1, 4]) keepsFew(work, together, config);
  keepsFewAfterRestarts(work, config);
  keepsFewWithoutRows(work, config);
}

function bytesOnDisk(col: StoreHarness): number {
  const { records: cells, entries } = col.node.bufferedDisk;
  return bytesOf([...cells]) + bytesOf(entries);
}

function keepsFew(work: Exercise, together: number, config: Partial<StoreConfig>): void {
  const col = new StoreHarness(work, { mergeAt: 10, rowsPerChunk: 4, ...config });
  col.commit(account("n0", "Bern", 0));
  col.send(1);
  while (col.ledger.end < 300) {
    const news = Array.from({ length: together }, () => {
      const next = col.ledger.end + 1;
      return col.commit(account(`n${next % 12}`, "Bern", next)).position;
    });
    col.send(...news);
    const position = col.ledger.end;
    const bytes = bytesOnDisk(col);
    assertThat(
      bytes <= enoughBytes,
      `12 accounts have changed ${position} times, mergeAt is 10, and the entries came ${together === 1 ? "one by one" : `${together} at a time`}. ${enoughBytes} bytes are enough for the accounts and 10 entries. But col's disk has ${bytes} bytes (invariant 8)`,
    );
  }
  col.position("12 accounts have changed 300 times.");
}

/** Entries from before a restart wait as well. No restart comes right after a merge, whose last deletions needn't be safe yet. */
function keepsFewAfterRestarts(work: Exercise, config: Partial<StoreConfig>): void {
  const col = new StoreHarness(work, { mergeAt: 10, ...config });
  for (let position = 1; position <= 100; position++) {
    col.commit(account(`n${position % 12}`, "Bern", position));
    col.send(position);
    const bytes = bytesOnDisk(col);
    assertThat(
      bytes <= enoughBytes,
      `mergeAt is 10, and col has restarted after every fifth entry. The entries from before a restart still wait, so they count for the next merge. ${enoughBytes} bytes are enough for the 12 accounts and 10 entries. But after ${position} entries, col's disk has ${bytes} bytes (invariant 8)`,
    );
    if (position % 5 === 3) col.crashAndRestart();
  }
}

function keepsFewWithoutRows(work: Exercise, config: Partial<StoreConfig>): void {
  const col = new StoreHarness(work, { mergeAt: 10, ...config });
  for (let position = 1; position <= 100; position++) {
    col.commit(account("ann", "Bern", position), closed("ann"));
    col.send(position);
    const bytes = bytesOnDisk(col);
    assertThat(
      bytes <= enoughBytes,
      `mergeAt is 10, and each of ${position} entries has added ann's account and deleted it again. So a merge has no row to write, but it still has to delete the entries. ${enoughBytes} bytes are enough for 10 entries. But col's disk has ${bytes} bytes (invariant 8)`,
    );
  }
  col.position("Each of 100 entries has added ann's account and deleted it again.");
}
