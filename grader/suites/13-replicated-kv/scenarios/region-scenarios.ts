import { type Cluster, faultKinds, type Scenario, type ScenarioContext, scenario } from "#lib/nemesis";
import { app, type NodeId } from "#lib/sim";
import type { Exercise } from "#protocol/13-replicated-kv";
import { buildSoleAck, soleAckMs } from "./region-durability.ts";
import { Episodes, isolate, stop } from "./region-faults.ts";
import { buildPartialRecovery, partialRecoveryMs } from "./region-recoveries.ts";
import {
  buildLostCatchUp,
  buildRivalWrites,
  buildSlowClocks,
  buildSlowRestart,
  lostCatchUpMs,
  rivalWritesMs,
  slowClocksMs,
} from "./region-stale-reads.ts";
import { createRegions, type RegionClient, type RegionPlan, regions } from "./regions.ts";

function defineScenario(definition: Omit<Scenario<Exercise>, "healMs">): Scenario<Exercise> {
  return scenario<Exercise>({ delayMs: 50, uncertaintyMs: 5, healMs: 20_000, ...definition });
}

function countOpen({ open }: RegionClient, type: "get" | "put", key: string): number {
  let count = 0;
  for (const { input } of open.values()) if (input.type === type && input.key === key) count++;
  return count;
}

/**
 * Plans random requests until `untilMs`, and then a read of every key. Reads favor the key that has just changed, since
 * only those can be stale. Requests are sent at multiples of 10 ms, so that some coincide exactly.
 */
function planRandomRequests(
  setting: ScenarioContext,
  untilMs: number,
  gapsMs: readonly number[],
  episodes?: Episodes,
): RegionPlan {
  const shape = setting.random("shape");
  const keys = ["x", "y", "z"].slice(0, 1 + shape.int(3));
  const writeShare = shape.pick(episodes ? [0.01, 0.04, 0.15] : [0.1, 0.2, 0.4]);
  const seen = new Set<unknown>([null]);
  let changedKey = "x";
  return {
    onComplete(operation) {
      const { input, output } = operation;
      const value = input.type === "put" ? input.value : output;
      if (!seen.has(value)) changedKey = input.key;
      seen.add(value);
      episodes?.onComplete(operation);
    },
    createWorkload(region) {
      const random = setting.random(region);
      let count = 0;
      return (client, nowMs) => {
        if (nowMs > untilMs) {
          for (const key of keys) client.issue(key);
          return undefined;
        }
        const index = count++;
        const roll = random.next();
        const anyKey = random.pick(keys);
        const gapMs = random.pick(gapsMs);
        if (!setting.shouldIssue(region, index)) return gapMs;
        const isWatching = nowMs < (episodes?.watchUntilMs ?? 0);
        const isRival = episodes?.rivalWriters.delete(region);
        if (isRival || isWatching) {
          client.issue(changedKey, isRival ? `${region}.${index}` : undefined);
          return 30;
        }
        const isChosen = episodes?.nextWriter === region && client.isServerUp;
        if (isChosen) episodes.nextWriter = undefined;
        if (isChosen || (roll < writeShare && episodes?.readOnlyRegion !== region)) {
          const key = isChosen && index % 3 > 0 ? changedKey : anyKey;
          if (countOpen(client, "put", key) >= 2) return gapMs;
          client.issue(key, `${region}.${index}`);
          if (roll < writeShare / 6) client.issue(key, `${region}.${index}b`);
        } else {
          const key = roll > 0.55 ? changedKey : anyKey;
          // A backlog would only slow the checker down, but a paused server must get a read as it resumes.
          if (countOpen(client, "get", key) < 2 || episodes?.isResuming(region)) client.issue(key);
        }
        return gapMs;
      };
    },
  };
}

const episodesMs = 3_000;

function buildEpisodes(setting: ScenarioContext): Cluster<Exercise> {
  const episodes = new Episodes(setting, episodesMs);
  return createRegions({
    ...planRandomRequests(setting, episodesMs, [20, 50, 70, 100], episodes),
    start: (sim) => episodes.schedule(sim),
    script: (sim, event) => episodes.onEvent(sim, event),
  });
}

const outagesMs = 13_000;

/** Each region in turn crashes or is isolated, with at least 2 s between outages. */
function buildOutages(setting: ScenarioContext): Cluster<Exercise> {
  const random = setting.random("outages");
  const recoveryMs = new Map<NodeId, number>();
  return createRegions({
    ...planRandomRequests(setting, outagesMs, [30, 150, 300]),
    getRecoveryMs: (region) => recoveryMs.get(region) ?? 0,
    start(sim) {
      let startMs = random.pick([0, 500 + random.int(500), 500 + random.int(500)]);
      for (const [index, region] of random.shuffle([...regions]).entries()) {
        const begin = random.pick([isolate, stop]);
        const durationMs = random.pick([20, 400, 2_000, 2_000]) + random.int(200);
        if (setting.shouldIssue("outages", index)) {
          sim.at(startMs, () => {
            recoveryMs.set(region, sim.now + durationMs);
            sim.at(sim.now + durationMs, begin(sim, region));
          });
        }
        startMs += durationMs + 2_000;
      }
    },
  });
}

const longOutageMs = 30_000;

