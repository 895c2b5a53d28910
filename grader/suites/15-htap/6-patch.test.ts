import { test } from "vitest";
import type { Cell, Query, Row } from "#lib/query";
import { formatValue } from "#lib/trace";
import { bytesOf, type Columns, type Exercise } from "#protocol/15-htap";
import * as work from "#work/15-htap";
import { assertEqual, assertThat, fuzz } from "../../testkit/index.ts";
import { rowsPerChunk, shopOrders, sumOfAll } from "./cluster/shop.ts";
import { scenarios } from "./scenarios.ts";
import { forgetsOldEntries, largest, shopHarness, sumOf, writesLittleFor } from "./unit/3-bytes.ts";
import { replacesOldRows } from "./unit/3-store.ts";
import { account, allAccounts, closed, crashes, StoreHarness } from "./unit/store-harness.ts";

const exercise: Exercise = work;

const accounts: readonly Row[] = [
  { id: "n1", city: "Bern", balance: 0 },
  { id: "n11", city: null, balance: 11 },
  { id: "", city: "", balance: 5 },
  { id: "constructor", city: "Oslo", balance: 0 },
  { id: "kim", city: "Rome", balance: 7 },
];

const changes: readonly (readonly Row[])[] = [
  [{ id: "n1", city: "Bern", balance: 1 }],
  [{ balance: 11, id: "n11", city: "Bern" }],
  [{ id: "", city: null, balance: 5 }],
  [{ id: "constructor", city: "Bern", balance: null }],
  // Two accounts have changed places.
  [
    { id: "kim", city: "Rome", balance: 11 },
    { id: "n11", city: null, balance: 7 },
  ],
  [{ id: "n1", city: "Bern", balance: 0 }],
  [{ id: "n111", city: "Lima", balance: 99 }],
  [
    { id: "toString", city: "Lima", balance: 99 },
    { id: "kim", city: "Pune", balance: 0 },
  ],
  [],
];

function columnsOf(work: Exercise, rows: readonly Row[]): Columns {
  const names = Object.keys(rows[0]!);
  return Object.fromEntries(names.map((name) => [name, work.encode(rows.map((row) => row[name] as Cell))]));
}

/** A column that was long may be short after a change. */
function keepsThemSmall(work: Exercise): void {
  const cells = Array.from({ length: 50 }, (_, i) => (i === 0 ? "Oslo" : "Bern"));
  const rows = cells.map((city, i) => ({ id: `n${i}`, city }));
  const plain: Columns = { ...columnsOf(work, rows), city: { as: "plain", cells } };
  const { city } = work.patch(plain, [{ id: "n0", city: "Bern" }]);
  const most = bytesOf(work.encode(Array.from({ length: 50 }, () => "Bern")));
  assertThat(
    city !== undefined && bytesOf(city) <= most,
    `Of 50 cities, the first was Oslo, and all others were Bern. Now the first is Bern, too. The smallest form of this column has ${most} bytes, but patch returned ${formatValue(city, 120)} (invariant 1)`,
  );
}

test("a patch has the columns in which a cell has changed, and no others (invariant 10)", () => {
  for (const changed of changes) {
    const now = accounts.map((row) => changed.find(({ id }) => id === row.id) ?? row);
    const names = Object.keys(accounts[0]!);
    const different = names.filter((name) => now.some((row, i) => row[name] !== accounts[i]![name]));
    const patched = exercise.patch(columnsOf(exercise, accounts), changed);
    const story = `A chunk has the accounts ${formatValue(accounts, 300)}, and these rows have changed: ${formatValue(changed, 200)}.`;
    assertEqual(
      Object.keys(patched).sort(),
      different.sort(),
      `${story} The columns that patch returns (invariant 10)`,
    );
    for (const name of different) {
      const cells = now.map((row) => row[name] as Cell);
      assertEqual(
        exercise.decode(patched[name]!),
        cells,
        `${story} The cells of ${name} after that (invariant 4)`,
      );
    }
  }
  keepsThemSmall(exercise);
});

/**
 * One column is so long that it can't be written unnoticed, whatever else a store writes. The long city isn't a bound, and its row doesn't
 * change.
 */
function leavesOtherColumns(work: Exercise): void {
  const letters = 20_000;
  const col = new StoreHarness(work, { mergeAt: 1, byColumn: true });
  col.commit(account("ann", "m".repeat(letters), 0), account("bob", "Bern", 0), account("kim", "zermatt", 0));
  col.commit(account("bob", "Bern", 1));
  col.send(1);
  col.written.clear();
  col.send(2);
  const bytes = sumOf(col.written.values());
  assertThat(
    bytes < letters,
    `byColumn is true, and mergeAt is 1. ann, bob and kim are in a chunk, and the name of ann's city has ${letters} letters. Then only bob's balance changed. But col has written ${bytes} bytes, ${largest(col.written)} (invariant 10)`,
  );
}

