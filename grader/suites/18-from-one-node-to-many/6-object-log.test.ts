import { describe, test } from "vitest";
import { assertThat, checkNode, fuzz, largeCount, maxBatchMs, runScenario } from "#engine/testkit/index.ts";
import type { LogMessage } from "#protocol/18-from-one-node-to-many";
import * as work from "#work/18-from-one-node-to-many";
import {
  checkDisturbances,
  checkWriterRun,
  lostReplies,
  reordering,
  restarts,
  rivalPuts,
  runRoundTrip,
} from "./directed/log.ts";
import { type LogModelOptions, LogWriterModel } from "./model/log-writer.ts";
import { anomalies } from "./rules.ts";
import { scenarios } from "./scenarios/index.ts";

function checkWriter(options: LogModelOptions, runs = 100): void {
  checkNode<LogMessage>((random, node) => new LogWriterModel(work, random, node, options), { runs });
}

describe("Step 1: Reaching the store", () => {
  test("an opening writer keeps asking a store that doesn't answer", () =>
    checkWriterRun(work, { segmentCount: 0 }, (model, node) => {
      const outageMs = 20 * (model.config.batchMs + model.config.retryMs);
      node.runOutage(outageMs);
      assertThat(
        model.requestCount > 1,
        anomalies.stalledWriter.of("w1"),
        `the store didn't answer for ${outageMs} ms after Open. Expected at least 2 requests, got ${model.requestCount}`,
      );
    }));
});

describe("Step 2: Conditional writes", () => {
  test("a writer claims an empty log, and reports that it is open", () =>
    checkWriterRun(work, { segmentCount: 0 }, (model) => model.drain()));
});

describe("Step 3: Recovery and group commit", () => {
  test("records are written in order, and acknowledged with their offsets", () => {
    checkDisturbances(work, reordering);
    checkWriter({}, 40);
  });

  test("a log of any length is recovered", () =>
    checkWriterRun(work, { segmentCount: largeCount }, (model, node) => {
      node.runHealthy(10 * maxBatchMs * largeCount, () => !model.contract?.unfinished);
      model.finish();
    }));
});

describe("Step 4: Conflicts and retries", () => {
  test("a writer takes over from older writers, and gives way to newer ones", () => {
    checkDisturbances(work, rivalPuts);
    checkWriter({ rivals: true }, 70);
  });

  test("a writer keeps trying to fence an older one that wins race after race", () =>
    checkWriterRun(work, {}, (model, node) => {
      // A writer may reread the whole log after every conflict, so largeCount would take too long.
      const raceCount = 150;
      model.racesToLose = raceCount;
      model.append(1);
      for (let trips = 0; trips < 50 * raceCount && model.racesToLose > 0; trips++) runRoundTrip(model, node);
      model.racesToLose = 0;
      model.finish();
    }));

  test("every answer is true despite lost and duplicate messages", () => {
    checkDisturbances(work, lostReplies);
    checkWriter({ rivals: true, faults: true }, 90);
  });

  test("a restarted writer isn't misled by its predecessor's messages", () => {
    checkDisturbances(work, restarts);
    checkWriter({ rivals: true, faults: true, crashes: true });
    checkWriterRun(work, { config: { maxRecords: 1 } }, (model) => {
      // IDs that run an epoch and a counter together collide: request 32 of epoch 3 is request 2 of epoch 33.
      const firstEpoch = model.contract!.epoch;
      for (let i = 0; i < 10 * (firstEpoch + 1); i++) {
        model.append(1);
        model.drain();
      }
      model.restartAmidOldReplies(11 * firstEpoch);
      model.finish();
    });
  });

  test("a long outage delays Appends, but loses none", () =>
    checkWriterRun(work, { config: { maxRecords: 200, retryMs: 60 } }, (model, node) => {
      model.drain();
      model.append(largeCount);
      node.runOutage(largeCount * model.config.retryMs);
      model.finish();
    }));

  test("no acknowledged record is lost while writers replace each other", async () => {
    runScenario(scenarios.replacedWriter, work, { minCompleted: 2 });
    await fuzz(scenarios.takeovers, work);
  });
});

describe("Costs and conventions", () => {
  test("records are batched, and no request is repeated early or needlessly", () => {
    checkWriter({ gradesMinorRules: true }, 40);
    checkWriter({ gradesMinorRules: true, rivals: true, faults: true }, 20);
  });

  test("without faults, each segment takes one request", () =>
    checkWriterRun(
      work,
      { gradesMinorRules: true, config: { maxRecords: 4, batchMs: 30 } },
      (model, node) => {
        model.drain();
        node.runHealthy(500);
        const before = model.requestCount;
        for (let i = 0; i < 20; i++) {
          model.append(1);
          for (let trips = 0; trips < 10 && model.contract?.unfinished; trips++) runRoundTrip(model, node);
        }
        model.drain();
        const count = model.requestCount - before;
        assertThat(
          count === 20,
          anomalies.needlessRequests.of("w1"),
          `expected 20 requests for 20 segments, got ${count}`,
        );
      },
    ));

  test("a long log is recovered within the budgets for requests and round trips", () => {
    const segmentCount = 500;
    checkWriterRun(work, { gradesMinorRules: true, segmentCount }, (model, node) => {
      const maxRoundTrips = segmentCount / 5 + 20;
      const maxRequests = 1.5 * segmentCount + 50;
      for (let i = 0; i < maxRoundTrips && model.contract?.unfinished; i++) runRoundTrip(model, node);
      node.settle();
      assertThat(
        !model.contract?.unfinished,
        anomalies.slowRecovery.of("w1"),
        `expected w1 to open a log of ${segmentCount} segments within ${maxRoundTrips} round trips, but it sent no Opened`,
      );
      assertThat(
        model.requestCount <= maxRequests,
        anomalies.needlessRequests.of("w1"),
        `expected at most ${maxRequests} requests to open a log of ${segmentCount} segments, got ${model.requestCount}`,
      );
    });
  });

  test("a writer that is fenced during recovery stops reading the log", () =>
    checkWriterRun(work, { gradesMinorRules: true, segmentCount: 3 }, (model, node) => {
      model.addNewerSegments(600);
      model.append(1);
      for (let trips = 0; trips < 10; trips++) runRoundTrip(model, node);
      model.finish();
    }));
});
