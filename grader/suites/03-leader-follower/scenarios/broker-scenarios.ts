import { type FaultKind, faultKinds, type ScenarioContext, scenario } from "#lib/nemesis";
import type { Random } from "#lib/random";
import type { NodeId, Simulation } from "#lib/sim";
import type { Exercise } from "#protocol/03-leader-follower";
import {
  createLogCluster,
  type LogClusterOptions,
  scheduleBlock,
  scheduleClockJump,
  scheduleCrash,
  scheduleDelay,
} from "./broker.ts";
import { brokers, type Operation, type PlannedOperation, planAppend } from "./broker-clients.ts";
import { logTakeover } from "./broker-takeover.ts";
import { logUnreplicated } from "./broker-unreplicated.ts";
import { logUnsynced } from "./broker-unsynced.ts";

const faultsMs = 1_000;
const healMs = 20_000;
export const weekMs = 7 * 86_400_000;

function pick<Item>(random: Random, items: readonly Item[]): Item {
  return items[random.int(items.length)] as Item;
}

/** Draws three clients' workloads. Most operations start near `busyMs`, where the faults are. */
function drawWorkload(random: Random, busyMs: number, count: number) {
  const partitionCount = pick(random, [1, 1, 2, 2, 3, 4]);
  const groups = pick(random, [["g"], ["g"], ["g", "h"], ["", "0"]]);
  const drawOperation = (name: string, ms: number): Operation => {
    const partition = random.int(partitionCount);
    const group = pick(random, groups);
    const kind = random.int(20);
    if (kind < 8) return { type: "Append", partition, value: kind > 0 ? name : pick(random, ["", "null"]) };
    if (kind < 12)
      return { type: "Poll", partition, offset: random.between(-3, 1), limit: random.between(1, 6) };
    if (kind < 16) return { type: "Fetch", partition, group };
    // Commits mostly rise with time, since a lower one has no effect that could be lost.
    return { type: "Commit", partition, group, offset: kind < 19 ? Math.floor(ms / 4) : random.int(20) };
  };
  const plans = ["x", "y", "z"].map((prefix) => {
    const plan = Array.from({ length: count }, (_, i): PlannedOperation => {
      const ms = random.int(3) === 0 ? random.int(faultsMs) : busyMs + random.between(-130, 50);
      return { ms, operation: drawOperation(prefix + i, ms), isImpatient: random.int(3) === 0 };
    });
    return [...plan, { ms: faultsMs, operation: random.int(3) }];
  });
  return { partitionCount, groups, plans, auditMs: faultsMs };
}

/** Keeps a broker's last messages from its peers: each link drops them, delays them past the failover, or is healthy. */
function isolate(sim: Simulation, random: Random, victim: NodeId, busyMs: number, endMs: number): void {
  for (const peer of brokers.filter((broker) => broker !== victim)) {
    const startMs = busyMs - random.between(20, 130);
    const kind = random.int(5);
    const delayMs = random.between(60, 350);
    if (kind < 2) scheduleBlock(sim, victim, peer, startMs, endMs + 10);
    if (kind === 2 || kind === 3) scheduleDelay(sim, peer, delayMs, startMs, endMs);
  }
}

/** Plans a run in which a broker fails at the worst moment: for good if `isPermanent`, and otherwise for a while. */
function planFailure(setting: ScenarioContext, isPermanent: boolean): LogClusterOptions {
  const random = setting.random("faults");
  const victim = pick(random, brokers);
  const busyMs = random.between(200, 450);
  // Sometimes the victim stays isolated for long enough that the clients' retries reach it too.
  const failMs = busyMs + pick(random, [0, 0, 0, 240]);
  const drawNoticeMs = () => failMs + 1 + random.int(pick(random, [10, 60, 300]));
  return {
    ...drawWorkload(setting.random("workload"), busyMs, 11),
    ...(isPermanent && { noticeMs: [drawNoticeMs(), drawNoticeMs()] }),
    injectFaults(sim, lose) {
      isolate(sim, random, victim, busyMs, failMs);
      if (isPermanent) sim.at(failMs, () => lose(victim));
      else scheduleCrash(sim, victim, failMs, random.between(1, 100));
      for (let i = random.int(4); i > 0; i--) {
        const ms = pick(random, [failMs, failMs + random.int(200), random.between(1, 900)]);
        for (const broker of random.int(2) === 0 ? brokers : [pick(random, brokers)])
          scheduleCrash(sim, broker, ms, random.between(1, 40));
      }
      if (!isPermanent || random.int(2) === 0) return undefined;
      // A broker that crashes in mid-handler may have confirmed what it never stored, so lose one that relied on it.
      return ({ kind, node, ms }) => {
        if (kind !== "crash" || ms < busyMs - 120 || ms >= failMs) return;
        const other = pick(
          random,
          brokers.filter((broker) => broker !== node),
        );
        sim.at(ms + random.between(11, 30), () => lose(other));
      };
    },
  };
}

