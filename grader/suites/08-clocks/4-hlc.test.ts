import { describe, test } from "vitest";
import {
  assertEqual,
  type Choices,
  checkModel,
  checkProperty,
  fuzz,
  runScenario,
} from "#engine/testkit/index.ts";
import type { NodeId } from "#lib/sim";
import { formatValue } from "#lib/trace";
import type { Exercise, HlcTime } from "#protocol/08-clocks";
import * as work from "#work/08-clocks";
import { checkShortHlcHistories } from "./directed/runs.ts";
import { runExecution } from "./model/execution-driver.ts";
import { encodeReference, HlcModel, maxPhysicalMs } from "./model/hlc.ts";
import { anomalies } from "./rules.ts";
import { adaptHlc } from "./scenarios/execution.ts";
import { scenarios } from "./scenarios/index.ts";
import { checkHlc, epochMs } from "./scenarios/timestamp-checks.ts";

const { createHlc, decodeHlc, encodeHlc }: Exercise = work;

function drawHlcTime(random: Choices): HlcTime {
  const draw = (max: number) => random.pick([random.size(0, max), max - random.size(0, max), 0, max]);
  return { physicalMs: draw(maxPhysicalMs), logical: draw(2 ** 16 - 1) };
}

/** Creates a function that reads the nodes' wall clocks. Each has a skew, which occasionally changes. */
function createWallClocks(random: Choices): (node: NodeId) => number {
  const maxSkewMs = random.pick([0, 20, 300, 2000]);
  const skews = new Map<NodeId, number>();
  let trueMs = epochMs;
  return (node) => {
    // Mix bursts within one millisecond with small advances, to exercise both parts of an HLC.
    if (random.chance(0.4)) trueMs += random.int(4);
    if (!skews.has(node) || random.chance(0.02)) skews.set(node, random.between(-maxSkewMs, maxSkewMs));
    return trueMs + (skews.get(node) as number);
  };
}

describe("Step 1: Encode a timestamp", () => {
  test("encodeHlc produces 12 hex digits of physical time and 4 of logical time", () =>
    checkProperty((random) => {
      const time = drawHlcTime(random);
      assertEqual(
        encodeHlc(time),
        encodeReference(time),
        anomalies.wrongEncoding,
        `the encoding of ${formatValue(time)}`,
      );
    }));

  test("decodeHlc inverts the encoding", () =>
    checkProperty((random) => {
      const time = drawHlcTime(random);
      assertEqual(
        decodeHlc(encodeReference(time)),
        time,
        anomalies.wrongEncoding,
        `the decoding of "${encodeReference(time)}"`,
      );
    }));
});

describe("Step 2: Physical time plus a counter", () => {
  test("timestamps follow the wall clock, and keep increasing when it stalls or steps backward", () =>
    checkModel((random) => new HlcModel(work, random, {}), { runs: 100 }));
});

describe("Step 3: Receive", () => {
  test("a receive is after its send, but no further ahead than necessary", () =>
    checkModel((random) => new HlcModel(work, random, { hasMessages: true })));
});

describe("Step 4: The maximum offset", () => {
  test("a message that is more than maxOffsetMs ahead of the wall clock is rejected, and has no effect", () => {
    checkModel((random) => new HlcModel(work, random, { hasMessages: true, hasRejections: true }));
    checkShortHlcHistories(work);
  });
});

describe("The whole part", () => {
  test("timestamps respect causality and track physical time in random executions", () =>
    checkProperty(
      (random) => {
        const maxOffsetMs = random.pick([500, 10, 0]);
        const createClock = () => adaptHlc(createHlc(maxOffsetMs));
        runExecution(random, {
          createClock,
          check: checkHlc,
          readWallMs: createWallClocks(random),
          maxOffsetMs,
        });
      },
      { runs: 50 },
    ));

  test("a causally later write wins despite clock skew", () => {
    runScenario(scenarios.laterWrite, work, { minCompleted: 4 });
  });

  test("timestamps respect causality and track physical time while clocks drift and jump", async () => {
    await fuzz(scenarios.hlc, work, { minCompleted: 20 });
  });
});