/** One region is isolated with requests outstanding. It misses 1,100 writes, and reads them as soon as it is back. */
function buildLongOutage(setting: ScenarioContext): Cluster<Exercise> {
  const victim = setting.random("victim").pick(regions);
  const batchCount = 55;
  const batchSize = 10;
  const toKey = (writer: NodeId, index: number) => `${writer}-${index}`;
  const writers = regions.filter((region) => region !== victim);
  return createRegions({
    start: (sim) => sim.at(1_000, () => sim.at(longOutageMs, isolate(sim, victim))),
    createWorkload(region) {
      let step = -3;
      return (client, nowMs) => {
        if (++step === -2) return 1_000;
        if (step === -1) {
          client.issue("x", region);
          client.issue("x");
          return (region === victim ? longOutageMs : longOutageMs - 8_000) - nowMs;
        }
        if (step === batchCount) return undefined;
        if (!setting.shouldIssue(region, step)) return 10;
        for (let i = step * batchSize; i < (step + 1) * batchSize; i++) {
          if (region !== victim) client.issue(toKey(region, i), `v${i}`);
          // Starting from the newest key exposes a server that serves reads before it has caught up.
          else for (const writer of writers) client.issue(toKey(writer, batchCount * batchSize - 1 - i));
        }
        return region === victim ? 10 : 100;
      };
    },
  });
}

/** The period in which costs are measured. */
export const measuredMs = { from: 3_000, to: 9_000 };

/** The workload of the budgets, as the stub describes it. */
function buildReadHeavy(setting: ScenarioContext, isUnchecked: boolean): Cluster<Exercise> {
  return createRegions({
    isUnchecked,
    createWorkload(region) {
      const random = setting.random(region);
      let count = 0;
      return (client, nowMs) => {
        if (nowMs >= measuredMs.to) return undefined;
        const index = count++;
        const key = `k${random.int(10)}`;
        const isWrite = random.next() < 0.1;
        if (setting.shouldIssue(region, index)) {
          if (index < 70) client.issue(`idle-${region}-${index}`, `${index}`.padEnd(200, "."));
          client.issue(key, isWrite ? `${region}.${index}` : undefined);
        }
        return 10 + random.int(21);
      };
    },
    script(_sim, { ms, inApp, node, effects }, history) {
      if (!isUnchecked || inApp || ms < measuredMs.from || ms >= measuredMs.to) return;
      for (const effect of effects) {
        if (effect.effect === "send" && effect.to !== app && effect.to !== node)
          history.byteCount += JSON.stringify(effect.message).length;
      }
    },
  });
}

type ScriptedRequest = readonly [atMs: number, value?: string];

/** r1 writes x twice, and r3 reads it after each write. The text and the figure inject the faults. */
function buildFarRead(): Cluster<Exercise> {
  const requests: { readonly [region: NodeId]: readonly ScriptedRequest[] } = {
    r1: [
      [110, "a"],
      [620, "b"],
    ],
    r3: [[450], [1_450]],
  };
  return createRegions({
    createWorkload(region) {
      const queue = [...(requests[region] ?? [])];
      return (client, nowMs) => {
        if (queue[0]?.[0] === nowMs) client.issue("x", queue.shift()![1]);
        return queue[0] && queue[0][0] - nowMs;
      };
    },
  });
}

export const regionScenarios = {
  regions: defineScenario({
    name: "13/regions",
    faults: faultKinds,
    faultsMs: 1_250,
    build: (setting) => createRegions(planRandomRequests(setting, 1_250, [10, 30, 60, 100])),
  }),
  outOfTouch: defineScenario({
    name: "13/out-of-touch",
    faults: ["duplication", "reorder", "drift", "disk"],
    faultsMs: episodesMs,
    build: buildEpisodes,
  }),
  soleAck: defineScenario({ name: "13/sole-ack", faultsMs: soleAckMs.heal, build: buildSoleAck }),
  slowClocks: defineScenario({ name: "13/slow-clocks", faultsMs: slowClocksMs.heal, build: buildSlowClocks }),
  slowRestart: defineScenario({
    name: "13/slow-restart",
    faultsMs: slowClocksMs.heal,
    build: buildSlowRestart,
  }),
  rivalWrites: defineScenario({
    name: "13/rival-writes",
    faultsMs: rivalWritesMs.reread,
    build: buildRivalWrites,
  }),
  lostCatchUp: defineScenario({
    name: "13/lost-catch-up",
    faultsMs: lostCatchUpMs.end,
    build: buildLostCatchUp,
  }),
  partialRecovery: defineScenario({
    name: "13/partial-recovery",
    faultsMs: partialRecoveryMs,
    build: buildPartialRecovery,
  }),
  outages: defineScenario({ name: "13/outages", faultsMs: outagesMs, build: buildOutages }),
  longOutage: defineScenario({ name: "13/long-outage", faultsMs: longOutageMs, build: buildLongOutage }),
  readHeavy: defineScenario({
    name: "13/read-heavy",
    faultsMs: measuredMs.to,
    build: (setting) => buildReadHeavy(setting, false),
  }),
  readCosts: defineScenario({
    name: "13/read-costs",
    faultsMs: measuredMs.to,
    build: (setting) => buildReadHeavy(setting, true),
  }),
  farRead: defineScenario({ name: "13/far-read", faultsMs: 1_600, build: buildFarRead }),
};
