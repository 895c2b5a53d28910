import { describe, test } from "vitest";
import { assertEqual, assertThat, fail, fuzz, largeCount, vary, varyNumber } from "#engine/testkit/index.ts";
import type { MessageCitation } from "#lib/sim";
import { pluralize } from "#lib/text";
import type { Row } from "#protocol/18-from-one-node-to-many";
import * as work from "#work/18-from-one-node-to-many";
import { checkFirstBackfill, checkGateway } from "./directed/gateway.ts";
import { config, GatewayHarness, type SentRequest } from "./directed/gateway-harness.ts";
import { anomalies } from "./rules.ts";
import { scenarios } from "./scenarios/index.ts";

/** The stores order keys by code unit. By locale, "Zed" would end the first page, and by number, "9" would precede "10". */
const trickyKeys = ["", "a b", "a/b", "k1", "k11", "K1", "Zed", "é", "9", "10"];

/** Numbers of rows around the boundaries of a page. */
const smallCounts = [0, 1, 6, 9, 10, 11, 20];

/** Creates rows with distinct versions. Every fourth one is a tombstone. */
function createRows(count: number): Row[] {
  const keys = [...trickyKeys, ...Array.from({ length: count }, (_, i) => `row ${i}`)].slice(0, count);
  return keys.map((key, i) => ({ key, version: i + 1, value: i % 4 === 3 ? null : vary(`v${i}`) }));
}

const sortByKey = (rows: readonly Row[]) => [...rows].sort((a, b) => (a.key < b.key ? -1 : 1));

/** Returns the requests for one backfill, which may pause between them to throttle itself. */
function runBackfill(harness: GatewayHarness): SentRequest[] {
  const step = varyNumber(2, 2, 50);
  harness.node.receive(config.operator, { type: "Backfill", step });
  const sent = new Map<string, SentRequest>();
  for (let idleCount = 0; idleCount < 10 && sent.size < 2 * largeCount; idleCount++) {
    for (const each of harness.settle()) {
      sent.set(each.request.id, each);
      idleCount = 0;
    }
    if (harness.hasAcked(step, "BackfillDone")) return [...sent.values()];
    harness.node.advance(config.retryMs);
  }
  return fail(
    anomalies.stalledBackfill.of("g1"),
    `g1 copied ${harness.stores.new.rows.length} of ${pluralize(harness.stores.old.rows.length, "row")}, ` +
      "and every request had a reply. Expected BackfillDone, got none",
  );
}

/** Cites the first two requests that copied the same row, or else the last request of each type. */
function citeRepeatedCopy(sent: readonly SentRequest[]): MessageCitation[] {
  const copies = new Map<string, MessageCitation>();
  for (const { request } of sent) {
    if (request.type !== "PutIfNewer") continue;
    const citation = { type: request.type, id: request.id };
    const first = copies.get(request.row.key);
    if (first) return [first, citation];
    copies.set(request.row.key, citation);
  }
  return ["Scan", "PutIfNewer"].map((type) => ({ type, isLast: true }));
}

describe("Step 1: Copying the rows", () => {
  test("every row is copied unchanged", () => {
    for (const count of [...smallCounts, largeCount]) {
      const rows = createRows(count);
      const harness = new GatewayHarness(work, rows);
      runBackfill(harness);
      const copied = harness.stores.new.rows;
      const copiedKeys = new Set(copied.map(({ key }) => key));
      const missing = sortByKey(rows).find(({ key }) => !copiedKeys.has(key));
      assertThat(
        !missing,
        anomalies.incompleteBackfill.of(missing?.key),
        `g1 copied ${copied.length} of ${pluralize(count, "row")}, and missed the ` +
          `${missing?.value === null ? "tombstone" : "row"} with key ${JSON.stringify(missing?.key)}`,
      );
      const originals = new Map(rows.map((row) => [row.key, row]));
      for (const row of sortByKey(copied))
        assertEqual(
          row,
          originals.get(row.key),
          anomalies.alteredRow
            .citing({ sender: config.old, key: row.key }, { receiver: config.new, key: row.key })
            .of(row.key),
          `the new store's row with key ${JSON.stringify(row.key)} after the backfill`,
        );
    }
  });

  test("each backfill is acknowledged once the new store has every row, while clients carry on", () =>
    checkFirstBackfill(work));
});

describe("Step 2: Repeating a backfill", () => {
  test("backfills survive lost messages, stale steps and crashes", () => {
    checkGateway(work, { backfill: true }, 20);
    checkGateway(work, { backfill: true, faults: true, crashes: true }, 20);
  });

  test("a backfill works in every phase", () =>
    checkGateway(work, { backfill: true, phases: true, faults: true }, 10));

  test("a live migration is invisible to clients", async () => {
    await fuzz(scenarios.backfill, work, { minCompleted: 8 });
  });
});

describe("Costs and conventions", () => {
  test("a backfill copies each row once, however often its step is retransmitted", () => {
    for (const count of [...smallCounts, 95]) {
      const sent = runBackfill(new GatewayHarness(work, createRows(count)));
      const { length } = sent;
      const maxRequests = count + Math.ceil(count / 10) + 1;
      assertThat(
        length <= maxRequests,
        anomalies.extraRequest.citing(...citeRepeatedCopy(sent)).of("g1"),
        `the budget for ${pluralize(count, "row")} is one PutIfNewer per row, one Scan per page, ` +
          `and one extra Scan. Expected at most ${maxRequests} requests, got ${length}`,
      );
    }
    checkGateway(work, { backfill: true, gradesMinorRules: true }, 10);
  });
});
