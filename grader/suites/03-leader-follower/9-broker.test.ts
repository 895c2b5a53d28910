import { describe, test } from "vitest";
import {
  AssertionFailure,
  type Choices,
  checkProperty,
  checkTradeoff,
  fuzz,
  runScenario,
  selectCaseRuns,
} from "#engine/testkit/index.ts";
import { type InjectedFault, run, type Scenario, type ScenarioContext } from "#lib/nemesis";
import type { Trace } from "#lib/trace";
import type { Exercise } from "#protocol/03-leader-follower";
import * as work from "#work/03-leader-follower";
import { createLogCluster, type Observer, scheduleCrash } from "./scenarios/broker.ts";
import { brokers, type Operation } from "./scenarios/broker-clients.ts";
import { loadRecordCount, planLoad, weekMs } from "./scenarios/broker-scenarios.ts";
import { watchTakeoverSyncs } from "./scenarios/broker-takeover.ts";
import { tradeoff } from "./scenarios/broker-tradeoff.ts";
import { watchUnsyncedSends } from "./scenarios/broker-unsynced.ts";
import { scenarios } from "./scenarios/index.ts";

/** Runs the steady workload, and returns the traffic between brokers and the latency, all per record. */
function measureLoad() {
  let messageCount = 0;
  let byteCount = 0;
  let listLatencies = (): number[] => [];
  const meter: Observer = ({ node, effects }) => {
    if (!brokers.includes(node)) return;
    for (const effect of effects) {
      if (effect.effect !== "send" || effect.to === node || !brokers.includes(effect.to)) continue;
      messageCount++;
      byteCount += new TextEncoder().encode(JSON.stringify(effect.message)).length;
    }
  };
  const build = (setting: ScenarioContext) => {
    const cluster = createLogCluster(setting, planLoad(setting));
    listLatencies = cluster.listLatencies;
    return cluster;
  };
  runScenario(
    addObserver({ ...scenarios.logLoad, build }, () => meter),
    work,
    { minCompleted: loadRecordCount },
  );
  return {
    messages: messageCount / loadRecordCount,
    bytes: byteCount / loadRecordCount,
    latencyMs: listLatencies().reduce((totalMs, ms) => totalMs + ms, 0) / loadRecordCount,
  };
}

function addObserver(scenario: Scenario<Exercise>, createObserver: () => Observer): Scenario<Exercise> {
  return {
    ...scenario,
    build(setting) {
      const cluster = scenario.build(setting);
      const observe = createObserver();
      return {
        ...cluster,
        script(sim, event) {
          observe(event);
          cluster.script?.(sim, event);
        },
      };
    },
  };
}

/** Runs one case, and repeats it with a crash after each sync that a survivor made while taking over. */
function crashDuringTakeover(seed: number): void {
  const crashes: InjectedFault[][] = [];
  const watched = addObserver(scenarios.logTakeover, () => watchTakeoverSyncs(crashes));
  runScenario(watched, work, { seed });
  for (const injectedFaults of crashes) runScenario(scenarios.logTakeover, work, { seed, injectedFaults });
}

/** Runs one case, and repeats it with one more crash for as long as another broker sends before it syncs. */
function crashBeforeSyncs(seed: number): void {
  const faults: InjectedFault[] = [];
  for (let injectedCount = -1; injectedCount < faults.length;) {
    injectedCount = faults.length;
    const watched = addObserver(scenarios.logUnsynced, () => watchUnsyncedSends(faults));
    runScenario(watched, work, { seed, injectedFaults: [...faults] });
  }
}

/** Runs a generated sequence of one client's requests, with restarts in between. A failing sequence can be shrunk. */
function checkRequestSequence(random: Choices, trace?: Trace): void {
  const gapMs = 200;
  const steps = random.list(1, 8, () => {
    const partition = random.int(2);
    const operation = random.pick<Operation>([
      { type: "Append", partition, value: random.pick(["v1", "v2", "v3"]) },
      { type: "Poll", partition, offset: 0, limit: 5 },
      { type: "Commit", partition, group: "g", offset: random.int(4) },
      { type: "Fetch", partition, group: "g" },
    ]);
    return { operation, restarted: random.pick([[], [random.pick(brokers)], brokers]) };
  });
  const build = (setting: ScenarioContext) =>
    createLogCluster(setting, {
      partitionCount: 2,
      groups: ["g"],
      plans: [steps.map(({ operation }, i) => ({ ms: 10 + i * gapMs, operation }))],
      auditMs: (steps.length + 1) * gapMs,
      injectFaults(sim) {
        for (const [i, { restarted }] of steps.entries())
          for (const broker of restarted) scheduleCrash(sim, broker, (i + 1) * gapMs - 10, 10);
        return undefined;
      },
    });
  const options = { seed: 1, ...(trace && { recorder: trace }) };
  const { failure } = run({ ...scenarios.logHandover, build }, work, options);
  if (!failure) return;
  throw AssertionFailure.fromRun(failure);
}

describe("The log", () => {
  test("without faults, clients can append, poll, commit and fetch", () => {
    for (let seed = 1; seed <= 6; seed++) runScenario(scenarios.logFaultFree, work, { seed });
  });

  test("records and offsets survive crashes and network faults", async () => {
    await fuzz(scenarios.logCrashes, work, { minCompleted: 3 });
  });

  test("any sequence of requests and restarts gets consistent replies", () =>
    checkProperty(checkRequestSequence, { runs: 20 }));
});

describe("Losing a broker", () => {
  test("whatever a client was told survives the loss of a broker", async () => {
    for (const seed of selectCaseRuns(scenarios.logHandover, 18))
      runScenario(scenarios.logHandover, work, { seed });
    for (const seed of selectCaseRuns(scenarios.logUnreplicated, 6))
      runScenario(scenarios.logUnreplicated, work, { seed });
    for (const seed of selectCaseRuns(scenarios.logUnsynced, 9)) crashBeforeSyncs(seed);
    await fuzz(scenarios.logLoss, work, { minCompleted: 3 });
  });

  test("the log survives the loss of a broker amid every other fault", async () => {
    await fuzz(scenarios.logAllFaults, work, { minCompleted: 3 });
    for (const seed of selectCaseRuns(scenarios.logTakeover, 6)) crashDuringTakeover(seed);
  });

  test("the log recovers from a long outage, and from a loss under load", () => {
    for (const seed of selectCaseRuns(scenarios.logOutage, 12))
      runScenario(scenarios.logOutage, work, { seed });
    runScenario(scenarios.logLoadLoss, work);
    runScenario(scenarios.logLateRetry, work, { longPauseEndMs: weekMs });
  });
});

describe("Budgets", () => {
  test("messages, bytes and latency per record are within budget", () => {
    const { messages, bytes, latencyMs } = measureLoad();
    const traffic = { label: "traffic between brokers per record", unit: "bytes", budget: 600, cost: bytes };
    checkTradeoff(tradeoff, { x: messages, y: latencyMs }, { others: [traffic] });
  });
});
