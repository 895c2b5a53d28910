import type { Exercise } from "#protocol/15-htap";
import { assertEqual, createMany, largeCount, maxBatchMs, vary } from "../../../testkit/index.ts";
import { account, allAccounts, StoreHarness } from "./store-harness.ts";

/** Checks a store with over a thousand entries in its delta store, and as many changes in one entry. */
export function checkLargeStore(work: Exercise, byColumn: boolean): void {
  const col = new StoreHarness(work, { mergeThreshold: largeCount + 1, rowGroupSize: 8, byColumn });
  const sendAndCheck = (text: string, positions: number[]) => {
    col.send(...positions);
    const situation = `With mergeThreshold = ${largeCount + 1} and rowGroupSize = 8, ${text}.`;
    assertEqual(col.checkQuery(situation), col.log.end, `${situation} Its position (invariant 7)`);
    col.crashAndRestart();
    const restart = `${situation} It restarted.`;
    assertEqual(col.checkQuery(restart), col.log.end, `${restart} Its position (invariant 5)`);
  };
  const commitAccounts = (balance: number) =>
    col.commit(...createMany((i) => account(vary(`n${i}`), "Bern", balance + i))).position;
  sendAndCheck(
    `col received ${largeCount} entries in one message`,
    createMany((i) => col.commit(account(vary(i === 0 ? "ann" : "bob"), "Oslo", i)).position),
  );
  col.send(commitAccounts(0));
  sendAndCheck(`col merged ${largeCount} inserts and then ${largeCount} updates`, [
    commitAccounts(1),
    ...createMany(() => col.commit().position),
  ]);
}

/** Has over a thousand Selects wait for one entry while the row store is unreachable. */
export function checkLongWait(work: Exercise): void {
  const fetchMs = 50;
  const col = new StoreHarness(work, { fetchMs });
  const { node } = col;
  const count = (type: string) => node.sent.filter(({ message }) => message.type === type).length;
  const { position } = col.commit(account(vary("ann"), "Bern", 1));
  const sendSelect = (seq: number) =>
    node.receive("r1", { type: "Select", seq, query: allAccounts, minPosition: position });
  sendSelect(0);
  for (let round = 0; round < largeCount; round++) node.advance(fetchMs);
  node.clearSent();
  node.advance(fetchMs + maxBatchMs);
  assertEqual(
    count("Fetch") > 0,
    true,
    `Whether col still sends Fetches after ${largeCount} got no reply (invariant 7)`,
  );
  for (let seq = 1; seq < largeCount; seq++) sendSelect(seq);
  col.send(position);
  assertEqual(
    count("Rows"),
    largeCount,
    `${largeCount} Selects waited for entry 1, the first for ${node.nowMs} ms, and then it arrived. The number of replies (invariant 7)`,
  );
}