function createRandomScenario(name: string, faults: readonly FaultKind[], isPermanent: boolean) {
  return scenario<Exercise>({
    name,
    faults,
    faultsMs,
    healMs,
    build: (setting) => createLogCluster(setting, planFailure(setting, isPermanent)),
  });
}

/** The number of records in the workload that costs are measured on. */
export const loadRecordCount = 1_200;

/** Plans a steady stream of appends from two producers, and a consumer that polls and commits. */
export function planLoad(setting: ScenarioContext): LogClusterOptions {
  const random = setting.random("values");
  const drawValue = () =>
    Array.from({ length: 5 }, () => (36 ** 7 + random.int(2 ** 30) * 2_000).toString(36)).join("");
  const producers = [0, 1].map((producer) =>
    Array.from(
      { length: loadRecordCount / 2 },
      (_, i): PlannedOperation => ({
        ms: 200 + i,
        operation: { type: "Append", partition: (i + producer) % 3, value: drawValue() },
      }),
    ),
  );
  const consumer = Array.from({ length: 12 }, (_, i): PlannedOperation[] => [
    { ms: 240 + 50 * i, operation: { type: "Poll", partition: i % 3, offset: -20, limit: 20 } },
    { ms: 245 + 50 * i, operation: { type: "Commit", partition: i % 3, group: "g", offset: 20 * i } },
  ]);
  return { partitionCount: 3, groups: ["g"], plans: [...producers, consumer.flat()], auditMs: 800 };
}

/**
 * Plans a loss that leaves one survivor with a burst of appends that the other lacks. The seed selects the roles, and
 * whether the burst is large, arrives only after the failover, or is overtaken by the retries. A few of its appends are
 * retried, so a survivor that wrongly kept or ignored the burst has them at other offsets, which a restart reveals.
 */
function planHandover({ seed }: ScenarioContext): LogClusterOptions {
  const victim = brokers[seed % 3] as NodeId;
  const survivors = brokers.filter((broker) => broker !== victim);
  const [ahead, behind] = (seed % 2 === 0 ? survivors : [...survivors].reverse()) as [NodeId, NodeId];
  const kind = Math.floor(seed / 6) % 3;
  const isLate = kind === 1;
  const isOvertaken = kind === 2;
  const count = kind === 0 ? 280 : 8;
  const burst = Array.from({ length: count }, (_, i) => ({ ...planAppend(310, `x${i}`), isImpatient: true }));
  const retries = [count, count * 0.75, count * 0.5].map((operation) => ({
    ms: isOvertaken ? 760 : 1_500,
    operation,
  }));
  const getNoticeMs = (broker: NodeId | undefined) => (isLate && broker === ahead ? 1_470 : 760);
  return {
    partitionCount: 1,
    groups: [],
    plans: [[planAppend(150, "first"), ...burst, ...retries]],
    auditMs: 2_250,
    shouldReadFirst: true,
    noticeMs: [getNoticeMs(survivors[0]), getNoticeMs(survivors[1])],
    injectFaults(sim, lose) {
      if (isOvertaken) {
        scheduleDelay(sim, behind, 950, 300, 750);
        scheduleBlock(sim, ahead, behind, 300, 1_500);
      } else {
        scheduleBlock(sim, victim, behind, 300, 760);
      }
      // The short outage makes the victim retransmit the burst as one batch.
      scheduleBlock(sim, victim, ahead, 300, 400);
      if (isLate) {
        scheduleDelay(sim, ahead, 700, 400, 750);
        scheduleCrash(sim, ahead, 1_050, 10);
      }
      sim.at(750, () => lose(victim));
      for (const broker of survivors) scheduleCrash(sim, broker, 2_200, 10);
      return undefined;
    },
  };
}

