import { describe, test } from "vitest";
import {
  AssertionFailure,
  type Choices,
  checkBudgets,
  checkProperty,
  checkTradeoff,
  fuzz,
  runGeneratedScenario,
  runScenario,
} from "#engine/testkit/index.ts";
import { formatReplay, type InjectedFault, type RunResult, type Scenario } from "#lib/nemesis";
import type { Trace } from "#lib/trace";
import type { Exercise } from "#protocol/07-cap";
import * as work from "#work/07-cap";
import { anomalies } from "./rules.ts";
import { scenarios } from "./scenarios/index.ts";
import { type PlannedRequest, rebootRegion, inventoryRegions as regions } from "./scenarios/inventory.ts";
import {
  countMessages,
  inventoryTradeoff,
  listPurchases,
  observeScenario,
} from "./scenarios/inventory-costs.ts";
import { defineScenario, idleTimes, recoveredMs, weekMs } from "./scenarios/inventory-scenarios.ts";

function throwIfFailed({ failure }: RunResult, replay?: string): void {
  if (failure) throw AssertionFailure.fromRun(failure, replay);
}

/** Runs generated requests on a healthy network. Half of the runs have reboots in between. */
function checkRequests(random: Choices, trace?: Trace): void {
  const canReboot = random.chance(0.5);
  const stock = Object.fromEntries(regions.map((region) => [region, random.size(0, 3)]));
  const requests: PlannedRequest[] = [];
  const reboots: [region: string, atMs: number][] = [];
  let atMs = 1;
  random.sequence(20, () => {
    atMs += random.pick([400, 30, 0]);
    const region = random.pick(regions);
    const n = requests.length + 1;
    const kind = random.pick(["buy", "buy", "buy", "restock", "repeat", "repeat", "reboot"]);
    if (kind === "reboot" && canReboot) reboots.push([region, atMs + 1]);
    else if (kind === "repeat" && n > 1) requests.push({ ...random.pick(requests), atMs });
    else if (kind !== "restock") requests.push({ atMs, region, request: { type: "Buy", id: `b${n}` } });
    else
      requests.push({ atMs, region, request: { type: "Restock", id: `r${n}`, quantity: random.size(1, 4) } });
  });
  const scenario = defineScenario("generated-sale", () => ({
    stock,
    requests,
    healedMs: canReboot ? atMs + 11 : 0,
    schedule(sim) {
      for (const [region, ms] of reboots) rebootRegion(sim, region, ms);
    },
  }));
  throwIfFailed(runGeneratedScenario(scenario, work, { seed: 1, ...(trace && { recorder: trace }) }));
}

/** Has a region restart just after each kind of answer. Then the stock changes, and the same request arrives again. */
function checkRepeatsAfterRestart(): void {
  const buy = { type: "Buy", id: "b1" } as const;
  const cases = [
    { units: 1, request: buy },
    { units: 0, request: buy },
    { units: 0, request: { type: "Restock", id: "r1", quantity: 1 } },
  ] as const;
  for (const region of regions) {
    for (const { units, request } of cases) {
      const requests: PlannedRequest[] = [
        { atMs: 1, region, request },
        { atMs: 500, region, request: { type: "Restock", id: "r2", quantity: 1 } },
        { atMs: 600, region, request },
      ];
      const scenario = defineScenario("repeated-request", () => ({
        stock: Object.fromEntries(regions.map((other) => [other, other === region ? units : 0])),
        requests,
        healedMs: 411,
        clearance: { atMs: 1_000, region },
        schedule: (sim) => rebootRegion(sim, region, 400),
      }));
      checkProperty(
        (_, trace) =>
          throwIfFailed(runGeneratedScenario(scenario, work, { seed: 1, ...(trace && { recorder: trace }) })),
        { runs: 1 },
      );
    }
  }
}

function runSeeds(scenario: Scenario<Exercise>, count: number): void {
  for (let seed = 1; seed <= count; seed++) runScenario(scenario, work, { seed });
}

