import { app, DurableDisk } from "#lib/sim";
import { formatValue } from "#lib/trace";
import type { Entry } from "#protocol/16-nosql-models";
import { type Choices, drawKeys, fail } from "../../../testkit/index.ts";
import { classifyBadRead, StoreHarness } from "../unit/store-harness.ts";
import type { StoreSetup } from "./store.ts";

/** The number of recent unsynced writes of which every subset is tried. Any earlier ones survive. */
const maxWrites = 4;

/** Lists the disks that a crash could leave, among those that keep the latest unsynced write. */
function listCrashedDisks({ durable, unsynced }: DurableDisk) {
  const fixedCount = Math.max(0, unsynced.length - maxWrites);
  return Array.from({ length: 2 ** (unsynced.length - fixedCount - 1) }, (_, lost) => {
    const disk = Object.assign(new DurableDisk(), { durable: durable.copy() });
    for (const change of unsynced.slice(0, fixedCount)) disk.durable.apply(change);
    disk.unsynced = unsynced.slice(fixedCount);
    const lostCount = disk.crash(~lost);
    return { image: disk.durable, lostCount };
  });
}

/**
 * Generates a history of Puts. After each disk write of every flush and compaction, it starts a second store from each
 * disk that a crash could leave, and reads every key. Random crashes would rarely hit the one bad step.
 */
export function sweepCrashes(random: Choices, setup: StoreSetup): void {
  const createHarness = () => new StoreHarness(setup.Store, setup.config);
  const [n1, recovered] = [createHarness(), createHarness()];
  const keys = drawKeys(random, setup.keyCount);
  const disk = new DurableDisk();
  const puts: Entry[] = [];
  const acknowledged = new Map<string, string | null>();
  random.sequence(8 * setup.config.memtableSize + 8, () => {
    const [key, value] = [
      random.pick(keys),
      random.chance(0.4) ? random.pick([null, null, null, ""]) : `v${puts.length}`,
    ];
    puts.push([key, value]);
    n1.put(key, value);
    for (const effect of n1.effects.splice(0)) {
      if (effect.effect === "send" && effect.to === app) acknowledged.set(key, value);
      if (effect.effect === "sync") disk.sync();
      if (effect.effect !== "write") continue;
      disk.write(effect.change);
      if (effect.change.write === "append") continue;
      for (const { image, lostCount } of listCrashedDisks(disk)) {
        recovered.restartFrom(image);
        for (const other of keys) {
          const [actual, expected] = [recovered.get(other).value, acknowledged.get(other) ?? null];
          if (actual === expected || (other === key && actual === value)) continue;
          fail(
            classifyBadRead(other, expected, actual),
            `with ${setup.description}, the Puts were ${formatValue(puts, 400)}. During the last one, the store crashed just after the disk write ${formatValue(effect.change, 150)}, losing ${lostCount} of its earlier unsynced writes. After the restart, the value of ${JSON.stringify(other)}: expected ${formatValue(expected)}, got ${formatValue(actual)}`,
          );
        }
      }
    }
  });
}
