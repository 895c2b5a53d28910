import { describe, test } from "vitest";
import { type Choices, checkProperty, drawNodeIds, fail, vary } from "#engine/testkit/index.ts";
import type { Exercise, LogSummary } from "#protocol/03-leader-follower";
import * as work from "#work/03-leader-follower";
import { drawLogs, formatLog, getEpochAt, rankLog } from "./model/logs.ts";
import { anomalies } from "./rules.ts";

const { divergencePoint, findMostUpToDate }: Exercise = work;

function checkMostUpToDate(random: Choices, maxEpochs: number): void {
  const ids = drawNodeIds(random, random.count([1, 5], 0.03, 30), vary("n"));
  // A run without epochs has only empty logs.
  const logs = random.chance(0.03) ? ids.map(() => []) : drawLogs(random, ids.length, maxEpochs);
  const bestRank = Math.max(...logs.map(rankLog));
  const expected = ids.filter((_, i) => rankLog(logs[i]!) === bestRank);
  const actual = findMostUpToDate(Object.fromEntries(ids.map((id, i) => [id, logs[i]!])));
  if (expected.includes(actual)) return;
  const descriptions = ids.map((id, i) => `${id} has ${formatLog(logs[i]!)}`);
  fail(
    ids.includes(actual) ? anomalies.wrongLeader.of(actual) : anomalies.malformedResult,
    `${descriptions.join("; ")}. findMostUpToDate: expected ${expected.join(" or ")}, got ${actual}`,
  );
}

function checkDivergence(random: Choices, maxEpochs: number): void {
  const [mine, theirs] = drawLogs(random, 4, maxEpochs) as [LogSummary, LogSummary];
  // The common prefix can end only where an epoch ends in one of the logs.
  const candidates = [...mine, ...theirs].map(({ end }) => end);
  const expected = Math.max(
    0,
    ...candidates.filter((lsn) => getEpochAt(mine, lsn) === getEpochAt(theirs, lsn)),
  );
  for (const [one, other] of [
    [mine, theirs],
    [theirs, mine],
  ] as const) {
    const actual = divergencePoint(one, other);
    if (actual === expected) continue;
    const wrong = actual > expected ? anomalies.missedDivergence : anomalies.earlyDivergence;
    fail(
      Number.isFinite(actual) ? wrong : anomalies.malformedResult,
      `one server has ${formatLog(one)}, and the other has ${formatLog(other)}. divergencePoint: expected ${expected}, got ${actual}`,
    );
  }
}

describe("Step 1: Comparing logs", () => {
  test("within one epoch, the longest log is the most up to date", () => {
    checkProperty((random) => checkMostUpToDate(random, 1), { runs: 100 });
  });

  test("a log that ends in a higher epoch is more up to date, however short it is", () => {
    checkProperty((random) => checkMostUpToDate(random, 12), { runs: 300 });
  });
});

describe("Step 2: The divergence point", () => {
  test("after at most one failover, the divergence point is the last LSN at which the logs agree", () => {
    checkProperty((random) => checkDivergence(random, 2), { runs: 100 });
  });

  test("after many failovers, the divergence point is the last LSN at which the logs agree", () => {
    checkProperty((random) => checkDivergence(random, 40), { runs: 300 });
  });
});
