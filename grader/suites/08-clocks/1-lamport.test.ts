import { describe, test } from "vitest";
import type { DeclaredAnomaly } from "#engine/course/rules.ts";
import {
  assertEqual,
  assertThat,
  type Choices,
  checkModel,
  checkProperty,
  fuzz,
  type ObjectModel,
  vary,
  varyNumber,
} from "#engine/testkit/index.ts";
import { formatValue } from "#lib/trace";
import type { Exercise, LamportTimestamp } from "#protocol/08-clocks";
import * as work from "#work/08-clocks";
import { runShortExecutions } from "./directed/runs.ts";
import { runExecution } from "./model/execution-driver.ts";
import { anomalies } from "./rules.ts";
import { adaptClock } from "./scenarios/execution.ts";
import { scenarios } from "./scenarios/index.ts";
import { checkLamport } from "./scenarios/timestamp-checks.ts";

const { createLamportClock, compareTimestamps, canPrecede }: Exercise = work;

/** The contract of one clock, which gets messages from its past, its present and its distant future. */
function createClockModel(random: Choices, readWeight: number): ObjectModel {
  const clock = createLamportClock();
  let last = 0;
  let maxRead = -1;
  const record = (call: string, ts: number, received = 0) => {
    assertThat(
      Number.isSafeInteger(ts) && ts > 0,
      anomalies.invalidTimestamp,
      `expected ${call} to return a positive integer, got ${formatValue(ts)}`,
    );
    assertThat(
      ts > Math.max(last, received),
      anomalies.timestampInversion,
      `${call} ${last ? `followed an event with the timestamp ${last}` : "was the first event"}. ` +
        `Expected a timestamp above ${Math.max(last, received)}, got ${ts}`,
    );
    assertThat(
      ts > maxRead,
      anomalies.wrongReading,
      `time() returned ${maxRead}, so expected ${call} to return more, got ${ts}`,
    );
    last = ts;
  };
  const receive = () => {
    const ts = Math.max(1, last + random.pick([1, -1]) * random.size(0, random.pick([3, 2 ** 42])));
    record(`receive(${ts})`, clock.receive(ts), ts);
  };
  const read = () => {
    const time = clock.time();
    assertThat(
      time >= last,
      anomalies.wrongReading,
      `time() is behind the last event. Expected at least ${last}, got ${time}`,
    );
    maxRead = Math.max(maxRead, time);
  };
  return {
    events: {
      local: { weight: 1, run: () => record("local()", clock.local()) },
      send: { weight: 1, run: () => record("send()", clock.send()) },
      receive: { weight: 2, run: receive },
      read: { weight: readWeight, run: read },
    },
  };
}

/** These sort differently as numbers, as strings and by locale. */
const nodeIds = ["n1", "n2", "n9", "n10", "n11", "N3"].map(vary);

/** Draws two timestamps that often tie, and whose times sort differently as numbers and as strings. */
function drawPair(random: Choices): [LamportTimestamp, LamportTimestamp] {
  const base = random.pick([1, 8, random.size(1, 2 ** 42)]);
  const draw = () => ({
    time: base + random.pick([0, 0, 1, 2, 2 ** 31, 2 ** 32]),
    node: random.pick(nodeIds),
  });
  return [draw(), draw()];
}

const formatTs = ({ time, node }: LamportTimestamp) => `(${time}, ${node})`;

describe("Step 1: The clock condition", () => {
  test("clocks don't share state", () => {
    const far = createLamportClock().local() + varyNumber(1_000_000, 1_000_000, 9_000_000);
    const one = createLamportClock();
    const other = createLamportClock();
    const arrival = one.receive(far);
    assertThat(
      arrival > far,
      anomalies.timestampInversion,
      `a message had the timestamp ${far}. Expected receive() to return a larger one, got ${arrival}`,
    );
    const ts = other.local();
    assertThat(
      ts < far,
      anomalies.sharedCounter,
      `one clock received a message with the timestamp ${far}, and another clock, ` +
        `which received nothing, jumped too. Expected its first timestamp to be below ${far}, got ${ts}`,
    );
  });

  test("one clock keeps the clock condition, whatever messages it receives", () =>
    checkModel((random) => createClockModel(random, 0), { runs: 100, steps: 20 }));

  test("time() is at least every earlier timestamp and less than every later one", () =>
    checkModel((random) => createClockModel(random, 3), { runs: 100, steps: 20 }));

  test("the clock condition holds in every short execution, and in random long ones", () => {
    const plan = { createClock: () => adaptClock(createLamportClock()), check: checkLamport };
    runShortExecutions(plan);
    checkProperty((random) => runExecution(random, plan), { runs: 60 });
  });
});

function compareSigns(a: LamportTimestamp, b: LamportTimestamp): number {
  const result = compareTimestamps(a, b);
  assertThat(
    typeof result === "number" && !Number.isNaN(result),
    anomalies.wrongOrder.of(a.node, b.node),
    `expected compareTimestamps(${formatTs(a)}, ${formatTs(b)}) to return a number, got ${formatValue(result)}`,
  );
  return Math.sign(result) || 0;
}

function assertSign(a: LamportTimestamp, b: LamportTimestamp, sign: number, anomaly: DeclaredAnomaly): void {
  assertEqual(
    compareSigns(a, b),
    sign,
    anomaly.of(a.node, b.node),
    `the sign of compareTimestamps(${formatTs(a)}, ${formatTs(b)})`,
  );
}

describe("Step 2: A total order", () => {
  test("compareTimestamps orders by time, and breaks every tie consistently", () =>
    checkProperty(
      (random) => {
        const [a, b] = drawPair(random);
        if (a.time !== b.time || a.node === b.node)
          return assertSign(a, b, Math.sign(a.time - b.time), anomalies.wrongOrder);
        const forward = compareSigns(a, b);
        const backward = compareSigns(b, a);
        assertThat(
          forward * backward === -1,
          anomalies.wrongOrder.of(a.node, b.node),
          `expected comparing ${formatTs(a)} with ${formatTs(b)}, and the reverse, to give opposite signs, got ${forward} and ${backward}`,
        );
      },
      { runs: 1000 },
    ));

  test("canPrecede is false only when the timestamps rule out happens-before", () =>
    checkProperty(
      (random) => {
        const [a, b] = drawPair(random);
        const isRuledOut = a.time >= b.time;
        const why = isRuledOut
          ? "an event that happens before another has a strictly smaller time"
          : "a smaller time leaves happens-before possible";
        const result = canPrecede(a, b);
        assertThat(
          result === !isRuledOut,
          anomalies.wrongInference,
          `in canPrecede(${formatTs(a)}, ${formatTs(b)}), ${why}. Expected ${!isRuledOut}, got ${formatValue(result)}`,
        );
      },
      { runs: 500 },
    ));
});

describe("The whole part", () => {
  test("the clock condition holds when messages are dropped, delayed and duplicated", async () => {
    await fuzz(scenarios.lamport, work, { minCompleted: 12 });
  });
});

describe("Costs and conventions", () => {
  test("a tie goes to the smaller node ID", () => {
    const events = nodeIds.toSorted().map((node) => ({ time: 1, node }));
    for (const [i, a] of events.entries())
      for (const b of events.slice(i + 1)) assertSign(a, b, -1, anomalies.wrongTieBreak);
  });
});