export const brokerScenarios = {
  logFaultFree: scenario<Exercise>({
    name: "03/log-fault-free",
    faultsMs: 0,
    healMs,
    build: (setting) => createLogCluster(setting, drawWorkload(setting.random("workload"), 300, 30)),
  }),
  logCrashes: createRandomScenario("03/log-crashes", faultKinds, false),
  logLoss: createRandomScenario("03/log-loss", ["crash", "disk", "duplication"], true),
  logAllFaults: createRandomScenario("03/log-all-faults", faultKinds, true),
  logLoad: scenario<Exercise>({
    name: "03/log-load",
    faultsMs: 0,
    healMs,
    build: (setting) => createLogCluster(setting, planLoad(setting)),
  }),
  /** A broker is lost late in the measured workload, the others restart, and then the oldest appends are repeated. */
  logLoadLoss: scenario<Exercise>({
    name: "03/log-load-loss",
    faultsMs: 0,
    healMs: 3 * healMs,
    build(setting) {
      const load = planLoad(setting);
      const victim = pick(setting.random("faults"), brokers);
      const repeats = [0, 1, 2].map((operation) => ({ ms: 1_500, operation }));
      return createLogCluster(setting, {
        ...load,
        plans: load.plans.map((plan) => [...plan, ...repeats]),
        noticeMs: [800, 810],
        injectFaults(sim, lose) {
          sim.at(790, () => lose(victim));
          for (const broker of brokers) scheduleCrash(sim, broker, 1_400, 10);
          return undefined;
        },
      });
    },
  }),
  logHandover: scenario<Exercise>({
    name: "03/log-handover",
    faultsMs: 0,
    healMs: 3 * healMs,
    build: (setting) => createLogCluster(setting, planHandover(setting)),
  }),
  logTakeover,
  logUnreplicated,
  logUnsynced,
  /**
   * A broker is unreachable for a minute, which must not be mistaken for its loss. The seed selects that broker, and
   * which of the three, if any, is then lost.
   */
  logOutage: scenario<Exercise>({
    name: "03/log-outage",
    faultsMs: 0,
    healMs: 60_200 + healMs,
    build(setting) {
      const absent = brokers[setting.seed % 3] as NodeId;
      const others = brokers.filter((broker) => broker !== absent);
      const victim = brokers[setting.seed % 4];
      // A minute of retries is slow to simulate, so only one client makes them, and only if no broker is lost.
      const plan = (prefix: string) =>
        [150, 250, 5_000, 30_000, 59_900].map((ms, i) => ({
          ...planAppend(ms, prefix + i),
          isImpatient: victim !== undefined || prefix + i !== "x1",
        }));
      return createLogCluster(setting, {
        partitionCount: 1,
        groups: [],
        plans: ["x", "y", "z"].map(plan),
        auditMs: 60_200,
        ...(victim !== undefined && { noticeMs: [60_200, 60_200] }),
        injectFaults(sim, lose) {
          for (const other of others) {
            scheduleBlock(sim, absent, other, 200, 60_200);
            scheduleBlock(sim, other, absent, 200, 60_200);
          }
          // A retransmission that waits for the wall clock would now be an hour late.
          scheduleClockJump(sim, 100, 3_600_000);
          scheduleClockJump(sim, 59_000, -3_600_000);
          if (victim) sim.at(60_150, () => lose(victim));
          return undefined;
        },
      });
    },
  }),
  /** A client repeats its appends a week later. The brokers pause meanwhile, as their heartbeats would take too long to simulate. */
  logLateRetry: scenario<Exercise>({
    name: "03/log-late-retry",
    faultsMs: 0,
    healMs: weekMs + 2_000 + healMs,
    build(setting) {
      const retryMs = weekMs + 2_000;
      // An impatient client doesn't retry all week. Its new append gives the brokers a chance to clean up.
      const appends = [150, 450, weekMs + 1_000].map((ms, i) => ({
        ...planAppend(ms, `x${i}`),
        isImpatient: true,
      }));
      return createLogCluster(setting, {
        partitionCount: 1,
        groups: [],
        plans: [[...appends, ...[0, 1].map((operation) => ({ ms: retryMs, operation }))]],
        auditMs: retryMs,
        injectFaults(sim) {
          for (const broker of brokers) {
            sim.at(1_000, () => sim.pause(broker));
            sim.at(weekMs, () => sim.resume(broker));
          }
          return undefined;
        },
      });
    },
  }),
  /** For the text: b1 accepts B while it is partitioned from its peers, and is then lost. */
  logLostLeader: scenario<Exercise>({
    name: "03/log-lost-leader",
    faultsMs: 600,
    healMs,
    build: (setting) =>
      createLogCluster(setting, {
        partitionCount: 1,
        groups: [],
        plans: [[planAppend(50, "A"), planAppend(120, "B")], [planAppend(260, "C")]],
        auditMs: undefined,
        noticeMs: [190, 190],
        injectFaults(sim, lose) {
          for (const peer of ["b2", "b3"]) scheduleBlock(sim, "b1", peer, 110, 180);
          sim.at(170, () => lose("b1"));
          return undefined;
        },
      }),
  }),
};