/** Repeats a run with a crash after each message, and between each pair of writes, of the handlers that use the disk. */
function checkCrashPoints(scenario: Scenario<Exercise>, seed: number): void {
  const points: InjectedFault[][] = [];
  const handlerCounts = new Map<string, number>();
  const observed = observeScenario(scenario, ({ inApp, node: entity, effects, ms }) => {
    if (inApp) return;
    const count = handlerCounts.get(entity) ?? 0;
    handlerCounts.set(entity, count + 1);
    const kinds = effects.map(({ effect }) => effect);
    if (ms >= scenario.faultsMs || !kinds.some((kind) => kind === "write" || kind === "sync")) return;
    for (const [i, kind] of kinds.entries()) {
      const isBetweenWrites = (kind === "write" || kind === "sync") && kinds.includes("write", i + 1);
      if (kind !== "send" && !isBetweenWrites) continue;
      const crash = [
        { kind: "crash", entity, count, value: i + 1 },
        { kind: "down", entity, count: 0, value: 10 },
      ];
      points.push(kind === "write" ? [...crash, { kind: "survive", entity, count: 0, value: 1 }] : crash);
    }
  });
  const base = runScenario(observed, work, { seed });
  // A design that writes often has more points, so they are sampled to keep the cost the same.
  const stride = Math.ceil(points.length / 40);
  for (const injectedFaults of points.filter((_, i) => i % stride === seed % stride)) {
    const result = runGeneratedScenario(scenario, work, { seed: base.seed, injectedFaults });
    throwIfFailed(result, formatReplay(result));
  }
}

/** Measures both costs over several runs, counting only what happens from `fromMs` until the last answer. */
function measureCosts(scenario: Scenario<Exercise>, runs: number, fromMs: number) {
  let messages = 0;
  let purchases = 0;
  let waits = 0;
  for (let seed = 1; seed <= runs; seed++) {
    let unsettled = 0;
    const observed = observeScenario(scenario, (event) => {
      if (event.ms >= fromMs) unsettled += countMessages(event);
      if (event.inApp && event.kind === "message") {
        messages = messages + unsettled;
        unsettled = 0;
      }
    });
    const measured = listPurchases(runScenario(observed, work, { seed })).filter(
      ({ atMs }) => atMs >= fromMs,
    );
    purchases += measured.length;
    waits += measured.filter(({ hasWaited }) => hasWaited).length;
  }
  return { x: (100 * messages) / purchases, y: (100 * waits) / purchases };
}

function assertRecovers(axis: "x" | "y"): void {
  const { label, unit, budget } = inventoryTradeoff[axis];
  const cost = measureCosts(scenarios.recoveringSale, 3, recoveredMs)[axis];
  checkBudgets([{ label: `${label}, after faults`, unit, budget, cost }], anomalies.slowRecovery);
}

describe("Correctness", () => {
  test("every unit can be sold anywhere, and each request counts once", () =>
    checkProperty(checkRequests, { runs: 120 }));

  test("SoldOut is justified, even when messages are late or lost", () => {
    runSeeds(scenarios.closeRace, 30);
    runSeeds(scenarios.staleNews, 40);
    runSeeds(scenarios.overtakenNews, 4);
    runSeeds(scenarios.lostTransfer, 15);
  });

  test("neither a long sale nor a long partition makes a region forget or give up", () => {
    runSeeds(scenarios.longSale, 1);
    runSeeds(scenarios.longOutage, 2);
    runScenario(scenarios.lateRepeats, work, { longPauseEndMs: weekMs });
  });

  test("a region can crash between any two effects", () => {
    checkRepeatsAfterRestart();
    for (let seed = 1; seed <= 4; seed++) {
      checkCrashPoints(scenarios.crashAndRush, seed);
      checkCrashPoints(scenarios.scarceSale, seed);
    }
  });

  test("the inventory is correct under random faults", async () => {
    checkRepeatsAfterRestart();
    await fuzz(scenarios.faultySale, work, { minCompleted: 3 });
  });
});

describe("Budgets", () => {
  test("purchases rarely wait, and regions send few messages", () =>
    checkTradeoff(inventoryTradeoff, measureCosts(scenarios.busySale, 6, 0)));

  test("purchases stop waiting soon after a crash and a partition", () => assertRecovers("y"));

  test("traffic returns to normal soon after a crash and a partition", () => assertRecovers("x"));

  test("idle regions are quiet, even when little stock is left", () => {
    let maxRate = 0;
    for (let seed = 1; seed <= 8; seed++) {
      let lastAnswerMs = 0;
      let messages = 0;
      const observed = observeScenario(scenarios.idleRegions, (event) => {
        if (event.inApp && event.kind === "message") {
          lastAnswerMs = event.ms;
          messages = 0;
        }
        const countedMs = event.ms - lastAnswerMs - idleTimes.settleMs;
        if (countedMs >= 0 && countedMs < idleTimes.countMs) messages += countMessages(event);
      });
      runScenario(observed, work, { seed });
      maxRate = Math.max(maxRate, (1_000 * messages) / idleTimes.countMs);
    }
    checkBudgets(
      [{ label: "messages per second", unit: "", budget: 15, cost: maxRate }],
      anomalies.idleTraffic,
    );
  });
});
