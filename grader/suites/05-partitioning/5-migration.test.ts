import { describe, test } from "vitest";
import {
  assertThat,
  checkCrashSweep,
  checkNode,
  fuzz,
  type RestartableHarness,
  runScenario,
  vary,
} from "#engine/testkit/index.ts";
import type { SentMessage } from "#lib/sim";
import type { ControllerMessage, Rows, ServerMessage } from "#protocol/05-partitioning";
import * as work from "#work/05-partitioning";
import {
  checkControllerCrashes,
  checkControllerRun,
  checkLateDuplicates,
  checkServerCrashes,
  checkServerReplays,
  checkServerRun,
  findDone,
  makeRequest,
  startServer,
  sweepRowOrders,
} from "./directed/runs.ts";
import { ControllerModel } from "./model/controller.ts";
import { type ServerFeatures, ServerModel } from "./model/server.ts";
import { anomalies } from "./rules.ts";
import { scenarios } from "./scenarios/index.ts";
import { findKeysIn } from "./scenarios/move.ts";

function checkServer(features: ServerFeatures, runs: number, steps: number, gradesMinorRules = false): void {
  checkNode<ServerMessage>((random, node) => new ServerModel(work, random, node, features), {
    runs,
    steps,
    gradesMinorRules,
  });
}

function checkController(hasCrashes: boolean, runs: number, gradesMinorRules = false): void {
  checkNode<ControllerMessage>((random, node) => new ControllerModel(work, random, node, { hasCrashes }), {
    runs,
    gradesMinorRules,
  });
}

describe("Step 1: Serve a shard", () => {
  test("a server executes commands on its own shards, and rejects the others", () =>
    checkServerRun(work, { isTarget: true }, (model) => model.serveEachShard()));
});

describe("Step 2: Sessions", () => {
  test("an acknowledged write survives a crash at any point", () => {
    const a = vary("v1");
    const b = vary("v2");
    const put = makeRequest(2, "k1", b);
    const prepare = () => {
      const n1 = startServer(work);
      const reply = findDone(n1.receiveAndSettle("c1", makeRequest(1, "k1", a)));
      assertThat(
        reply !== undefined,
        anomalies.missingReply.of("k1"),
        `the reply to put k1 = ${a}, in a shard that n1 owns: expected Done, got none`,
      );
      n1.node.clearSent();
      return n1;
    };
    const checkRecovery = (n1: RestartableHarness<ServerMessage>, crash: string) => {
      const isDone = findDone(n1.node.sent) !== undefined;
      const when = `while overwriting k1 = ${a} with ${b}, n1 ${crash}`;
      const now = findDone(n1.receiveAndSettle("c2", { ...makeRequest(1, "k1", null), client: "c2" }));
      assertThat(
        now !== undefined,
        anomalies.unavailableShard.of("k1"),
        `${when}. After the restart, expected Done for get k1, got none`,
      );
      assertThat(
        now === b || (now === a && !isDone),
        anomalies.lostWrite.of("k1"),
        isDone
          ? `n1 acknowledged put k1 = ${b}, and then ${crash}. After the restart, expected k1 = ${b}, got ${now}`
          : `${when}. After the restart, expected k1 to be ${a} or ${b}, got ${now ?? "no value"}`,
      );
      const again = findDone(n1.receiveAndSettle("c1", put));
      assertThat(
        again === a,
        (again === undefined ? anomalies.missingReply : anomalies.unrecognizedDuplicate).of("k1", "c1"),
        `${when}. The previous value in the reply to the retransmitted put: expected ${a}, got ${again ?? "none"}`,
      );
    };
    checkCrashSweep<ServerMessage, RestartableHarness<ServerMessage>>(prepare, {
      run: (n1) => n1.receiveAndSettle("c1", put),
      finish: (n1, _node, crash) => checkRecovery(n1, crash),
    });
  });

  test("a server serves its own shards, and applies each write at most once", () => {
    checkServer({}, 30, 40);
    checkLateDuplicates(work, 0);
  });
});

describe("Step 3: Stop and copy", () => {
  test("a source sends every acknowledged write, and then a Handover, without faults", () =>
    checkServerRun(work, { isSource: true }, (model) => {
      model.migrateUnderWrites(1, "Copied");
      model.auditHotShard();
    }));
});

describe("Step 4: Let go", () => {
  test("a source reports a finished copy and acknowledges Drop, even twice", () =>
    checkServerRun(work, { isSource: true }, (model) => {
      model.migrateUnderWrites(1);
      model.probe();
    }));
});

describe("Step 5: Keep sending", () => {
  test("a source hands over every row and session, stays frozen, and deletes the shard at Drop", () => {
    checkServerCrashes(work, 1);
    checkServer({ isSource: true }, 25, 30);
  });

  test("a migration finishes even if clients never stop writing", () =>
    checkServer({ isSource: true, hasSteadyWrites: true }, 10, 0));
});

