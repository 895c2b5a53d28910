import { describe, test } from "vitest";
import { assertThat, checkNode, checkNodeRun, fuzz, runScenario, varyNumber } from "#engine/testkit/index.ts";
import { app, NodeHarness } from "#lib/sim";
import { formatMessage } from "#lib/trace";
import type { Exercise, LoadMessage } from "#protocol/02-why-distribute";
import * as work from "#work/02-why-distribute";
import { type LoadFeatures, LoadGeneratorModel } from "./model/load-generator.ts";
import { anomalies } from "./rules.ts";
import { scenarios } from "./scenarios/index.ts";

const { LoadGenerator }: Exercise = work;

function checkGenerator(features: LoadFeatures, runs: number): void {
  checkNode<LoadMessage>((random, node) => new LoadGeneratorModel(work, random, node, features), {
    runs,
    steps: 30,
  });
}

describe("Step 1: Open-loop load", () => {
  test("each request is sent when it is due, whether or not earlier ones have been answered", () =>
    checkGenerator({}, 40));
});

describe("Step 2: Measuring from the schedule", () => {
  test("latency is measured from when the request was due", () => {
    const g = new NodeHarness(new LoadGenerator({ server: "s", connections: 1 }), {
      self: "g",
      peers: ["s"],
    });
    const intervalMs = varyNumber(10, 5, 25);
    g.receive(app, { type: "Measure", count: 2, intervalMs });
    for (const id of [0, 1]) {
      g.advance(50);
      g.receive("s", { type: "Response", id });
    }
    g.advance(0);
    const report = g.sent.map(({ message }) => message).find((message) => message.type === "LatencyReport");
    assertThat(
      report?.maxMs === 100 - intervalMs,
      report ? anomalies.wrongLatency.of(1) : anomalies.missingReport.of("g"),
      "the clock starts when a request is due, not when it is sent. g has 1 connection. " +
        `Request 0 was answered at 50 ms. Request 1 was due at ${intervalMs} ms, and was answered at 100 ms. ` +
        `Expected maxMs = ${100 - intervalMs}, got ${report ? formatMessage(report) : "no report"}`,
    );
  });

  test("an overdue request takes the first free connection", () =>
    checkGenerator({ fewConnections: true }, 40));

  test("after a pause, the generator sends all overdue requests at once", () =>
    checkGenerator({ pauses: true }, 30));
});

describe("Step 3: Count each request once", () => {
  test("a duplicate response counts once", () =>
    checkGenerator({ fewConnections: true, duplicates: true }, 40));

  test("each load test has its own IDs, schedule and report", () =>
    checkGenerator({ fewConnections: true, pauses: true, duplicates: true, severalTests: true }, 100));

  test("a load test may have any number of requests, overdue or in flight", () =>
    checkNodeRun<LoadMessage, LoadGeneratorModel>(
      (random, node) => new LoadGeneratorModel(work, random, node, { isLarge: true }),
      (model) => model.runLargeTests(),
    ));
});

describe("The whole part", () => {
  test("a one-second server stall shows up in the report", () => {
    runScenario(scenarios.stall, work);
  });

  test("the schedule and the report survive delayed, reordered and duplicated responses", async () => {
    await fuzz(scenarios.load, work, { minCompleted: 0.5 });
  });
});
