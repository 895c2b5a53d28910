import { assertEqual, createMany, largeCount, vary, waitFor } from "#engine/testkit/index.ts";
import type { Exercise } from "#protocol/15-htap";
import { anomalies } from "../rules.ts";
import { account, allAccounts, StoreHarness } from "./store-harness.ts";

const fetchMs = 50;

/** Checks a store with over a thousand entries in its delta store, and as many changes in one entry. */
export function checkLargeStore(work: Exercise, byColumn: boolean): void {
  const col = new StoreHarness(work, { mergeThreshold: largeCount + 1, rowGroupSize: 8, fetchMs, byColumn });
  const sendAndCheck = (text: string, positions: number[]) => {
    col.send(...positions);
    const situation = `with mergeThreshold = ${largeCount + 1} and rowGroupSize = 8, ${text}.`;
    assertEqual(
      col.checkQuery(situation),
      col.log.end,
      anomalies.laggingStore.of("col"),
      `${situation} Its position`,
    );
    // By now, a Fetch has acknowledged everything.
    col.node.advance(fetchMs);
    col.crashAndRestart();
    const restart = `${situation} It restarted.`;
    assertEqual(
      col.checkQuery(restart),
      col.log.end,
      anomalies.lostEntries.of("col"),
      `${restart} Its position`,
    );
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
  const col = new StoreHarness(work, { fetchMs });
  const { node } = col;
  const count = (type: string) => node.sent.filter(({ message }) => message.type === type).length;
  const { position } = col.commit(account(vary("ann"), "Bern", 1));
  const sendSelect = (seq: number) =>
    node.receive("r1", { type: "Select", seq, query: allAccounts, minPosition: position });
  sendSelect(0);
  for (let round = 0; round < largeCount; round++) node.advance(fetchMs);
  node.clearSent();
  assertEqual(
    waitFor(node, { until: () => count("Fetch") > 0, paceMs: fetchMs }),
    true,
    anomalies.missingFetch.of("col"),
    `whether col still sends Fetches after ${largeCount} got no reply`,
  );
  for (let seq = 1; seq < largeCount; seq++) sendSelect(seq);
  col.send(position);
  assertEqual(
    count("Rows"),
    largeCount,
    anomalies.missingRows.citing({ type: "Select" }).of("col"),
    `${largeCount} Selects waited for entry 1, the first for ${node.nowMs} ms, and then it arrived. The number of replies`,
  );
}
