import { describe, test } from "vitest";
import {
  type Choices,
  checkNode,
  checkNodeRun,
  createMany,
  fuzz,
  largeCount,
  type NodeDriver,
  runScenario,
  vary,
} from "#engine/testkit/index.ts";
import type { LockMessage } from "#protocol/13-replicated-kv";
import * as work from "#work/13-replicated-kv";
import {
  checkGrants,
  checkIdleKey,
  checkIdleLock,
  checkOldReplies,
  checkServiceCrashes,
  checkStaleRenewal,
  checkStoreCrashes,
  checkTokenOrders,
  checkWorkerCrashes,
} from "./directed/locks.ts";
import { FencedStoreModel } from "./model/fenced-store.ts";
import { LockServiceModel } from "./model/lock-service.ts";
import { LockWorkerModel } from "./model/lock-worker.ts";
import { scenarios } from "./scenarios/index.ts";

type Driver = NodeDriver<LockMessage>;

const store = (hasCrashes: boolean) => (random: Choices, node: Driver) =>
  new FencedStoreModel(work, random, node, hasCrashes);
const service = (hasCrashes: boolean) => (random: Choices, node: Driver) =>
  new LockServiceModel(work, random, node, hasCrashes);
const worker = (hasCrashes: boolean) => (random: Choices, node: Driver) =>
  new LockWorkerModel(work, random, node, hasCrashes);

describe("Step 1: Reads must fence too", () => {
  test("the store serves current tokens and refuses stale ones", () => {
    checkTokenOrders(work);
    checkNode(store(false), { runs: 30 });
    checkIdleKey(work);
  });
});

describe("Step 2: Tokens must be durable", () => {
  test("the store's replies still hold after a crash", () => {
    checkStoreCrashes(work);
    checkNode(store(true), { runs: 100 });
  });

  test("the store fences any number of keys", () =>
    checkNodeRun(store(true), (model, node) => {
      const keys = createMany((i) => vary(`key${i}`));
      for (const key of keys) node.deliver("w2", { type: "Write", key, token: 2, items: [key] });
      node.settle();
      node.deliver("w1", { type: "Write", key: vary("key0"), token: 1, items: [] });
      node.deliver("w2", { type: "Write", key: vary("long"), token: 1, items: keys });
      node.settle();
      model.finish();
    }));
});

describe("Step 3: The lock service", () => {
  test("a lock has one holder until it is released or its lease ends", () => {
    checkGrants(work);
    checkNode(service(false), { runs: 80 });
    checkStaleRenewal(work);
    checkIdleLock(work);
  });

  test("tokens and leases survive a crash of the service", () => {
    checkServiceCrashes(work);
    checkNode(service(true), { runs: 120 });
  });

  test("the service handles any number of locks, renewals and grants", () => {
    const key = vary("x");
    checkNodeRun(service(true), (model, node) => {
      const keys = createMany((i) => vary(`key${i}`));
      for (const moment of ["free", "held", "free"] as const) {
        for (const each of keys) model.probe(each, moment);
        node.settle();
        if (moment === "held") node.crash();
      }
    });
    checkNodeRun(service(true), (model, node) => {
      for (let i = 0; i < largeCount; i++) {
        model.probe(key, "free");
        node.settle();
        model.sendAsHolder("Release", key);
      }
      node.crash();
      model.probe(key, "free");
      for (let i = 0; i < largeCount; i++) {
        node.advance(model.config.retryMs);
        model.sendAsHolder("Renew", key);
      }
      model.probe(key, "held");
    });
  });
});

describe("Step 4: The worker", () => {
  test("an undisturbed worker appends one item after another", () =>
    checkNodeRun(worker(false), (model) => {
      for (let i = 0; i < 3; i++) {
        model.append();
        model.finish();
      }
    }));
});

describe("Step 5: Start over when fenced", () => {
  test("the worker appends each item once, whoever takes its lock", () => {
    checkOldReplies(work);
    checkNode(worker(false), { runs: 80, steps: 60 });
  });

  test("the worker never gives up", () =>
    checkNodeRun(worker(false), (model, node) => {
      const { retryMs } = model.config;
      const runUntilSent = (type: LockMessage["type"]) =>
        node.runHealthy(20 * retryMs, () =>
          node.network.inFlight.some(({ message }) => message.type === type),
        );
      for (const list of model.lists.values()) list.items = createMany((i) => `old${i}`);
      model.append();
      model.takeOver(largeCount * retryMs);
      node.runHealthy((largeCount - 1) * retryMs);
      for (let i = 0; i < 140; i++) {
        runUntilSent("Read");
        model.takeOver(0);
        runUntilSent("Acquire");
      }
      runUntilSent("Read");
      node.runOutage(largeCount * retryMs);
      runUntilSent("Write");
      node.runOutage(140 * retryMs);
      model.finish();
    }));
});

describe("Step 6: A restarted worker", () => {
  test("the worker is safe across its own crashes", () => {
    checkWorkerCrashes(work);
    checkNode(worker(true), { runs: 80, steps: 60 });
  });
});

describe("The whole part", () => {
  test("a holder that pauses past its lease can't corrupt the store", () => {
    for (const scenario of [scenarios.pausedHolder, scenarios.lateWrite, scenarios.storeRestart])
      runScenario(scenario, work, { minCompleted: 2 });
  });

  test("every append takes effect once under random faults", async () => {
    for (const check of [
      checkTokenOrders,
      checkStoreCrashes,
      checkGrants,
      checkServiceCrashes,
      checkOldReplies,
      checkWorkerCrashes,
    ])
      check(work);
    await fuzz(scenarios.locks, work);
  });
});

describe("Costs and conventions", () => {
  test("a worker releases its lock, and Fenced reports the highest token", () => {
    checkNode(worker(false), { runs: 10, gradesMinorRules: true });
    checkNode(store(false), { runs: 10, gradesMinorRules: true });
  });
});
