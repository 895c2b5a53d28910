import type { Query } from "#lib/query";
import { app } from "#lib/sim";
import type { Exercise, StoreConfig } from "#protocol/15-htap";
import { assertEqual, assertThat } from "../../../testkit/index.ts";
import { byCity } from "../cluster/accounts.ts";
import { account, allAccounts, closed, crashes, fetchMs, StoreHarness } from "./store-harness.ts";

const count: Query = {
  from: "accounts",
  columns: [],
  aggregates: [{ take: "count", of: null, as: "n" }],
};

function entriesText(positions: readonly number[]): string {
  return `${positions.length === 1 ? "entry" : "the entries"} ${positions.join(", ")}`;
}

export function followsTheLog(work: Exercise): void {
  const col = new StoreHarness(work);
  assertEqual(col.position("col has just started."), 0, "col has no entry yet. Its position (invariant 4)");
  for (const [id, balance] of [
    ["ann", 5],
    ["", 0],
    ["ann", 7],
    ["__proto__", 1],
    ["anna", -3],
    ["constructor", 2],
  ] as const)
    col.commit(account(id, "Bern", balance), account("bob", null, -balance));
  const steps: readonly (readonly [positions: readonly number[], position: number])[] = [
    [[1, 2], 2],
    [[4], 2],
    [[1], 2],
    [[2, 3], 3],
    [[5, 6], 3],
    [[3, 4, 5], 5],
    [[4, 5, 6], 6],
    [[1, 2, 3], 6],
  ];
  let had = 0;
  for (const [positions, position] of steps) {
    col.send(...positions);
    const story = `col was at position ${had}, and ${entriesText(positions)} arrived.`;
    assertEqual(col.position(story), position, `${story} Its position (invariant 4)`);
    had = position;
  }
}

export function waitsForThePosition(work: Exercise): void {
  const col = new StoreHarness(work);
  for (const balance of [1, 2, 3]) col.commit(account("ann", "Bern", balance));
  col.send(1);
  const asked = [
    ["r1", 3, 9],
    ["r11", 2, 9],
    [app, 3, 9],
    // Written one after the other, r1 and 19 look like r11 and 9.
    ["r1", 3, 19],
  ] as const;
  for (const [from, after, seq] of asked) {
    const reply = col.select(allAccounts, after, from, seq);
    assertEqual(
      reply ?? null,
      null,
      `col is at position 1, and ${from} sent a Select with after = ${after}. The Rows that ${from} got at once (invariant 6)`,
    );
  }
  const repliesTo = () => {
    const sent = col.node.sent.flatMap(({ to, message }) =>
      message.type === "Rows" ? [`${to}: question ${message.seq}, position ${message.position}`] : [],
    );
    col.node.clearSent();
    return sent.sort();
  };
  repliesTo();
  col.send(2);
  assertEqual(
    repliesTo(),
    ["r11: question 9, position 2"],
    "Then entry 2 arrived. What col answered (invariants 6 and 7)",
  );
  col.send(3);
  assertEqual(
    repliesTo(),
    ["app: question 9, position 3", "r1: question 19, position 3", "r1: question 9, position 3"],
    "Then entry 3 arrived. What col answered (invariants 6 and 7)",
  );
  assertEqual(
    col.select(allAccounts, 1)?.position ?? null,
    3,
    "col is at position 3, and got a Select with after = 1. The position of the Rows (invariant 4)",
  );
  repliesTo();
  col.wait(10 * fetchMs);
  assertEqual(repliesTo(), [], "All questions have their answer. What col answered after that (invariant 7)");
}

/** Rows that are in the chunks change, move to another city, disappear and come back. */
export function replacesOldRows(work: Exercise, config: Partial<StoreConfig> = {}): void {
  const col = new StoreHarness(work, { mergeAt: 3, rowsPerChunk: 2, ...config });
  const rich: Query = { ...count, where: [{ column: "balance", is: ">=", to: 50 }] };
  const ids = ["9", "10", "11", "ann", "anna", "", "constructor"];
  ids.forEach((id, i) => {
    // The same columns, but JSON may name them in any order.
    if (i % 2 === 0) col.commit(account(id, "Bern", 10 * i));
    else col.commit({ id, row: { balance: 10 * i, city: "Oslo", id } });
  });
  col.commit(account("ann", "Rome", 90), closed("9"));
  col.commit(closed("constructor"), closed("unknown"));
  col.commit(account("9", "Oslo", 30), account("9", "Oslo", 0), closed("ann"));
  for (const id of ids) col.commit(closed(id));
  col.commit(account("10", null, 60));
  for (let position = 1; position <= col.ledger.end; position++) {
    col.send(position);
    const story = `mergeAt is 3, rowsPerChunk is 2, and the entries 1 to ${position} arrived.`;
    for (const query of [allAccounts, byCity, count, rich])
      assertEqual(col.position(story, query), position, `${story} The position of col (invariant 4)`);
  }
  keepsTheOthers(work, config);
}