describe("Step 6: Receive a shard", () => {
  test("a target serves the rows and sessions that it was sent, without faults", () =>
    checkServerRun(work, { isTarget: true }, (model) => {
      model.migrateUnderWrites(1);
      model.auditHotShard();
    }));
});

describe("Step 7: Late rows", () => {
  test("a target acknowledges only what is durable, and serves only after Activate", () => {
    checkServer({ isTarget: true }, 40, 30);
    sweepRowOrders(work);
  });
});

describe("Step 8: Fencing tokens", () => {
  test("shards leave and return, and messages from older migrations change nothing", () => {
    checkServerCrashes(work, 2);
    checkServer({ isSource: true, isTarget: true }, 35, 70);
  });

  test("a duplicate of any earlier message changes nothing, at any stage of a migration", () => {
    checkServerReplays(work);
    checkServer({ isSource: true, isTarget: true, hasReplays: true }, 2, 0);
    for (const migrationCount of [2, 3]) checkLateDuplicates(work, migrationCount);
  });

  test("a shard with hundreds of rows and sessions leaves and returns", () =>
    checkServer({ isSource: true, isTarget: true, isLarge: true }, 2, 0));
});

describe("Step 9: Begin a migration", () => {
  test("the controller serves its map, and begins a migration only if one is needed and none is running", () =>
    checkControllerRun(work, (model) => model.requestMoves()));
});

describe("Step 10: The cutover", () => {
  test("each step of a migration waits for that migration's own replies", () =>
    checkControllerRun(work, (model) => model.migrateWithReplays()));
});

describe("Step 11: See it through", () => {
  test("the controller runs one migration at a time, and cuts over only after Copied", () =>
    checkController(false, 30));

  test("the controller finishes a migration and keeps its map, despite crashes", () => {
    checkControllerCrashes(work);
    checkController(true, 50);
  });
});

describe("The whole part", () => {
  test("four consecutive migrations succeed in a fault-free run", () => {
    runScenario(scenarios.faultFreeMove, work, { minCompleted: 100 });
  });

  test("a shard migrates under concurrent writes and random faults", async () => {
    await fuzz(scenarios.move, work, { minCompleted: 20, runs: 120 });
    // These make the outcome the same under every seed. They come last, because a cluster's trace shows the harm to clients.
    checkServerReplays(work);
    checkServerCrashes(work, 2);
    checkControllerCrashes(work);
  });
});

describe("Costs and conventions", () => {
  // If every acknowledgment resent the rest, a shard of 1,000 batches would take half a million messages.
  test("neither a RowsOk nor a duplicate BeginMove resends rows that are in flight", () => {
    const n1 = startServer(work);
    for (const [seq, key] of findKeysIn("s1", 12).entries())
      n1.receiveAndSettle("c1", makeRequest(seq, key, vary("v")));
    const begin = { type: "BeginMove", shard: "s1", version: 2, to: "n2" } as const;
    const listBatches = (sent: readonly SentMessage<ServerMessage>[]): Rows[] =>
      sent.flatMap(({ message }) => (message.type === "Rows" ? [message] : []));
    const batches = listBatches(n1.receiveAndSettle("d", begin));
    assertThat(
      batches.length > 0,
      anomalies.stalledMigration.of("s1"),
      "n1 got BeginMove for a shard of 12 rows. Expected Rows, got none",
    );
    const deliver = (from: string, message: ServerMessage, name: string) => {
      const sentKeys = batches.flatMap(({ rows }) => rows.map(({ key }) => key));
      const added = listBatches(n1.receiveAndSettle(from, message));
      const resent = added.flatMap(({ rows }) => rows).find(({ key }) => sentKeys.includes(key));
      assertThat(
        resent === undefined,
        anomalies.prematureRetransmission.of(resent?.key),
        `${name} made n1 send the row ${resent?.key} again. Expected it to wait for retryMs`,
      );
      batches.push(...added);
    };
    deliver("d", begin, "a duplicate BeginMove");
    for (const { shard, version, rows } of batches) {
      const ack = {
        type: "RowsOk",
        shard,
        version,
        rows: rows.map((row) => ({ key: row.key, version: row.version })),
      } as const;
      deliver("n2", ack, "a RowsOk");
      deliver("n2", ack, "a duplicate RowsOk");
      deliver("d", begin, "a duplicate BeginMove");
    }
  });

  test("a dropped shard leaves nothing on the disk, and no node sends more than it needs to", () => {
    checkServer({ hasStaleRequests: true }, 1, 0, true);
    // The crash keeps only the first write, or all but the first.
    for (const dropSurvivors of [1, ~1]) checkServer({ isSource: true, dropSurvivors }, 3, 0, true);
    checkServer({ isSource: true }, 20, 30, true);
    checkController(true, 10, true);
    checkServer({ isSource: true, hasInterruptedCopy: true }, 3, 0, true);
  });
});