// The amounts of many orders change. Nothing else does, but one order is new, and one is gone.
test("a merge by column writes only what has changed (invariant 10)", () => {
  leavesOtherColumns(exercise);
  const col = shopHarness(exercise, 1, 1, { byColumn: true });
  const changed = shopOrders.filter((_, i) => i % 40 === 7);
  const [deleted, last] = [shopOrders[0]!, shopOrders.at(-1)!];
  const { position } = col.commit(
    ...changed.map((row) => ({ id: String(row.id), row: { ...row, amount: 10_000 } })),
    closed(String(deleted.id)),
    { id: "o99999", row: { ...last, id: "o99999" } },
  );
  col.send(position);
  const story = `byColumn is true, and ${shopOrders.length} orders are in chunks of ${rowsPerChunk}. Then a transaction changed the amounts of ${changed.length} orders, deleted one order, and added one.`;
  const tableBytes = bytesOf(shopOrders);
  const most = Math.round(tableBytes / 10);
  const bytes = sumOf(col.written.values());
  assertEqual(col.position(story, sumOfAll), col.ledger.end, `${story} The position of col (invariant 4)`);
  assertThat(
    bytes <= most,
    `${story} In nearly all chunks, only the column amount has changed. So 1/10 of the ${tableBytes} bytes that the orders take up as rows is enough: ${most} bytes. But col has written ${bytes} bytes, ${largest(col.written)} (invariant 10)`,
  );
  writesLittleFor(exercise, 19, 20, { byColumn: true });
  forgetsOldEntries(exercise, { byColumn: true });
});

const rich: Query = { ...allAccounts, where: [{ column: "balance", is: ">=", to: 50 }] };

/** Bounds that only grow give right answers, but fewer and fewer chunks can be skipped. */
function narrowsTheBounds(work: Exercise): void {
  const letters = 20_000;
  const col = new StoreHarness(work, { mergeAt: 1, byColumn: true });
  col.commit(
    account("ann", "m".repeat(letters), 0),
    account("bob", "Bern", 60),
    account("kim", "zermatt", 0),
  );
  col.commit(account("bob", "Bern", 1));
  col.sendAll();
  col.read.clear();
  const story =
    "byColumn is true, and mergeAt is 1. bob had 60, and since the last merge no account has more than 1.";
  col.position(story, { ...rich, columns: ["id", "city"] });
  assertThat(
    bytesOf([...col.read.values()]) < letters,
    `${story} A query for balance >= 50 can skip the chunk, but col has read its cities. Are the bounds still the old ones? (invariant 3)`,
  );
}

test("a merge by column makes each change (invariant 4)", () => {
  leavesOtherColumns(exercise);
  const col = new StoreHarness(exercise, { mergeAt: 1, byColumn: true });
  col.commit(account("ann", "Bern", 5), account("kim", "Oslo", 7));
  col.commit(account("kim", "Oslo", 60));
  col.sendAll();
  col.position("mergeAt is 1, and byColumn is true. kim had 7, and has 60 since the last merge.", rich);
  replacesOldRows(exercise, { byColumn: true });
  narrowsTheBounds(exercise);
});

// After the crash, a second merge finds what the first one has left.
test("a crash during a merge by column loses nothing (invariants 4 and 5)", () => {
  leavesOtherColumns(exercise);
  const newHarness = () => {
    const harness = new StoreHarness(exercise, { mergeAt: 2, rowsPerChunk: 3, byColumn: true });
    harness.commit(...["a", "b", "c", "d", "e", "f"].map((id, i) => account(id, "Bern", i)));
    harness.commit(account("g", "Bern", 6), account("h", "Bern", 7), account("i", "Bern", 8));
    harness.commit(account("a", "Bern", 60), account("e", "Oslo", 4));
    harness.commit(account("b", "Rome", 70), account("h", "Bern", -7), closed("g"), account("j", null, 80));
    harness.commit(account("i", "Pune", 8));
    harness.commit(account("i", "Pune", 8));
    for (const position of [1, 2, 3]) harness.send(position);
    return harness;
  };
  for (const { harness, text } of crashes(newHarness, 4)) {
    const crashed = `mergeAt is 2, byColumn is true, and entry 4 arrived. ${text}.`;
    for (const query of [allAccounts, rich]) harness.position(crashed, query);
    for (const position of [4, 5, 6]) {
      harness.send(position);
      const story = `${crashed} After the restart, the entries up to ${position} arrived.`;
      for (const query of [allAccounts, rich])
        assertEqual(harness.position(story, query), position, `${story} The position of col (invariant 5)`);
    }
  }
});

test("both copies stay equal, in spite of merges by column and crashes (invariants 4 to 7)", async () => {
  leavesOtherColumns(exercise);
  await fuzz(scenarios.byColumn, work, { minCompleted: 12 });
});
