import { test } from "vitest";
import { pluralize } from "#lib/trace";
import type { Row } from "#protocol/18-from-one-node-to-many";
import * as work from "#work/18-from-one-node-to-many";
import { assertEqual, assertThat, fuzz, largeCount, vary, varyNumber } from "../../testkit/index.ts";
import { checkGateway } from "./model/gateway.ts";
import { scenarios } from "./scenarios.ts";
import { config, GatewayHarness, type SentRequest } from "./unit/gateway-harness.ts";

/** The stores order keys by code unit. By locale, "Zed" would end the first page, and by number, "9" would precede "10". */
const trickyKeys = ["", "constructor", "__proto__", "k1", "k11", "K1", "Zed", "é", "9", "10"];

/** Creates rows with distinct versions. Every fourth one is a tombstone. */
function createRows(count: number): Row[] {
  const keys = [...trickyKeys, ...Array.from({ length: count }, (_, i) => `row ${i}`)].slice(0, count);
  return keys.map((key, i) => ({ key, version: i + 1, value: i % 4 === 3 ? null : vary(`v${i}`) }));
}

const sortByKey = (rows: readonly Row[]) => [...rows].sort((a, b) => (a.key < b.key ? -1 : 1));

/** Returns the requests for one backfill, which may pause between them to throttle itself. */
function runBackfill(harness: GatewayHarness, step: number): SentRequest[] {
  harness.node.receive(config.operator, { type: "Backfill", step });
  const sent = new Map<string, SentRequest>();
  for (let idleCount = 0; idleCount < 10 && sent.size < 2 * largeCount; idleCount++) {
    for (const each of harness.settle()) {
      sent.set(each.request.id, each);
      idleCount = 0;
    }
    if (harness.hasAcked(step, "BackfillDone")) break;
    harness.node.advance(config.retryMs);
  }
  return [...sent.values()];
}

// # Copying

test("every row is copied once, unchanged", () => {
  const step = varyNumber(2, 2, 50);
  for (const count of [0, 1, 6, 9, 10, 11, 20, largeCount]) {
    const rows = createRows(count);
    const harness = new GatewayHarness(work, rows);
    const sent = runBackfill(harness, step);
    const copied = harness.stores.new.rows;
    const copiedKeys = new Set(copied.map(({ key }) => key));
    const missing = sortByKey(rows).find(({ key }) => !copiedKeys.has(key));
    assertThat(
      !missing,
      `Incomplete backfill: g1 copied ${copied.length} of ${pluralize(count, "row")}, and missed the ${missing?.value === null ? "tombstone" : "row"} with key ${JSON.stringify(missing?.key)} (invariant 9)`,
    );
    assertEqual(sortByKey(copied), sortByKey(rows), "The new store's rows after the backfill (invariant 9)");
    assertThat(
      harness.hasAcked(step, "BackfillDone"),
      `g1 finished a backfill of ${pluralize(count, "row")}, but sent no BackfillDone (invariant 8)`,
    );
    const maxRequests = count + Math.ceil(count / 10) + 1;
    assertThat(
      sent.length <= maxRequests,
      `Too many requests to copy ${pluralize(count, "row")}: the budget is one PutIfNewer per row, one Scan per page, and one extra Scan (invariant 10). Expected at most ${maxRequests}, got ${sent.length}`,
    );
  }
});

test("each backfill is acknowledged once the new store has every row, while clients carry on", () =>
  checkGateway(work, { backfill: true }, 30));

test("backfills survive lost messages, stale steps and crashes", () =>
  checkGateway(work, { backfill: true, faults: true, crashes: true }, 20));

test("a backfill works in every phase", () =>
  checkGateway(work, { backfill: true, phases: true, faults: true }, 10));

// # In a cluster

test("a live migration is invisible to clients", async () => {
  await fuzz(scenarios.backfill, work, { minCompleted: 40 });
});