/** Many merges rewrite one chunk, and must not touch what the others have on the disk, whatever names the chunks have there. */
function keepsTheOthers(work: Exercise, config: Partial<StoreConfig>): void {
  const col = new StoreHarness(work, { mergeAt: 1, rowsPerChunk: 2, ...config });
  col.commit(...Array.from({ length: 40 }, (_, i) => account(`n${10 + i}`, "Bern", i)));
  for (let balance = 1; balance <= 40; balance++) col.commit(account("n10", "Oslo", balance));
  for (let position = 1; position <= col.ledger.end; position++) {
    col.send(position);
    col.position(
      `mergeAt is 1, and rowsPerChunk is 2. Entry 1 brought 40 accounts. After that, n10 has changed ${position - 1} times, and the other accounts haven't.`,
      byCity,
    );
  }
}

/** In the runs, a hole is seen only if both a crash and a Fetch fall into a short time. */
export function confirmsWhatIsSafe(work: Exercise): void {
  for (const mergeAt of [100, 3]) {
    const newHarness = () => {
      const harness = new StoreHarness(work, { mergeAt });
      for (let i = 1; i <= 5; i++) harness.commit(account(`n${i}`, "Bern", i));
      harness.send(1);
      harness.send(2);
      return harness;
    };
    for (const { text, confirmed } of crashes(newHarness, 3, 4)) {
      const [most, last] = [Math.max(2, ...confirmed), confirmed.at(-1)];
      assertThat(
        last === most,
        `The entries 3 and 4 arrived. ${text}. A Fetch had confirmed the entries up to ${most}, so the row store has forgotten them. After the restart, the Fetch of col ${last === undefined ? "is missing" : `asks for what comes after ${last}`} (invariant 5)`,
      );
    }
  }
}

export function survivesAMerge(work: Exercise): void {
  const config: Partial<StoreConfig> = { mergeAt: 4, rowsPerChunk: 2 };
  const newHarness = () => {
    const harness = new StoreHarness(work, config);
    for (let i = 1; i <= 8; i++) harness.commit(account(`n${i % 5}`, "Bern", i), account("ann", "Oslo", -i));
    harness.commit(closed("n1"), closed("n3"));
    for (let position = 1; position <= 7; position++) harness.send(position);
    return harness;
  };
  for (const { harness, text } of crashes(newHarness, 8)) {
    const story = `Entry 8 arrived, and mergeAt is 4. ${text}.`;
    const position = harness.position(story);
    assertThat(
      position >= 7,
      `${story} After the restart, col is at position ${position}, but it had confirmed the entries up to 7 (invariant 5)`,
    );
    harness.send(8);
    harness.send(9);
    assertEqual(
      harness.position(`${story} Then the entries 8 and 9 arrived.`),
      9,
      `${story} Then the entries 8 and 9 arrived. The position of col (invariant 5)`,
    );
  }
}

export function asksForMore(work: Exercise): void {
  const col = new StoreHarness(work);
  for (const balance of [1, 2, 3]) col.commit(account("ann", "Bern", balance));
  const started = col.node.sent.map(({ message }) => message);
  assertEqual(
    started,
    [{ type: "Fetch", after: 0 }],
    "col has started for the first time. What it sent (invariant 7)",
  );
  assertEqual(
    col.wait(fetchMs),
    [0],
    `fetchMs is ${fetchMs}, and nothing has arrived for ${fetchMs} ms. What col has confirmed (invariant 7)`,
  );
  assertEqual(
    col.send(1, 2),
    [2],
    "The entries 1 and 2 arrived. What col has confirmed at once (invariant 7)",
  );
  assertEqual(
    [...new Set(col.wait(3 * fetchMs))],
    [2],
    `Nothing has arrived for ${3 * fetchMs} ms. What col has confirmed in this time (invariant 7)`,
  );
  col.node.clockErrorMs = -3_600_000;
  assertEqual(
    [...new Set(col.wait(3 * fetchMs))],
    [2],
    `The clock of col was set back by an hour, and then nothing arrived for ${3 * fetchMs} ms. What col has confirmed in this time (invariant 7)`,
  );
}
