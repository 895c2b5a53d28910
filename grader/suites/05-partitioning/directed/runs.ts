import {
  assertThat,
  Choices,
  checkCrashSweep,
  checkDirectedRuns,
  checkNodeRun,
  checkNodeRuns,
  RestartableHarness,
  vary,
  waitLong,
} from "#engine/testkit/index.ts";
import type { SentMessage } from "#lib/sim";
import type {
  ControllerMessage,
  DirectoryMessage,
  Exercise,
  Request,
  RouterMessage,
  ServerMessage,
} from "#protocol/05-partitioning";
import { ControllerModel } from "../model/controller.ts";
import { DirectoryModel } from "../model/directory.ts";
import { RouterModel } from "../model/router.ts";
import { type ServerFeatures, ServerModel } from "../model/server.ts";
import { maxLagMs } from "../model/setup.ts";
import { anomalies } from "../rules.ts";

export function checkDirectoryCrashes(work: Exercise): void {
  checkCrashSweep<DirectoryMessage, DirectoryModel>(
    (random, node) => new DirectoryModel(work, random, node, { hasCrashes: true }),
    {
      run(model) {
        model.raceAssigns();
        model.raceAssigns();
      },
      audit: (model) => model.getMap(),
    },
  );
}

/** A generated run rarely steps the clock back just when the router needs to retransmit. */
export function checkRetransmissionAfterClockStep(work: Exercise): void {
  checkNodeRuns<RouterMessage, RouterModel>(
    (random, node) => new RouterModel(work, random, node, { hasMoves: false }),
    ["GetMap", "Request"].map((type) => ({
      description: `the router's wall clock stepped back while its ${type} was unanswered`,
      run(model, node) {
        // A router that waits for its clock to catch up must still be waiting when its grace period ends.
        const errorMs = 86_400_000;
        // The clock starts at 0, and can't step back from there.
        node.jumpClock(errorMs);
        if (type === "Request") {
          model.events.execute.run();
          node.runHealthy(4 * maxLagMs);
        }
        model.events.execute.run();
        node.runOutage(model.timeScaleMs / 2);
        node.jumpClock(-errorMs);
        node.runOutage(10 * model.timeScaleMs);
      },
    })),
  );
}

/** Starts n1, by default as the owner of s1. The timeout is long enough that no retransmission is due during a script. */
export function startServer(work: Exercise, shards = ["s1"]): RestartableHarness<ServerMessage> {
  const config = { controller: "d", shards, rowsPerMessage: 2, retryMs: 10_000 };
  return new RestartableHarness(() => new work.Server(config), {
    self: "n1",
    peers: ["d", "n2", "c1", "c2"],
  });
}

export function makeRequest(seq: number, key: string, value: string | null): Request {
  return { type: "Request", client: "c1", seq, op: value === null ? "get" : "put", key, value, version: 1 };
}

export function findDone(sent: readonly SentMessage<ServerMessage>[]): string | null | undefined {
  return sent.flatMap(({ message }) => (message.type === "Done" ? [message.value] : []))[0];
}

/** Crashes the server at each point of a migration from it, and then of the one that brings the shard back. */
export function checkServerCrashes(work: Exercise, migrationCount: 1 | 2): void {
  checkCrashSweep<ServerMessage, ServerModel>(
    (random, node) => new ServerModel(work, random, node, { isSource: true, isScripted: true }),
    { run: (model) => model.migrateUnderWrites(migrationCount), audit: (model) => model.probe() },
  );
}

/** Runs a script on a server that owns every shard, except that a target lacks the one that moves. */
export function checkServerRun(
  work: Exercise,
  role: ServerFeatures,
  script: (model: ServerModel) => void,
): void {
  checkNodeRun<ServerMessage, ServerModel>(
    (_, node) => new ServerModel(work, new Choices([]), node, { ...role, isScripted: true }),
    script,
  );
}

/** Sends a target two versions of a row, in each order, with either as a tombstone, and with or without a restart in between. */
export function sweepRowOrders(work: Exercise): void {
  const move = { shard: "s1", version: 2 };
  const pairs = [
    [vary("v1"), vary("v2")],
    [vary("v1"), null],
    [null, vary("v2")],
  ] as const;
  const cases = pairs.flatMap((values) =>
    [
      [1, 2],
      [2, 1],
      [1, 2, 1],
    ].flatMap((order) => [false, true].map((restarts) => ({ values, order, restarts }))),
  );
  // As strings, these versions sort the other way.
  for (const order of [
    [9, 10],
    [10, 9],
  ])
    cases.push({ values: pairs[0], order, restarts: false });
  checkDirectedRuns(
    cases.map(({ values: [older, newer], order, restarts }) => (run) => {
      const n1 = startServer(work, []);
      for (const version of order) {
        const value = version === Math.min(...order) ? older : newer;
        run.step(`n1 received version ${version} of k1, ${value ?? "a tombstone"}`);
        const sent = n1.receiveAndSettle("n2", {
          type: "Rows",
          ...move,
          rows: [{ key: "k1", version, value }],
        });
        // The model reports a missing reply. Without one, the source wouldn't go on.
        if (!sent.some(({ message }) => message.type === "RowsOk")) return;
        if (!restarts) continue;
        run.step("it restarted");
        n1.crashAndRestart();
      }
      n1.receiveAndSettle("n2", { type: "Handover", ...move, sessions: [] });
      n1.receiveAndSettle("d", { type: "Activate", ...move });
      const value = findDone(
        n1.receiveAndSettle("c1", { ...makeRequest(1, "k1", null), version: move.version }),
      );
      assertThat(
        value === newer,
        (value === undefined ? anomalies.unavailableShard : anomalies.lostWrite).of("k1"),
        `the result of get k1 after the Activate: expected ${newer}, got ${value === undefined ? "no Done" : value}`,
      );
    }),
  );
}

export function checkServerReplays(work: Exercise): void {
  checkServerRun(work, { isSource: true }, (model) => model.migrateTwoShardsWithReplays());
}

/** Moves a shard away or back `migrationCount` times. A week later, the old writes and the migrations' messages arrive again. */
export function checkLateDuplicates(work: Exercise, migrationCount: number): void {
  checkNodeRun<ServerMessage, ServerModel>(
    (_, node) => new ServerModel(work, new Choices([]), node, { isSource: true, isScripted: true }),
    (model, node) => {
      model.migrateUnderWrites(migrationCount);
      waitLong(node);
      model.probe();
    },
  );
}

export function checkControllerRun(work: Exercise, script: (model: ControllerModel) => void): void {
  checkNodeRun<ControllerMessage, ControllerModel>(
    (_, node) => new ControllerModel(work, new Choices([]), node, { hasCrashes: false }),
    script,
  );
}

export function checkControllerCrashes(work: Exercise): void {
  checkCrashSweep<ControllerMessage, ControllerModel>(
    (random, node) => new ControllerModel(work, random, node, { hasCrashes: true }),
    { run: (model) => model.migrateWithReplays(), audit: (model) => model.probe() },
  );
}
