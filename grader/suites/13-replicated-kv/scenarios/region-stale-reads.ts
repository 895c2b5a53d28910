/*
 * Directed scenarios in which one server misses a write and then reads its key (13.8). Each needs several faults to line up
 * within one lease, which the random episodes almost never achieve.
 */

import type { Cluster, ScenarioContext } from "#lib/nemesis";
import type { NodeId } from "#lib/sim";
import type { Exercise } from "#protocol/13-replicated-kv";
import { block, isolate, listOthers, stepClock, stop } from "./region-faults.ts";
import { createRegions, type RegionPlan, regions } from "./regions.ts";

/** The earliest time at which the faults begin, and the time at which the partition ends. */
export const slowClocksMs = { start: 2_010, heal: 3_200 };

/** We don't know when a design renews its leases, so the cases shift both the faults and the write. */
const slowClocksCases = [0, 55, 110, 165].flatMap((offsetMs) =>
  [0, 110, 220].map((writeDelayMs) => ({ offsetMs, writeDelayMs })),
);

export const slowClocksCaseCount = slowClocksCases.length;

/** Plans one write, and a read of its key as soon as it is acknowledged or the partition ends. */
function planWriteThenRead(writer: NodeId, reader: NodeId, writeMs: number): RegionPlan {
  let isAcknowledged = false;
  return {
    onComplete() {
      isAcknowledged = true;
    },
    createWorkload: (region) => (client, nowMs) => {
      if (nowMs < writeMs) return writeMs - nowMs;
      if (region === writer) client.issue("x", "a");
      if (region !== reader) return undefined;
      if (!isAcknowledged && nowMs < slowClocksMs.heal) return 15;
      client.issue("x");
      return undefined;
    },
  };
}

/**
 * The reader stops hearing from its peers just as their clocks jump back, so the leases that they grant next expire
 * before the one that it holds. A grantor that remembers only its last grant then acknowledges a write too soon.
 */
export function buildSlowClocks({ seed, random }: ScenarioContext): Cluster<Exercise> {
  const { offsetMs, writeDelayMs } = slowClocksCases[seed % slowClocksCaseCount]!;
  const [reader, writer] = random("roles").shuffle([...regions]) as [string, string];
  const startMs = slowClocksMs.start + offsetMs;
  const writeMs = startMs + writeDelayMs;
  return createRegions({
    start: (sim) =>
      sim.at(startMs, () => {
        const links = listOthers(reader).map((id) => [id, reader] as const);
        sim.at(slowClocksMs.heal, block(sim, links, `${reader} can send, but receives nothing`));
        for (const id of listOthers(reader)) {
          stepClock(sim, id, -2_000);
          // The clock recovers in steps, so that each new grant soon looks expired, whenever it was made.
          for (let step = 1; step <= 4; step++) sim.at(writeMs + 70 * step, () => stepClock(sim, id, 500));
        }
      }),
    ...planWriteThenRead(writer, reader, writeMs),
  });
}

/** The cases start 55 ms apart, so that the reader's lease is fresh in one of them. */
export const slowRestartCaseCount = 4;

/**
 * The reader is isolated just as its peers restart with slow clocks, which are then corrected. A grantor that ignores its
 * clock's uncertainty as it restarts underestimates the leases that it may have granted before the crash.
 */
export function buildSlowRestart({ seed, random }: ScenarioContext): Cluster<Exercise> {
  const [reader, writer] = random("roles").shuffle([...regions]) as [string, string];
  const startMs = slowClocksMs.start + 55 * (seed % slowRestartCaseCount);
  return createRegions({
    start: (sim) =>
      sim.at(startMs, () => {
        sim.at(slowClocksMs.heal, isolate(sim, reader));
        for (const id of listOthers(reader)) {
          sim.at(startMs + 10, stop(sim, id));
          sim.at(startMs + 30, stepClock(sim, id, -2_000));
        }
      }),
    ...planWriteThenRead(writer, reader, startMs + 40),
  });
}

/** The times of the write, of the end of the partition, and of the end of the message loss. */
export const lostCatchUpMs = { write: 1_000, heal: 2_600, end: 4_200 };

/** Each server is the reader once with a restart of its peers, and once without. */
export const lostCatchUpCaseCount = 6;

/**
 * A write completes while the reader is isolated. The partition heals, but the messages that would bring the reader the
 * new value are still lost. Its peers must not let it read locally, even if they have restarted since the write.
 */
export function buildLostCatchUp({ seed, random }: ScenarioContext): Cluster<Exercise> {
  const reader = regions[seed % 3]!;
  const writer = random("writer").pick(listOthers(reader));
  const restarted = seed % 2 === 0 ? listOthers(reader) : [];
  const value = "new-x";
  let isLossy = true;
  const cluster = createRegions({
    start(sim) {
      sim.at(lostCatchUpMs.write, () => sim.at(lostCatchUpMs.heal, isolate(sim, reader)));
      for (const id of restarted)
        sim.at(lostCatchUpMs.heal - 10, () => sim.at(lostCatchUpMs.heal, stop(sim, id)));
      sim.at(lostCatchUpMs.heal, () =>
        sim.note(reader, `messages to ${reader} that carry ${value} are lost`),
      );
      sim.at(lostCatchUpMs.end, () => {
        isLossy = false;
      });
    },
    createWorkload(region) {
      const gapsMs = [50, 50, 100, 100, 200, 200, 300, 400];
      const firstMs = region === writer ? lostCatchUpMs.write : lostCatchUpMs.heal + 60;
      return (client, nowMs) => {
        if (nowMs < firstMs) return firstMs - nowMs;
        if (region === writer) client.issue("x", value);
        if (region !== reader) return undefined;
        client.issue("x");
        return gapsMs.shift();
      };
    },
  });
  return {
    ...cluster,
    // Any message may be lost, so this is fair to every design. One that encodes its values merely loses nothing.
    shouldDrop: (_from, to, message) => isLossy && to === reader && JSON.stringify(message).includes(value),
  };
}

/** The times of the writes, of the reads during the partition, of its end, and of the reads after it. */
export const rivalWritesMs = { write: 1_000, read: 2_600, heal: 3_000, reread: 3_600 };

/** The number of ways to choose the unheard writer and its rival. We don't know which of them wins a tie. */
export const rivalWritesCaseCount = 6;

/**
 * Two servers write one key at once, and nobody hears from one of them. That one must not mistake the acknowledgments of
 * its rival's write for those of its own, or the key's value changes after both writes have completed.
 */
export function buildRivalWrites({ seed }: ScenarioContext): Cluster<Exercise> {
  const unheard = regions[seed % 3]!;
  const rival = listOthers(unheard)[seed % 2]!;
  const links = listOthers(unheard).map((id) => [unheard, id] as const);
  const { write, read, heal, reread } = rivalWritesMs;
  return createRegions({
    start: (sim) =>
      sim.at(write - 1, () => sim.at(heal, block(sim, links, `${unheard} can receive, but reaches nobody`))),
    createWorkload: (region) => (client, nowMs) => {
      if (nowMs >= read) client.issue("x");
      else if (nowMs >= write && [unheard, rival].includes(region)) client.issue("x", `from-${region}`);
      const nextMs = [write, read, reread].find((ms) => ms > nowMs);
      return nextMs === undefined ? undefined : nextMs - nowMs;
    },
  });
}
